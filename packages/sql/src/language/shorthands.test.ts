/** Each spelling of standard SQL must parse as the plain expression that PostgreSQL's manual equates it with. */
import { expect, test } from "vitest";
import { formatName, formatString, matchName } from "./names.ts";
import { parseStatement, splitScript } from "./parse.ts";

function treeOf(expression: string): unknown {
  const statement = parseStatement(splitScript(`SELECT ${expression} FROM s`)[0]!);
  if (statement.kind !== "select") throw new TypeError(statement.kind);
  return JSON.parse(
    JSON.stringify(statement.query.items, (name, value: unknown) => (name === "at" ? undefined : value)),
  );
}

test.each([
  ["TRIM(LEADING 'x' FROM a)", "LTRIM(a, 'x')"],
  ["TRIM(TRAILING FROM a)", "RTRIM(a, ' ')"],
  ["TRIM('x' FROM a)", "TRIM(a, 'x')"],
  ["POSITION(a IN b)", "STRPOS(b, a)"],
  ["SUBSTRING(a FROM b FOR c)", "SUBSTRING(a, b, c)"],
  ["SUBSTRING(a FOR c)", "SUBSTRING(a, 1, c)"],
  ["DATE_PART('epoch', a)", "EPOCH(a)"],
  ["PERCENTILE_CONT(0.5) WITHIN GROUP (ORDER BY a ASC)", "PERCENTILE_CONT(a, 0.5)"],
  ["SUM(a) FILTER (WHERE b)", "SUM(CASE WHEN b THEN a END)"],
  ["STRING_AGG(a, ',') FILTER (WHERE b)", "STRING_AGG(CASE WHEN b THEN a END, ',')"],
  ["COUNT(*) FILTER (WHERE b)", "COUNT(CASE WHEN b THEN TRUE END)"],
  ["COUNT(DISTINCT (a, b))", "COUNT(DISTINCT STRUCT(f0 := a, f1 := b))"],
  ["COUNT(DISTINCT (f(a, b)))", "COUNT(DISTINCT f(a, b))"],
  ["(a, b, c) = (1, 2, 3)", "a = 1 AND (b = 2 AND c = 3)"],
  ["(a, b) <> (1, 2)", "NOT (a = 1 AND b = 2)"],
  ["(a, b) IN ((1, 2), (3, 4))", "a = 1 AND b = 2 OR a = 3 AND b = 4"],
  ["(a, b) NOT IN ((1, 2), (3, 4))", "NOT (a = 1 AND b = 2 OR a = 3 AND b = 4)"],
])("XL8 %s is %s", (written, plain) => {
  expect(treeOf(written)).toEqual(treeOf(plain));
});

test.each([
  ["(a, b) = (1, 2, 3)", "each row needs 2 values, not 3"],
  ["(a, b) < (1, 2)", "this use of a row value"],
  ["TOPK(DISTINCT a, 2)", "TOPK(DISTINCT ...)"],
  ["PERCENTILE_CONT(0.5) WITHIN GROUP (ORDER BY a DESC)", "subtract the fraction from 1"],
  ["ARRAY_AGG(a ORDER BY b), ARRAY_AGG(a ORDER BY b DESC)", "a different ORDER BY in a second aggregate"],
])("XL8 %s is rejected", (expression, message) => {
  expect(() => treeOf(expression)).toThrow(message);
});

test.each(["A_1", "a", "1A", "SELECT", "A`B`C", "IT'S 'X'"])("%s is read back as a name and as a string", (text) => {
  expect(treeOf(`${formatName(text)}, ${formatString(text)}`)).toMatchObject([
    { expression: { kind: "column", name: text } },
    { expression: { kind: "string", value: text } },
  ]);
});

test("a name takes the case of a candidate only if there is exactly one", () => {
  const candidates = ["Total", "ID", "Id", "Total"].map((name) => ({ name }));
  expect(["total", "id", "other"].map((name) => matchName(name, candidates))).toEqual(["Total", "id", "other"]);
});

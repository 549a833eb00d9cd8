import { expect, test } from "vitest";
import { compileExpression } from "../expressions/compile.ts";
import { type Expression, mapChildren } from "../language/expression.ts";
import { parseExpression } from "../language/parse.ts";
import { DIFFERENCES } from "../values/differences.ts";
import { evaluateReporting } from "../values/reporting.ts";
import { textFormatterFor } from "../values/text.ts";

const asPull = (node: Expression): Expression => ({ ...mapChildren(node, asPull), isStandard: true });

/** The result, and then the notices of two rows. */
function outcome(node: Expression): string[] {
  const { type, evaluate } = compileExpression(node);
  const notices: string[] = [];
  const [value] = [[], []].map((row) => evaluateReporting(evaluate, row, ({ message }) => void notices.push(message)));
  return [textFormatterFor(type)(value!), ...notices];
}
const pull = (sql: string) => outcome(asPull(parseExpression(sql)));
const stored = (sql: string) => outcome(parseExpression(sql));

test.each([
  ["SUBSTRING('a😀b', 2, 1)", "😀", "\uD83D"],
  ["SUBSTRING('a😀b', -2)", "😀b", "\uDE00b"],
  ["SUBSTR('abc', 0, 2)", "a", "ab"],
  ["STRPOS('😀b', 'b')", "2", "3"],
  ["INSTR('😀b😀b', 'b', 3)", "4", "3"],
  ["INSTR('😀b😀b', 'b', -3)", "2", "3"],
  ["STRPOS('😀', 'b') - STRPOS('😀', '')", "-1", "-1"],
  ["LPAD('😀', 4, 'xy')", "xyx😀", "xy😀"],
  ["RPAD('a', 3, '😀')", "a😀😀", "a😀"],
  ["RPAD('a', -1, 'x')", "", "null"],
  ["'😀' > '～'", "true", "false"],
  ["LOWER('ΑΣ')", "ασ", "ας"],
  ["REPLACE('a', '', '-')", "a", "-a-"],
  [String.raw`REGEXP_REPLACE('ab', '(a)', '\10')`, "a0b", "10b"],
  ["UPPER('ﬁné')", "ﬁNÉ", "FINÉ"],
  ["REGEXP_EXTRACT('[[:digit:]]+', 'id42')", "42", "id"],
  ["CAST('yes' AS BOOLEAN)", "true", "false"],
  ["ROUND(1.250, 1)", "1.3", "1.300"],
  ["EXTRACT(DAY FROM TIMESTAMP '2026-03-01' - TIMESTAMP '2026-01-01')", "59", "1"],
  ["EXTRACT(HOUR FROM TIMESTAMP '2026-01-01' - TIMESTAMP '2026-01-02T03:30')", "-3", "20"],
])("only a pull query gives the standard result of %s (XE37)", (sql, standard, ksqlDb) => {
  const [result, ...notices] = stored(sql);
  expect([pull(sql), result]).toEqual([[standard], ksqlDb]);
  // Numbers are equal whatever their scale.
  if (standard !== ksqlDb && Number(standard) !== Number(ksqlDb))
    expect(notices).toEqual([expect.stringContaining("In push and persistent queries")]);
});

test.each([
  ["ROUND(?)", "-12.50", "-12.51", "negativeTie"],
  ["ROUND(?, -1)", "-15", "-14", "negativeTie"],
  ["CAST(? AS BIGINT)", "1.15e0 * 100", "114.4", "truncatingCast"],
  ["FLOOR(? * 100)", "1.15e0", "1.1e0", "binaryFraction"],
  ["1.15e0 * 100 ? 115", "<", "<=", "binaryFraction"],
  ["1.15e0 * 100 - ?", "115", "114", "binaryFraction"],
  ["NULLIF(1.15e0 * 100, ?)", "115", "114", "binaryFraction"],
  ["1 / ?", "3.0", "4.0", "shortQuotient"],
  ["DATE '2026-04-01' - '2026-03-02?'", "", "T10:00", "datesAsText"],
  ["'2026-03-02T10:00?' AT TIME ZONE 'Asia/Tokyo'", "", "Z", "localTime"],
  ["REGEXP_REPLACE('ab', '(a)', '?$1')", "", "\\", "dollarGroup"],
  ["TIMESTAMP '2026-03-02T10:00:00.123?'", "001", "000", "microseconds"],
  ["'2026-03-02T10:00:00.123?' - '2026-03-02'", "4", "", "microseconds"],
  ["'2026-03-02T10:00:00.123?' + INTERVAL '1' DAY", "4", "", "microseconds"],
  ["'2026-03-02T10:00:0?.0004' > TIMESTAMP '2026-03-02T10:00'", "0", "1", "microseconds"],
  ["?(TIMESTAMP '2026-03-02T10:00:00.1234')", "UNIX_TIMESTAMP", "HOUR", "microseconds"],
  ["EXTRACT(DAY FROM '2026-03-02T10:00' - '2026-03-01' + ?)", "1", "1700000000000", "numberAsTime"],
  ["LENGTH('?')", "😀", "é", "codeUnits"],
  ["TRIM(' a\t?')", "", "b", "controlCharacters"],
  ["REGEXP_REPLACE('aab', '?', '')", "a", "b", "allMatches"],
] as const)("a documented result of %s stays, with one notice if it differs (XE37)", (form, affected, other, name) => {
  const [differing, standard] = [form.replace("?", affected), form.replace("?", other)];
  expect(pull(differing)).toEqual([...stored(differing), DIFFERENCES[name]]);
  expect(pull(standard)).toEqual(stored(standard));
});

const formatted = (pattern: string) => pull(`FORMAT_TIMESTAMP('2025-02-20T13:04:05', '${pattern}')`);

test.each([
  ["YYYY-MM-DD", "2025-02-20"],
  ["yyyy-mm-dd HH24:MM:SS", "2025-02-20 13:04:05"],
  ["YYYY", "2025"],
  ["mm/dd ''DD''", "02/20 DD"],
  ["%Y-%m-%d %H:%M:%S", "2025-02-20 13:04:05"],
])("the notice for the pattern %s has one that works (XE37)", (pattern, text) => {
  expect(formatted(/mean '(.*)'\.$/.exec(formatted(pattern)[1]!)![1]!)).toEqual([text]);
});

test.each(["YYYY-ww", "yyyy-DDD", "yyyyMMddHHmmss.SS"])("the Java pattern %s has no notice", (pattern) => {
  expect(formatted(pattern)).toHaveLength(1);
});

test("days and flags work in a pull query, and stay out of stored plans (XE38)", () => {
  const [days, flags] = ["3 + DATE '2024-02-27' - 1", "REGEXP_REPLACE('aA', 'A', '-', 'i')"];
  expect([...pull(days), ...pull(flags)]).toEqual(["2024-02-29", "-A"]);
  expect(() => stored(days)).toThrow("DATEADD");
  expect(() => stored(flags)).toThrow("only pull queries");
});

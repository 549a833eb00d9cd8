/** Checks the table of errors against the code and the manual. The type check ensures that each used slug has a row. */
import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { files, isTest, sources, text } from "../e2e/tools/repository-files.ts";
import { CLIENT_PROBLEM_TYPES, PROBLEM_TYPES } from "./api/src/problem-types.ts";
import { problemSlug } from "./api/src/problem.ts";
import { ERRORS } from "./core/src/index.ts";
import { ERROR_CODES, type ErrorCode, SqlError } from "./sql/src/language/errors.ts";
import { problemOf, statusOf } from "./sql/src/rest/errors.ts";

const kafkaSlugs = new Set(ERRORS.map(({ name }) => problemSlug(name)));
const rows = new Map(Object.entries({ ...CLIENT_PROBLEM_TYPES, ...PROBLEM_TYPES }));
const product = sources
  .filter((path) => !isTest(path) && !path.startsWith("e2e/") && !path.endsWith("/problem-types.ts"))
  .map(text);

test.each([
  ["server", PROBLEM_TYPES, /httpProblem\(|rejectRequest\(|new SharedLimit\(|new FileError\(/],
  ["client", CLIENT_PROBLEM_TYPES, /clientProblem\(/],
])("every row of the %s is used", (_side, table, creation) => {
  const creators = product.filter((source) => creation.test(source));
  const code = creators.join("\n").replaceAll(/isProblem\([^)]*\)/g, "");
  // A slug such as `process-${reason}` is computed from a union type.
  const isUsed = (slug: string) => code.includes(`"${slug}"`) || code.includes(`Problem(\`${slug.split("-")[0]}-$`);
  expect(Object.keys(table).filter((slug) => !isUsed(slug))).toEqual([]);
});

test("the SQL rows are those of ksqlDB's error codes, with their statuses", () => {
  const errors = Object.keys(ERROR_CODES).map((code) => new SqlError("", undefined, code as ErrorCode));
  const sqlRows = [...rows].filter(([slug]) => slug.startsWith("sql-"));
  expect(new Map(sqlRows.map(([slug, [status]]) => [`/problems/${slug}`, status]))).toEqual(
    new Map(errors.map((error) => [problemOf(error).type, statusOf(error)])),
  );
});

test("no row has the slug of a Kafka error", () => {
  expect([...rows.keys()].filter((slug) => kafkaSlugs.has(slug))).toEqual([]);
});

test("every slug that the manual names exists, with the status that the manual gives", () => {
  const pages = files.filter((path) => /\/apps\/docs\/.*(?<!changelog)\.md$/.test(path));
  const manual = pages.map((path) => readFileSync(path, "utf8")).join("\n");
  const paths = [...manual.matchAll(/["`]\/problems\/([a-z][a-z\d-]+)/g)].map(([, slug]) => slug!);
  expect(paths.filter((slug) => !rows.has(slug) && !kafkaSlugs.has(slug))).toEqual([]);
  // For example: 412 `precondition-failed`
  const named = [...manual.matchAll(/\b([45]\d\d),?\s\(?`(?:\/problems\/)?([a-z]+(?:-[a-z\d]+)+)`/g)];
  const wrong = named.filter(([, status, slug]) => rows.get(slug!)?.[0] !== Number(status) && !kafkaSlugs.has(slug!));
  expect(wrong.map(([mention]) => mention)).toEqual([]);
  expect(Math.min(paths.length, named.length)).toBeGreaterThan(0);
});

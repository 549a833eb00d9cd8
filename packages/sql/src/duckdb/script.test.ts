/** The script for DuckDB and the lines that it reads (XL9). The expected SQL follows DuckDB's manual. */
import { expect, test } from "vitest";
import { duckDbScript, queryOnOneLine, type SourceSample } from "./script.ts";
import { TypedColumn } from "./typed-column.ts";

const sampleOf = (types: Record<string, string>, more: Partial<SourceSample> = {}): SourceSample => {
  const columns = Object.entries(types).map(([name, type]) => ({ name, type }));
  return { columns, isEmpty: false, isDeclared: true, ...more };
};
const SAMPLES = new Map([
  ["orders", sampleOf({ ID: "BIGINT", SHIP: "STRUCT<CITY STRING, SENT TIMESTAMP>", RAW: "BYTES" })],
  ["web-clicks", sampleOf({ URL: "STRING", SEEN: "TIMESTAMP" }, { isDeclared: false })],
  ["wide", sampleOf({ N: "DECIMAL(50, 0)" })],
  ["unused", sampleOf({ N: "INTEGER" }, { isDeclared: false, isEmpty: true })],
]);

const scriptOf = (sql: string) =>
  duckDbScript(sql, new Map([["min", "7"]]), async (_query, source) => SAMPLES.get(source) ?? null);

test("each source is exported once to its own file, with the types that DuckDB would not infer", async () => {
  const { exports, finish } = await scriptOf(`SELECT ship->city, ROWOFFSET, EXTRACT(DAY FROM seen) -- a comment
    FROM orders o JOIN web-clicks c ON true, unused WHERE id > \${min} AND id IN (SELECT id FROM ORDERS)`);
  expect(exports.map(({ query }) => query)).toEqual(
    ["orders", "web-clicks", "unused"].map((name) => `SELECT *, ROWOFFSET FROM ${name}`),
  );
  const read = (name: string, type: string) => `from_json_strict("${name}"::VARCHAR, '"${type}"') AS "${name}"`;
  const ship = read("SHIP", String.raw`STRUCT(\"CITY\" VARCHAR, \"SENT\" TIMESTAMP)`);
  const raw = `from_base64("RAW"::JSON ->> '$') AS "RAW"`;
  const table = (name: string, columns: string, file: string) =>
    `CREATE TABLE "${name}" AS SELECT * REPLACE (${columns}) FROM read_ndjson(${file})`;
  const { script, warnings } = finish();
  expect([...script.split("; "), ...warnings]).toEqual([
    "SET TimeZone='UTC'",
    table("orders", [read("ID", "BIGINT"), ship, raw].join(), "'0', sample_size=-1"),
    table("web-clicks", read("SEEN", "TIMESTAMPTZ"), "'1', sample_size=-1"),
    table("unused", read("N", "INTEGER"), `'2', columns={"N":'JSON'}`),
    "SELECT ship.city, ROWOFFSET, EXTRACT(DAY FROM seen) " +
      'FROM "orders" o JOIN "web-clicks" c ON true, "unused" WHERE id > 7 AND id IN (SELECT id FROM "ORDERS")',
  ]);
  expect(JSON.parse(exports[0]!.lineOf(["ID", "SHIP", "RAW", "ROWOFFSET"], [5, { CITY: "Oslo" }, null, 9]))).toEqual({
    ID: '"5"',
    SHIP: '{"CITY":"Oslo"}',
    RAW: null,
    ROWOFFSET: 9,
  });
});

test.each([
  ["SELECT ship->sent AT TIME ZONE 'CET' FROM web-clicks, orders", 1],
  ["SELECT seen AT TIME ZONE 'CET' FROM web-clicks", 0],
])("%s has %i warnings about local times", async (sql, count) => {
  expect((await scriptOf(sql)).finish().warnings).toHaveLength(count);
});

test.each([
  [["1.5", `-${"9".repeat(28)}.25`, "7"], "DECIMAL(38, 10)"],
  [["0.125", `${"9".repeat(29)}.5000000000`, "7"], "DECIMAL(38, 3)"],
  [["0.125", "9".repeat(35), "7"], "DECIMAL(38, 3)"],
  [["0.1255", "9".repeat(35), "7"], "DOUBLE"],
])("a DECIMAL(48, 10) with the values %j becomes a %s", (values, expected) => {
  const item = { kind: "DECIMAL", precision: 48, scale: 10 } as const;
  const column = new TypedColumn({ kind: "MAP", key: { kind: "STRING" }, value: { kind: "ARRAY", item } }, true);
  for (const value of values) expect(column.cellOf({ a: [value, null] })).toBe(`{"a":["${value}",null]}`);
  const { sql, obstacle } = column.reader("PRICES");
  expect(sql).toBe(`from_json_strict("PRICES"::VARCHAR, '"MAP(VARCHAR, ${expected}[])"')`);
  expect(obstacle).toBe(expected === "DOUBLE" ? "needs 39 digits, but DuckDB's DECIMAL has 38" : null);
});

test("a column that DuckDB would round fails the query that uses it", async () => {
  const { exports, finish } = await scriptOf("SELECT * FROM wide");
  exports[0]!.lineOf(["N"], ["9".repeat(39)]);
  expect(finish().script).toContain(
    `CREATE VIEW "wide" AS SELECT * REPLACE (CASE WHEN error('\`wide\`.N needs 39 digits, but DuckDB''s`,
  );
});

test("a query on one line has its variables' values, and no comments or control characters", () => {
  const sql = "SELECT `a b`, 'it''s\tok' /* why */\nFROM t WHERE n > ${min}";
  expect(queryOnOneLine(sql, new Map([["min", "7"]]))).toBe(`SELECT "a b", ('it''s'||chr(9)||'ok') FROM t WHERE n > 7`);
});

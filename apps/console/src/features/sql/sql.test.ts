import { expect, test } from "vitest";
import type { QueryMetrics, SqlColumn } from "./catalog.ts";
import { cellText, cellTimeMs } from "./cells.ts";
import { chartData, defaultAxes, timeLabel } from "./chart-data.ts";
import { type CompletionNames, completionsAt } from "./completion.ts";
import { lagOf, topologyOf } from "./query-topology.ts";
import { ResultRow, ResultRows, ROWS_MAX } from "./result-rows.ts";
import { highlights, rerunText, textToRun } from "./script-text.ts";
import { blocksOf } from "./statement-blocks.ts";

/** `NAME TYPE [KEY]`, separated by commas. */
const columnsOf = (text: string): SqlColumn[] =>
  text.split(", ").map((column) => {
    const [name = "", type = "", key] = column.split(" ");
    return { name, type, is_key: key !== undefined };
  });
const jsonOf = (rows: ResultRows) => Array.from(rows.snapshot().rows.values(), ({ json }) => json);

test("cells keep their digits, and NULL differs from strings that resemble it", () => {
  const row = new ResultRow(`[9223372036854775807,1.10,null,"null","NULL","","a\\",]",{"N":[9007199254740993]}]`);
  expect(Array.from({ length: 8 }, (_, index) => cellText(row.cell(index)))).toEqual([
    "9223372036854775807",
    "1.10",
    "NULL",
    "'null'",
    "'NULL'",
    "''",
    'a",]',
    '{"N":[9007199254740993]}',
  ]);
  expect(['"1970-01-01T00:00:01.500"', '"1970-01-02"', "7", "null", "9223372036854775807"].map(cellTimeMs)).toEqual([
    1_500,
    86_400_000,
    7,
    null,
    null,
  ]);
});

test("a table updates rows in place and removes tombstones", () => {
  const rows = new ResultRows("table");
  rows.add('{"rows":[["a",1],["b",1],["c",1]],"keys":["a","b","__proto__"]}');
  rows.add('{"rows":[["b",null],["a",2],["x",null]],"keys":["b","a","x"],"deleted":[0,2]}');
  expect(jsonOf(rows)).toEqual(['["a",2]', '["c",1]']);
  expect(rows.snapshot()).toMatchObject({ received: 6, isTruncated: false });
});

test.each([
  ["stream", "[5]", false],
  ["pull", "[0]", true],
] as const)("at the limit, a %s result starts with %s", (kind, first, isFull) => {
  const rows = new ResultRows(kind);
  rows.add(JSON.stringify({ rows: Array.from({ length: ROWS_MAX + 5 }, (_, index) => [index]) }));
  expect([jsonOf(rows).length, jsonOf(rows)[0], rows.isFull, rows.snapshot().isTruncated]).toEqual([
    ROWS_MAX,
    first,
    isFull,
    true,
  ]);
});

test("large rows are limited by their size", () => {
  const rows = new ResultRows("stream");
  const event = `{"rows":[["${"x".repeat(12_000_000)}"]]}`;
  for (let count = 0; count < 3; count++) rows.add(event);
  expect(rows.snapshot().rows.size).toBe(2);
});

test.each([
  ["CITY STRING KEY, WINDOWEND BIGINT KEY, WINDOWSTART BIGINT KEY, N BIGINT", { x: 2, y: 3, series: [0] }],
  ["AT TIMESTAMP, PRICE DOUBLE", { x: 0, y: 1, series: [] }],
  ["N BIGINT, ID INTEGER KEY, ITEM STRING KEY", { x: 1, y: 0, series: [2] }],
  ["N DECIMAL(4,2), CITY STRING", { x: 1, y: 0, series: [] }],
  ["ROWTIME BIGINT, NAME STRING", null],
])("the axes of %s", (columns, axes) => {
  expect(defaultAxes(columnsOf(columns))).toEqual(axes);
});

test("a chart orders times, skips what is not a number, and reports what it leaves out", () => {
  const columns = columnsOf("K STRING KEY, WINDOWSTART BIGINT, N DOUBLE");
  const draw = (rows: string[], axes = defaultAxes(columns)!) =>
    chartData(
      columns,
      rows.map((json) => new ResultRow(json)),
      axes,
    );
  expect(draw(['["b",20,1.50]', '["a",10,2]', '["a",20,null]', '["a",30,"NaN"]'])).toEqual({
    isTimeSeries: true,
    series: ["a", "b"],
    points: [
      { x: 10, texts: ["2", undefined] },
      { x: 20, texts: [undefined, "1.50"] },
    ],
    omissions: [],
  });
  const many = Array.from({ length: 40 }, (_, index) => `["k${index}",0,${index}]`);
  expect(draw(many).omissions).toEqual(["Showing the first 6 of 40 series by name."]);
  const bars = draw([...many, '["k39",0,50]'], { x: 0, y: 2, series: [] });
  expect([bars.points[0], bars.points.at(-1)]).toEqual([
    { x: "k10", texts: ["10"] },
    { x: "k39", texts: ["50"] },
  ]);
  expect(bars.omissions).toEqual([
    expect.stringContaining("largest 30 of 40"),
    expect.stringContaining("the last one"),
  ]);
});

const names: CompletionNames = {
  sources: [
    {
      name: "USERS",
      kind: "TABLE",
      topic: "users",
      is_windowed: false,
      columns: columnsOf("ID INTEGER KEY, lower STRING"),
    },
    { name: "CLICKS", kind: "STREAM", topic: "clicks", is_windowed: false, columns: columnsOf("URL STRING") },
  ],
  topics: ["demo-orders"],
  functions: [{ name: "ABS", description: "", signatures: [{ parameters: "x DOUBLE", returns: "DOUBLE" }] }],
  queries: [],
  columnsOfTopic: async () => columnsOf("CITY STRING"),
};

test.each([
  ["sel|", "SELECT", "SELECT", "ABS"],
  ["SELECT * FROM demo-o|", "demo-orders", "SELECT * FROM `demo-orders`", "ABS"],
  ["SELECT * FROM `demo|-orders` LIMIT 1", "`demo-orders`", "SELECT * FROM `demo-orders` LIMIT 1", "WHERE"],
  ["CREATE STREAM s AS SELECT * FROM |", "CLICKS", "CREATE STREAM s AS SELECT * FROM CLICKS", "demo-orders"],
  [
    "SELECT c| FROM `demo-orders`; SELECT 1 FROM users",
    "CITY",
    "SELECT CITY FROM `demo-orders`; SELECT 1 FROM users",
    "ID",
  ],
  ["SELECT u.| FROM clicks c JOIN users AS u", "lower", "SELECT u.`lower` FROM clicks c JOIN users AS u", "URL"],
  ["SELECT a| FROM clicks", "ABS", "SELECT ABS( FROM clicks", "WINDOWSTART"],
  ["SELECT CAST(ABS(x) AS |", "BIGINT", "SELECT CAST(ABS(x) AS BIGINT", "ABS"],
  [
    "SELECT 1 FROM clicks WINDOW TUMBLING (SIZE 5 s|",
    "SECONDS",
    "SELECT 1 FROM clicks WINDOW TUMBLING (SIZE 5 SECONDS",
    "URL",
  ],
])("completes %s", async (marked, label, completed, absent) => {
  const script = marked.replace("|", "");
  const { from, to, options } = (await completionsAt(script, marked.indexOf("|"), names))!;
  const option = options.find((candidate) => candidate.label === label)!;
  expect(script.slice(0, from) + ((option.apply as string | undefined) ?? option.label) + script.slice(to)).toBe(
    completed,
  );
  expect(options.map((candidate) => candidate.label)).not.toContain(absent);
});

test.each(["SELECT 'a", "SELECT 1 -- fr", "SELECT /* a", "SELECT 12"])("completes nothing after %s", async (script) => {
  expect(await completionsAt(script, script.length, names)).toBeNull();
});

test("highlights by the server's lexer", () => {
  const script = "select abs(1.5), `from`, '--' /* c */ FROM t-- end";
  expect(highlights(script).map(({ from, to, style }) => `${style} ${script.slice(from, to).trim()}`)).toEqual([
    "keyword select",
    "function abs",
    "number 1.5",
    "string '--'",
    "comment /* c */",
    "keyword FROM",
    "comment -- end",
  ]);
});

test("a selection keeps its position, and a rerun repeats no change", () => {
  expect(textToRun("ab;\nc; de; f", 7, 10)).toBe("   \n   de;");
  expect(textToRun("a; b", 2, 3)).toBe("a; b");
  expect(
    rerunText("DEFINE a = '1'; SET 'auto.offset.reset' = 'latest'; INSERT INTO s VALUES (1); SELECT * FROM s"),
  ).toBe("DEFINE a = '1';\nSELECT * FROM s");
});

test("a description becomes facts, columns and code", () => {
  const decimal = { type: "DECIMAL", fields: null, memberSchema: null, parameters: { precision: 4, scale: 2 } };
  const fields = [{ name: "A", type: "KEY", schema: { type: "ARRAY", fields: null, memberSchema: decimal } }];
  const sourceDescription = { keyFormat: "JSON", timestamp: "", readQueries: [], statement: "CREATE", fields };
  expect(blocksOf({ "@type": "sourceDescription", statementText: "", sourceDescription })).toEqual([
    { kind: "facts", facts: [["Key format", "JSON"]] },
    {
      kind: "table",
      title: "Columns",
      headers: ["Name", "Type", "Role"],
      rows: [["A", "ARRAY<DECIMAL(4, 2)>", "key"]],
    },
    { kind: "code", title: "Statement", text: "CREATE" },
  ]);
  expect(blocksOf({ "@type": "streams", statementText: "", streams: [] })).toEqual([
    { kind: "message", text: "None." },
  ]);
});

test("rates and lag are unknown until they are measured", () => {
  const node = { name: "n", label: "source", kind: "source" as const, children: [], topics: [], stores: [] };
  const sample = (runId: string, uptimeMs: number, processed: number): QueryMetrics => ({
    applicationId: "a",
    runId,
    uptimeMs,
    subtopologies: [{ id: 0, isGlobal: false, nodes: [node] }],
    repartitionTopics: [],
    operators: [{ name: "n", processed, forwarded: 0, dropped: [] }],
    lags: [
      { topic: "t", lag: 3 },
      { topic: "u", lag: null },
    ],
  });
  const rates = [null, sample("other", 1_000, 10), sample("run", 1_000, 10)].map(
    (earlier) => topologyOf(sample("run", 3_000, 50), earlier).subtopologies[0]!.operators[0]!.processed_rate,
  );
  expect(rates).toEqual([null, null, 20]);
  expect(lagOf(sample("run", 0, 0))).toBeNull();
});

test.each(["2026-03-01", "1969-12-31"])("the DATE %s is labelled as itself in every time zone", (date) => {
  const [day, moment] = columnsOf("D DATE, T TIMESTAMP");
  const labels = [day!, moment!].map((column) =>
    timeLabel(column, cellTimeMs(`"${date}"`)!, () => "in the user's zone"),
  );
  expect(labels).toEqual([date, "in the user's zone"]);
});

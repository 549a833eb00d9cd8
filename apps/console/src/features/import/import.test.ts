import { httpProblem } from "@vitrine/api";
import { ProblemError } from "@vitrine/live-client";
import { describe, expect, test } from "vitest";
import { importFile, type ImportOptions, type Produce } from "./import-file.ts";
import { areEnvelopes, detectFormat, readItems } from "./read-items.ts";
import { JsonSplitter } from "./json-splitter.ts";
import { toRecord } from "./to-record.ts";

const defaults: ImportOptions = {
  format: "ndjson",
  encoding: "utf-8",
  delimiter: "",
  headerLine: null,
  types: "",
  hasSchema: false,
  skip: 0,
  keyField: "",
  hasEnvelopes: false,
  keepsTimestamps: true,
  query: {},
};
type Content = string | Uint8Array<ArrayBuffer>;

/** Each record as its line number and its request line or error. */
async function read(content: Content, change: Partial<ImportOptions> = {}): Promise<string[]> {
  const options = { ...defaults, ...change };
  const found: string[] = [];
  for await (const { items, table } of readItems(new Blob([content]), options))
    for (const record of items.map((item) => toRecord(item, table, options)))
      found.push(`${record.line} ${"body" in record ? record.body : record.error}`);
  return found;
}

describe("IM1 encodings", () => {
  const text = "Zoë €\r\n";
  test.each([
    ["UTF-8 with a mark", Buffer.from(`\uFEFF${text}`)],
    ["UTF-16LE", Buffer.from(`\uFEFF${text}`, "utf16le")],
    ["UTF-16BE", Buffer.from(`\uFEFF${text}`, "utf16le").swap16()],
  ])("%s is read", async (_, bytes) => {
    expect(await read(bytes, { format: "lines" })).toEqual(['1 {"value_text":"Zoë €"}']);
  });
  test("a code page is rejected until it is selected", async () => {
    const bytes = Buffer.from("Zoë", "latin1");
    await expect(read(bytes, { format: "lines" })).rejects.toThrow("not valid UTF-8");
    expect(await read(bytes, { format: "lines", encoding: "windows-1252" })).toEqual(['1 {"value_text":"Zoë"}']);
  });
  test.each([
    ["504b03041400", "spreadsheet"],
    ["1f8b0800", "compressed"],
    ["fffe0000", "NUL"],
    ["41424300", "NUL"],
  ])("a file that starts with %s is rejected", async (hex, reason) => {
    await expect(read(Buffer.from(hex, "hex"))).rejects.toThrow(reason);
  });
});

test.each([
  ['[\r\n{"a":"],\\"\\\\"} ,\n[1,\n2],1.50\n]\n', ['2 {"a":"],\\"\\\\"}', "3 [1,\n2]", "4 1.50"]],
  ['{\n"a":1\n}\n{"b":"}"}', ['1 {\n"a":1\n}', '4 {"b":"}"}']],
])("IM2 items and line numbers do not depend on chunk boundaries (%#)", (text, expected) => {
  for (let at = 0; at <= text.length; at++) {
    const splitter = new JsonSplitter();
    const items = [...splitter.push(text.slice(0, at)), ...splitter.push(text.slice(at)), ...splitter.end()];
    expect(items.map((item) => `${item.line} ${item.text}`)).toEqual(expected);
  }
});

test("IM3 keys and values keep their digits and whitespace", async () => {
  const lines = '{"c":{"id":9223372036854775807}, "f":1.0}\n\n{"c":1}\n{"c":\n';
  expect(await read(lines, { keyField: ".c.id" })).toEqual([
    '1 {"value":{"c":{"id":9223372036854775807}, "f":1.0},"key":9223372036854775807}',
    "3 The key field c.id is missing.",
    expect.stringMatching(/^4 Invalid JSON/),
  ]);
  expect(await read('[{\r\n"f":1.0}]', { format: "json" })).toEqual(['1 {"value_text":"{\\r\\n\\"f\\":1.0}"}']);
  const envelope = '{"timestamp":5,"key_b64":"/w==","value":1.0}';
  expect(await read(envelope, { hasEnvelopes: true })).toEqual([`1 ${envelope}`]);
  expect(await read(envelope, { hasEnvelopes: true, keepsTimestamps: false })).toEqual([
    '1 {"key_b64":"/w==","value":1.0}',
  ]);
});

describe("IM4 CSV", () => {
  test.each([
    ['id,name\r\n007,"a;\r\n""b"""\r\n\r\n,\r\n8,5" pipe', ['2 "007","a;\r\n""b"""', '6 "8","5"" pipe"']],
    ["id;price, net;\n1;1,50;\n2;3;\n", ['2 "1","1,50"', '3 "2","3"']],
    ["sep=|\r\nid|a,b\r\n1|2,3\r\n", ['3 "1","2,3"']],
    ["id\tname\r1\t Zoë 🙂\r", ['2 "1"," Zoë 🙂"']],
    ['id, name\n1, "a, b"\n', ['2 "1","a, b"']],
  ])("%j is read", async (text, expected) => {
    expect(await read(text, { format: "csv", query: { schema: "1" }, hasSchema: true })).toEqual(expected);
  });
  test.each([
    ["a,b;c\n1,2;3\n", 'Delimiter "comma" or Delimiter "semicolon"'],
    ["a,a\n1,2\n", 'both named "a"'],
    ["Report,,\na,b,c\n", 'Header line "2"'],
    ["a,b\n1,2,3\n4,5\n", "Line 2 has 3 cells, but line 1 has 2 columns"],
    ["id;n\n1;1.249\n", 'Column types "n:decimal-comma" for 1249'],
    ['a,b\n1,2\n3,"4\n5,6\n', "quote in line 3 is not closed"],
  ])("%j is rejected", async (text, reason) => {
    await expect(read(text, { format: "csv" })).rejects.toThrow(reason);
  });
  test("a title is rejected until the header line is set", async () => {
    const text = "Report\r\n\r\na;b\r\n1;2\r\n";
    await expect(read(text, { format: "csv" })).rejects.toThrow('Header line "3"');
    expect(await read(text, { format: "csv", headerLine: 3 })).toEqual(['4 {"value":{"a":1,"b":2}}']);
  });
});

test.each([
  ["a.json", '{"a":1}\n{"a":2}\n', "ndjson"],
  ["a.ndjson", '[\n {"a":1}\n]', "json"],
  ["a.jsonl", '{"broken\n{"a":2}\n', "ndjson"],
  ["a.log", "[INFO] started\n", "lines"],
  ["A.TSV", "a\tb\n", "csv"],
])("%s with %j is detected as %s", async (name, text, format) => {
  expect(await detectFormat(new File([text], name), "utf-8")).toBe(format);
});

test("only objects that consist of envelope members are detected as envelopes", () => {
  expect(areEnvelopes(['{"timestamp":1,"value_b64":""}'])).toBe(true);
  expect(areEnvelopes(['{"timestamp":1,"value":2}', '{"sensor":"a","value":2}'])).toBe(false);
});

describe("a run", () => {
  const numbers = (count: number) => Array.from({ length: count }, (_, n) => `${n}\n`).join("");
  const receipts = (count: number) => Array.from({ length: count }, (_, n) => `{"n":${n}}\n`).join("");
  const run = (content: string, produce: Produce, change: Partial<ImportOptions> = {}) =>
    importFile(
      new Blob([content]),
      { ...defaults, ...change },
      { produce, onProgress: () => {}, signal: new AbortController().signal },
    );
  const unreachable: Produce = () => Promise.reject(new Error("connection lost"));

  test.each([
    [`[${"1,".repeat(2_000)}`, "not closed"],
    ["[1][2]", 'Unexpected "["'],
    ["[1,,2]", 'Unexpected ","'],
  ])("IM5 a broken array sends nothing (%#)", async (text, reason) => {
    const report = await run(text, unreachable, { format: "json" });
    expect(report).toMatchObject({ phase: "failed", lastLine: 0, failures: [] });
    expect(report.error).toContain(reason);
  });

  test("IM5 an invalid record in a later batch sends nothing", async () => {
    const report = await run(`${numbers(1_500)}x\n`, unreachable);
    expect(report).toMatchObject({ phase: "failed", lastLine: 0, failures: [] });
    expect(report.error).toMatch(/^Line 1501: Invalid JSON/);
  });

  test("IM6 a lost response leaves its batch unconfirmed and ends the import", async () => {
    let requests = 0;
    const report = await run(numbers(2_500), (request) =>
      requests++ === 0 ? Promise.resolve(receipts(1_000)) : unreachable(request),
    );
    expect(report).toMatchObject({ phase: "failed", total: 2_500, written: 1_000, lastLine: 2_000, resumeAt: 2_000 });
    expect(report.failures.filter(({ isRejected }) => !isRejected)).toHaveLength(1_000);
  });

  test("IM6 a record that may have been written is not counted as rejected", async () => {
    const error = httpProblem("answer-lost", "late", { status: 504, title: "Timeout", sideEffects: "possible" });
    const report = await run("1\n2\n", () => Promise.resolve(`{"n":0}\n${JSON.stringify({ n: 1, error })}\n`));
    expect(report).toMatchObject({
      phase: "failed",
      written: 1,
      failures: [{ line: 2, isRejected: false }],
    });
  });

  test("IM8 an import that skips `resumeAt` records writes each record once", async () => {
    const error = httpProblem("schema-mismatch", "no", { status: 422, title: "Mismatch" });
    const stored: string[] = [];
    const produce: Produce = async ({ body }) => {
      const lines = (body as string).split("\n").slice(0, -1);
      const taken = lines.findIndex((line) => line.includes("bad"));
      stored.push(...(taken < 0 ? lines : lines.slice(0, taken)));
      if (taken < 0) return receipts(lines.length);
      const all = [...Array.from({ length: taken }, (_, n) => ({ n })), { n: taken, error }];
      throw new ProblemError({ ...error, records: taken + 1, taken, receipts: all });
    };
    const values = Array.from({ length: 2_500 }, (_, n) => n);
    const fileWith = (...bad: number[]) => JSON.stringify(values.map((n) => (bad.includes(n) ? "bad" : n)));
    let skip = 0;
    for (const bad of [[1_200, 1_201, 2_400], [1_201, 2_400], [2_400], []])
      ({ resumeAt: skip } = await run(fileWith(...bad), produce, { format: "json", skip }));
    expect(stored).toEqual(values.map((n) => `{"value":${n}}`));
  });

  test("IM6 the import stops at a record that the server rejects", async () => {
    const error = httpProblem("schema-mismatch", "no", { status: 422, title: "Mismatch" });
    const problem = { ...error, error, records: 2, taken: 1, receipts: [{ n: 0 }, { n: 1, error }] };
    const report = await run(numbers(1_500), () => Promise.reject(new ProblemError(problem)));
    expect(report).toMatchObject({
      phase: "failed",
      written: 1,
      lastLine: 2,
      failures: [{ line: 2, isRejected: true }],
    });
  });
});

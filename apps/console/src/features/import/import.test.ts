import { httpProblem } from "@vitrine/api";
import { describe, expect, test } from "vitest";
import { importFile, type ImportOptions, mixedTypeFinder, type Produce } from "./import-file.ts";
import { areEnvelopes, detectFormat, readItems } from "./read-items.ts";
import { JsonSplitter, LineSplitter } from "./splitters.ts";
import { toRecord } from "./to-record.ts";

const defaults: ImportOptions = {
  format: "ndjson",
  encoding: "utf-8",
  delimiter: "",
  headerLine: 1,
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
  for await (const { items, columns } of readItems(new Blob([content]), options))
    for (const record of items.map((item) => toRecord(item, columns, options)))
      found.push(`${record.line} ${"body" in record ? record.body : record.error}`);
  return found;
}

test.each([
  ["id;n\n1;1.249\n", /1\.249 in column "n" may mean 1249/],
  ["id,n\n1,1.249\n", /^$/],
])("the warning about thousands separators in %j is %s", async (text, warning) => {
  const options: ImportOptions = { ...defaults, format: "csv", query: { types: "infer" } };
  const find = mixedTypeFinder(options);
  const chunks = await Array.fromAsync(readItems(new Blob([text]), options));
  expect(chunks.map(({ items, columns }) => find(items, columns)).at(-1) ?? "").toMatch(warning);
});

describe("IM1 encodings", () => {
  const text = "Zoë €\r\n";
  test.each([
    ["UTF-8 with a mark", Buffer.from(`\uFEFF${text}`)],
    ["UTF-16LE", Buffer.from(`\uFEFF${text}`, "utf16le")],
    ["UTF-16BE", Buffer.from(`\uFEFF${text}`, "utf16le").swap16()],
    ["UTF-16LE without a mark", Buffer.from(text, "utf16le")],
  ])("%s is read", async (_, bytes) => {
    expect(await read(bytes, { format: "lines" })).toEqual(['1 {"value_text":"Zoë €"}']);
  });
  test("a code page is rejected until it is selected", async () => {
    const bytes = Buffer.from("Zoë", "latin1");
    await expect(read(bytes, { format: "lines" })).rejects.toThrow("not valid UTF-8");
    expect(await read(bytes, { format: "lines", encoding: "windows-1252" })).toEqual(['1 {"value_text":"Zoë"}']);
  });
  test.each([
    ["504b0304", "spreadsheet"],
    ["1f8b0800", "gzip"],
    ["fffe0000", "UTF-32"],
    ["41424300", "NUL"],
  ])("a file that starts with %s is rejected", async (hex, reason) => {
    await expect(read(Buffer.from(hex, "hex"))).rejects.toThrow(reason);
  });
});

test.each([
  [LineSplitter, "a\r\n\r\nb\rc\n", ["1 a", "2 ", "3 b", "4 c"]],
  [JsonSplitter, '[\r\n{"a":"],\\"\\\\"} ,\n[1,\n2],1.50\n]\n', ['2 {"a":"],\\"\\\\"}', "3 [1,\n2]", "4 1.50"]],
  [JsonSplitter, '{\n"a":1\n}\n{"b":"}"}', ['1 {\n"a":1\n}', '4 {"b":"}"}']],
])("IM2 items and line numbers do not depend on chunk boundaries (%#)", (Splitter, text, expected) => {
  for (let at = 0; at <= text.length; at++) {
    const splitter = new Splitter();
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
    ["a,b\n1,2,3\n4,5\n", ["2 The row has 3 cells, but the header has 2 columns.", '3 "4","5"']],
  ])("%j is read", async (text, expected) => {
    expect(await read(text, { format: "csv" })).toEqual(expected);
  });
  test.each([
    ["a,b;c\n1,2;3\n", 'could be "," or ";"'],
    ["a,a\n1,2\n", 'two columns named "a"'],
    ["Report,,\na,b,c\n", "Column 2 on line 1 has no name"],
    ['a,b\n1,2\n3,"4\n5,6\n', "line 3: a quote is not closed"],
  ])("%j is rejected", async (text, reason) => {
    await expect(read(text, { format: "csv" })).rejects.toThrow(reason);
  });
  test("a title is rejected until the header line is set", async () => {
    const text = "Report\r\n\r\na;b\r\n1;2\r\n";
    await expect(read(text, { format: "csv" })).rejects.toThrow("Line 1 does not have the columns of line 3");
    expect(await read(text, { format: "csv", headerLine: 3 })).toEqual(['4 "1","2"']);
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

  test("a column whose detected type changes between batches gets a warning", async () => {
    const file = `id,zip\n${"1,94107\n".repeat(1_000)}2,02134\n`;
    const warningWith = async (query: ImportOptions["query"]) =>
      (await run(file, () => Promise.resolve(receipts(1_000)), { format: "csv", query })).warning;
    expect(await warningWith({ types: "infer" })).toContain('"zip" has both 94107 and "02134". Clear "Detect numbers');
    expect(await warningWith({})).toBeNull();
    expect(await warningWith({ types: "infer", schema: "latest" })).toBeNull();
  });

  test("IM6 a lost response leaves its batch unconfirmed and ends the import", async () => {
    let requests = 0;
    const report = await run(numbers(2_500), (request) =>
      requests++ === 0 ? Promise.resolve(receipts(1_000)) : unreachable(request),
    );
    expect(report).toMatchObject({ phase: "failed", total: 2_500, written: 1_000, lastLine: 2_000 });
    expect(report.failures.filter(({ isRejected }) => !isRejected)).toHaveLength(1_000);
  });

  test("IM6 a record that may have been written is not counted as rejected", async () => {
    const error = httpProblem({
      status: 504,
      slug: "timeout",
      title: "Timeout",
      detail: "late",
      sideEffects: "possible",
    });
    const report = await run("x\n1\n2\n", () => Promise.resolve(`{"n":0}\n${JSON.stringify({ n: 1, error })}\n`));
    expect(report).toMatchObject({
      phase: "failed",
      written: 1,
      failures: [
        { line: 1, isRejected: true },
        { line: 3, isRejected: false },
      ],
    });
  });

  test("IM7 the import stops at 1,000 rejections", async () => {
    const report = await run(numbers(1_500), unreachable, { keyField: ".id" });
    expect(report).toMatchObject({ phase: "failed", written: 0, lastLine: 1_000 });
    expect(report.error).toContain("Too many records");
  });
});

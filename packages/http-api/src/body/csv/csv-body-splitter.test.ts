import * as fc from "fast-check";
import { expect, test } from "vitest";
import { ProblemError } from "@vitrine/operations";
import { problemFrom, range } from "../../../test/write-fixtures.ts";
import { CsvBodySplitter } from "./csv-body-splitter.ts";
import type { CsvOptions } from "./csv-body-splitter.ts";

const PLAIN: CsvOptions = {
  charset: null,
  recordBytes: 100_000,
  separator: null,
  headerLine: null,
  named: true,
  key: null,
  types: "text",
};

/** Returns each row's JSON or `line N: status` if it was rejected, followed by any fatal error. */
async function read(chunks: readonly (string | Buffer)[], options: Partial<CsvOptions> = {}): Promise<string[]> {
  const splitter = new CsvBodySplitter({ ...PLAIN, ...options });
  const out: string[] = [];
  const reported = (work: () => string) => {
    try {
      out.push(work());
    } catch (error) {
      if (!(error instanceof ProblemError)) throw error;
      out.push(
        `${error.problem.status} ${error.problem.detail}${error.problem.hint === undefined ? "" : ` | ${error.problem.hint}`}`,
      );
    }
  };
  try {
    for (const chunk of [...chunks.map((text) => Buffer.from(text)), null])
      for (const row of chunk === null ? await splitter.end() : await splitter.push(chunk))
        reported(() => {
          const { key, value } = row.columns.record(row);
          return (key === null ? "" : `${Buffer.from(key).toString()} `) + Buffer.from(value).toString();
        });
  } catch (error) {
    reported(() => {
      throw error;
    });
  }
  return out;
}

test.each<[string, string, Partial<CsvOptions>]>([
  ["a title", "Sales 2024\nid;name\n", {}],
  ["a title and an empty row", "Sales 2024\r\n\r\nid;name\r\n", {}],
  ["a title that a spreadsheet padded", "Sales;;\n;;\nid;name;\n", {}],
  ["a title with a comma", "Sales, all\n\nid;name\n", {}],
  ["a title of two lines", '"Sales\n2024"\nid;name\n', {}],
  ["notes", "# by: me\n# on: today\n\nid;name\n", {}],
  ["a title below Excel's line", "sep=;\nSales\nid;name\n", {}],
  ["a title, with a given separator", "Sales\nid;name\n", { separator: ";" }],
])("the names are found below %s, however the body is cut", async (_title, head, options) => {
  const text = Buffer.from(`${head}1;Zoë\n2;Max\n`);
  for (let cut = 0; cut <= text.length; cut++)
    expect(await read([text.subarray(0, cut), text.subarray(cut)], options)).toEqual(TWO);
});

test("a table inside a quoted cell is not taken for the body's, even if the cell has not ended", async () => {
  for (const rowCount of [20, 5_000]) {
    const cell = `report\nid,n\n${"1,2\n".repeat(rowCount)}`;
    expect(await read([`note\n"${cell}`, '"\n'])).toEqual([JSON.stringify({ note: cell })]);
  }
});

test("a streamed table without a title does not wait for later rows", async () => {
  for (const [text, separator] of [
    ["a,b\n1,2\n", null],
    ["a\n1\n", "\t"],
  ] as const)
    expect(await new CsvBodySplitter({ ...PLAIN, separator }).push(Buffer.from(`${text}1234567890`))).toHaveLength(1);
});

test.each<[string, Partial<CsvOptions>, RegExp]>([
  ["Sales\n\nid;n\n1;2\n", {}, /^line 3 has the column names; the lines above it were skipped/],
  ["id;n\n1;1.249\n2;980\n", { types: "infer" }, /1\.249 in column "n" may mean 1249;/],
  ["id;n\n1;1.249\n2;9.5\n", { types: "infer" }, /^$/],
  ["id;n\n1;0.249\n", { types: "infer" }, /^$/],
  ["id,n\n1,1.249\n", { types: "infer" }, /^$/],
  ["id;n\n1;1.249\n", {}, /^$/],
])("the warning for %j with %j is %s", async (text, options, warning) => {
  const splitter = new CsvBodySplitter({ ...PLAIN, ...options });
  for (const row of [...(await splitter.push(Buffer.from(text))), ...(await splitter.end())]) row.columns.record(row);
  expect(splitter.warning ?? "").toMatch(warning);
});

const TWO = ['{"id":"1","name":"Zoë"}', '{"id":"2","name":"Max"}'];
test.each([
  ["comma", "id,name\n1,Zoë\n2,Max\n"],
  ["semicolon, Windows", "id;name\r\n1;Zoë\r\n2;Max"],
  ["tab, old Mac", "id\tname\r1\tZoë\r2\tMax\r"],
  ["pipe", "id|name\n1|Zoë\n2|Max\n"],
  ["Excel names the separator", "sep=;\r\nid;name\r\n1;Zoë\r\n2;Max\r\n"],
  ["a mark", "\ufeffid,name\n1,Zoë\n2,Max\n"],
  ["empty rows, as spreadsheets pad them", "\n;\nid;name\n\n1;Zoë\n;\n2;Max\n;\n \n"],
  ["a separator at the end of each row", "id,name,\n1,Zoë,\n2,Max,\n"],
  ["a separator at the end of some rows", "id,name\n1,Zoë,\n2,Max\n"],
  ["a blank after each separator", 'id, name\n1, Zoë\n2, "Max"\n'],
  ["blanks around the names", " id,name \n1,Zoë\n2,Max\n"],
  ["all in quotes", '"id","name"\n"1","Zoë"\n"2","Max"\n'],
])("%s: the rows do not depend on chunk boundaries", async (_name, text) => {
  const bytes = Buffer.from(text);
  for (let at = 0; at <= bytes.length; at++)
    expect(await read([bytes.subarray(0, at), bytes.subarray(at)])).toEqual(TWO);
});

test("any cells in RFC 4180 format round-trip", async () => {
  const cell = fc.string({ unit: fc.constantFrom("a", "7", '"', ",", ";", "\n", "\r", "é", " ", "\\"), maxLength: 6 });
  await fc.assert(
    fc.property(fc.array(fc.tuple(cell, cell), { maxLength: 6 }), fc.nat(), async (rows, position) => {
      const quoted = (text: string) => `"${text.replaceAll('"', '""')}"`;
      const bytes = Buffer.from(`a,b\r\n${rows.map((row) => row.map(quoted).join(",")).join("\r\n")}`);
      const at = position % (bytes.length + 1);
      const wanted = rows
        .filter((row) => row.some((text) => text.trim() !== ""))
        .map(([a, b]) => JSON.stringify({ a, b }));
      expect(await read([bytes.subarray(0, at), bytes.subarray(at)])).toEqual(wanted);
    }),
  );
});

test("a wrong cell count is rejected with a line number that counts quoted line breaks and empty rows", async () => {
  expect(await read(['a,b\n1,"x\ny"\n\n2\n3,4,5\n6,7\n'])).toEqual([
    '{"a":"1","b":"x\\ny"}',
    expect.stringMatching(/^422 line 5 has 1 cell, but line 1 has 2 columns/),
    expect.stringMatching(/^422 line 6 has 3 cells, but line 1 has 2 columns/),
    '{"a":"6","b":"7"}',
  ]);
});

test("leading spaces are preserved unless every separator is followed by one", async () => {
  expect(await read(["a,b, c\n1, 2, 3\n"])).toEqual(['{"a":"1","b":" 2","c":" 3"}']);
});

test("Object.prototype property names are valid column names", async () => {
  expect(await read(["__proto__,constructor,2,1\na,b,c,d\n"])).toEqual([
    '{"__proto__":"a","constructor":"b","2":"c","1":"d"}',
  ]);
});

test("header=absent: rows are arrays, and a column is named by its number", async () => {
  expect(await read(["1,a\n2,b\n"], { named: false, key: "2" })).toEqual(['a ["1","a"]', 'b ["2","b"]']);
});

test("a key column sets the key, and an empty cell gives a null key", async () => {
  expect(await read(["id;name\n7;x\n;y\n"], { key: "id" })).toEqual([
    '7 {"id":"7","name":"x"}',
    '{"id":"","name":"y"}',
  ]);
  expect(await read(["id;name\n7;x\n"], { key: "Id" })).toEqual([
    expect.stringMatching(/^422 .*"id", "name".*did you mean id\?/),
  ]);
});

test("types=infer keeps the digits of numbers, and leaves codes as text", async () => {
  const exact = [
    "7",
    "-1.5",
    "0",
    "7.0",
    "12.50",
    "-0.00",
    "1e-05",
    "1.2E+10",
    "9223372036854775807",
    "0.10000000000000000001",
  ];
  const respelled = ["True", "FALSE", "", " 1 ", "-.5", "+1.50"];
  const texts = [
    "007",
    "01.5",
    "1e5",
    "1.0e999",
    "9223372036854775808",
    "+4930123",
    "1,5",
    "1.",
    "-",
    "NaN",
    "yes",
    " ",
  ];
  const row = [...exact, ...respelled, ...texts].map((cell) => `"${cell}"`).join(";");
  const [first] = await read([`${row}\n`], { named: false, separator: ";", types: "infer" });
  expect(first).toBe(`[${exact.join()},true,false,null,1,-0.5,1.50,${JSON.stringify(texts).slice(1)}`);
});

test("a quote inside an unquoted cell is literal", async () => {
  expect(await read(['size,note\n5" pipe,said "hi"\n'])).toEqual(['{"size":"5\\" pipe","note":"said \\"hi\\""}']);
});

test.each<[string, string | Buffer, Partial<CsvOptions>, RegExp]>([
  [
    "a title, or one column with semicolons",
    "Members\nname;city\nAda;Rome\n",
    {},
    /^422 lines 1 and 2 .*: line 1 may be a title.*header_line=2/,
  ],
  ["text with commas under one name", "note\nwell, yes\n", {}, /^422 .*separator=/],
  ["two separators that both fit", "a;b,c\n1;2,3\n", {}, /^422 .*separator=comma or separator=semicolon/],
  ["a column without a name", ",a\n0,1\n", {}, /^422 column 1 of line 1 has no name/],
  ["a name that is given twice", "a,b,a\n1,2,3\n", {}, /^422 columns 1 and 3 of line 1 are both named "a"/],
  ["nothing at header_line", "a,b\n1,2", { headerLine: 9 }, /^422 .*header_line/],
  ["a quote that is never closed", 'a,b\n1,2\n3,"4\n5,6\n', {}, /^400 .*starting at line 3.*not closed/],
  [
    "a file whose line breaks curl left out",
    "id,name,1,x,2,x",
    {},
    /^422 columns .*--data-binary.*otherwise give every/,
  ],
  ["a long one", "id,name1,a2,c".repeat(20_000), {}, /^413 .*--data-binary/],
  ["a gzip file", Buffer.from([0x1f, 0x8b, 8, 0]), {}, /^415 .*gzip file.* \| add the header Content-Encoding: gzip/],
  ["a row without an end", `a,b\n1,2\n3,"${"x".repeat(200_000)}`, {}, /^413 .*starting at line 3/],
  ["a first row without an end", "x".repeat(300_000), {}, /^413 .*starting at line 1/],
])("%s is rejected with a specific error", async (_name, text, options, rejection) => {
  expect((await read([text], options)).at(-1)).toMatch(rejection);
});

test("an ambiguous CSV is accepted with explicit options", async () => {
  expect(await read(["Sales 2024\r\n\r\nid;name\r\n1;a\r\n2\r\n"], { headerLine: 3 })).toEqual([
    '{"id":"1","name":"a"}',
    expect.stringContaining("line 5 has 1 cell, but line 3 has 2 columns"),
  ]);
  expect(await read(["note\nwell; yes\n"], { separator: "," })).toEqual(['{"note":"well; yes"}']);
});

test("a non-UTF-8 row is rejected with its line number, unless its charset is declared", async () => {
  const bytes = Buffer.from("id;name\r\n1;Max\r\n2;Zoë\r\n", "latin1");
  expect(await read([bytes])).toEqual([
    '{"id":"1","name":"Max"}',
    expect.stringMatching(/^400 line 3 is not UTF-8; .*Zoë.*charset=windows-1252/),
  ]);
  expect(await read([bytes], { charset: "windows-1252" })).toEqual([
    '{"id":"1","name":"Max"}',
    '{"id":"2","name":"Zoë"}',
  ]);
  const unicodeText = Buffer.from("\ufeffid\tname\r\n1\tZoë\r\n", "utf16le");
  expect(await read([unicodeText])).toEqual(['{"id":"1","name":"Zoë"}']);
});

test.each([
  ['a"";b\n1;2\n', { 'a""': "1", b: "2" }],
  ['"a,b", c\n1, 2\n', { "a,b": "1", c: "2" }],
  ['"a, b"\n 1\n', { "a, b": " 1" }],
])("quotes in the header of %j do not change the separator or the spacing", async (text, row) => {
  expect(await read([text])).toEqual([JSON.stringify(row)]);
});

test("a row of separators only is bounded", async () => {
  const chunks = ["a,b\n1,2\n", ...Array.from({ length: 10 }, () => ",".repeat(100))];
  expect(await read(chunks, { recordBytes: 100 })).toEqual([
    '{"a":"1","b":"2"}',
    expect.stringContaining("413 the row starting at line 3"),
  ]);
});

test.each<[string, Partial<CsvOptions>, string, number | undefined]>([
  ['a,b\n1,"x\r\ny"\n1,2,,4\n', {}, "wrong-cell-count", 4],
  ["\na,a\n1,2\n", {}, "column-names", 2],
  ["a,b\n", { headerLine: 3 }, "column-names", undefined],
  ["a,b\n1,2\n", { key: "c" }, "unknown-column", undefined],
  ["a;b,c\n1;2,3\n", {}, "unclear-csv", undefined],
  ['a,b\n1,2\n3,"4', {}, "invalid-csv", 3],
  ["a,b\n1,ë\n", {}, "not-utf-8", 2],
  [`a,b\n1,${"x".repeat(30)}\n`, { recordBytes: 10 }, "record-too-large", 2],
])("the problem of %j has a type and a line for programs", async (text, options, slug, line) => {
  const splitter = new CsvBodySplitter({ ...PLAIN, ...options });
  const problem = await problemFrom(async () => {
    for (const row of [...(await splitter.push(Buffer.from(text, "latin1"))), ...(await splitter.end())])
      row.columns.record(row);
  });
  expect([problem?.type, problem?.["line"]]).toEqual([`/problems/${slug}`, line]);
  expect(problem?.hint ?? "").not.toContain("--data-binary");
});

test.each([
  ["a,b", true, true],
  ["a,b", false, false],
  ["a,b\r", true, false],
  ["a,b\n", true, false],
  ["", true, false],
])("only a header without a line break is rejected: %j, header: %s", async (text, named, isRejected) => {
  const splitter = new CsvBodySplitter({ ...PLAIN, named });
  await splitter.push(Buffer.from(text));
  expect(await splitter.flush()).toHaveLength(named ? 0 : 1);
  if (isRejected)
    await expect(splitter.end()).rejects.toMatchObject({ problem: { hint: expect.stringContaining("curl") } });
  else expect(await splitter.end()).toEqual([]);
});

test("the size limit applies to each row, and an endless row fails before the body ends", async () => {
  expect(await read(["a,b\n", ...range(50).map(() => "1,2\n")], { recordBytes: 10 })).toHaveLength(50);
  const splitter = new CsvBodySplitter({ ...PLAIN, recordBytes: 10 });
  await splitter.push(Buffer.alloc(40, "x"));
  expect(await problemFrom(() => splitter.push(Buffer.from("x")))).toMatchObject({ status: 413 });
});

test("an error lists at most 50 column names of 100 characters, and suggests only separators that help", async () => {
  const [unknown] = await read(
    [
      `${range(60)
        .map((at) => String(at).padEnd(200, "x"))
        .join()}\n`,
    ],
    { key: "x".repeat(200) },
  );
  expect([unknown!.match(/x{90,}/g)!.length, /x{101}/.test(unknown!)]).toEqual([51, false]);
  expect(await read(["a;b|c\n1;2|3\n"])).toEqual([expect.not.stringMatching(/=comma|=tab/)]);
  expect(await read(["note\nwell; yes\n"])).toEqual([expect.stringMatching(/separator=comma$/)]);
});

import * as fc from "fast-check";
import { expect, test } from "vitest";
import { readWhole } from "../file-reader.ts";
import { type CsvOptions, CsvReader, SAMPLE_ROWS_MAX } from "./csv-reader.ts";

const PLAIN: CsvOptions = {
  charset: null,
  recordBytesMax: 100_000,
  separator: null,
  headerLine: null,
  hasHeader: true,
  key: null,
  types: "text",
  hasSchema: false,
};

/** Returns each row's key and JSON, followed by any error. A null chunk releases the rows that are held. */
function read(chunks: readonly (string | Buffer | null)[], options: Partial<CsvOptions> = {}): string[] {
  const reader = new CsvReader({ ...PLAIN, ...options });
  const rows = chunks.flatMap((chunk) => (chunk === null ? reader.release() : reader.push(Buffer.from(chunk))));
  const out = [...rows, ...reader.end()].map(({ key, json }) => (key === null ? json : `${key} ${json}`));
  const { error } = reader;
  return error === null ? out : [...out, `${error.kind} ${error.explain((option, value) => `${option}=${value}`)}`];
}

test.each<[string, string, number, Partial<CsvOptions>]>([
  ["a title", "Sales 2024\nid;name\n", 2, {}],
  ["a title and an empty row", "Sales 2024\r\n\r\nid;name\r\n", 3, {}],
  ["a title that a spreadsheet padded", "Sales;;\n;;\nid;name;\n", 3, {}],
  ["a title with a comma", "Sales, all\n\nid;name\n", 3, {}],
  ["a title of two lines", '"Sales\n2024"\nid;name\n', 3, {}],
  ["notes", "# by: me\n# on: today\n\nid;name\n", 4, {}],
  ["a title below Excel's line", "sep=;\nSales\nid;name\n", 3, {}],
  ["a title, with a given separator", "Sales\nid;name\n", 2, { separator: ";" }],
])("RF6 %s is rejected, and the suggested line reads the table", (_title, head, headerLine, options) => {
  const text = Buffer.from(`${head}1;Zoë\n2;Max\n`);
  for (let cut = 0; cut <= text.length; cut++) {
    const chunks = [text.subarray(0, cut), text.subarray(cut)];
    expect(read(chunks, options)).toEqual([expect.stringMatching(`^unclear-csv .*title.*header_line=${headerLine}`)]);
    expect(read(chunks, { ...options, headerLine })).toEqual(TWO);
  }
});

test("RF6 export details that fit each other are not written before the table shows them to be a title", () => {
  expect(read(["Exported:,today\nBy:,me\nid,name,city\n1,a,b\n2,c,d\n"])).toEqual([
    expect.stringContaining("header_line=3"),
  ]);
});

test("a table inside a quoted cell is not taken for the file's, even if the cell has not ended", () => {
  const cell = `report\nid,n\n${"1,2\n".repeat(20)}`;
  expect(read([`note\n"${cell}`, null, '"\n'])).toEqual([JSON.stringify({ note: cell })]);
});

test.each([
  ["a doubled quote in an unquoted cell is text", 'a;b\n1,5"";2\n', ['1,5""', "2"]],
  ["a quote after a space is text", 'id;size, "in;x\n1;2;3\n', ["1", "2", "3"]],
  ["unquoted JSON is not ambiguous", '1\t{"a":"","b":2}\n2\t{"a":"","b":3}\n', ["2", '{"a":"","b":3}']],
  ["the second row chooses between two separators", "id;price,net\n1;2\n", ["1", "2"]],
  ["a later row chooses between two separators", "id;price,net\n1;2,5\n3;4\n", ["3", "4"]],
  ["a row of empty quoted cells is skipped", '""\na;b\n1;2\n', ["1", "2"]],
  ["Excel's first line sets the separator", "sep=|\r\na,b|c\r\n1,2|3\r\n", ["1,2", "3"]],
  ["a quote opens a cell after a spaced separator", 'a; "b,c"\n1; "2,\n3"\n', ["1", "2,\n3"]],
  ["quotes around a part of a cell are text", 'a,b\n"Big" deal,"x" \n', ['"Big" deal', "x"]],
])("RF5 %s", (_title, text, cells) => {
  expect(readWhole(new CsvReader(PLAIN), Buffer.from(text)).at(-1)).toMatchObject({ cells });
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
])("%s: the rows do not depend on chunk boundaries", (_name, text) => {
  const bytes = Buffer.from(text);
  for (let at = 0; at <= bytes.length; at++) expect(read([bytes.subarray(0, at), bytes.subarray(at)])).toEqual(TWO);
});

test("any cells in RFC 4180 format round-trip", async () => {
  const cell = fc.string({ unit: fc.constantFrom("a", "7", '"', ",", ";", "\n", "\r", "é", " ", "\\"), maxLength: 6 });
  await fc.assert(
    fc.property(fc.array(fc.tuple(cell, cell), { maxLength: 6 }), fc.nat(), (rows, position) => {
      const quoted = (text: string) => `"${text.replaceAll('"', '""')}"`;
      const bytes = Buffer.from(`a,b\r\n${rows.map((row) => row.map(quoted).join(",")).join("\r\n")}`);
      const at = position % (bytes.length + 1);
      const wanted = rows
        .filter((row) => row.some((text) => text.trim() !== ""))
        .map(([a, b]) => JSON.stringify({ a, b }));
      expect(read([bytes.subarray(0, at), bytes.subarray(at)])).toEqual(wanted);
    }),
  );
});

test("a wrong cell count ends the file, with a line number that counts quoted line breaks and empty rows", () => {
  expect(read(['a,b\n1,"x\ny"\n\n2\n3,4,5\n6,7\n'])).toEqual([
    '{"a":"1","b":"x\\ny"}',
    expect.stringMatching(/^wrong-cell-count line 5 has 1 cell, but line 1 has 2 columns/),
  ]);
});

test("leading spaces are preserved unless every separator is followed by one", () => {
  expect(read(["a,b, c\n1, 2, 3\n"])).toEqual(['{"a":"1","b":" 2","c":" 3"}']);
});

test("Object.prototype property names are valid column names", () => {
  expect(read(["__proto__,constructor,2,1\na,b,c,d\n"])).toEqual([
    '{"__proto__":"a","constructor":"b","2":"c","1":"d"}',
  ]);
});

test("header=absent: rows are arrays, and a column is named by its number", () => {
  expect(read(["1,a\n2,b\n"], { hasHeader: false, key: "2" })).toEqual(['a ["1","a"]', 'b ["2","b"]']);
});

test("a key column sets the key, and an empty cell gives a null key", () => {
  expect(read(["id;name\n7;x\n;y\n"], { key: "id" })).toEqual(['7 {"id":"7","name":"x"}', '{"id":"","name":"y"}']);
  expect(read(["id;name\n7;x\n"], { key: "Id" })).toEqual([
    expect.stringMatching(/^unknown-column .*"id", "name".*did you mean id\?/),
  ]);
});

/** The JSON of one column's cells, or the error. */
function column(cells: readonly string[], separator = ",", options: Partial<CsvOptions> = {}): string {
  const text = ["n", ...cells].map((cell) => `x${separator}"${cell}"\n`).join("");
  const rows = read([text], { types: null, ...options });
  return rows.map((row) => row.replace(/^\{"x":"x","n":(.*)\}$/, "$1")).join(" ");
}

const EXACT = "7 -1.5 0 7.0 12.50 -0.00 1e-05 1.2E+10 9223372036854775807 0.10000000000000000001 1.249";

test.each([
  [EXACT.split(" "), ",", EXACT],
  [[" 1 ", "", "-.5", "+1.50", "−2", "1e5", " "], ",", "1 null -0.5 1.50 -2 1e5 null"],
  [["True", "", "FALSE"], ",", "true null false"],
  [["1,249.50", "2,500", "3"], ",", "1249.50 2500 3"],
  [["1.249,50", "2.500", "9,5", "1\u00a0000"], ";", "1249.50 2500 9.5 1000"],
  [["1.249", "9.5"], ";", "1.249 9.5"],
  [["0.249", "3"], ";", "0.249 3"],
  [["1.249", "3"], "\t", "1.249 3"],
])("RF7 the column %j with %j has the values %s", (cells, separator, values) => {
  expect(column(cells, separator)).toBe(values);
});

test.each([
  [["94107", "02134", "10115"]],
  [["12", "13", "12a"]],
  [["+4930123", "4930124"]],
  [["12e345", "123456"]],
  [["1", "9223372036854775808"]],
  [["555 123 456", "555 123 457"]],
  [["192.168.100.200", "172.100.100.100"]],
  [["2024-03-01", "2024-03-02"]],
  [["hello", "world", "42"]],
  [["true", "maybe"]],
  [["$5", "free"]],
])("RF7 the column %j is text", (cells) => {
  expect(column([...cells, ""])).toBe([...cells, null].map((cell) => JSON.stringify(cell)).join(" "));
});

test.each([
  [["1.249", "980"], ";", "n:number for 1.249, or types=n:decimal-comma for 1249, or"],
  [["1,249", "980"], ";", "n:number for 1249, or types=n:decimal-comma for 1.249, or"],
  [["2,500", "3"], ",", "n:number for 2500"],
  [["1,2", "3"], ",", "n:decimal-comma for 1.2"],
  [["1.5", "2,5"], ";", "n:decimal-comma for 2.5"],
  [["$9.50", "-$120", "$-3"], ",", "n:number for 9.50, or types=n:text"],
  [["9,5 %", "12"], ";", "n:decimal-comma for 9.5"],
  [["9.5", "n/a", "120", "n/a"], ",", 'has numbers, but line 3 has "n/a"'],
  [["9.5", "120", "#DIV/0!"], ",", 'line 4 has "#DIV/0!"'],
  [["9.5", "120", "(85.25)"], ",", 'line 4 has "(85.25)"'],
])("RF7 the column %j with %j is rejected before its first row, and is read as text", (cells, separator, part) => {
  expect(column(cells, separator)).toMatch(/^column-type .*types=n:text/);
  expect(column(cells, separator)).toContain(part);
  expect(column(cells, separator, { types: "n:text" })).toBe(cells.map((cell) => `"${cell}"`).join(" "));
});

test.each<[Partial<CsvOptions>, string[], RegExp]>([
  [{ types: "n:number" }, ["1.249", "007", "", "-$1,200"], /^1.249 7 null -1200$/],
  [{ types: "x:text,n:decimal-comma" }, ["1.249", "9,5"], /^1249 9.5$/],
  [{ types: "n:number" }, ["1", "x", "2"], /^1 column-type .*line 3 has "x"/],
  [{}, ["1", "2", "\uFEFFn", "3"], /^column-type .*line 4 has "n".*remove that line/],
  [{ types: "n:boolean" }, ["TRUE", "1"], /^true column-type .*has booleans/],
  [{ types: "text" }, ["1", ""], /^"1" ""$/],
  [{ hasSchema: true }, ["1.5", "n/a", "2", ""], /^"1.5" "n\/a" "2" ""$/],
  [{ hasSchema: true }, ["1.249", "2"], /^column-type .*ambiguous/],
  [{ hasSchema: true, types: "n:decimal-comma" }, ["1.249", "9,5", ""], /^"1249" "9.5" ""$/],
])("RF9 with %j, the column %j gives %s", (options, cells, expected) => {
  expect(column(cells, ";", options)).toMatch(expected);
});

test("RF8 wherever the types are decided, a column has one type and no row differs from the whole file's numbers", async () => {
  const cell = fc.constantFrom("", "7", "-3", "9.5", "9,5", "1.249", "1,249", "1.249,5", "007", "n/a", "true", "1e5");
  const typeOf = (json: string) => typeof (JSON.parse(json) as { n: unknown }).n;
  await fc.assert(
    fc.property(fc.array(cell, { minLength: 1, maxLength: 5 }), fc.constantFrom(",", ";"), (cells, separator) => {
      const lines = ["n", ...cells].map((one) => `x${separator}"${one}"\n`);
      const stored = (at: number) =>
        read([...lines.slice(0, at), null, ...lines.slice(at)], { types: null }).filter((row) => row.startsWith("{"));
      const whole = stored(lines.length);
      for (let at = 0; at < lines.length; at++) {
        const rows = stored(at);
        expect(new Set(rows.map(typeOf).filter((type) => type !== "object")).size).toBeLessThan(2);
        for (const [n, row] of rows.entries())
          if (typeOf(row) === "number" && whole[n] !== undefined && typeOf(whole[n]) === "number")
            expect(row).toBe(whole[n]);
      }
    }),
    { numRuns: 1_000 },
  );
});

test("RF8 only the first rows are held, and a later row that contradicts them ends the file", () => {
  const reader = new CsvReader({ ...PLAIN, types: null });
  expect(reader.push(Buffer.from(`zip,late\n${"94107,\n".repeat(SAMPLE_ROWS_MAX - 1)}`))).toEqual([]);
  expect(reader.push(Buffer.from("94107,\n"))).toHaveLength(SAMPLE_ROWS_MAX);
  expect(reader.push(Buffer.from("1,x\n02134,y\n2,z\n"))).toMatchObject([{ json: '{"zip":1,"late":"x"}' }]);
  expect(reader.error).toMatchObject({ kind: "column-type", line: SAMPLE_ROWS_MAX + 3 });
  expect(reader.table?.types).toBe("zip:number,late:text");
  const wide = new CsvReader({ ...PLAIN, types: null });
  expect(wide.push(Buffer.from(`a\n${`${"x".repeat(90_000)}\n`.repeat(50)}`))).toHaveLength(50);
});

test("a quote inside an unquoted cell is literal", () => {
  expect(read(['size,note\n5" pipe,said "hi"\n'])).toEqual(['{"size":"5\\" pipe","note":"said \\"hi\\""}']);
});

test.each<[string, string | Buffer, Partial<CsvOptions>, RegExp]>([
  [
    "a title, or one column with semicolons",
    "Members\nname;city\nAda;Rome\n",
    {},
    /^unclear-csv line 1 may be a title.*header_line=2/,
  ],
  ["text with commas under one name", "note\nwell, yes\n", {}, /^unclear-csv .*separator=/],
  ["two separators that both fit", "a;b,c\n1;2,3\n", {}, /^unclear-csv .*separator=comma or separator=semicolon/],
  ["a column without a name", ",a\n0,1\n", {}, /^column-names column 1 of line 1 has no name/],
  ["a name that is given twice", "a,b,a\n1,2,3\n", {}, /^column-names columns 1 and 3 of line 1 are both named "a"/],
  ["nothing at header_line", "a,b\n1,2", { headerLine: 9 }, /^column-names .*header_line/],
  ["a quote that is never closed", 'a,b\n1,2\n3,"4\n5,6\n', {}, /^invalid-csv a quote in line 3 is not closed/],
  ["a quote that a later one closes", 'a,b\n1,"x\n2,"y"\n', {}, /^invalid-csv a quote in line 2/],
  ["a gzip file", Buffer.from([0x1f, 0x8b, 8, 0]), {}, /^not-utf-8 .*extract a compressed file/],
  ["UTF-16 without a byte order mark", Buffer.from("a,b\n1,2\n", "utf16le"), {}, /NUL.*charset=utf-16le/],
  ["a type that does not exist", "a\n1\n", { types: "a:date" }, /^column-type .*decimal-comma/],
  ["the type of an unknown column", "a\n1\n", { types: "b:text" }, /^unknown-column .*"b" does not exist/],
  ["a row without an end", `a,b\n1,2\n3,"${"x".repeat(200_000)}`, {}, /^record-too-large line 3/],
  ["a first row without an end", "x".repeat(300_000), {}, /^record-too-large line 1/],
])("%s is rejected with a specific error", (_name, text, options, rejection) => {
  expect(read([text], options).at(-1)).toMatch(rejection);
});

test("an ambiguous CSV is accepted with explicit options", () => {
  expect(read(["Sales 2024\r\n\r\nid;name\r\n1;a\r\n2\r\n"], { headerLine: 3 })).toEqual([
    '{"id":"1","name":"a"}',
    expect.stringContaining("line 5 has 1 cell, but line 3 has 2 columns"),
  ]);
  expect(read(["note\nwell; yes\n"], { separator: "," })).toEqual(['{"note":"well; yes"}']);
});

test("a non-UTF-8 row is rejected with its line number, unless its charset is declared", () => {
  const bytes = Buffer.from("id;name\r\n1;Max\r\n2;Zoë\r\n", "latin1");
  expect(read([bytes])).toEqual([
    '{"id":"1","name":"Max"}',
    expect.stringMatching(/^not-utf-8 line 3 is not valid UTF-8; .*charset=windows-1252/),
  ]);
  expect(read([bytes], { charset: "windows-1252" })).toEqual(['{"id":"1","name":"Max"}', '{"id":"2","name":"Zoë"}']);
  const unicodeText = Buffer.from("\ufeffid\tname\r\n1\tZoë\r\n", "utf16le");
  expect(read([unicodeText])).toEqual(['{"id":"1","name":"Zoë"}']);
});

test.each([
  ['a"";b\n1;2\n', { 'a""': "1", b: "2" }],
  ['"a,b", c\n1, 2\n', { "a,b": "1", c: "2" }],
  ['"a, b"\n 1\n', { "a, b": " 1" }],
])("quotes in the header of %j do not change the separator or the spacing", (text, row) => {
  expect(read([text])).toEqual([JSON.stringify(row)]);
});

test("a row of separators only is bounded", () => {
  const chunks = ["a,b\n1,2\n", ...Array.from({ length: 10 }, () => ",".repeat(100))];
  expect(read(chunks, { recordBytesMax: 100 })).toEqual([
    '{"a":"1","b":"2"}',
    expect.stringContaining("record-too-large line 3"),
  ]);
});

test("the size limit applies to each row, and an endless row fails before the file ends", () => {
  expect(read(["a,b\n", "1,2\n".repeat(50)], { recordBytesMax: 10 })).toHaveLength(50);
  const reader = new CsvReader({ ...PLAIN, recordBytesMax: 10 });
  reader.push(Buffer.alloc(11, "x"));
  expect(reader.error).toMatchObject({ kind: "record-too-large", line: 1 });
});

test("an error lists at most 50 column names of 100 characters, and suggests only separators that help", () => {
  const [unknown] = read([`${[...Array(60).keys()].map((at) => String(at).padEnd(200, "x")).join()}\n`], {
    key: "x".repeat(200),
  });
  expect([unknown!.match(/x{90,}/g)!.length, /x{101}/.test(unknown!)]).toEqual([51, false]);
  expect(read(["a;b|c\n1;2|3\n"])).toEqual([expect.not.stringMatching(/=comma|=tab/)]);
  expect(read(["note\nwell; yes\n"])).toEqual([expect.stringMatching(/separator=comma$/)]);
});

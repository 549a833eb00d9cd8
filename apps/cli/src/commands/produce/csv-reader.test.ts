import { expect, test } from "vitest";
import { type CsvInputOptions, csvReader } from "./csv-reader.ts";

/** Returns `FIRST-LAST KEY VALUE` for each record, followed by any error. */
function read(chunks: readonly Buffer[], options: CsvInputOptions = {}): string[] {
  const reader = csvReader(options);
  const out: string[] = [];
  for (const chunk of [...chunks, "end" as const])
    for (const item of reader.read(chunk)) {
      if ("message" in item) return [...out, `${item.line}: ${item.message}`];
      const envelope = Buffer.from(item.bytes).toString();
      const { key, value_text: value } = JSON.parse(envelope) as { key: string | null; value_text: string };
      out.push(`${item.line}-${item.lastLine} ${key ?? ""} ${value}`);
    }
  return out;
}

const latin1 = (text: string) => [Buffer.from(text, "latin1")];

test.each(["utf8", "utf16le"] as const)("rows in %s are the same wherever the chunks are cut", (encoding) => {
  const input = Buffer.from('\ufeffid;note\r\n7;"Zoë\r\n""x"";"\r\n\r\n;007', encoding);
  for (let cut = 0; cut <= input.length; cut++)
    expect(read([input.subarray(0, cut), input.subarray(cut)], { key: "id" })).toEqual([
      String.raw`2-3 7 {"id":7,"note":"Zoë\r\n\"x\";"}`,
      '5-5  {"id":null,"note":"007"}',
    ]);
});

test.each<[string, CsvInputOptions, string]>([
  ["Title\na,b\n1,2\n", { headerLine: 2 }, '3-3  {"a":1,"b":2}'],
  ["a,b\n1,2\n", { types: "b:text" }, '2-2  {"a":1,"b":"2"}'],
  ["1,5;2\n", { headerAbsent: true, separator: ";", key: "2" }, "1-1 2 [1.5,2]"],
  ["a\nZo\xeb\n", { charset: "Windows-1252" }, '2-2  {"a":"Zoë"}'],
])("%j with %j", (text, options, record) => {
  expect(read(latin1(text), options)).toEqual([record]);
});

test.each([
  ["3\n4,5\n", /^3: line 3 has 1 cell, but line 1 has 2 columns/],
  ['3,"open\n4,5\n', /^3: a quote in line 3 is not closed/],
  ['"', /^3: a quote in line 3/],
  ["3,\xeb\n4,5\n", /^3: line 3 is not valid UTF-8.*--charset windows-1252/],
])("the row before %j is returned, and none after it", (text, error) => {
  expect(read(latin1(`a,b\n1,2\n${text}`))).toEqual(['2-2  {"a":1,"b":2}', expect.stringMatching(error)]);
});

test.each<[string, CsvInputOptions, RegExp]>([
  ["a,b;c\n1,2;3\n", {}, /specify --separator comma or --separator semicolon$/],
  ["Title\na,b\n", {}, /--header-line 2;.*--separator semicolon$/],
  ["a,a", {}, /"a"; give every .* --header-line 2;.* --header-absent$/],
  ["id,b\n1,2\n", { key: "idd" }, /^the key column "idd" does not exist/],
  ["a,b\n", { headerLine: 5 }, /correct --header-line 5$/],
  ["a\0,\0b\0", {}, /--charset utf-16le/],
  ["\xff\xfea", {}, /not valid UTF-16LE.*--charset/],
  ["\x1f\x8b", {}, /extract a compressed file/],
  ["unit price;b\n1.249;2\n", {}, /--types 'unit price:decimal-comma' for 1249/],
  ["a\n", { charset: "none" }, /"none" is not supported/],
])("the error for %j with %j names options, not HTTP parameters", async (text, options, message) => {
  const result = await Promise.try(() => read(latin1(text), options)).then(String, (error: Error) => error.message);
  expect(result).toMatch(message);
});

test("rows that were held for separator detection are returned before an error at the end", () => {
  expect(read(latin1('a\n1\n"x'))).toEqual(['2-2  {"a":1}', expect.stringMatching(/^3: /)]);
});

test("with a key schema alone, the rows reach the server with the types of the whole input", () => {
  const reader = csvReader({ key: "id", keySchema: "latest" });
  const [first] = [...reader.read(Buffer.from("id;zip;net\n1;94107;2\n2;02134;9,5\n")), ...reader.read("end")];
  expect(first && "form" in first && typeof first.form === "object" && first.form.types()).toBe(
    "id:number,zip:text,net:decimal-comma",
  );
});

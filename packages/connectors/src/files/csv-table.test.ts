import { appendFileSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import { startSource } from "@vitrine/connect/testing";
import { afterEach, beforeEach, expect, test } from "vitest";
import { fileSource } from "./index.ts";

let directory = "";
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "vitrine-csv-"));
});
afterEach(() => rmSync(directory, { recursive: true, force: true }));

const path = () => join(directory, "people.csv");

async function start(more: Record<string, string> = {}, offsets?: Awaited<ReturnType<typeof startSource>>["offsets"]) {
  const settings = { topic: "people", file: path(), format: "csv", "poll.interval.ms": "1", "last.line.wait.ms": "0" };
  return await startSource(fileSource, { ...settings, ...more }, offsets === undefined ? {} : { offsets });
}

async function rows(bytes: string | Buffer, count: number, more: Record<string, string> = {}) {
  writeFileSync(path(), bytes);
  const source = await start(more);
  try {
    return (await source.next(count)).map(({ value }) => value.value);
  } finally {
    await source.stop();
  }
}

const ZOE = { id: "1", "Name, Vorname": "Müller; Zoë" };

test.each([
  ["semicolons, with a comma in a name", 'id;Name, Vorname\r\n1;"Müller; Zoë"\r\n'],
  ["tabs", 'id\tName, Vorname\n1\t"Müller; Zoë"\n'],
  ["bars", "id|Name, Vorname\n1|Müller; Zoë\n"],
  ["commas, with names in quotes", '"id","Name, Vorname"\n1,Müller; Zoë\n'],
  ["Excel's first line", 'sep=;\r\nid;Name, Vorname\r\n1;"Müller; Zoë"\r\n'],
  ["empty rows above and between, as spreadsheets write them", ';\n;\nid;Name, Vorname\n;\n1;"Müller; Zoë"\n'],
  ["a blank after each separator", 'id; "Name, Vorname"\n1; "Müller; Zoë"\n'],
  ["CR alone as the line break", 'id;Name, Vorname\r1;"Müller; Zoë"\r'],
  ["a title", 'Members\nid;Name, Vorname\n1;"Müller; Zoë"'],
  ["padded titles and an empty row", 'Members, all;\nExported: today;\n;\nid;Name, Vorname\n1;"Müller; Zoë"\n'],
  ["a separator at the end of each row", 'id;Name, Vorname;;\n1;"Müller; Zoë";;\n'],
])("IO17 the dialect of a CSV with %s is detected", async (_, text) => {
  expect(await rows(text, 1)).toEqual([ZOE]);
});

test("IO17 the detected separator applies to multiline cells, and after a restart", async () => {
  writeFileSync(path(), 'id;text\n1;"a\nb"\n');
  const source = await start();
  expect((await source.next(1))[0]!.value.value).toEqual({ id: "1", text: "a\nb" });
  await source.stop();
  appendFileSync(path(), '2;"c\nd"\n');
  const again = await start({}, source.offsets);
  expect((await again.next(1))[0]!.value.value).toEqual({ id: "2", text: "c\nd" });
  await again.stop();
});

test("IO17 a first row that may be a title or a single column's name is not guessed", async () => {
  const text = "Members\nname,city\nAda,Rome\n";
  await expect(rows(text, 1)).rejects.toThrow("it has 2 cells, but the header row has 1; if title rows precede");
  expect(await rows(text, 1, { "csv.skip.lines": "1" })).toEqual([{ name: "Ada", city: "Rome" }]);
  expect(await rows("tags\na;b\nc;d\n", 2)).toEqual([{ tags: "a;b" }, { tags: "c;d" }]);
  const numbered = { "csv.skip.lines": "2", "csv.first.row.as.header": "false" };
  expect(await rows(text, 1, numbered)).toEqual([{ column01: "Ada", column02: "Rome" }]);
});

test.each(["\t", "9", "\\t"])("IO17 the separator %j is a tab", async (separator) => {
  expect(await rows("a,b\tc\n1,2\t3\n", 1, { "csv.separator.char": separator })).toEqual([{ "a,b": "1,2", c: "3" }]);
});

test("IO17 another quote character, and empty cells as null", async () => {
  const settings = { "csv.quote.char": "39", "csv.null.field.indicator": "empty_separators" };
  expect(await rows("a,b,c\n'x,\n''y',,''\n", 1, settings)).toEqual([{ a: "x,\n'y", b: null, c: "" }]);
});

test("IO17 duplicate column names are rejected", async () => {
  await expect(rows("id,name,name\n1,a,b\n", 1)).rejects.toThrow('columns 2 and 3 of the file are both called "name"');
  expect(await rows("id,name,name\n1,a,b\n", 2, { "csv.first.row.as.header": "false" })).toMatchObject([
    { column03: "name" },
    { column03: "b" },
  ]);
});

test.each([
  ["csv", "id;Straße\n1;a\n"],
  ["csv", "id;name\n1;Zoë\n"],
  ["ndjson", '{"name":"Zoë"}\n'],
])("IO18 %s in another charset is rejected with a decoded sample", async (format, text) => {
  const bytes = Buffer.from(text, "latin1");
  await expect(rows(bytes, 1, { format })).rejects.toThrow(/as windows-1252 it reads ".*(?:ß|ë).*": .*file\.charset/);
  const [value] = await rows(bytes, 1, { format, "file.charset": "windows-1252" });
  expect(JSON.stringify(value)).toMatch(/ß|ë/);
});

test("IO18 a compressed file is rejected, even without a line break", async () => {
  await expect(rows(gzipSync("id;name\n1;a\n"), 1)).rejects.toThrow("it is not text; decompress the file");
});

test("IO13 multiline JSON is rejected with a hint", async () => {
  const text = JSON.stringify([{ id: 1 }], null, 2);
  await expect(rows(text, 1, { format: "ndjson" })).rejects.toThrow(
    "each line must be a complete value: convert an array with jq -c",
  );
});

test("IO18 UTF-16 is rejected, in the file and in the settings", async () => {
  const utf16 = Buffer.from("\uFEFFid;name\n1;a\n", "utf16le");
  await expect(rows(utf16, 1)).rejects.toThrow("the file is UTF-16; save it as UTF-8");
  await expect(start({ "file.charset": "utf-16le" })).rejects.toThrow("UTF-16 is not read");
});

test("IO18 a line with invalid bytes is delivered unchanged, and the next lines are read", async () => {
  const bytes = Buffer.from("a\xffb\nc\n", "latin1");
  const lines = [bytes.subarray(0, 3), "c"];
  expect(await rows(bytes, 2, { format: "lines" })).toEqual(lines);
  expect(await rows(bytes, 2, { format: "lines", "file.charset": "shift_jis" })).toEqual(lines);
  await expect(rows(Buffer.from("\uFEFFa\n", "utf16le"), 1, { format: "lines" })).rejects.toThrow("the file is UTF-16");
  expect(await rows(bytes, 2, { format: "bytes" })).toEqual([bytes.subarray(0, 3), Buffer.from("c")]);
});

import * as fc from "fast-check";
import { expect, test } from "vitest";
import { problemFrom } from "../../test/write-fixtures.ts";
import { arrayBodySplitter } from "./array-body-splitter.ts";
import { LineBodySplitter } from "./line-body-splitter.ts";
import type { LineBodyOptions } from "./line-body-splitter.ts";
import { LineEnds } from "./line-ends.ts";

const TEXT: LineBodyOptions = { mode: "lines", content: "text", ends: null, charset: null, recordBytes: 1_000 };
const NDJSON: LineBodyOptions = { ...TEXT, content: "json", ends: "first" };

function cut(options: LineBodyOptions, chunks: readonly Uint8Array[]): string[] {
  const splitter = new LineBodySplitter(options);
  const lines = chunks.flatMap((chunk) => splitter.push(chunk));
  return [...lines, ...splitter.end()].map((line) => Buffer.from(line).toString());
}

/** All ways to split a short text into two chunks. */
function halves(text: string | Buffer): Buffer[][] {
  const bytes = Buffer.from(text);
  return Array.from({ length: bytes.length + 1 }, (_, at) => [bytes.subarray(0, at), bytes.subarray(at)]);
}

test("split=lines preserves a CR before LF, and split=newlines strips all line endings", () => {
  for (const chunks of halves("a\r\n\r\nb\nc\rd\r")) expect(cut(TEXT, chunks)).toEqual(["a\r", "\r", "b", "c\rd\r"]);
  for (const chunks of halves("a\r\n\r\nb\nc\rd\r"))
    expect(cut({ ...TEXT, ends: "any" }, chunks)).toEqual(["a", "", "b", "c", "d"]);
});

test("split=newlines yields the lines that an editor shows, regardless of chunk boundaries", async () => {
  const part = fc.constantFrom("a", "é", "\r", "\n", "\r\n");
  await fc.assert(
    fc.property(fc.array(part, { maxLength: 12 }), fc.nat(), (parts, position) => {
      const bytes = Buffer.from(parts.join(""));
      const at = position % (bytes.length + 1);
      const lines = bytes.toString().split(/\r\n|\r|\n/);
      if (lines.at(-1) === "") lines.pop();
      expect(cut({ ...TEXT, ends: "any" }, [bytes.subarray(0, at), bytes.subarray(at)])).toEqual(lines);
    }),
  );
});

test("NDJSON may have CR-only line endings, but CR is whitespace if the first line ends in LF", () => {
  for (const chunks of halves('{"a":1}\r{"a":2}\r')) expect(cut(NDJSON, chunks)).toEqual(['{"a":1}', '{"a":2}']);
  for (const chunks of halves('{"a":1}\r\n{\r"a":2}')) expect(cut(NDJSON, chunks)).toEqual(['{"a":1}\r', '{\r"a":2}']);
});

test("byte-order marks of concatenated files are stripped from JSON lines, but not from text", () => {
  const joined = "\ufeff1\n\ufeff2\n\ufeff3";
  for (const chunks of halves(joined)) {
    expect(cut(NDJSON, chunks)).toEqual(["1", "2", "3"]);
    expect(cut(TEXT, chunks)).toEqual(["1", "\ufeff2", "\ufeff3"]);
  }
});

test("text with CR-only line endings is rejected with a hint, even if it exceeds the record limit", () => {
  const rejected = expect.objectContaining({
    problem: expect.objectContaining({ hint: expect.stringContaining("split=newlines") }),
  });
  for (const text of ["one\rtwo\r", `one\r${"two\r".repeat(1_000)}`])
    expect(() => cut(TEXT, [Buffer.from(text)])).toThrow(rejected);
  expect(cut(TEXT, [Buffer.from("10%\r50%\r100%\ndone")])).toEqual(["10%\r50%\r100%", "done"]);
  expect(cut({ ...TEXT, content: "bytes" }, [Buffer.from("one\rtwo")])).toEqual(["one\rtwo"]);
});

test.each(["[\n1,\n2\n]", '\n [{"id":1},\r\n{"id":2}]\n'])(
  "a multi-line JSON array fails the whole body: %j",
  (text) => {
    for (const chunks of [[Buffer.from(text)], ...halves(text).slice(4, 5)])
      expect(() => cut(NDJSON, chunks)).toThrow("one JSON array spanning several lines");
  },
);

test("single-line arrays and a malformed line are ordinary lines", () => {
  expect(cut(NDJSON, [Buffer.from('[1,2]\n["a\n[\n')])).toEqual(["[1,2]", '["a', "["]);
});

test("binary content is not transcoded", () => {
  const splitter = new LineBodySplitter({ ...TEXT, content: "bytes" });
  expect(splitter.push(Buffer.from([0xef, 0xbb, 0xbf, 0xff, 0x0a]))).toEqual([Buffer.from([0xef, 0xbb, 0xbf, 0xff])]);
});

test("UP7: an oversized line is not buffered, and what is left of it is still oversized", () => {
  const bytes = Buffer.from(`\n\ufeff[${"1,".repeat(2_000)}1]\n2`);
  const chunks = Array.from(bytes, (byte) => Buffer.of(byte));
  expect(cut(NDJSON, chunks).map((line) => line.length)).toEqual([0, NDJSON.recordBytes + 1, 1]);
});

test("the first line ending decides whether CR ends a line, also with empty chunks", async () => {
  await fc.assert(
    fc.property(fc.array(fc.string({ unit: fc.constantFrom("a", "\r", "\n"), maxLength: 4 })), (start) => {
      const [ends, chunks] = [new LineEnds("first"), [...start, "a"]];
      const text = chunks.join("");
      const expected = /^a*\r(?!\n)/.test(text) ? text.replaceAll(/\r\n?/g, "\n") : text;
      expect(Buffer.concat(chunks.map((chunk) => ends.push(Buffer.from(chunk)))).toString()).toBe(expected);
    }),
    { numRuns: 500 },
  );
});

test.each<[LineBodyOptions, string[], string[]]>([
  [TEXT, ["one\r"], ["one\r"]],
  [TEXT, ["10%\r50%", "\n"], ["10%\r50%"]],
  [TEXT, ["[\n1]"], ["[", "1]"]],
  [NDJSON, ["1234\n", "[\n"], ["1234", "["]],
  [{ ...NDJSON, recordBytes: 2 }, ["[1,\n"], ["[1,"]],
  [NDJSON, ["\u0eff\n\uffff\n\ufefe"], ["\u0eff", "\uffff", "\ufefe"]],
])("text that only resembles a mistake or a byte-order mark is split as usual (%#)", (options, chunks, lines) => {
  expect(
    cut(
      options,
      chunks.map((chunk) => Buffer.from(chunk)),
    ),
  ).toEqual(lines);
});

test("a line fails above the limit, and ends the upload above 64 times the limit (UP7)", async () => {
  const splitter = new LineBodySplitter(TEXT);
  const check = (length: number) => problemFrom(() => splitter.checked(Buffer.alloc(length)));
  expect([await check(1_000), await check(1_001)]).toMatchObject([null, { type: "/problems/record-too-large" }]);
  splitter.push(Buffer.alloc(64_000, "a"));
  expect(splitter.overflow).toBe(false);
  expect(await problemFrom(() => splitter.push(Buffer.from("a\rb")))).toMatchObject({
    type: "/problems/lines-end-in-cr",
  });
  expect(splitter.overflow).toBe(true);
});

test("split=array needs an array of at most 200,000 elements", async () => {
  const split = async (text: string) => {
    const splitter = arrayBodySplitter(null);
    expect(splitter.push(Buffer.from(text))).toEqual([]);
    return (await splitter.end()).length;
  };
  expect(await split(`[0${",0".repeat(199_999)}]`)).toBe(200_000);
  expect(await problemFrom(() => split(`[0${",0".repeat(200_000)}]`))).toMatchObject({
    type: "/problems/body-too-large",
  });
  expect(await problemFrom(() => split("{}"))).toMatchObject({ type: "/problems/not-an-array" });
});

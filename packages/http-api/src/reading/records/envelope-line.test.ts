import { isUtf8 } from "node:buffer";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { logRecord } from "../../../test/log-records.ts";
import type { DecodedRecord } from "../../schemas/decoded-records.ts";
import { putEnvelopeLine } from "./envelope-line.ts";
import { JsonBytes } from "./json-bytes.ts";

function envelopeLine(record: DecodedRecord, partition: number | null): string {
  const to = new JsonBytes(0);
  putEnvelopeLine(to, record, partition);
  return to.toString();
}

const BINARY = Uint8Array.of(0xff);

test.each([
  [
    { key: "k", value: "[1, 2]" },
    { key: "k", value: [1, 2] },
  ],
  [
    { key: BINARY, value: BINARY },
    { key_b64: "/w==", value_b64: "/w==" },
  ],
  [{ value: null }, { value: null, tombstone: true }],
  [
    { headers: { a: "é", b: null, c: BINARY } },
    {
      value: 1,
      headers: [
        ["a", "é"],
        ["b", null],
        ["c", "/w==", "base64"],
      ],
    },
  ],
])("%j keeps its bytes", (spec, fields) => {
  expect(JSON.parse(envelopeLine(logRecord(spec), null))).toEqual({ timestamp: 9, ...fields });
});

test.each(["null", " 1", "1 ", "[\n1]", "[\r1]", "", "text"])(
  "the value %j would change as JSON, so it is text",
  (value) => {
    expect(JSON.parse(envelopeLine(logRecord({ value }), 0))).toEqual({
      timestamp: 9,
      partition: 0,
      value_text: value,
    });
  },
);

test("a decoded key replaces the stored one, on the same line", () => {
  const record = { ...logRecord({ key: BINARY }), decodedKey: { json: "[\r\n1]" } };
  expect(envelopeLine(record, null)).toBe('{"timestamp":9,"key":[  1],"value":1}\n');
});

test("any key and value are written as JSON.stringify writes them, or as the value's own JSON", async () => {
  const anyText = fc.oneof(fc.json(), fc.string({ unit: "binary" }), fc.stringMatching(/^[ \n\r"\\a1]{0,70}$/));
  const anyBytes = fc.oneof(
    anyText.map((text) => Buffer.from(`###${text}`).subarray(3)),
    fc.uint8Array().map((bytes) => Buffer.from(bytes)),
  );
  const member = (name: string, bytes: Buffer, textName: string) =>
    isUtf8(bytes) ? `"${textName}":${JSON.stringify(String(bytes))}` : `"${name}_b64":"${bytes.toBase64()}"`;
  const isInline = (text: string) => {
    try {
      return JSON.parse(text) !== null && !/^\s|[\n\r]|\s$/.test(text);
    } catch {
      return false;
    }
  };
  const property = fc.property(anyBytes, anyBytes, fc.maxSafeInteger(), (key, value, timestampMs) => {
    const last =
      isUtf8(value) && isInline(String(value)) ? `"value":${String(value)}` : member("value", value, "value_text");
    const expected = `{"timestamp":${timestampMs},${member("key", key, "key")},${last}}\n`;
    expect(envelopeLine(logRecord({ key, value, timestampMs }), null)).toBe(expected);
  });
  await fc.assert(property, { numRuns: 1_000, seed: 1 });
});

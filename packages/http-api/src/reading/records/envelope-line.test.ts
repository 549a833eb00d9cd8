import { expect, test } from "vitest";
import { logRecord } from "../../../test/log-records.ts";
import { envelopeLine } from "./envelope-line.ts";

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

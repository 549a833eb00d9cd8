import { expect, test } from "vitest";
import { problem } from "../test/scripted-network.ts";
import { envelopesJson, producedRanges } from "./produce-json.ts";

test.each([
  [
    { key: "k", value: 0, timestampMs: 0 },
    { key: "k", value: 0, timestamp: 0 },
  ],
  [{ value: null }, { value: null, tombstone: true }],
  [{ value: Uint8Array.of(255, 0) }, { value_b64: "/wA=" }],
  [{ value: Uint8Array.of(255, 0).buffer }, { value_b64: "/wA=" }],
  [
    { value: [{}, [], null, 1, Object(""), Object(true), new Date(0), { omitted: undefined }] },
    { value: [{}, [], null, 1, "", true, "1970-01-01T00:00:00.000Z", {}] },
  ],
  [{ value: { [Symbol.toStringTag]: "Money", cents: null } }, { value: { cents: null } }],
])("the record %j has the envelope %j", (record, envelope) => {
  expect(JSON.parse(envelopesJson("add", record))).toEqual([envelope]);
});

test.each([
  ["store NaN", NaN],
  ["store -Infinity", -Infinity],
  ["Date", new Date(NaN)],
  ["Map", new Map([[1, 2]])],
  ["Error", new Error("lost")],
  ["ArrayBuffer", new ArrayBuffer(1)],
  ["Uint8Array", Uint8Array.of(1)],
])("a field that JSON would lose is rejected: %s (PC10)", (text, field) => {
  expect(() => envelopesJson("add", [{ value: { field } }])).toThrow(new RegExp(`^add.*${text}.*"field"`));
});

test.each([null, "text", { key: "k" }])("%j is not a record", (given) => {
  expect(() => envelopesJson("add", given)).toThrow(`got ${JSON.stringify(given)}`);
});

test("a result has its offsets, and a partial write is an error with side effects", () => {
  const offsets = [{ partition: 1, first_offset: 2, last_offset: 3, timestamp: 0 }];
  expect(producedRanges({ offsets })).toEqual([{ partition: 1, firstOffset: 2, lastOffset: 3 }]);
  expect(() => producedRanges({ offsets, errors: [problem(503)] })).toThrow(
    expect.objectContaining({ problem: { ...problem(503), side_effects: "possible" } }),
  );
});

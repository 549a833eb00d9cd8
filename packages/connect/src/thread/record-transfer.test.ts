import { expect, test } from "vitest";
import { encodeForTransfer, type RawRecord, transferOf, decodeTransferred } from "./record-transfer.ts";

const bytes = (text: string) => new Uint8Array(Buffer.from(text));
const record = { topic: "a", partition: 1, offset: 2 ** 40, timestampMs: 5, key: null, value: null, headers: [] };

test("records survive a transfer, including headers and empty or null fields", () => {
  const records: RawRecord[] = [
    { ...record, key: bytes("k"), value: bytes("") },
    {
      ...record,
      topic: "b",
      partition: null,
      headers: [
        { key: "one", value: bytes("1") },
        { key: "none", value: null },
      ],
      value: bytes("v"),
    },
    { ...record, headers: [{ key: "one", value: bytes("x") }], key: bytes("later") },
  ];
  const encoded = encodeForTransfer(records);
  const moved = structuredClone(encoded, { transfer: [...transferOf(encoded)] as ArrayBuffer[] });
  expect(decodeTransferred(moved)).toEqual(records);
  expect(encoded.bytes).toHaveLength(0);
});

test("repeated headers are transferred once, and still count in the size", () => {
  const [one, other] = [
    { key: "a", value: bytes("12") },
    { key: "b", value: bytes("345") },
  ];
  const lists = [[one], [one], [], [one], [{ ...one, key: "b" }], [one, other], [one, other], [other, one]];
  const records = lists.map((headers): RawRecord => ({ ...record, headers }));
  const encoded = encodeForTransfer(records);
  expect(decodeTransferred(encoded)).toEqual(records);
  expect([encoded.bytes.length, encoded.sizeBytes]).toEqual([14, 23]);
});

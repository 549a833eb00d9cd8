import { crc32 } from "node:zlib";
import type { Position } from "@vitrine/connect/plugin";
import { expect, test } from "vitest";
import { checksumOf, offsetOf, positionOf } from "./row-position.ts";

test.each<[bigint | null, bigint | null, Position]>([
  [null, 2n ** 60n, { incrementing: 2n ** 60n }],
  [5_123_456n, null, { timestamp: 5123, timestamp_nanos: 123_456_000 }],
  [-1n, 7n, { incrementing: 7, timestamp: -1, timestamp_nanos: 999_999_000 }],
])("the time %s and id %s are stored in Confluent's fields (IO141)", (timestampUs, incrementing, fields) => {
  expect(offsetOf({ timestampUs, incrementing }, "id", 9)).toEqual({ ...fields, table_id: "id", row_checksum: 9 });
  expect(positionOf(fields)).toEqual({ timestampUs, incrementing });
});

test("an offset that an operator set may omit fields, but must have integers", () => {
  expect(positionOf({ timestamp: 5, incrementing: null })).toEqual({ timestampUs: 5000n, incrementing: null });
  expect(() => positionOf({ incrementing: "5" })).toThrow('"5"');
});

test("a row's checksum stays the one that stored offsets have", () => {
  expect(checksumOf([1n, "a", null, Buffer.from("b")])).toBe(crc32("1,a,null,b"));
});

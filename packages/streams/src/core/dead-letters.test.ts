import { expect, test } from "vitest";
import { RecordError } from "../api/errors.ts";
import { deadLetterOf, lateRecordOf } from "./dead-letters.ts";
import type { Cursor } from "./state.ts";
import type { OutputRecord } from "./task-host.ts";

test.each([
  ["an input record", { rawKey: null, rawValue: Uint8Array.of(1) }, false],
  ["an input tombstone", { rawKey: null, rawValue: null }, false],
  ["a cached result", {}, true],
])("only a dead letter without the input's bytes is marked as omitted: %s", (_name, bytes, isMarked) => {
  const source = { topic: "in", partition: 0, offset: 0, ...bytes };
  const cursor: Partial<Cursor> = { source, timestampMs: 0, headers: [] };
  const error = new RecordError("processing", "faulty", "0_0", source, new Error("no"));
  const { headers } = deadLetterOf(error, cursor as Cursor, null);
  expect(headers.some(({ key }) => key === "__streams.errors.omitted")).toBe(isMarked);
});

const textOf = (bytes: Uint8Array | string | null) => (bytes === null ? null : Buffer.from(bytes).toString());
const shown = ({ key, value, timestampMs, headers }: OutputRecord) => ({
  key: textOf(key),
  value: textOf(value),
  timestampMs,
  headers: Object.fromEntries(headers.map((header) => [header.key, textOf(header.value)])),
});

test.each<[unknown, string | null]>([
  [{ id: 9_007_199_254_740_993n, n: 2 }, '{"id":"9007199254740993","n":2}'],
  [{ tags: new Set(["a", "b"]), counts: new Map([["c", 3n]]) }, '{"tags":["a","b"],"counts":[["c","3"]]}'],
  ["text", '"text"'],
  [0, "0"],
  [Buffer.from("bytes"), "bytes"],
  [null, null],
  [undefined, null],
])("a dead letter and a late record contain the value %o as %s", (value, json) => {
  const headers = [{ key: "trace", value: Buffer.from("t1") }];
  const record = { key: "k", value, timestampMs: 5_000, headers };
  const source = { topic: "in", partition: 3, offset: 41 };
  const cursor: Partial<Cursor> = { source, timestampMs: 6_000, headers };
  const error = new RecordError("processing", "faulty", "0_3", source, new RangeError("too large"));

  expect(shown(deadLetterOf(error, cursor as Cursor, record))).toMatchObject({
    key: '"k"',
    value: json,
    timestampMs: 6_000,
    headers: {
      trace: "t1",
      "__streams.errors.exception": "RangeError",
      "__streams.errors.message": "too large",
      "__streams.errors.topic": "in",
      "__streams.errors.partition": "3",
      "__streams.errors.offset": "41",
      "__streams.errors.operator": "faulty",
      "__streams.errors.stage": "processing",
    },
  });
  expect(shown(lateRecordOf(record, "window", 7_000))).toEqual({
    key: "k",
    value: json,
    timestampMs: 7_000,
    headers: { trace: "t1", "__streams.late.operator": "window", "__streams.late.timestamp": "5000" },
  });
});

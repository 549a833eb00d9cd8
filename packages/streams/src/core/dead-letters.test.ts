import { expect, test } from "vitest";
import { RecordError } from "../api/errors.ts";
import { deadLetterOf } from "./dead-letters.ts";
import type { Cursor } from "./state.ts";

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

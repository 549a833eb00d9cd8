import { expect, test } from "vitest";
import { SCHEMA_ID_HEADERS, schemaIdHeader } from "./schema-id-header.ts";

const bytesOf = (id: number | null) => (id === null ? null : Uint8Array.of(id));

test.each<[(number | null)[], number | null]>([
  [[], null],
  [[4], 4],
  [[1, 2], 2],
  [[5, 9, 3], 3],
  [[null, 6], 6],
  [[7, null], null],
])("of the schema id headers %j, the last one counts: %j", (ids, expected) => {
  for (const [part, other] of [
    ["key", "value"],
    ["value", "key"],
  ] as const) {
    const own = ids.map((id) => ({ key: SCHEMA_ID_HEADERS[part], value: bytesOf(id) }));
    const unrelated = { key: SCHEMA_ID_HEADERS[other], value: bytesOf(99) };
    expect(schemaIdHeader([unrelated, ...own, unrelated], part)).toEqual(bytesOf(expected));
  }
});

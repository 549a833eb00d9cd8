/** An assertion must not conclude that a record is absent if the filter could not read it. */
import { parseRecordFilter, type RecordFilter } from "@vitrine/api";
import { expect, test } from "vitest";
import { applyFilter, type DecodedParts } from "./assertion-filter.ts";

function apply(filter: string, value: string, decoded: Partial<DecodedParts> = {}) {
  const { matches } = parseRecordFilter(filter) as { matches: RecordFilter };
  const record = {
    offset: 7,
    timestampMs: 1,
    leaderEpoch: 0,
    key: Buffer.from("ada"),
    value: Buffer.from(value),
    headers: [],
  };
  return applyFilter(matches, 2, record, { key: null, value: null, ...decoded });
}

test("a part that cannot be decoded counts only if the result depends on it", () => {
  const broken = { value: { fault: "unknown schema" } };
  const undecodable = "the value at partition 2, offset 7 cannot be decoded: unknown schema";
  for (const filter of ["key = ada and value.id = 7", "not value.id = 7"])
    expect(apply(filter, "\0", broken)).toEqual({ isMatch: false, undecodable });
  expect(apply("key = bob and value.id = 7", "\0", broken)).toEqual({ isMatch: false, paths: new Map() });
  expect(apply("value exists", "\0", broken)).toEqual({ isMatch: true, paths: new Map() });
});

test("the result says which of the filter's fields the record has, or why it can have none", () => {
  const paths = new Map(Object.entries({ "value.a.b": false, "headers.trace": false, "value.id": true }));
  const filter = "value.a.b = 1 or headers.trace = x or value.id = 7";
  expect(apply(filter, '{"id":7}')).toEqual({ isMatch: true, fields: true, paths });
  expect(apply(filter, "\0", { value: { json: '{"id":8}' } })).toEqual({ isMatch: false, fields: true, paths });
  expect(apply(filter, "\x08\x07").fields).toMatch(/^the value at partition 2, offset 7 is binary/);
});

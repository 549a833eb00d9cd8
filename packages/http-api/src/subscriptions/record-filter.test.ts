import { expect, test } from "vitest";
import { logRecord } from "../../test/log-records.ts";
import { recordFilter } from "./record-filter.ts";

const header = { name: "h", value: "é" };
const RECORDS = {
  keyless: [logRecord({ headers: { h: null, other: "é" } }), null],
  exact: [logRecord({ key: "é1", headers: { h: "e" } }), null],
  longer: [logRecord({ key: "é12", headers: { other: "x", h: "é" } }), null],
  decoded: [logRecord({ key: "\0" }), '"é1"'],
  decodedLonger: [logRecord({ key: "\0" }), '"é12"'],
  suffix: [logRecord({ key: "xé1", headers: { h: "é" } }), '"xé1"'],
} as const;

test.each([
  [{ key: "é1" }, ["exact", "decoded"]],
  [{ key_prefix: "é1" }, ["exact", "longer", "decoded", "decodedLonger"]],
  [{ header }, ["longer", "suffix"]],
  [{ header, key_prefix: "é" }, ["longer"]],
])("%j matches %j", (spec, names) => {
  const matches = Object.entries(RECORDS).filter(([, [record, keyJson]]) => recordFilter(spec)!(record, keyJson));
  expect(matches.map(([name]) => name)).toEqual(names);
});

test("without conditions there is no filter", () => {
  expect([recordFilter(undefined), recordFilter({})]).toEqual([null, null]);
});

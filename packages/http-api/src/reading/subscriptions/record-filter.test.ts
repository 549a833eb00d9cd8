import { expect, test } from "vitest";
import { logRecord } from "../../../test/log-records.ts";
import { recordFilter } from "./record-filter.ts";

const header = { name: "h", value: "é" };
const RECORDS = {
  keyless: logRecord({ headers: { h: null, other: "é" } }),
  exact: logRecord({ key: "é1", headers: { h: "e" } }),
  longer: logRecord({ key: "é12", headers: { other: "x", h: "é" } }),
  quoted: logRecord({ key: '"é1"' }),
  suffix: logRecord({ key: "xé1", headers: { h: "é" } }),
};

test.each([
  [{ key: "é1" }, ["exact"]],
  [{ key_prefix: "é1" }, ["exact", "longer"]],
  [{ header }, ["longer", "suffix"]],
  [{ header, key_prefix: "é" }, ["longer"]],
])("%j matches %j", (spec, names) => {
  const matches = Object.entries(RECORDS).filter(([, record]) => recordFilter(spec)!(record));
  expect(matches.map(([name]) => name)).toEqual(names);
});

test("without conditions there is no filter", () => {
  expect([recordFilter(undefined), recordFilter({})]).toEqual([null, null]);
});

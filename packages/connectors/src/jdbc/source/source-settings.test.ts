import { expect, test } from "vitest";
import { type Settings, configOf } from "../../../test/jdbc.ts";
import { SOURCE_SETTINGS, validateJdbcSource } from "./source-settings.ts";

const QUERY = { query: "SELECT 1", "topic.prefix": "ones" };
const PER_TABLE = {
  "table.whitelist": "a",
  "table.blacklist": "a",
  "table.include.list": "a",
  "table.exclude.list": "a",
  "incrementing.column.mapping": "a:id",
  "timestamp.columns.mapping": "a:at",
};

test.each<[Settings, string[]]>([
  [QUERY, []],
  [{ query: "SELECT 1" }, ["topic.prefix"]],
  [{ ...QUERY, ...PER_TABLE }, Object.keys(PER_TABLE)],
  [{ ...QUERY, mode: "timestamp+incrementing" }, ["incrementing.column.name", "timestamp.column.name"]],
  [{ ...QUERY, mode: "incrementing", "incrementing.column.name": "id" }, []],
  [{ ...PER_TABLE, mode: "timestamp+incrementing" }, []],
  [{ ...PER_TABLE, mode: "timestamp", "timestamp.column.name": "at" }, []],
])("%j has errors in %j", (settings, expected) => {
  expect(validateJdbcSource(configOf(SOURCE_SETTINGS, settings)).map(({ setting }) => setting)).toEqual(expected);
});

test.each([
  ["topic.prefix", "a b", ["", "a.b_c-1"]],
  ["incrementing.column.mapping", "a:id,id", ["", "a:id,b:id"]],
  ["timestamp.columns.mapping", "(:at,):at", ["(a):at"]],
  ["numeric.precision.mapping", "true", ["false"]],
  ["incrementing.initial", "5", ["-1"]],
  ["transaction.isolation.mode", "READ_UNCOMMITTED", ["DEFAULT", "READ_COMMITTED", "REPEATABLE_READ"]],
])("%s rejects %j and accepts %j", (setting, invalid, valid) => {
  expect(() => configOf(SOURCE_SETTINGS, { [setting]: invalid })).toThrow(setting);
  for (const value of valid) expect(() => configOf(SOURCE_SETTINGS, { [setting]: value })).not.toThrow();
});

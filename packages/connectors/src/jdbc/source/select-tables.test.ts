import { expect, test } from "vitest";
import { type Settings, configOf } from "../../../test/jdbc.ts";
import { selectTables } from "./select-tables.ts";
import { SOURCE_SETTINGS } from "./source-settings.ts";

const LISTED = [
  { schema: "public", name: "a", type: "TABLE" },
  { schema: "eu_1", name: "b", type: "TABLE" },
  { schema: "eu.1", name: "c", type: "TABLE" },
  { schema: "public", name: "v", type: "VIEW" },
];

const select = (settings: Settings, listed = LISTED) =>
  selectTables(listed, "shop", configOf(SOURCE_SETTINGS, settings));

test.each<[Settings, string]>([
  [{}, "a,b,c"],
  [{ "table.types": "VIEW,MATERIALIZED VIEW,PARTITIONED TABLE,FOREIGN TABLE" }, "v"],
  [{ "table.types": "TABLE,VIEW", "schema.pattern": "public" }, "a,v"],
  [{ "table.whitelist": 'a,"eu_1"."b"' }, "a,b"],
  [{ "table.whitelist": "shop.public.a,other.eu_1.b" }, "a"],
  [{ "table.blacklist": '"a",eu_1.b' }, "c"],
  [{ "table.include.list": "eu.*" }, "b,c"],
  [{ "table.exclude.list": "eu.*" }, "a"],
  [{ "schema.pattern": "e%" }, "b,c"],
  [{ "schema.pattern": "e_" }, ""],
  [{ "schema.pattern": "eu_1" }, "b,c"],
  [{ "schema.pattern": "eu\\_1" }, "b"],
  [{ "schema.pattern": "eu.1" }, "c"],
])("%j selects %j", (settings, topics) => {
  expect(String(select(settings).tables.map(({ topic }) => topic))).toBe(topics);
});

test("whitelisted names that select nothing are reported", () => {
  expect(select({ "table.whitelist": "public.a,v,z" }).missing).toEqual(["v", "z"]);
});

test("a table has a valid topic and Confluent's partition, and schema.pattern ignores SQLite", () => {
  const listed = [LISTED[0]!, { schema: "", name: "my t-1", type: "TABLE" }];
  expect(select({ "topic.prefix": "db.", "schema.pattern": "public" }, listed).tables).toMatchObject([
    { parts: ["public", "a"], topic: "db.a", partition: { protocol: "1", table: "public.a" } },
    { parts: ["my t-1"], topic: "db.my_t-1", partition: { protocol: "1", table: "my t-1" } },
  ]);
});

test("two tables may not share a topic", () => {
  expect(() => select({}, [...LISTED, { schema: "other", name: "a", type: "TABLE" }])).toThrow(/public\.a .*other\.a/);
});

test("the first mapping that matches a table overrides its position columns", () => {
  const { tables } = select({
    "incrementing.column.name": "id",
    "incrementing.column.mapping": "a:first,(?:a|b):second",
    "timestamp.column.name": "at",
    "timestamp.columns.mapping": "public.a:[changed | created],b:at[1]",
  });
  expect(tables).toMatchObject([
    { incrementingColumn: "first", timestampColumns: ["changed", "created"] },
    { incrementingColumn: "second", timestampColumns: ["at[1]"] },
    { incrementingColumn: "id", timestampColumns: ["at"] },
  ]);
});

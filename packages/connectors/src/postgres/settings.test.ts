import { parseSettings } from "@vitrine/connect";
import { expect, test } from "vitest";
import { captureRules } from "./records/capture-rules.ts";
import { positionOf } from "./position.ts";
import { postgresSource } from "./postgres-source.ts";
import { topicPrefix } from "./settings.ts";

const REQUIRED = { "database.hostname": "db", "database.user": "u", "database.dbname": "shop", "topic.prefix": "p" };
const parse = (settings: Readonly<Record<string, string>>) =>
  parseSettings(postgresSource.config, new Map(Object.entries({ ...REQUIRED, ...settings })));

test.each([
  ["column.blacklist", "public.t.password", /use column\.exclude\.list/],
  ["column.exclude.list", "public.t.(", /Invalid regular expression/],
  ["column.mask.with.four.chars", "public.t.card", /not a valid setting/],
  ["column.mask.with.4.chars", "public.t.(", /Invalid regular expression/],
  ["column.mask.hash.MD2.with.salt.x", "public.t.card", /MD2 .* not supported/],
  ["message.key.columns", "public.t", /schema\.table:column/],
  ["snapshot.select.statement.overrides", "public.t", /give its statement/],
  ["snapshot.select.statement.overrides.public.t", "SELECT 1", /has no effect/],
  ["snapshot.repair.ids", "1,all", /list of integers/],
  ["snapshot.mode", "custom", /custom/],
  ["database.include.list", "other", /excludes the database shop/],
  ["topic.naming.strategy", "com.example.Names", /not supported/],
  ["provide.transaction.metadata", "true", /not supported/],
])("IO56 %s=%s is rejected", async (setting, value, message) => {
  const { config, errors } = parse({ [setting]: value });
  const messages =
    errors.size > 0 ? [...errors.values()].flat() : (await postgresSource.validate!(config)).map((one) => one.message);
  expect(messages.join()).toMatch(message);
});

test("IO56 a list is split only at commas between expressions, which match whole names in any case", () => {
  const { config } = parse({ "table.include.list": String.raw`s\.a{1,2}, s\.b{1,2} ,s\.[,(]x,s\.c\,d` });
  const isCaptured = (name: string) => captureRules(config).isCaptured({ oid: 1, schema: "s", name });
  expect(["aa", "BB", "aaa", ",x", "(x", "c,d", "c"].filter(isCaptured)).toEqual(["aa", "BB", ",x", "(x", "c,d"]);
});

test("database.server.name is a fallback for topic.prefix, and one of them is required", async () => {
  const { "topic.prefix": _prefix, ...rest } = REQUIRED;
  const configOf = (own: object) =>
    parseSettings(postgresSource.config, new Map(Object.entries({ ...rest, ...own }))).config;
  expect(topicPrefix(configOf({ "database.server.name": "old" }))).toBe("old");
  expect(topicPrefix(configOf({ "database.server.name": "old", "topic.prefix": "new" }))).toBe("new");
  expect(await postgresSource.validate!(configOf({}))).toMatchObject([{ setting: "topic.prefix" }]);
});

test("IO58 an offset of the previous release is read, and one in another form is rejected", () => {
  expect(positionOf({ lsn: "1/A", change: 2 })).toEqual({ lsn: 0x1_0000_000an, change: 2, system: null });
  expect(() => positionOf({ lsn: 26584792 })).toThrow(/the stored offset \{"lsn":26584792\} is not valid/);
});

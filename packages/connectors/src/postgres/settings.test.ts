import { parseSettings } from "@vitrine/connect";
import { expect, test } from "vitest";
import { captureRules } from "./records/capture-rules.ts";
import { isSignalTable } from "./incremental/settings.ts";
import { withReplicaSettings } from "./replica-settings.ts";
import { postgresSource } from "./postgres-source.ts";
import { tableLists, topicPrefix } from "./settings.ts";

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
])("%s=%s is rejected (IO56)", async (setting, value, message) => {
  const { config, errors } = parse({ [setting]: value });
  const messages =
    errors.size > 0 ? [...errors.values()].flat() : (await postgresSource.validate!(config)).map((one) => one.message);
  expect(messages.join()).toMatch(message);
});

test("a list is split only at commas between expressions, which match whole names in any case (IO56)", () => {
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

async function rejected(settings: Readonly<Record<string, string>>): Promise<string[]> {
  const { config, errors } = parse(settings);
  return errors.size > 0 ? [...errors.keys()] : (await postgresSource.validate!(config)).map(({ setting }) => setting);
}

test.each<[setting: string, valid: string[], invalid: string[]]>([
  ["topic.prefix", ["a.B-1_"], ["a b"]],
  ["slot.name", ["a_1", "a".repeat(63)], ["aBc", "a".repeat(64)]],
  ["publication.name", ["aB_1"], ["a'b", "a".repeat(64)]],
  ["snapshot.repair.ids", ["1, 999999999"], ["1234567890"]],
  ["unavailable.value.placeholder", ["not hex:"], ["hex:00"]],
  ["skipped.operations", ["c,u,d,t", "none"], ["r"]],
  ["offset.mismatch.strategy", ["trust_greater_lsn", "no_validation"], ["trust"]],
  ["max.batch.size", ["1", "100000"], ["0", "100001"]],
  ["message.key.columns", ["s.t:a,b;s.u:c"], ["s.t:a:b", "s.t:(,a"]],
  ["column.mask.with.10000.chars", ["a"], []],
  ["column.mask.with.10001.chars", [], ["a"]],
  ["column.truncate.to.1.charsets", [], ["a"]],
  ["column.mask.hash.SHA-2560.with.salt.x", [], ["a"]],
  ["column.mask.hash.HmacMD5.with.salt.x", [], ["a"]],
  ["slot.drop.on.stop", ["false"], ["true"]],
  ["table.ignore.builtin", ["true"], ["false"]],
  ["provide.transaction.metadata", ["false"], []],
  ["snapshot.query.mode", ["select_all"], ["custom"]],
  ["topic.naming.strategy", ["io.debezium.schema.SchemaTopicNamingStrategy"], []],
  ["database.sslfactory", ["org.postgresql.ssl.LibPQFactory", "org.postgresql.ssl.NonValidatingFactory"], ["Own"]],
  ["sourceinfo.struct.maker", ["io.debezium.connector.postgresql.PostgresSourceInfoStructMaker"], ["Own"]],
])("%s accepts %j and rejects %j", async (setting, valid, invalid) => {
  for (const value of valid) expect(await rejected({ [setting]: value })).toEqual([]);
  for (const value of invalid) expect(await rejected({ [setting]: value })).toEqual([setting]);
});

test.each(["", "post.processors."])("Debezium's reselect processor is accepted with the prefix %j", async (prefix) => {
  const [type, unavailable] = [`${prefix}r.type`, `${prefix}r.reselect.unavailable.values`];
  const valid = { "post.processors": "r", [type]: "io.debezium.processors.reselect.ReselectColumnsPostProcessor" };
  expect(await rejected({ ...valid, [unavailable]: "true" })).toEqual([]);
  expect(await rejected({ ...valid, [type]: "Own", [unavailable]: "false" })).toEqual([type, unavailable]);
  expect(await rejected({ ...valid, "post.processors": "other" })).toEqual([type, "post.processors"]);
});

test.each(["schema", "table", "column"])("Debezium 1's %s lists are rejected with their new names", (part) => {
  const { errors } = parse({ [`${part}.whitelist`]: "a", [`${part}.blacklist`]: "b" });
  expect([...errors.values()].join()).toMatch(new RegExp(`${part}.include.list.*${part}.exclude.list`));
});

test("secrets are passwords, including the security settings of the signal topic", () => {
  const secrets = Object.entries(postgresSource.config).filter(([, { type }]) => type === "password");
  expect(secrets.map(([name]) => name)).toEqual([
    "database.password",
    "database.sslpassword",
    "signal.consumer.PROPERTY",
  ]);
  const { config } = parse({ "signal.consumer.sasl.mechanism": "PLAIN", "signal.consumer.group.id": "g" });
  expect([...config["signal.consumer.PROPERTY"]]).toEqual([["signal.consumer.sasl.mechanism", "PLAIN"]]);
});

test("a replica rejects the settings that select data, and overrides the defaults that do (IO160)", async () => {
  const selecting = {
    "column.include.list": "a",
    "column.exclude.list": "b",
    "message.key.columns": "s.t:a",
    "snapshot.include.collection.list": "s.t",
    "column.truncate.to.1.chars": "a",
    "skipped.operations": "t,d",
    "include.unknown.datatypes": "false",
    "signal.data.collection": "s.signals",
    "signal.enabled.channels": "source,Kafka",
  };
  const replica = {
    "snapshot.mode": "replica",
    "skipped.operations": "t,none",
    "removed.rows.report.enabled": "false",
  };
  expect([await rejected(selecting), await rejected(replica)]).toEqual([[], []]);
  expect(await rejected({ ...replica, ...selecting })).toEqual(Object.keys(selecting));
  expect(withReplicaSettings(parse(replica).config)).toMatchObject({
    "skipped.operations": [],
    "removed.rows.report.enabled": true,
    "publish.via.partition.root": false,
  });
});

const nameOf = (text: string) => ({ oid: 1, schema: text[0]!, name: text.slice(2) });

test("a table must pass all four lists (IO56)", () => {
  const lists = {
    "schema.include.list": "(a|,|b),c",
    "schema.exclude.list": "b",
    "table.include.list": ".*[tu]",
    "table.exclude.list": "a.u",
  };
  const { config } = parse(lists);
  expect(
    ["a.t", "a.u", "a.v", "b.t", "c.u", "d.t"].filter((one) => captureRules(config).isCaptured(nameOf(one))),
  ).toEqual(["a.t", "c.u"]);
  expect(tableLists(config)).toEqual(Object.values(lists));
});

test("the lists must select a partition like its partitioned table (IO56)", () => {
  const check = (included: string, excluded: string) => () =>
    captureRules(parse({ "table.include.list": included, "table.exclude.list": excluded }).config).checkPartition(
      nameOf("s.p1"),
      nameOf("s.p"),
    );
  expect(check("s.p1", "")).toThrow(/include .*s\.p1/);
  expect(check("", "s.p1")).toThrow(/exclude .*s\.p1/);
  for (const valid of [check("", ""), check("s.p.*", ""), check("", "s.p.*"), check("s.p1", "s.p1")])
    expect(valid).not.toThrow();
});

test("a snapshot statement needs a schema and a text, and ignores quotes and case", async () => {
  const list = "snapshot.select.statement.overrides";
  const { config } = parse({ [list]: 's."T"', [`${list}.s.t`]: "TABLE u" });
  expect(captureRules(config).snapshotSelect(nameOf("s.T"))).toBe("TABLE u");
  expect(await rejected({ [list]: "t", [`${list}.t`]: "TABLE u" })).toEqual([list]);
  expect(await rejected({ [list]: "s.t", [`${list}.s.t`]: "" })).toEqual([list]);
});

test.each([
  ["s.t", "source", true],
  ['db."S".t', "source", true],
  ["as.t", "source", false],
  ["s.t", "kafka", false],
])("the signal table %s with the channel %s is s.T: %s", (name, channel, expected) => {
  const { config } = parse({ "signal.data.collection": name, "signal.enabled.channels": channel });
  expect(isSignalTable(config, nameOf("s.T"))).toBe(expected);
});

test("every connector uses TLS if the server offers it", () => {
  for (const defaults of ["0.6", "0.7"])
    expect(parse({ "vitrine.defaults": defaults }).config["database.sslmode"]).toBe("prefer");
});

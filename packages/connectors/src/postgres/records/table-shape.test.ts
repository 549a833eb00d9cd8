import { createHash } from "node:crypto";
import { expect, test } from "vitest";
import { EARLIER, type Settings, TABLE_NAME, contextOf, shapeOf } from "../../../test/cdc-samples.ts";
import { tableShape } from "./table-shape.ts";

const hashed = (data: string | Buffer, algorithm = "md5") =>
  createHash(algorithm).update("salt").update(data).digest("hex");
const HASH = { "column.mask.hash.v2.MD5.with.salt.salt": "public.t.id" };
const STARS = { "column.mask.with.2.chars": "public.t.id" };
const CUT = { "column.truncate.to.10.chars": "public.t.id", "column.truncate.to.2.chars": "public.t.id" };
const fieldOf = (type: string, settings: Settings = {}) =>
  shapeOf([`id ${type}`], { "unavailable.value.placeholder": "?", ...settings }, []).value[0]!;

test.each([
  ["none", "1-a.public.t", "1a_2.é"],
  ["avro", "_1_a.public.t", "_1a_2__"],
  ["avro_unicode", "_u0031_u002da.public.t", "_u0031a_u005f2_u002e_u00e9"],
])("names are adjusted in the mode %s", (mode, schemaPrefix, name) => {
  const settings = { "topic.prefix": "1-a", "schema.name.adjustment.mode": mode, "field.name.adjustment.mode": mode };
  expect(shapeOf(["1a_2.é text"], settings, [])).toMatchObject({
    topic: "1-a.public.t",
    schemaPrefix,
    value: [{ name }],
  });
});

test("a topic name is valid, and two columns never become one field", () => {
  const { rules, config } = contextOf({ "topic.delimiter": "-" });
  expect(tableShape({ ...TABLE_NAME, name: "a b$", columns: [], key: [] }, rules, config).topic).toBe(
    "shop-public-a_b__5251057a",
  );
  expect(() => shapeOf(["id int4", "a-b text", "a+b text"], { "field.name.adjustment.mode": "avro" })).toThrow("a_b");
});

test("tables whose names a topic cannot have get distinct topics, unless Debezium's are asked for (IO53a)", () => {
  const names = ["public/订单", "public/客户", "public/__", "public/a b", "public/a_b", "a.b/c", "a/b.c"];
  const topicsWith = (settings: Settings) => {
    const { rules, config } = contextOf(settings);
    return names.map((one) => {
      const [schema = "", name = ""] = one.split("/");
      return tableShape({ ...TABLE_NAME, schema, name, columns: [], key: [] }, rules, config).topic;
    });
  };
  expect(new Set(topicsWith({})).size).toBe(names.length);
  expect(topicsWith({})).toEqual(expect.arrayContaining(["shop.public.__", "shop.public.a_b", "shop.a.b.c"]));
  for (const settings of [EARLIER, { "topic.naming.strategy": "io.debezium.schema.SchemaTopicNamingStrategy" }])
    expect([...new Set(topicsWith(settings))]).toEqual(["shop.public.__", "shop.public.a_b", "shop.a.b.c"]);
});

test("a key keeps the columns that the value leaves out, in the order of the setting (IO56)", () => {
  const { key, value } = shapeOf(["id int4", "a circle", "b text"], {
    "message.key.columns": " public.t :b,[ab]; ;public.u:id",
    "column.exclude.list": "public.t.b",
    "include.unknown.datatypes": "false",
  });
  expect([key, value]).toMatchObject([
    [
      { name: "b", index: 2 },
      { name: "a", index: 1 },
    ],
    [{ column: "public.t.id" }],
  ]);
});

const MASKED = { type: "string", parameters: { masked: "true" } };

test.each<[string, Settings, schema: object, ifNull: unknown, ifNotLogged: unknown, ifUnchanged: unknown]>([
  ["int4 DEFAULT 7", {}, { type: "int32", optional: true }, null, null, null],
  ["int4 NOT NULL DEFAULT 7", {}, { type: "int32", default: 7 }, null, 7, null],
  ["int4 NOT NULL DEFAULT 7", { "legacy.types.enabled": "true" }, { type: "int32" }, null, 0, null],
  ["text NOT NULL", { "column.mask.with.2.chars": "public.t.other" }, { type: "string" }, null, "", "?"],
  ["int4", { ...HASH, ...STARS }, { ...MASKED, optional: true }, "**", "**", "**"],
  ["int4", { ...CUT, ...HASH }, { ...MASKED, optional: true }, null, null, "?"],
  ["int4 NOT NULL", HASH, MASKED, null, hashed(""), "?"],
  ["int4 NOT NULL", CUT, { type: "int32" }, null, 0, null],
  ["text", CUT, { type: "string", optional: true, parameters: { truncateLength: "2" } }, null, null, "?"],
])("a column %s with %j has substitutes for missing values (IO54 IO56)", (type, settings, ...expected) => {
  const { schema, ifNull, ifNotLogged, ifUnchanged } = fieldOf(type, {
    ...settings,
    "required.fields.enabled": "true",
  });
  expect([schema, ifNull, ifNotLogged, ifUnchanged]).toStrictEqual(expected);
});

test("the placeholder of an hstore is a member", () => {
  expect(["json", "map"].map((mode) => fieldOf("hstore", { "hstore.handling.mode": mode }).ifUnchanged)).toEqual([
    '{"?":"?"}',
    { "?": "?" },
  ]);
});

test.each<[string, Settings, string, unknown]>([
  ["int4", STARS, "1", "**"],
  ["varchar", HASH, "a", hashed("a")],
  ["varchar(8)", HASH, "a", hashed("a").slice(0, 8)],
  ["bpchar(1)", HASH, "a", hashed("a")[0]],
  ["bit(8)", HASH, "1", hashed("1")],
  ["json", CUT, "[12]", "[1"],
  ["text", CUT, "a😀", "a"],
  ["text", CUT, "😀a", "😀"],
  ["bytea", CUT, "\\x010203", Buffer.of(1, 2)],
  ["numeric(9,0)", CUT, "65536", Buffer.of(1, 0, 0)],
])("a value of %s is masked by %j (IO56)", (type, settings, text, expected) => {
  expect(fieldOf(type, settings).read(text)).toEqual(expected);
});

test("a key is hashed in full, and shows a hidden column only on request (IO56)", () => {
  const keyWith = (settings: Settings) => shapeOf(["id varchar(8)"], settings).key[0]!.read("abc");
  for (const hiding of [CUT, { "column.exclude.list": "public.t.id" }]) {
    expect(() => keyWith(hiding)).toThrow(/public\.t\.id .* the key would show it/);
    const allowed = [HASH, { "message.key.columns": "public.t:id" }, EARLIER];
    expect(allowed.map((settings) => keyWith({ ...hiding, ...settings }))).toEqual([hashed("abc"), "abc", "abc"]);
  }
  expect(() => keyWith({ ...HASH, ...STARS })).toThrow("public.t.id");
});

test.each([
  ["SHA", "sha1"],
  ["SHA-256", "sha256"],
  ["SHA3-384", "sha3-384"],
  ["SHA-512/224", "sha512-224"],
])("a hash has the Java name %s", (name, algorithm) => {
  expect(fieldOf("text", { [`column.mask.hash.v2.${name}.with.salt.salt`]: ".*" }).read("é")).toBe(
    hashed("é", algorithm),
  );
});

test("the first version of a hash covers what Java's ObjectOutputStream writes", () => {
  const { read } = fieldOf("text", { "column.mask.hash.MD5.with.salt.salt": ".*" });
  for (const [text, hex] of [
    ["a\0\u007F\u0080\u07FF\u0800😀", "74001161c0807fc280dfbfe0a080eda0bdedb880"],
    ["€".repeat(21_845), `74ffff${"e282ac".repeat(21_845)}`],
    ["x".repeat(65_536), `7c0000000000010000${"78".repeat(65_536)}`],
  ] as const)
    expect(read(text)).toBe(hashed(Buffer.from(`aced0005${hex}`, "hex")));
});

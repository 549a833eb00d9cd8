/** The tables of the schema `shop`, and a seeded workload for them. */
import { type Random, randomBelow } from "@vitrine/core";
import { COLUMN_SAMPLES } from "../cdc/column-samples.ts";

const literal = (text: string | undefined) => (text === undefined ? "NULL" : `'${text.replaceAll("'", "''")}'`);
const pick = <Item>(random: Random, items: readonly Item[]) => items[randomBelow(random, items.length)]!;

/** A column's name shows its type in a failure. */
const TYPE_COLUMNS = COLUMN_SAMPLES.map(([type, values], index) => ({
  name: `${type.replaceAll("[]", "_array").replaceAll(/\W+/g, "_")}_${index}`,
  type,
  values,
}));
const SAMPLE_ROWS = Math.max(...TYPE_COLUMNS.map(({ values }) => values.length)) + 1;

const many = (item: string) => (salt: number) =>
  `(SELECT array_agg(${item}) FROM generate_series(${salt}, ${salt} + 700) g)`;
const hashes = (salt: number) => `(SELECT string_agg(md5(g::text), '') FROM generate_series(${salt}, ${salt} + 150) g)`;
/** Values that are stored out of line, by their type. */
const LARGE = new Map<string, (salt: number) => string>([
  ["text", hashes],
  ["bytea", (salt) => `${hashes(salt)}::bytea`],
  ["jsonb", (salt) => `to_jsonb(${hashes(salt)})`],
  ["hstore", (salt) => `hstore('k', ${hashes(salt)})`],
  ["numeric", (salt) => `translate(${hashes(salt)}, 'abcdef', '123456')::numeric`],
  ["int[]", many("hashint4(g)")],
  ["float8[]", many("g / 8.0")],
  ["uuid[]", many("md5(g::text)::uuid")],
  ["date[]", many("'2000-01-01'::date + g")],
]);

/** Key columns `a` and `b`, and the replica identity. */
const KEYED = new Map([
  ["key_composite", ["PRIMARY KEY (b, a)", "DEFAULT"]],
  ["key_full", ["PRIMARY KEY (a, b)", "FULL"]],
  ["key_index", ["CONSTRAINT key_index_key UNIQUE (a, b)", "USING INDEX key_index_key"]],
  ["key_chosen", ["UNIQUE (a, b)", "FULL"]],
  ["key_nothing", ["PRIMARY KEY (a, b)", "NOTHING"]],
]);
export const CHOSEN_KEYS = "shop.key_chosen:a,b";
const ODD_TEXTS = ["", " ", "a'b", '{"a":1}', "é😀", "007", "\\"];
/** Every key column of this row has an encoding of its own in a record. */
const TYPED_KEY = "day, price, raw, at, zoned, uid";
const typedKey = (n: number) =>
  `'2024-02-27'::date + ${n}, ${n} * 1.25, decode('ff0${n % 10}', 'hex'), '1969-12-31 23:59:59.99999${n % 10}'::timestamp,
   '2024-01-01 00:00:0${n % 10}.5+02'::timestamptz, md5('${n}')::uuid`;

/** The order of their changes matters across rows and tables. The statements also suit SQLite. */
export const ORDERED_TABLES = [
  "CREATE TABLE ordered_parent (id int PRIMARY KEY, email text NOT NULL UNIQUE)",
  `CREATE TABLE ordered_child (id int PRIMARY KEY, n int CHECK (n >= 0),
     parent int NOT NULL REFERENCES ordered_parent ON UPDATE CASCADE ON DELETE CASCADE)`,
];

/** For the source, and for each copy that has existing tables. */
export const TABLES: readonly string[] = [
  `CREATE TABLE types (id int PRIMARY KEY, ${TYPE_COLUMNS.map(({ name, type }) => `${name} ${type}`).join(", ")})`,
  ...["default", "full"].flatMap((identity) => [
    `CREATE TABLE large_${identity} (id int PRIMARY KEY, n int,
       ${[...LARGE.keys()].map((type, index) => `c${index} ${type} NOT NULL`).join(", ")})`,
    ...[...LARGE.keys()].map((_, index) => `ALTER TABLE large_${identity} ALTER c${index} SET STORAGE EXTERNAL`),
    `ALTER TABLE large_${identity} REPLICA IDENTITY ${identity}`,
  ]),
  ...[...KEYED].flatMap(([name, [key, identity]]) => [
    `CREATE TABLE ${name} (a int NOT NULL, b text NOT NULL, n int NOT NULL, note text DEFAULT 'none', ${key})`,
    `ALTER TABLE ${name} REPLICA IDENTITY ${identity}`,
  ]),
  `CREATE TABLE key_typed (day date, price numeric(8,2), raw bytea, at timestamp, zoned timestamptz, uid uuid, n int,
     PRIMARY KEY (${TYPED_KEY}))`,
  `CREATE TABLE "Generated" (id int GENERATED ALWAYS AS IDENTITY PRIMARY KEY, "Net" int,
     gross int GENERATED ALWAYS AS ("Net" * 2) STORED)`,
  "CREATE TABLE altered (id int PRIMARY KEY, dropped text, widened numeric(6,2))",
  ...ORDERED_TABLES,
];

/** Every sample value, and a row of nulls. */
export const sampleRows = (firstId: number) =>
  Array.from({ length: SAMPLE_ROWS }, (_, row) => {
    return `INSERT INTO types VALUES (${firstId + row}, ${TYPE_COLUMNS.map(({ values }) => literal(values[row])).join(", ")})`;
  });

/** Runs while the connectors are stopped; the changes in between have three different row types. */
export const DDL_WHILE_BEHIND: readonly string[] = [
  "INSERT INTO altered VALUES (1, 'a', 1.5), (2, 'b', NULL)",
  "ALTER TABLE altered ADD added date, ADD amount numeric(10,3)",
  "INSERT INTO altered VALUES (3, 'c', 2.25, '2024-03-15', 12.5)",
  "ALTER TABLE altered DROP dropped, ALTER widened TYPE numeric(9,2)",
  "INSERT INTO altered VALUES (4, 3.75, 'infinity', -0.001)",
  "UPDATE altered SET added = '1999-12-31', id = 5 WHERE id = 1",
];

/** Few distinct keys, so that rows are changed, moved, deleted and created again. A statement may violate a key. */
export function changes(random: Random, count: number): string[] {
  const small = () => randomBelow(random, 6);
  const salt = () => randomBelow(random, 1000);
  const onTypes = () => {
    const { name, values } = pick(random, TYPE_COLUMNS);
    return [
      `UPDATE types SET ${name} = ${literal(pick(random, [...values, undefined]))} WHERE id = ${small()}`,
      `UPDATE types SET id = ${small() + 4} WHERE id = ${small()}`,
    ];
  };
  const onLarge = () => {
    const table = pick(random, ["large_default", "large_default", "large_full"]);
    const makers = [...LARGE.values()];
    const column = randomBelow(random, makers.length);
    const any = `id = (SELECT id FROM ${table} ORDER BY md5(id || '${salt()}') LIMIT 1)`;
    return [
      `INSERT INTO ${table} VALUES (${small()}, 0, ${makers.map((make) => make(salt())).join(", ")})`,
      `UPDATE ${table} SET n = n + 1 WHERE ${any}`,
      `UPDATE ${table} SET c${column} = ${makers[column]!(salt())} WHERE ${any}`,
      `UPDATE ${table} SET id = ${small() + 3} WHERE ${any}`,
      `DELETE FROM ${table} WHERE id = ${small()}`,
    ];
  };
  const onKeyed = () => {
    const table = pick(random, [...KEYED.keys()]);
    const text = literal(pick(random, ODD_TEXTS));
    const insert = `INSERT INTO ${table} VALUES (${small()}, ${text}, ${salt()}, ${pick(random, ["NULL", "DEFAULT"])})`;
    if (table === "key_nothing") return [insert];
    const updates = ["n = n + 1", `a = ${small()}`, `b = ${text}`, "note = NULL"];
    const update = `UPDATE ${table} SET ${pick(random, updates)} WHERE a = ${small()}`;
    return [insert, insert, update, update, `DELETE FROM ${table} WHERE a = ${small()} AND n % 2 = 0`];
  };
  const onOthers = () => [
    `INSERT INTO key_typed VALUES (${typedKey(small())}, 0)`,
    `UPDATE key_typed SET (${TYPED_KEY}) = (${typedKey(small() + 3)}) WHERE price = ${small()} * 1.25`,
    `DELETE FROM key_typed WHERE price = ${small()} * 1.25`,
    `INSERT INTO "Generated" ("Net") VALUES (${salt()})`,
    `UPDATE "Generated" SET "Net" = ${salt()} WHERE id = ${small()}`,
  ];
  const onOrdered = () => {
    const [one, other] = [small(), small()];
    return [
      `INSERT INTO ordered_parent VALUES (${one}, 'mail ${salt()}')`,
      `INSERT INTO ordered_parent VALUES (${one}, 'mail ${salt()}'); INSERT INTO ordered_child VALUES (${salt()}, 0, ${one})`,
      `INSERT INTO ordered_child VALUES (${salt()}, ${small()}, ${one})`,
      `UPDATE ordered_parent SET id = ${other} WHERE id = ${one}`,
      `DELETE FROM ordered_parent WHERE id = ${one + 2}`,
      // Passes a unique value on through a third one.
      `DO $$ DECLARE mail text := (SELECT email FROM ordered_parent WHERE id = ${one}); BEGIN
         UPDATE ordered_parent SET email = 'free' WHERE id = ${one};
         UPDATE ordered_parent SET email = mail WHERE id = ${other} AND mail IS NOT NULL;
         UPDATE ordered_parent SET email = 'new ${salt()}' WHERE id = ${one}; END $$`,
    ];
  };
  const areas = [onTypes, onLarge, onKeyed, onKeyed, onOthers, onOrdered, onOrdered];
  return Array.from({ length: count }, () => pick(random, pick(random, areas)()));
}

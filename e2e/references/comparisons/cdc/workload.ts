/** The tables, changes and connector settings with which the CDC source is compared to Debezium. */
import { COLUMN_SAMPLES, DEFAULT_SAMPLES, TYPE_SETUP } from "./column-samples.ts";

const literal = (text: string) => `'${text.replaceAll("'", "''")}'`;

/** One table per sample. The table's name shows the type in a failure. */
const SAMPLE_TABLES = COLUMN_SAMPLES.map(([type, values], index) => ({
  name: `types.${type.replaceAll("[]", "_array").replaceAll(/\W+/g, "_").replaceAll(/^_|_$/g, "")}_${index}`,
  type,
  values,
}));

const insertSamples = (firstId: number) =>
  SAMPLE_TABLES.map(({ name, values }) => {
    const rows = [...values.map(literal), "NULL"].map((value, index) => `(${firstId + index}, ${value})`);
    return `INSERT INTO ${name} VALUES ${rows.join(", ")}`;
  });

/** The types of the NOT NULL columns whose old values a DELETE does not carry. */
const REQUIRED = COLUMN_SAMPLES.filter(([type], index) => COLUMN_SAMPLES[index - 1]?.[0] !== type);
const HASHES = "(SELECT string_agg(md5(g::text), '') FROM generate_series(1, 200) g)";
const many = (item: string) => `(SELECT array_agg(${item}) FROM generate_series(1, 700) g)`;
/** Values large enough to be stored out of line. */
const TOASTED: readonly (readonly [type: string, value: string])[] = [
  ["text", HASHES],
  ["varchar", HASHES],
  ["bytea", `${HASHES}::bytea`],
  ["jsonb", `to_jsonb(${HASHES})`],
  ["xml", `${HASHES}::xml`],
  ["hstore", `hstore('k', ${HASHES})`],
  ["text[]", many("md5(g::text)")],
  ["bytea[]", many("md5(g::text)::bytea")],
  ["integer[]", many("hashint4(g)")],
  ["bigint[]", many("hashint4extended(g, 1)")],
  ["uuid[]", many("md5(g::text)::uuid")],
  ["jsonb[]", many("to_jsonb(md5(g::text))")],
];

const KEY_FORMS = new Map([
  ["none", ""],
  ["single", ", PRIMARY KEY (a)"],
  ["composite", ", PRIMARY KEY (a, b)"],
  ["reversed", ", PRIMARY KEY (b, a)"],
  ["covering", ", PRIMARY KEY (a) INCLUDE (c)"],
  ["unique", ", UNIQUE (a)"],
]);
const KEYED = [...KEY_FORMS].flatMap(([form, constraint]) =>
  ["default", "full", "index", "nothing"].map((identity) => {
    const name = `keys.${form}_${identity}`;
    // Without a primary key, Debezium takes the first unique index by name, and we the replica identity.
    const index = `a_${form}_identity`;
    const setup = [
      `CREATE TABLE ${name} (a int NOT NULL, b text NOT NULL, c int NOT NULL, d text${constraint})`,
      identity === "index"
        ? `CREATE UNIQUE INDEX ${index} ON ${name} (b, a); ALTER TABLE ${name} REPLICA IDENTITY USING INDEX ${index}`
        : `ALTER TABLE ${name} REPLICA IDENTITY ${identity}`,
      `INSERT INTO ${name} VALUES (1, 'x', 1, 'first')`,
    ];
    // PostgreSQL rejects updates and deletes of a published table without a replica identity.
    const isInsertOnly = identity === "nothing" || (identity === "default" && !constraint.includes("PRIMARY"));
    const updates = ["c = 5", "d = NULL", "a = 3", "b = 'z'", "d = d"].map(
      (change) => `UPDATE ${name} SET ${change} WHERE a > 1`,
    );
    const insert = `INSERT INTO ${name} VALUES (2, 'y', 2, 'second')`;
    return { setup, changes: isInsertOnly ? [insert] : [insert, ...updates, `DELETE FROM ${name}`] };
  }),
);

const ODD_TABLES = ['"Mixed Case"', '"a.b"', '"é-1$"', '"select"', '"1st"'].map((name) => `"Odd schema".${name}`);
const ODD_COLUMNS = `"Id" int PRIMARY KEY, "a b" text, "__proto__" text, "constructor" text, "é.x" text, "2" text`;
const PEOPLE = `id int PRIMARY KEY, email text NOT NULL, password text NOT NULL, card varchar(20) NOT NULL,
  pin int, bio text, photo bytea, nick varchar(8), city text DEFAULT 'Paris'`;
const person = (id: number) =>
  `(${id}, 'p${id}é漢😀@example.com', 'secret', '4111', 7, 'a long story', '\\x0102030405', 'nick', 'Rome'),
   (${id + 1}, '', '', '', NULL, NULL, NULL, NULL, NULL)`;

export const SETUP: readonly string[] = [
  TYPE_SETUP,
  `CREATE SCHEMA types; CREATE SCHEMA keys; CREATE SCHEMA shapes; CREATE SCHEMA hr; CREATE SCHEMA "Odd schema"`,
  "CREATE TABLE public.done (id int PRIMARY KEY)",
  ...SAMPLE_TABLES.map(({ name, type }) => `CREATE TABLE ${name} (id int PRIMARY KEY, v ${type})`),
  ...insertSamples(0),
  ...REQUIRED.map(([type, [value]], index) => {
    const name = SAMPLE_TABLES.find((table) => table.type === type)!.name.replace("types.", "shapes.required_");
    return `CREATE TABLE ${name} (id int PRIMARY KEY, v ${type} NOT NULL);
      INSERT INTO ${name} VALUES (${index}, ${literal(value!)})`;
  }),
  `CREATE TABLE shapes.defaults (id serial PRIMARY KEY, n bigint GENERATED ALWAYS AS IDENTITY, ${DEFAULT_SAMPLES.map(
    ([type, expression], index) =>
      `c${index} ${type} DEFAULT ${expression}` +
      (expression === "NULL" ? "" : `, r${index} ${type} NOT NULL DEFAULT ${expression}`),
  ).join(", ")})`,
  "INSERT INTO shapes.defaults DEFAULT VALUES",
  ...["default", "full"].map(
    (identity) => `
      CREATE TABLE shapes.toast_${identity} (id int PRIMARY KEY, n int,
        ${TOASTED.map(([type], index) => `c${index} ${type}`).join(", ")});
      ALTER TABLE shapes.toast_${identity} REPLICA IDENTITY ${identity},
        ${TOASTED.map((_, index) => `ALTER c${index} SET STORAGE EXTERNAL`).join(", ")};
      INSERT INTO shapes.toast_${identity} VALUES (1, 0, ${TOASTED.map(([, value]) => value).join(", ")})`,
  ),
  ...KEYED.flatMap(({ setup }) => setup),
  ...ODD_TABLES.map((name) => `CREATE TABLE ${name} (${ODD_COLUMNS}); INSERT INTO ${name} VALUES (1, 'a', 'b', 'c')`),
  `CREATE TABLE shapes.parted (id int PRIMARY KEY, v text) PARTITION BY RANGE (id);
   CREATE TABLE shapes.parted_low PARTITION OF shapes.parted FOR VALUES FROM (0) TO (10);
   CREATE TABLE shapes.parted_high PARTITION OF shapes.parted FOR VALUES FROM (10) TO (99);
   INSERT INTO shapes.parted VALUES (1, 'low'), (11, 'high')`,
  `CREATE TABLE shapes.generated (id int PRIMARY KEY, twice int GENERATED ALWAYS AS (id * 2) STORED, v text);
   INSERT INTO shapes.generated (id, v) VALUES (1, 'a')`,
  `CREATE TABLE shapes.parent (id int PRIMARY KEY); CREATE TABLE shapes.child (v text) INHERITS (shapes.parent);
   INSERT INTO shapes.parent VALUES (1); INSERT INTO shapes.child VALUES (2, 'b')`,
  ...["added", "dropped", "renamed", "retyped", "tightened", "gone", "moved", "emptied"].map(
    (name) => `CREATE TABLE shapes.${name} (id int PRIMARY KEY, v int); INSERT INTO shapes.${name} VALUES (1, 1)`,
  ),
  ...["people", "staff", "pay"].map(
    (name) => `CREATE TABLE hr.${name} (${PEOPLE}); INSERT INTO hr.${name} VALUES ${person(1)}`,
  ),
  "ALTER TABLE hr.staff REPLICA IDENTITY FULL",
  "CREATE PUBLICATION everything FOR ALL TABLES WITH (publish_via_partition_root = true)",
];

/** A change before and after a DDL statement, in one transaction: the catalog is ahead of the first of them. */
const around = (table: string, ddl: string, after = `INSERT INTO shapes.${table} VALUES (3, 3)`) =>
  `INSERT INTO shapes.${table} VALUES (2, NULL); ${ddl}; ${after}`;

/** Each is one transaction. The last one marks the end. */
export const CHANGES: readonly string[] = [
  insertSamples(100).join(";"),
  ...REQUIRED.map(([type]) => {
    const name = SAMPLE_TABLES.find((table) => table.type === type)!.name.replace("types.", "shapes.required_");
    return `DELETE FROM ${name}`;
  }),
  "INSERT INTO shapes.defaults (c0, c2, c12) VALUES (NULL, NULL, NULL); DELETE FROM shapes.defaults",
  ...["default", "full"].map(
    (identity) => `UPDATE shapes.toast_${identity} SET n = 1; UPDATE shapes.toast_${identity} SET id = 2;
      DELETE FROM shapes.toast_${identity}`,
  ),
  ...KEYED.flatMap(({ changes }) => changes),
  ...ODD_TABLES.map((name) => `UPDATE ${name} SET "2" = 'two'; DELETE FROM ${name}`),
  "INSERT INTO shapes.parted VALUES (2, 'low'); UPDATE shapes.parted SET id = 12 WHERE id = 2",
  "INSERT INTO shapes.generated (id, v) VALUES (2, 'b')",
  "INSERT INTO shapes.child VALUES (3, 'c')",
  around("added", "ALTER TABLE shapes.added ADD w text NOT NULL DEFAULT 'w'"),
  around("dropped", "ALTER TABLE shapes.dropped DROP v", "INSERT INTO shapes.dropped VALUES (3)"),
  around("renamed", "ALTER TABLE shapes.renamed RENAME id TO key"),
  around("retyped", "ALTER TABLE shapes.retyped ALTER v TYPE text"),
  around("tightened", "UPDATE shapes.tightened SET v = 0; ALTER TABLE shapes.tightened ALTER v SET NOT NULL"),
  around("gone", "DELETE FROM shapes.gone WHERE id = 1", "DROP TABLE shapes.gone"),
  around("moved", "ALTER TABLE shapes.moved RENAME TO arrived", "INSERT INTO shapes.arrived VALUES (3, 3)"),
  around("emptied", "TRUNCATE shapes.emptied"),
  "CREATE TABLE shapes.late (id int PRIMARY KEY, v mood); INSERT INTO shapes.late VALUES (1, 'ok')",
  ...["people", "staff", "pay"].map(
    (name) => `INSERT INTO hr.${name} VALUES ${person(3)}; UPDATE hr.${name} SET password = 'new' WHERE id = 1;
      UPDATE hr.${name} SET email = 'new' WHERE id = 3; UPDATE hr.${name} SET id = 9 WHERE id = 4;
      DELETE FROM hr.${name} WHERE id = 1`,
  ),
  `SELECT pg_replication_origin_create('east'); SELECT pg_replication_origin_session_setup('east')`,
  "SELECT pg_replication_origin_xact_setup('0/ABC', now()); INSERT INTO shapes.late VALUES (2, 'sad')",
  "SELECT pg_replication_origin_session_reset()",
  "INSERT INTO public.done VALUES (1)",
];

const tables = (...patterns: string[]) => ({ "table.include.list": [...patterns, "public.done"].join(",") });
const TEMPORAL = "types\\.(date|time|interval|moment).*";

/** Connector settings by the name of the run, which is also its topic prefix. */
export const RUNS: ReadonlyMap<string, Readonly<Record<string, string>>> = new Map<string, Record<string, string>>([
  ["defaults", { "skipped.operations": "none" }],
  [
    "strings",
    {
      ...tables(TEMPORAL, "types\\.(numeric|money|price|bytea|hstore|pair|tsquery|pg_lsn).*", "shapes.toast.*"),
      "decimal.handling.mode": "string",
      "time.precision.mode": "isostring",
      "binary.handling.mode": "hex",
      "interval.handling.mode": "string",
      "hstore.handling.mode": "map",
      "include.unknown.datatypes": "true",
      "unavailable.value.placeholder": "?",
    },
  ],
  [
    "connect",
    {
      ...tables(TEMPORAL, "types\\.(numeric|money|price|bytea).*"),
      "decimal.handling.mode": "double",
      "time.precision.mode": "connect",
      "binary.handling.mode": "base64",
    },
  ],
  [
    "adaptive",
    {
      ...tables(TEMPORAL, "types\\.(money|bytea).*", "Odd schema\\..*"),
      "time.precision.mode": "adaptive_time_microseconds",
      "binary.handling.mode": "base64-url-safe",
      "money.fraction.digits": "3",
      "schema.name.adjustment.mode": "avro",
      "field.name.adjustment.mode": "avro",
      "topic.delimiter": "_",
    },
  ],
  [
    "micros",
    {
      ...tables(TEMPORAL, "Odd schema\\..*", "types\\.(pair|tsquery|pg_lsn).*"),
      "time.precision.mode": "microseconds",
      "include.unknown.datatypes": "true",
      "schema.name.adjustment.mode": "avro_unicode",
      "field.name.adjustment.mode": "avro_unicode",
    },
  ],
  [
    "masked",
    {
      "schema.include.list": "HR,public",
      "table.exclude.list": "hr\\.pa[a-z]{1}",
      "column.exclude.list": "hr\\..*\\.PASSWORD",
      "column.mask.with.4.chars": "hr.people.card,hr.people.pin,hr.people.city",
      "column.mask.hash.SHA-256.with.salt.pepper": "hr.people.email,hr.people.nick",
      "column.mask.hash.v2.MD5.with.salt.pepper": "hr.staff.email,hr.staff.card",
      "column.truncate.to.3.chars": "hr\\..*\\.(bio|photo)",
      "message.key.columns": "hr.staff:email,id",
      "skip.messages.without.change": "true",
      "snapshot.select.statement.overrides": "hr.people",
      "snapshot.select.statement.overrides.hr.people": "SELECT * FROM hr.people WHERE id > 1",
    },
  ],
  [
    "selected",
    {
      "schema.exclude.list": "types,keys,shapes,Odd.*",
      "column.include.list": "hr\\..*\\.(email|city),public.done.id",
      "message.key.columns": "hr\\..*:id",
      "snapshot.include.collection.list": "hr.pay",
      "skipped.operations": "u",
      "tombstones.on.delete": "false",
    },
  ],
]);

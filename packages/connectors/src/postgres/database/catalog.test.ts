import { describe, expect, test } from "vitest";
import { KEYLESS, PARTITIONED, READER, tables, useDatabase } from "../../../test/cdc-database.ts";
import { naming, relationOf, typeOf } from "../../../test/cdc-samples.ts";
import { RetriableError } from "../../retriable-error.ts";
import { Catalog, listPartitions, listTables } from "./catalog.ts";
import type { Relation } from "./pgoutput.ts";
import { readFacts } from "./read-facts.ts";

const db = useDatabase();

describe("descriptions", () => {
  test("either partitioned tables or their partitions are listed", async () => {
    await db.run(PARTITIONED);
    const [client, root, partitions] = [
      await db.open(),
      await db.nameOf("p"),
      [await db.nameOf("p1"), await db.nameOf("p2")],
    ];
    expect(await listTables(client, true)).toEqual([{ ...root, isPartitioned: true }]);
    expect(await listTables(client, false)).toEqual(partitions.map((one) => ({ ...one, isPartitioned: false })));
    expect(new Set(await listPartitions(client))).toEqual(
      new Set(partitions.map((partition) => ({ partition, root }))),
    );
  });

  test("columns have their current base types, and the key is in index order", async () => {
    await db.run(`CREATE TYPE mood AS ENUM ('calm'); CREATE DOMAIN code AS varchar(8) NOT NULL;
      CREATE TABLE t (a int DEFAULT 7, b numeric(5,2), c mood, d code, e time(3)[], f money, PRIMARY KEY (b, a))`);
    const [catalog, name] = [new Catalog(await db.open()), await db.nameOf("t")];
    expect(await catalog.describe(name, ["a", "c"])).toMatchObject({
      key: [],
      columns: [{ name: "a" }, { name: "c" }],
    });
    await db.run("ALTER TYPE mood ADD VALUE 'glad'");
    const columns = [
      { name: "a", type: typeOf("int4"), isRequired: true, defaultExpression: "7" },
      { name: "b", type: typeOf("numeric(5,2)"), isRequired: true },
      { name: "c", type: typeOf("enum") },
      { name: "d", type: { ...typeOf("varchar(8)"), isDomain: true }, isRequired: true },
      { name: "e", type: { ...typeOf("_time(3)"), element: typeOf("time(3)") } },
      { name: "f", type: { ...typeOf("money"), scale: 2 } },
    ].map((column) => ({ isRequired: false, defaultExpression: null, ...column }));
    expect(await catalog.describe(name, null)).toEqual({ ...name, key: ["b", "a"], columns });
  });

  test("a logged change has the log's columns and types (IO57)", async () => {
    await db.run("CREATE TABLE t (a text, b text NOT NULL DEFAULT 'x', c int DEFAULT 1)");
    const [catalog, name] = [new Catalog(await db.open()), await db.nameOf("t")];
    const relation = { ...relationOf(["a", "b", "c", "gone"], ["a"]), ...name };
    const columns = [
      { name: "a", isRequired: true },
      { name: "b", isRequired: true, defaultExpression: "'x'::text" },
      { name: "c" },
      { name: "gone" },
    ].map((column) => ({ type: typeOf("text"), isRequired: false, defaultExpression: null, ...column }));
    expect(await catalog.describeLogged(relation)).toEqual({ ...name, key: ["a"], columns });
    const ofDroppedType = await catalog.describeLogged({
      ...relationOf(["c"], ["c"], 999_999),
      ...name,
      identity: "f",
    });
    expect(ofDroppedType.columns).toEqual([columns[2]]);
  });

  test("a logged change has the key of its time (IO57)", async () => {
    await db.run("CREATE TABLE t (a text, b text, c text, later text, PRIMARY KEY (b, a))");
    const [catalog, name] = [new Catalog(await db.open()), await db.nameOf("t")];
    const steps: [migration: string, identity: Relation["identity"], logged: string, key: string][] = [
      ["", "d", "ab", "ba"],
      ["", "d", "ac", "ac"],
      ["", "d", "abc", "abc"],
      ["", "d", "", "ba"],
      ["", "i", "c", "ba"],
      ["ALTER TABLE t DROP CONSTRAINT t_pkey, ADD PRIMARY KEY (a, later)", "f", "abc", "ba"],
      ["ALTER TABLE t DROP CONSTRAINT t_pkey", "f", "abc", ""],
      ["", "i", "c", "c"],
      ["DROP TABLE t", "f", "abc", "c"],
    ];
    for (const [migration, identity, logged, key] of steps) {
      await db.run(migration);
      const table = await catalog.describeLogged({
        ...relationOf(["a", "b", "c"], logged.split("")),
        ...name,
        identity,
      });
      expect(table.key.join(""), `${migration} ${identity} ${logged}`).toBe(key);
    }
  });
});

describe("facts", () => {
  const factsOf = async (wanted: RegExp, settings = {}) =>
    readFacts(await db.open(settings), "pub", ({ name }) => wanted.test(name));
  const PLAIN = { columns: ["id"], hasColumnList: false, filter: null, filterColumns: [], isListed: false };

  test("published and wanted tables have their keys, identities, columns and privileges", async () => {
    await expect(factsOf(/./)).rejects.toBeInstanceOf(RetriableError);
    await db.run(
      KEYLESS,
      tables("unwanted"),
      "ALTER TABLE log ADD PRIMARY KEY (id) DEFERRABLE, OWNER TO reader; CREATE TYPE mood AS ENUM ('calm')",
      `CREATE TABLE t (id int PRIMARY KEY, code int NOT NULL UNIQUE, twice int GENERATED ALWAYS AS (id * 2) STORED,
         moods mood[], a int, b int, c int, d int, e int)`,
      "ALTER TABLE t ADD n int DEFAULT 1, REPLICA IDENTITY USING INDEX t_code_key, ENABLE ROW LEVEL SECURITY",
      "CREATE PUBLICATION pub FOR TABLE t (id, code) WHERE (n > code) WITH (publish = 'insert, delete')",
    );
    expect(await factsOf(/log/, READER)).toMatchObject({
      user: "reader",
      publication: { name: "pub", hasAllTables: false, viaRoot: false, operations: ["c", "d"] },
      names: new Map([
        [await db.oidOf("log"), "public.log"],
        [await db.oidOf("t"), "public.t"],
        [await db.oidOf("unwanted"), "public.unwanted"],
      ]),
      bypassed: [],
      types: [[expect.any(Number), [naming("=calm")]]],
      tables: [
        {
          name: "log",
          entry: null,
          isOwned: true,
          isKeyDeferrable: true,
          members: [{ identity: "full", primaryKey: [], isEmpty: false }],
        },
        {
          ...(await db.nameOf("t")),
          key: ["id"],
          isKeyDeferrable: false,
          isOwned: false,
          hasRowSecurity: true,
          members: [
            { kind: "r", identity: ["code"], primaryKey: ["id"], filled: ["n"], generated: ["twice"], isEmpty: true },
          ],
          entry: {
            columns: ["id", "code"],
            hasColumnList: true,
            filter: "(n > code)",
            filterColumns: ["code", "n"],
            isListed: true,
            reasons: [naming("table")],
          },
        },
      ],
    });
  });

  test.each([
    ["ALL TABLES", { reasons: ["all"] }],
    ["TABLES IN SCHEMA public", { reasons: [naming("schema")] }],
    ["TABLE p", { reasons: [naming("table")], isListed: true }],
  ])("a publication for %s has a partitioned table with its partitions", async (target, entry) => {
    await db.run(PARTITIONED, `CREATE PUBLICATION pub FOR ${target} WITH (publish_via_partition_root)`);
    const members = [{ name: "p", file: 0 }, { name: "p1", isBornAttached: true }, { name: "p2" }];
    for (const wanted of [/^p$/, /p/])
      expect(await factsOf(wanted)).toMatchObject({
        bypassed: [],
        types: [],
        tables: [{ members, entry: { ...PLAIN, ...entry } }],
      });
  });

  test("a wanted table is bypassed if it is published only as partitions that are not wanted", async () => {
    await db.run(PARTITIONED, "CREATE TABLE bare (id int) PARTITION BY LIST (id); CREATE PUBLICATION pub FOR TABLE p");
    const entry = { ...PLAIN, reasons: [naming("table", "through")] };
    expect(await factsOf(/^(?:p|bare)$/)).toMatchObject({
      bypassed: [{ name: "p" }],
      tables: [
        { name: "p1", entry },
        { name: "p2", entry },
      ],
    });
    for (const wanted of [/^p1?$/, /none/]) expect((await factsOf(wanted)).bypassed).toEqual([]);
  });

  test("a table that is published after the transaction began has no entry", async () => {
    await db.run(tables("t"), "CREATE PUBLICATION pub");
    const client = await db.open();
    await client.query("BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT");
    await db.run("ALTER PUBLICATION pub ADD TABLE t");
    expect((await readFacts(client, "pub", () => true)).tables).toMatchObject([{ entry: null }]);
  });
});

import { writeFileSync } from "node:fs";
import { describe, expect, test } from "vitest";
import { bothDialects, fatalMessage, open, postgresDatabase, sqliteDatabase } from "../../test/jdbc.ts";
import { usePostgres } from "../../test/postgres-server.ts";
import { describeAddress, parseConnectionUrl } from "./connection-url.ts";
import type { Column, Database } from "./database.ts";
import { classifyError, databaseError } from "./open-database.ts";

const server = usePostgres();

async function expectColumns(database: Database, expected: Readonly<Record<string, Partial<Column>>>): Promise<void> {
  const plain = { isArray: false, precision: null, scale: null, isNullable: true, hasDefault: false, generated: "no" };
  const definitions = Object.keys(expected).map((definition, at) => `c${at} ${definition}`);
  await database.execute(`CREATE TABLE t (${definitions.join()})`);
  const columns = Object.values(expected).map((column, at) => ({ ...plain, name: `c${at}`, ...column }));
  expect((await database.table(["t"]))!.columns).toEqual(columns);
}

describe.each(bothDialects(server))("$dialect", ({ create }) => {
  test("a cursor returns the rows of its start in pages, and another can follow it", async () => {
    const db = await create("CREATE TABLE t (v text, n numeric(10, 12)); INSERT INTO t (v) VALUES ('a'), ('b'), ('c')");
    const database = await open(db.url, "read");
    const cursor = await database.openCursor("SELECT v FROM t");
    await db.run("DELETE FROM t");
    expect([await cursor.fetch(2), await cursor.fetch(2), await cursor.fetch(2)].map(String)).toEqual(["a,b", "c", ""]);
    await cursor.close();
    await db.run("ALTER TABLE t DROP COLUMN v");
    const { columns } = await database.openCursor("SELECT * FROM t");
    expect(columns).toEqual([{ name: "n", type: "numeric", isArray: false, precision: 10, scale: 12 }]);
  });

  test("a table's identity survives writes, but not its recreation (IO142)", async () => {
    const db = await create("CREATE TABLE t (id int)");
    const database = await open(db.url);
    const table = (await database.table(["t"]))!;
    const identity = await database.tableIdentity(table);
    expect(await database.execute("INSERT INTO t VALUES (1), (2)")).toBe(2);
    expect(await database.tableIdentity(table)).toBe(identity);
    await db.run("DROP TABLE t");
    expect(await database.table(["t"])).toBeNull();
    expect(await database.tableIdentity(table)).not.toBe(identity);
    await db.run("CREATE TABLE t (id int)");
    expect(await database.tableIdentity(table)).not.toBe(identity);
  });

  test("a closed database accepts no statement", async () => {
    const database = await open((await create()).url);
    await database.close();
    await expect(database.query("SELECT 1")).rejects.toThrow(/not open|not queryable/);
  });
});

describe("PostgreSQL", () => {
  test("columns are described by their base types", async () => {
    const db = await postgresDatabase(server, "CREATE DOMAIN price AS numeric(8,2) NOT NULL DEFAULT 0");
    await expectColumns(await open(db.url), {
      serial: { type: "int4", isNullable: false, hasDefault: true, generated: "serial" },
      "int8 GENERATED ALWAYS AS IDENTITY": { type: "int8", isNullable: false, generated: "always" },
      "int GENERATED ALWAYS AS (1) STORED": { type: "int4", hasDefault: true, generated: "computed" },
      "varchar(20)": { type: "varchar" },
      numeric: { type: "numeric" },
      "numeric(3,-2)": { type: "numeric", precision: 3, scale: -2 },
      price: { type: "numeric", precision: 8, scale: 2, isNullable: false, hasDefault: true },
      "price[]": { type: "numeric", precision: 8, scale: 2, isArray: true },
      time: { type: "time", scale: 6 },
      "timestamptz(0)": { type: "timestamptz", scale: 0 },
    });
  });

  test("tables are listed with their kind, and described with their constraints", async () => {
    const setup = `CREATE TABLE a (id int PRIMARY KEY); CREATE TABLE b (id int PRIMARY KEY, n int UNIQUE);
      CREATE TABLE c (id int PRIMARY KEY REFERENCES c); CREATE SCHEMA other; CREATE VIEW other.v AS TABLE a`;
    const database = await open((await postgresDatabase(server, setup)).url);
    expect(await database.tables()).toEqual([
      { schema: "other", name: "v", type: "VIEW" },
      ...["a", "b", "c"].map((name) => ({ schema: "public", name, type: "TABLE" })),
    ]);
    expect(await database.table(["a"])).toMatchObject({ isOrderSensitive: false, isReferenced: false });
    expect(await database.table(["b"])).toMatchObject({ isOrderSensitive: true, isReferenced: false });
    expect(await database.table(["c"])).toMatchObject({ isOrderSensitive: true, isReferenced: true });
  });

  test.each([
    [1, 2_000, ["0|1000", "1000|1000"]],
    [100, 601, ["0|600", "600|1"]],
  ])("a statement has at most 1,000 rows and 60,000 values: %d columns", async (width, length, statements) => {
    const db = await postgresDatabase(server, "CREATE TABLE t (batch text[])");
    const database = await open(db.url);
    const list = (count: number) => Array.from({ length: count * width }, (_, at) => database.placeholder(at)).join();
    const rows = Array.from({ length }, (_, row) => Array.from({ length: width }, () => row));
    await database.executeRows((count) => `INSERT INTO t VALUES (ARRAY[${list(count)}])`, rows);
    expect(await db.rows(`SELECT batch[1], cardinality(batch) / ${width} FROM t`)).toEqual(statements);
  });

  const insert = (count: number) =>
    `INSERT INTO t (v) VALUES ${Array.from({ length: count }, (_, at) => `($${at + 1})`).join()}`;

  test.each([1, 40, 41, 1_000, 2_047])("%d independent rows are written in order", async (length) => {
    const db = await postgresDatabase(server, "CREATE TABLE t (id serial, v int)");
    const rows = Array.from({ length }, (_, at) => [at]);
    await (await open(db.url)).executeRows(insert, rows, true);
    expect(await db.rows("SELECT v FROM t ORDER BY id")).toEqual(rows.map(String));
  });

  test.each([0, 500, 999])("a rejection of row %d writes none, and leaves the connection usable", async (bad) => {
    const db = await postgresDatabase(server, "CREATE TABLE t (v int)");
    const database = await open(db.url);
    const rows = Array.from({ length: 1_000 }, (_, at) => [at === bad ? "x" : at]);
    await expect(database.executeRows(insert, rows, true)).rejects.toMatchObject({ code: "22P02" });
    await database.executeRows(insert, [[7]], true);
    expect(await db.rows("SELECT v FROM t")).toEqual(["7"]);
  });

  test("a repeated statement binds its values for a column's current type (IO45)", async () => {
    const db = await postgresDatabase(server, "CREATE TABLE t (v real)");
    const database = await open(db.url);
    const rows = Array.from({ length: 1_000 }, () => ["0.1"]);
    await database.executeRows(insert, rows, true);
    await db.run("TRUNCATE t; ALTER TABLE t ALTER v TYPE float8");
    await database.executeRows(insert, rows, true);
    expect(await db.rows("SELECT DISTINCT v FROM t")).toEqual(["0.1"]);
  });
});

describe("SQLite", () => {
  test("columns are described by their declared types", async () => {
    await expectColumns(await open((await sqliteDatabase()).url), {
      "INTEGER PRIMARY KEY": { type: "integer", isNullable: false, generated: "serial" },
      "INTEGER DEFAULT 0": { type: "integer", hasDefault: true },
      "DECIMAL ( 10 , 2 ) NOT NULL": { type: "decimal", precision: 10, scale: 2, isNullable: false },
      "Numeric(5)": { type: "numeric", precision: 5, scale: 0 },
      "AS (1)": { type: "", generated: "computed" },
    });
  });

  test.each(["a INT PRIMARY KEY", "a INTEGER, b, PRIMARY KEY (a, b)"])("%s has no row id", async (definition) => {
    const database = await open((await sqliteDatabase(`CREATE TABLE t (${definition})`)).url);
    expect((await database.table(["t"]))!.columns[0]).toMatchObject({ generated: "no", isNullable: true });
  });

  test("a reader cannot write, and sets no pragma but busy_timeout (IO47)", async () => {
    const url = `${(await sqliteDatabase("CREATE TABLE t (a)")).url}&busy_timeout=7&foreign_keys=off`;
    const [reader, writer] = [await open(url, "read"), await open(url, "write")];
    const pragmas = "SELECT * FROM pragma_busy_timeout, pragma_foreign_keys";
    expect([await reader.query(pragmas), await writer.query(pragmas)]).toEqual([[[7n, 1n]], [[7n, 0n]]]);
    await expect(reader.execute("DELETE FROM t")).rejects.toMatchObject({ code: "SQLITE_READONLY" });
  });

  test("a file that is not a database fails the task", async () => {
    const path = `${describeAddress(parseConnectionUrl((await sqliteDatabase()).url))}.txt`;
    writeFileSync(path, "text ".repeat(200));
    expect(await fatalMessage(open(`sqlite:${path}?journal_mode=wal`))).toContain(path);
  });

  test("errors are classified by their code, and keep their cause (IO48)", () => {
    const address = parseConnectionUrl("sqlite:shop.db");
    const codes = ["SQLITE_IOERR_WRITE", "SQLITE_TOOBIG", "SQLITE_CORRUPT", undefined];
    expect(codes.map((code) => classifyError(address, { code }))).toEqual(["transient", "record", "fatal", "fatal"]);
    const cause = new Error("damaged");
    expect(databaseError(address, "failed", cause).cause).toBe(cause);
  });
});

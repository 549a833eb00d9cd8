import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { SourceRecord } from "@vitrine/connect/plugin";
import { startSource } from "@vitrine/connect/testing";
import SqliteFile from "better-sqlite3";
import { afterAll, expect, test } from "vitest";
import { documented } from "../../../test/documented.ts";
import { describeSourceContract } from "../../connector.contract.ts";
import { parseConnectionUrl } from "../connection-url.ts";
import { openDatabase } from "../open-database.ts";
import { jdbcSource } from "./jdbc-source.ts";

const directory = mkdtempSync(join(tmpdir(), "vitrine-jdbc-source-"));
const files: SqliteFile.Database[] = [];
afterAll(() => {
  for (const file of files) file.close();
  rmSync(directory, { recursive: true, force: true });
});

function database(sql: string) {
  const file = new SqliteFile(join(directory, `${files.length}.db`));
  files.push(file);
  file.pragma("synchronous = off");
  file.exec(sql);
  return { file, connection: { "connection.url": `sqlite:${file.name}`, "poll.interval.ms": "1" } };
}

const valuesOf = (records: readonly SourceRecord[]) => records.map(({ value }) => value.value);
const idsOf = (records: readonly SourceRecord[]) => valuesOf(records).map((value) => (value as { id: number }).id);

describeSourceContract(
  "polling SQLite",
  jdbcSource,
  async () => ({
    settings: async () => documented("JdbcSource", database("CREATE TABLE orders (id INTEGER PRIMARY KEY)").connection),
    write: async (numbers) => void files.at(-1)!.exec(`INSERT INTO orders VALUES (${numbers.join("), (")})`),
    read: (record) => idsOf([record])[0]!,
    [Symbol.asyncDispose]: async () => undefined,
  }),
  { hasServer: false },
);

test.each(["timestamp", "timestamp+incrementing"])(
  "IO141 %s resumes at the next row wherever it restarts",
  async (mode) => {
    const times = ["10:00:00.000001", "10:00:00.000002", "10:00:01", "10:00:01", "10:00:01.000", "10:00:02"];
    const rows = times.map((time, id) => `(${id}, '2020-01-01${id % 2 === 0 ? "T" : " "}${time}')`);
    const { connection } = database(`CREATE TABLE t (id INTEGER PRIMARY KEY, at DATETIME NOT NULL);
    INSERT INTO t VALUES ${rows.join(", ")}, (9, '9999-01-01')`);
    const settings = { ...connection, mode, "timestamp.column.name": "at", "batch.max.rows": "1" };
    for (let count = 1; count < times.length; count++) {
      const first = await startSource(jdbcSource, settings);
      const resumesAt = (await first.next(count)).length;
      await first.stop();
      const second = await startSource(jdbcSource, settings, { offsets: first.offsets });
      expect(idsOf(await second.next(times.length - resumesAt))).toEqual([...times.keys()].slice(resumesAt));
      await second.stop();
    }
  },
);

test("IO142 a replaced or emptied table is read again, and an unrelated schema change repeats nothing", async () => {
  const create = "CREATE TABLE t (id INTEGER PRIMARY KEY, v TEXT)";
  const { file, connection } = database(`${create}; INSERT INTO t (v) VALUES ('a'), ('b')`);
  const source = await startSource(jdbcSource, { ...connection, mode: "incrementing", "table.whitelist": "t" });
  expect(idsOf(await source.next(2))).toEqual([1, 2]);
  file.exec("CREATE TABLE other (id); INSERT INTO t (v) VALUES ('c')");
  expect(idsOf(await source.next(1))).toEqual([3]);
  file.exec(`DROP TABLE t; ${create}; INSERT INTO t (v) VALUES ('w'), ('x'), ('y'), ('z')`);
  expect(idsOf(await source.next(4))).toEqual([1, 2, 3, 4]);
  file.exec("DELETE FROM t; INSERT INTO t (v) VALUES ('new')");
  expect(valuesOf(await source.next(1))).toEqual([{ id: 1, v: "new" }]);
  await source.stop();
});

test("IO143 values are exact or rejected, and local times are in db.timezone", async () => {
  const { file, connection } = database(`
    CREATE TABLE t (id INTEGER PRIMARY KEY, price DECIMAL(6,2), ok BOOLEAN, day DATE, at DATETIME, raw BLOB, free);
    INSERT INTO t VALUES (9007199254740993, -1.28, 1, '1969-12-31', '2024-07-01 02:00:00.000001', x'00ff', 1.5)`);
  const zone = { "db.timezone": "Europe/Paris", "timestamp.granularity": "micros_iso_datetime_string" };
  const source = await startSource(jdbcSource, { ...connection, mode: "incrementing", ...zone });
  const [price, raw] = [Buffer.of(0x80), Buffer.of(0, 255)];
  expect(valuesOf(await source.next(1))).toEqual([
    { id: 9007199254740993n, price, ok: true, day: -1, at: "2024-07-01T00:00:00.000001", raw, free: 1.5 },
  ]);
  file.exec("INSERT INTO t (price) VALUES (1.005)");
  await expect(source.next(1)).rejects.toThrow(
    "1.005 in the column price: it is not a finite decimal with the scale 2",
  );
  await source.stop();
});

test("IO140 a query may filter, and bulk mode repeats it without locking writers out", async () => {
  const { file, connection } = database("CREATE TABLE t (id INTEGER); INSERT INTO t VALUES (1), (2), (3), (4)");
  const query = "SELECT id * 10 AS id FROM t WHERE id > 1; ";
  const settings = { ...connection, mode: "bulk", query, "topic.prefix": "tens", "batch.max.rows": "1" };
  const source = await startSource(jdbcSource, settings);
  expect(await source.next(1)).toMatchObject([{ topic: "tens", value: { value: { id: 20 } } }]);
  file.exec("DELETE FROM t WHERE id = 2");
  expect(idsOf(await source.next(4))).toEqual([30, 40, 30, 40]);
  await source.stop();
});

test("IO140 a nullable position column is rejected", async () => {
  const { connection } = database("CREATE TABLE t (n INTEGER)");
  const source = await startSource(jdbcSource, {
    ...connection,
    mode: "incrementing",
    "incrementing.column.name": "N",
  });
  await expect(source.next(1)).rejects.toThrow("the column n is nullable");
  await source.stop();
});

test("IO5 a missing file is retried and not created", async () => {
  const address = parseConnectionUrl(`sqlite:${directory}/missing.db`);
  await expect(openDatabase({ address, user: null, password: null }, "read")).rejects.toMatchObject({
    retriable: true,
  });
});

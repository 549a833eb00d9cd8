import type { SourceRecord } from "@vitrine/connect/plugin";
import { startSource } from "@vitrine/connect/testing";
import { describe, expect, onTestFinished, test } from "vitest";
import {
  type Settings,
  type TestDatabase,
  bothDialects,
  configOf,
  endSessions,
  open,
  postgresDatabase,
  sessionsOf,
  sqliteDatabase,
} from "../../../test/jdbc.ts";
import { usePostgres } from "../../../test/postgres-server.ts";
import { exactValuesOf } from "../exact-values.ts";
import { jdbcSource } from "./jdbc-source.ts";
import { PollQuery } from "./poll-query.ts";
import { queryTable, selectTables } from "./select-tables.ts";
import { type TableState, pollTable } from "./table-poll.ts";

const server = usePostgres();
const TABLE = "CREATE TABLE t (id int NOT NULL, at timestamp NOT NULL)";
/** The rows 2 and 3 have the same timestamp. */
const FILL = "INSERT INTO t VALUES (3, '2020-01-02'), (1, '2020-01-01'), (2, '2020-01-02'), (4, '2020-01-03')";
const FILLED = `${TABLE}; ${FILL}`;
const MODES = ["incrementing", "timestamp", "timestamp+incrementing"];

const idsOf = (records: readonly SourceRecord[]) => records.map(({ value }) => (value.value as { id: number }).id);

async function start(created: Promise<TestDatabase>, mode: string, settings: Settings = {}) {
  const db = await created;
  const columns = { "incrementing.column.name": "id", "timestamp.column.name": "at" };
  const config = configOf(jdbcSource.config, { mode, ...columns, "batch.max.rows": "2", ...settings });
  const database = await open(db.url, "read");
  const table = config.query ? queryTable(config) : selectTables(await database.tables(), "", config).tables[0]!;
  const state: TableState = { table, offset: {}, inferred: new Map(), hasWarnedOfTruncation: false };
  const levels: string[] = [];
  const batches = () => pollTable(state, { database, config, log: (level) => void levels.push(level) });
  const poll = async () => (await Array.fromAsync(batches())).flat();
  /** The ids that a first poll would read at this time. */
  async function idsAt(now: string): Promise<string> {
    const query = new PollQuery(database, config, table, "t", (await database.table(["t"]))!.columns);
    const { sql, values } = query.after({ timestampUs: null, incrementing: null }, BigInt(Date.parse(now)) * 1000n);
    return (await database.query(sql, values)).map((row) => row[query.positionColumns]).join();
  }
  return { db, state, levels, batches, poll, idsAt, ids: async () => idsOf(await poll()) };
}

describe.each(bothDialects(server))("$dialect", ({ create }) => {
  test("rows are read in batches, in order, and again once they change (IO140)", async () => {
    const { db, batches, ids } = await start(create(FILLED), "timestamp+incrementing");
    expect((await Array.fromAsync(batches(), idsOf)).map(String)).toEqual(["1,2", "3,4"]);
    expect(await ids()).toEqual([]);
    await db.run("UPDATE t SET at = '2020-01-04' WHERE id = 1; INSERT INTO t VALUES (5, '2020-01-03')");
    expect(await ids()).toEqual([5, 1]);
  });

  test("rows with one timestamp share a batch, up to a limit (IO141)", async () => {
    const { db, batches } = await start(create(FILLED), "timestamp");
    const sizes = () => Array.fromAsync(batches(), (batch) => batch.length);
    expect(await sizes()).toEqual([3, 1]);
    await db.run(`INSERT INTO t VALUES ${Array.from({ length: 205 }, () => "(5, '2020-01-04')").join()}`);
    expect(await sizes()).toEqual([200, 5]);
  });

  test("an offset covers a timestamp only with its last row (IO141)", async () => {
    const { poll } = await start(create(FILLED), "timestamp");
    const timestamps = (await poll()).map(({ sourceOffset }) => sourceOffset["timestamp"]);
    expect(timestamps).toEqual([1, 1, 2, 3].map((day) => Date.UTC(2020, 0, day)));
  });

  test.each(MODES)("%s starts over only if a recreated table lacks the last row (IO142)", async (mode) => {
    const { db, levels, ids } = await start(create(FILLED), mode);
    expect(await ids()).toHaveLength(4);
    await db.run("DROP TABLE t");
    expect(await ids()).toEqual([]);
    await db.run(`${TABLE}; INSERT INTO t VALUES (-1, '2020-01-03'), (0, '2020-01-03'); ${FILL}`);
    expect(await ids()).toEqual([]);
    await db.run("UPDATE t SET at = '2020-01-01' WHERE id = 4");
    expect([await ids(), levels]).toEqual([[], []]);
    await db.run(`DROP TABLE t; ${FILLED}; ALTER TABLE t ADD COLUMN added int`);
    expect([(await ids()).length, levels]).toEqual([4, ["warn"]]);
  });

  test.each(MODES)("%s resumes from Confluent's offset, which overrides timestamp.initial", async (mode) => {
    const { state, ids } = await start(create(FILLED), mode, { "timestamp.initial": "0" });
    state.offset = { timestamp: Date.UTC(2020, 0, 2), incrementing: 2 };
    expect(await ids()).toEqual(mode === "timestamp" ? [4] : [3, 4]);
  });

  test.each([
    [{ incrementing: 3 }, [1, 2, 3, 4]],
    [{ incrementing: 3, table_id: "other" }, [1, 2, 3, 4]],
    [{ timestamp: Date.UTC(2020, 0, 2) }, [4]],
  ])("a query that gains a position column skips no row after %j", async (offset, expected) => {
    const { state, ids } = await start(create(FILLED), "timestamp+incrementing", { query: "SELECT * FROM t;\n" });
    state.offset = offset;
    expect(await ids()).toEqual(expected);
  });

  test("bulk reads every row whatever the offset, and stores none", async () => {
    const { state, poll, ids } = await start(create(FILLED), "bulk");
    expect((await poll()).map(({ sourceOffset }) => sourceOffset)).toEqual([{}, {}, {}, {}]);
    state.offset = { incrementing: 2, table_id: "other" };
    expect(await ids()).toEqual([3, 1, 2, 4]);
  });

  test.each([
    [-1, []],
    [Date.parse("2020-01-02T00:00+09:00"), [4]],
    [Date.parse("2020-01-02T00:00+09:00") - 1, [2, 3, 4]],
  ])("timestamp.initial=%d reads %j", async (initialMs, expected) => {
    const settings = { "timestamp.initial": String(initialMs), "db.timezone": "Asia/Tokyo" };
    expect(await (await start(create(FILLED), "timestamp+incrementing", settings)).ids()).toEqual(expected);
  });

  test.each([
    ["timestamp", "1969-01-01 09:00:00", "1969-01-01T00:00:06Z"],
    ["timestamptz", "2020-01-01 00:00:00.5+00", "2020-01-01T00:00:06Z"],
    ["date", "2020-01-01", "2020-01-01T15:00:05Z"],
  ])("the %s %s in Tokyo, with a delay of 5 s, is read from %s (IO141)", async (type, value, due) => {
    const table = `CREATE TABLE t (id int, at ${type} NOT NULL); INSERT INTO t VALUES (1, '${value}')`;
    const settings = { "db.timezone": "Asia/Tokyo", "timestamp.delay.interval.ms": "5000" };
    const { idsAt } = await start(create(table), "timestamp", settings);
    expect([await idsAt(new Date(Date.parse(due) - 1).toISOString()), await idsAt(due)]).toEqual(["", "1"]);
  });

  test("the first timestamp column that is not null counts, in any case and with any alias", async () => {
    const setup = `${FILLED}; ALTER TABLE t ADD changed timestamp; UPDATE t SET changed = '2021-01-01' WHERE id = 2`;
    const { ids } = await start(create(setup), "timestamp", { "timestamp.column.name": "t.CHANGED,At" });
    expect(await ids()).toEqual([1, 3, 4, 2]);
  });

  test.each(MODES)("with validate.non.null=false, %s skips rows without a position", async (mode) => {
    const setup = "CREATE TABLE t (id int, at date); INSERT INTO t VALUES (NULL, NULL), (-10, '1960-01-01')";
    expect(await (await start(create(setup), mode, { "validate.non.null": "false" })).ids()).toEqual([-10]);
  });

  test("a query has optional fields, and is read again if it no longer returns its last row", async () => {
    const created = create(FILLED);
    const first = await start(created, "incrementing", { query: "SELECT id FROM t WHERE id > 3 -- new" });
    const [record] = await first.poll();
    expect(record!.sourcePartition).toEqual({ query: "query" });
    expect(record!.value.schema).toMatchObject({ fields: [{ field: "id", schema: { optional: true } }] });
    const changed = await start(created, "incrementing", { query: "SELECT id FROM t WHERE id < 3" });
    changed.state.offset = first.state.offset;
    expect(await changed.ids()).toEqual([1, 2]);
    await first.db.run("DELETE FROM t WHERE id = 2");
    expect(await changed.ids()).toEqual([]);
  });

  test("records share one schema until the table changes", async () => {
    const { db, poll } = await start(create("CREATE TABLE t (a text NOT NULL); INSERT INTO t VALUES ('a')"), "bulk");
    const next = async () => (await poll())[0]!.value;
    expect((await next()).schema).toBe((await next()).schema);
    await db.run("ALTER TABLE t ADD b text");
    const fields = [
      { field: "a", schema: { type: "string" } },
      { field: "b", schema: { type: "string", optional: true } },
    ];
    expect(await next()).toEqual({ schema: { type: "struct", name: "t", fields }, value: { a: "a", b: null } });
  });

  test("microseconds go to the header of their own row, with one warning (IO144)", async () => {
    const times = ["000001", "001000", "000003"].map((fraction) => `2020-01-01 00:00:00.${fraction}`);
    const setup = `${TABLE}; INSERT INTO t VALUES ${times.map((time) => `(1, '${time}')`).join()}`;
    const { levels, poll } = await start(create(setup), "bulk", { "timestamp.granularity": "connect_logical" });
    const exact = (await poll()).map(({ headers, value }) => exactValuesOf(headers!, value.value));
    expect([exact, levels]).toEqual([[[["at", times[0]]], null, [["at", times[2]]]], ["warn"]]);
  });
});

describe("PostgreSQL", () => {
  const create = (setup: string) => postgresDatabase(server, setup);

  test.each<[string, Settings, string]>([
    ["incrementing", { "incrementing.column.name": "" }, "incrementing.column.name"],
    ["incrementing", { "incrementing.column.name": "other" }, "other; check incrementing.column.name"],
    ["incrementing", { "incrementing.column.name": "at" }, "00:00:00 in the incrementing column"],
    ["timestamp", { "timestamp.column.name": "" }, "timestamp.columns.mapping"],
    ["timestamp", { "timestamp.column.name": "other" }, "other; check timestamp.column.name"],
    ["timestamp", { "timestamp.column.name": "id" }, "type int4"],
    ["bulk", { query: "SELECT id, id FROM t" }, "columns named id"],
  ])("%s with %j fails with its cause", async (mode, settings, cause) => {
    await expect((await start(create(FILLED), mode, settings)).poll()).rejects.toThrow(cause);
  });

  test.each([
    ["serial", ""],
    ["int GENERATED ALWAYS AS IDENTITY", ""],
    ["serial", "ID"],
  ])("a %s column is found by the name %j", async (type, name) => {
    const setup = `CREATE TABLE t (id int, "ID" ${type}); INSERT INTO t VALUES (9), (8)`;
    const { ids } = await start(create(setup), "incrementing", { "incrementing.column.name": name });
    expect(await ids()).toEqual([9, 8]);
  });

  test("a local time is not read while the clock can still show it (IO141)", async () => {
    const setup = `${TABLE}; INSERT INTO t VALUES (1, '2024-03-31 01:45'), (2, '2024-10-27 02:15')`;
    const { idsAt } = await start(create(setup), "timestamp", { "db.timezone": "Europe/Paris" });
    expect(await idsAt("2024-03-31T01:30+01:00")).toBe("");
    expect(await idsAt("2024-10-27T02:30+02:00")).toBe("1");
    expect(await idsAt("2024-10-27T02:30+01:00")).toBe("1,2");
  });

  test("the last batch leaves no transaction open", async () => {
    const { db, batches } = await start(create(FILLED), "bulk", { "batch.max.rows": "4" });
    await batches().next();
    await expect.poll(() => sessionsOf(db)).toEqual(["idle"]);
  });

  test("a task that loses its connection resumes after the last batch", async () => {
    const db = await create(FILLED);
    const source = await startSource(jdbcSource, {
      "connection.url": db.url,
      "table.whitelist": "postgres.public.t",
      mode: "incrementing",
      "incrementing.column.name": "id",
      "batch.max.rows": "2",
    });
    onTestFinished(() => source.stop());
    expect(idsOf(await source.next(2))).toEqual([1, 2]);
    await endSessions(db);
    await expect(source.next(1)).rejects.toMatchObject({ retriable: true });
    expect(idsOf(await source.next(2))).toEqual([3, 4]);
    await source.stop();
    await expect.poll(() => sessionsOf(db)).toEqual([]);
  });
});

describe("SQLite", () => {
  test.each([
    ["incrementing", "", [1]],
    ["incrementing", "AUTOINCREMENT", []],
    ["timestamp+incrementing", "", []],
  ])("%s starts over only if ids can be reused: %j (IO142)", async (mode, keyword, expected) => {
    const setup = `CREATE TABLE t (id INTEGER PRIMARY KEY ${keyword}, at TEXT NOT NULL); ${FILL}`;
    const { db, ids } = await start(sqliteDatabase(setup), mode);
    await ids();
    await db.run("DELETE FROM t WHERE id > 1");
    expect(await ids()).toEqual(expected);
  });

  test("an untyped column keeps its type through a batch of nulls", async () => {
    const { poll } = await start(sqliteDatabase("CREATE TABLE t (v); INSERT INTO t VALUES (1), (2), (NULL)"), "bulk");
    expect((await poll()).map(({ value }) => value.schema!.fields![0]!.schema.type).join()).toBe("int64,int64,int64");
  });
});

test("a batch is delivered before an invalid id inside the next one fails the poll", async () => {
  const { batches } = await start(sqliteDatabase(`${FILLED}; UPDATE t SET id = 4.5 WHERE id = 4`), "incrementing");
  const poll = batches();
  expect((await poll.next()).value).toHaveLength(2);
  await expect(poll.next()).rejects.toThrow("4.5");
});

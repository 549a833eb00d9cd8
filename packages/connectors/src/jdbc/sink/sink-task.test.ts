/** What the task holds back, commits, reports and retries. */
import type { SinkRecord } from "@vitrine/connect/plugin";
import { describe, expect, test } from "vitest";
import {
  type Settings,
  UPSERT,
  event,
  fatalMessage,
  movedFrom,
  movedTo,
  record,
  sinkTask,
  sqliteDatabase,
  stopClock,
} from "../../../test/jdbc.ts";
import { UNAVAILABLE } from "../../unavailable-value.ts";
import { jdbcSink } from "./jdbc-sink.ts";

const END = 99;
const TABLES = "CREATE TABLE t (id INTEGER PRIMARY KEY, v CHECK (v <> 'bad')); CREATE TABLE u (id PRIMARY KEY, v)";

async function start(settings: Settings = {}, { maxTasks = 1, tables = TABLES } = {}) {
  const db = await sqliteDatabase(tables);
  const sink = await sinkTask(jdbcSink, `${db.url}&busy_timeout=0`, { ...UPSERT, ...settings }, maxTasks);
  const ends = [0, 1].map((partition) => ({ topic: "t", partition, offset: END }));
  return {
    db,
    sink,
    advance: stopClock(),
    rows: () => db.rows("SELECT * FROM t"),
    /** The offsets that the task allows for partitions 0 and 1. */
    commit: async () => (await sink.task.commit!(ends))!.map(({ offset }) => offset),
  };
}

const many = (length: number, make: (index: number) => SinkRecord) => Array.from({ length }, (_, at) => make(at));

describe("half of a key change (IO46)", () => {
  const half = (id: number, offset: number, partition = 0) =>
    movedFrom(-id, id, { v: "a" }, { lsn: id, offset, partition });

  test("is held for 30 s, however many records follow", async () => {
    const { sink, advance, rows, commit } = await start();
    await sink.put(half(1, 5));
    advance(29_999);
    await sink.put(event("c", 2, { v: "b" }, { offset: 6 }), event("c", 3, { v: "c" }, { partition: 1 }));
    expect([await commit(), await rows()]).toEqual([[5, END], ["3|c"]]);
    advance(1);
    expect(await commit()).toEqual([END, END]);
    expect(await rows()).toEqual(["1|a", "2|b", "3|c"]);
  });

  test("is held for 20,000 records", async () => {
    const { sink, rows } = await start();
    const following = event("d", 2, {}, { offset: 1 });
    await sink.put(half(1, 0), ...many(19_998, () => following));
    await sink.put(following);
    expect(await rows()).toEqual([]);
    await sink.put();
    expect(await rows()).toEqual(["1|a"]);
  });

  test.each<[Settings, number]>([
    [{}, 2],
    [{ "delete.enabled": "false" }, 1],
  ])("is not held if the other half may never arrive: %j, tasks.max=%d", async (settings, maxTasks) => {
    const { sink, rows } = await start(settings, { maxTasks });
    await sink.put(half(1, 0));
    expect(await rows()).toEqual(["1|a"]);
  });

  test("is dropped with a revoked partition, and written for a deleted topic", async () => {
    const { sink, rows, commit } = await start();
    await sink.put(half(1, 5), half(2, 6, 1));
    await sink.task.close!([{ topic: "t", partition: 0 }]);
    expect([await commit(), await rows()]).toEqual([[END, 6], []]);
    await sink.task.close!([
      { topic: "u", partition: 0 },
      { topic: "t", partition: 1, deleted: true },
    ]);
    expect(await rows()).toEqual(["2|a"]);
  });

  test("is reported once, also if a transient error follows", async () => {
    const { db, sink, advance, rows, commit } = await start();
    const bad = movedFrom(0, 1, { v: "bad" }, { lsn: 1 });
    await sink.put(bad, half(2, 1));
    advance(30_000);
    sink.onReport = () => db.run("BEGIN IMMEDIATE");
    await expect(commit()).rejects.toMatchObject({ retriable: true });
    await db.run("ROLLBACK");
    expect([await commit(), await rows(), sink.rejected]).toEqual([[END, END], ["2|a"], [bad]]);
  });
});

describe("a change whose unavailable value no row has (IO46)", () => {
  const orphan = (id: number, partition = 0) => event("u", id, { v: UNAVAILABLE }, { offset: id, partition });

  test("is rejected after 30 s without records", async () => {
    const { sink, advance, commit } = await start();
    await sink.put(orphan(1));
    advance(29_999);
    expect([await commit(), sink.rejected]).toEqual([[1, END], []]);
    advance(1);
    expect([await commit(), sink.rejected]).toEqual([[END, END], [orphan(1)]]);
  });

  test("is rejected after 5 minutes among other records", async () => {
    const { sink, advance } = await start();
    await sink.put(orphan(1));
    advance(299_999);
    await sink.put(event("c", 3));
    expect(sink.rejected).toEqual([]);
    advance(1);
    await sink.put(orphan(2));
    expect(sink.rejected).toEqual([orphan(1)]);
  });

  test("is rejected when 10,000 newer ones wait", async () => {
    const { sink } = await start();
    await sink.put(...many(10_001, orphan));
    expect(sink.rejected.map(({ original }) => original.offset)).toEqual([0]);
  });

  test.each<Settings>([{ "delete.enabled": "false" }, { "insert.mode": "insert" }])(
    "is rejected at once with %j",
    async (settings) => {
      const { sink } = await start(settings);
      await sink.put(orphan(1));
      expect(sink.reasons).toEqual([expect.stringContaining('"v"')]);
    },
  );

  test.each<[string, number, SinkRecord[]]>([
    ["a delete of its row", END, [event("d", 1)]],
    ["a whole row", END, [event("c", 1, { v: "a" })]],
    ["a truncate", END, [event("t", null)]],
    ["a delete of another row", 1, [event("d", 2), event("d", 1, {}, { topic: "u" })]],
    ["a truncate of another table", 1, [event("t", null, {}, { topic: "u" })]],
    ["an incomplete row", 1, [event("c", 2, { v: "a" }), movedFrom(2, 1, { v: UNAVAILABLE })]],
  ])("followed by %s allows the offset %d", async (_, offset, following) => {
    const { sink, commit } = await start({ "truncate.enabled": "true" });
    await sink.put(orphan(1), orphan(1), ...following);
    expect([await commit(), sink.rejected]).toEqual([[offset, END], []]);
  });

  test("is dropped with a revoked partition, while others of its row still wait for the delete", async () => {
    const { sink, commit } = await start();
    await sink.put(orphan(1), orphan(1, 1));
    await sink.task.close!([{ topic: "t", partition: 0 }]);
    expect(await commit()).toEqual([END, 1]);
    await sink.put(event("d", 1));
    expect([await commit(), sink.rejected]).toEqual([[END, END], []]);
  });

  test("is rejected when its topic is deleted", async () => {
    const { sink } = await start();
    await sink.put(orphan(1), orphan(2, 1));
    await sink.task.close!([{ topic: "t", partition: 1, deleted: true }]);
    expect(sink.rejected).toEqual([orphan(2, 1)]);
  });
});

test("a repeated call neither writes nor reports a record again (IO48)", async () => {
  const tables = "CREATE TABLE t (id CHECK (id > 0))";
  const { db, sink, rows } = await start({ "insert.mode": "insert" }, { tables });
  const records = [1, -1, 2].map((id) => event("c", id));
  sink.onReport = () => db.run("BEGIN IMMEDIATE");
  await expect(sink.put(...records)).rejects.toMatchObject({ retriable: true });
  await db.run("ROLLBACK");
  await sink.put(...records);
  expect([await rows(), sink.rejected]).toEqual([["1", "2"], [records[1]]]);
});

test("records that change no row need no database", async () => {
  const { db, sink, commit } = await start();
  await db.run("BEGIN EXCLUSIVE");
  await sink.put(event("m", 1));
  expect([await commit(), sink.rejected]).toEqual([[END, END], []]);
});

test("a batch that violates a constraint is repeated in the source's order", async () => {
  const { sink, rows } = await start({}, { tables: "CREATE TABLE t (id INTEGER PRIMARY KEY, v REFERENCES t)" });
  await sink.put(event("c", 2, { v: 1 }, { lsn: 2 }), event("c", 1, {}, { lsn: 1, partition: 1 }));
  expect(await rows()).toEqual(["1|null", "2|1"]);
});

test("a key change is applied after the earlier changes of its old key", async () => {
  const { sink, rows, commit } = await start();
  await sink.put(event("c", 1, { v: "stale" }));
  const create = movedFrom(1, 2, { v: UNAVAILABLE }, { lsn: 3, partition: 1 });
  await sink.put(create, event("u", 1, { v: "current" }, { lsn: 2 }), movedTo(1, 2, { lsn: 3, offset: 1 }));
  expect(await rows()).toEqual(["2|current"]);
  expect(await commit()).toEqual([END, END]);
});

test("a column that was dropped meanwhile is added again", async () => {
  const { db, sink, rows } = await start({ "auto.evolve": "true" });
  await sink.put(event("c", 1, { v: "a" }));
  await db.run("ALTER TABLE t DROP COLUMN v");
  await sink.put(event("c", 2, { v: "b" }));
  expect(await rows()).toEqual(["1|null", "2|b"]);
});

test.each([1, UNAVAILABLE])("a missing column for %s fails the task only for a change event (IO49)", async (added) => {
  const { sink } = await start({ "auto.evolve": "false" });
  const plain = record({ id: 1 }, { added });
  expect(await fatalMessage(sink.put(plain, event("c", 2, { added })))).toContain("column added");
  expect(sink.rejected).toEqual([plain]);
});

test("a replica is recommended only for change events that violate a unique or foreign key", async () => {
  const tables = "CREATE TABLE t (id INTEGER PRIMARY KEY, v UNIQUE REFERENCES t CHECK (v > 0))";
  const { sink } = await start({}, { tables });
  await sink.put(...[1, 1, 9, -1].map((v, at) => event("c", at + 1, { v })), record({ id: 5 }, { v: 1 }));
  expect(sink.reasons.map((reason) => reason.includes("insert.mode=replica"))).toEqual([true, true, false, false]);
});

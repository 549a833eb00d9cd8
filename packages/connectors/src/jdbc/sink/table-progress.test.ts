/** Repeats and truncates, in real databases (IO41a, IO42b). */
import type { SinkRecord } from "@vitrine/connect/plugin";
import { randomBelow, seededRandom } from "@vitrine/core";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import {
  type RecordOptions,
  type Settings,
  type TestDatabase,
  UPSERT,
  bothDialects,
  event,
  fatalMessage,
  movedFrom,
  movedTo,
  open,
  postgresDatabase,
  record,
  sinkTask,
} from "../../../test/jdbc.ts";
import { usePostgres } from "../../../test/postgres-server.ts";
import { UNAVAILABLE } from "../../unavailable-value.ts";
import { jdbcSink } from "./jdbc-sink.ts";

const server = usePostgres();
const PARTITIONS = [0, 1, 2];
const EARLIER_TRUNCATES = { "vitrine.defaults": "0.6", "truncate.enabled": "true" };

const at = (offset: number, more: RecordOptions = {}): RecordOptions => ({ topicId: "first", offset, ...more });
const row = (id: number, offset: number, more?: RecordOptions) => event("c", id, {}, at(offset, more));
const appended = (n: number, offset: number, more?: RecordOptions) => record(null, { n }, at(offset, more));
const truncate = (id: string, offset: number, more: RecordOptions = {}) =>
  event("t", null, {}, at(offset, { ...more, headers: { "__vitrine.truncate": `table=public.t&id=${id}` } }));

/** A task that starts, writes and ends without a commit. */
async function run(db: TestDatabase, records: readonly SinkRecord[], settings: Settings = {}, name = "sink") {
  const sink = await sinkTask(jdbcSink, db.url, settings, 1, name);
  try {
    await sink.put(...records);
    return sink;
  } finally {
    await sink.task.stop!();
  }
}

const rowsOf = (db: TestDatabase, table = "t") => db.rows(`SELECT * FROM ${table} ORDER BY 1`);

type Pick = (count: number) => number;

/** The partitions of a table's topic, and the table's rows at their end. Several events share a millisecond. */
function history(pick: Pick, hasKey: boolean) {
  const logs = PARTITIONS.map((): SinkRecord[] => []);
  const rows = new Map<number, number>();
  for (let n = 1; n <= 40; n++) {
    const add = (partition: number, make: (options: RecordOptions) => SinkRecord) =>
      logs[partition]!.push(make(at(logs[partition]!.length, { partition, lsn: n, sentMs: n >> 2, table: "t" })));
    const [id, newId, kind] = [hasKey ? pick(9) : n, pick(9), pick(12)];
    const exists = rows.has(id);
    if (kind === 0) {
      rows.clear();
      for (const partition of PARTITIONS) add(partition, (options) => truncate(`id${n}`, options.offset!, options));
    } else if (!hasKey) {
      rows.set(id, n);
      add(pick(3), (options) => ({ ...event("c", id, { n }, options), key: { value: null } }));
    } else if (exists && kind < 4) {
      rows.delete(id);
      add(id % 3, (options) => event("d", id, {}, options));
      add(id % 3, (options) => record({ id }, null, options));
    } else if (exists && kind < 7 && !rows.has(newId)) {
      rows.delete(id);
      rows.set(newId, n);
      add(id % 3, (options) => movedTo(id, newId, options));
      add(newId % 3, (options) => movedFrom(id, newId, { n }, options));
    } else {
      rows.set(id, n);
      add(id % 3, (options) => event(exists ? "u" : "c", id, { n }, options));
    }
  }
  return { logs, expected: [...rows].toSorted(([a], [b]) => a - b).map((one) => one.join("|")) };
}

describe.each(bothDialects(server))("$dialect", ({ dialect, create }) => {
  test.each([
    { hasKey: true, table: "" },
    { hasKey: false, table: "" },
    { hasKey: true, table: "CREATE TABLE t (id int PRIMARY KEY, n int UNIQUE)" },
  ])("tasks that lag, repeat records and overlap leave an equal copy: %j", async ({ hasKey, table }) => {
    for (let seed = 0; seed < 12; seed++) {
      const random = seededRandom(seed);
      const pick: Pick = (count) => randomBelow(random, count);
      const { logs, expected } = history(pick, hasKey);
      const db = await create(table);
      const start = () => sinkTask(jdbcSink, db.url, {}, 2);
      const sinks = [await start(), await start()];
      const next = PARTITIONS.map(() => 0);
      const take = (partition: number) => {
        if (pick(6) === 0) next[partition] = pick(next[partition]! + 1);
        const records = logs[partition]!.slice(next[partition], next[partition]! + pick(8));
        next[partition]! += records.length;
        return records;
      };
      while (PARTITIONS.some((partition) => next[partition]! < logs[partition]!.length)) {
        const shares = Map.groupBy(PARTITIONS, () => sinks[pick(2)]!);
        const puts = [...shares].map(
          ([sink, own]) =>
            () =>
              sink.put(...own.flatMap(take)),
        );
        // SQLite would block the only thread.
        if (dialect === "SQLite") for (const put of puts) await put();
        else await Promise.all(puts.map((put) => put()));
        expect(sinks.flatMap(({ reasons }) => reasons)).toEqual([]);
        if (pick(8) > 0) continue;
        await sinks.shift()!.task.stop!();
        sinks.push(await start());
      }
      for (const { task } of sinks) await task.stop!();
      expect(await rowsOf(db), `seed ${seed}`).toEqual(expected);
    }
  });

  test("an insert is skipped only by its own connector, table and topic, and that is logged", async () => {
    const db = await create();
    await run(db, [appended(1, 0), appended(2, 1)]);
    const { logged } = await run(db, [appended(1, 0), appended(2, 1), appended(3, 2)]);
    expect(logged).toEqual([expect.stringMatching(/t-0@0.*empty the table/)]);
    await run(db, [appended(4, 0)], {}, "other");
    await run(db, [appended(5, 0)], { "table.name.format": "u" });
    await run(db, [appended(6, 0, { topicId: "recreated" })]);
    expect([await rowsOf(db), await rowsOf(db, "u")]).toEqual([["1", "2", "3", "4", "6"], ["5"]]);
  });

  test.each(["DROP TABLE t", "DELETE FROM t"])("after %s, every connector writes its rows again", async (sql) => {
    const db = await create();
    const writeAll = async () => {
      await run(db, [appended(1, 0)]);
      await run(db, [appended(2, 0, { partition: 1 })]);
      await run(db, [appended(3, 0)], {}, "other");
    };
    await writeAll();
    await db.run(sql);
    await writeAll();
    expect(await rowsOf(db)).toEqual(["1", "2", "3"]);
  });

  test("a copy that is dropped stops its task, until its records start again (IO41b)", async () => {
    const db = await create();
    const records = [row(1, 0), row(2, 0, { partition: 1 }), row(3, 1)];
    const sink = await sinkTask(jdbcSink, db.url, {}, 1, "sink");
    await sink.put(...records.slice(0, 2));
    await db.run("DROP TABLE t");
    expect(await fatalMessage(sink.put(records[2]!))).toContain("delete its offsets");
    expect(await fatalMessage(run(db, records.slice(2)))).toContain("delete its offsets");
    await run(db, records);
    expect(await rowsOf(db)).toEqual(["1", "2", "3"]);
  });

  test.each<[string, SinkRecord[], SinkRecord[], Settings]>([
    ["a snapshot", [row(1, 0)], [event("r", 2, {}, at(1))], {}],
    ["a truncate", [row(1, 0)], [truncate("a", 1), row(2, 2)], {}],
    ["its own deletes", [row(1, 0), event("d", 1, {}, at(1))], [row(2, 2)], {}],
    ["the defaults of 0.6", [row(1, 0)], [row(2, 1)], { ...EARLIER_TRUNCATES, ...UPSERT }],
  ])("an emptied copy continues with %s (IO41b)", async (_, before, after, settings) => {
    const db = await create("CREATE TABLE t (id int PRIMARY KEY)");
    await run(db, before, settings);
    await db.run("DELETE FROM t");
    await run(db, after, settings);
    expect(await rowsOf(db)).toEqual(["2"]);
  });

  test("rewound upserts restore their rows", async () => {
    const db = await create();
    await run(db, [row(1, 0), row(2, 1)]);
    await db.run("DELETE FROM t WHERE id = 1");
    await run(db, [row(1, 0), row(2, 1)]);
    expect(await rowsOf(db)).toEqual(["1", "2"]);
  });

  test("a task that was replaced overwrites no later row", async () => {
    const db = await create();
    const replaced = await sinkTask(jdbcSink, db.url, {}, 1, "sink");
    const laterMs = Date.now() + 1_000;
    const clock = vi.spyOn(Date, "now").mockReturnValue(laterMs);
    onTestFinished(() => clock.mockRestore());
    const records = [event("c", 1, { n: 1 }, at(0)), event("u", 1, { n: 2 }, at(1))];
    await run(db, records);
    await replaced.put(records[0]!);
    expect(await rowsOf(db)).toEqual(["1|2"]);
  });

  test("a rewound key change takes no values of a later row", async () => {
    const db = await create();
    const records = [
      event("c", 1, { large: "old" }, at(0)),
      movedTo(1, 2, at(1)),
      movedFrom(1, 2, { large: UNAVAILABLE }, at(2)),
      event("c", 1, { large: "new" }, at(3)),
    ];
    for (const from of [0, 1, 2]) await run(db, records.slice(from));
    expect(await rowsOf(db)).toEqual(["1|new", "2|old"]);
  });

  test("a change that was waiting for its row at a crash waits again", async () => {
    const db = await create();
    const records = [row(1, 0), event("u", 2, { large: UNAVAILABLE }, at(1))];
    await run(db, records);
    const sink = await run(db, records);
    expect(await sink.task.commit!([{ topic: "t", partition: 0, offset: 2 }])).toMatchObject([{ offset: 1 }]);
  });

  test("a rejected record is not written later, and its neighbours are not repeated", async () => {
    const db = await create("CREATE TABLE t (n int CHECK (n > 0))");
    const records = [appended(1, 0), appended(-1, 1), appended(2, 2)];
    expect((await run(db, records)).rejected).toEqual([records[1]]);
    await run(db, records);
    expect(await rowsOf(db)).toEqual(["1", "2"]);
  });

  test("the progress table is not listed, and is created again without rejecting a record", async () => {
    const db = await create();
    const sink = await sinkTask(jdbcSink, db.url);
    await sink.put(row(1, 0));
    expect((await (await open(db.url)).tables()).map(({ name }) => name)).toEqual(["t"]);
    await db.run(`DROP TABLE _vitrine${dialect === "SQLite" ? "_" : "."}sink_progress`);
    await expect(sink.put(row(2, 1))).rejects.toMatchObject({ retriable: true });
    await sink.put(row(2, 1));
    expect([await rowsOf(db), sink.rejected]).toEqual([["1", "2"], []]);
  });

  test("a truncate counts before its table exists, and in its unwrapped form", async () => {
    const db = await create();
    const headers = { "__vitrine.truncate": "table=public.t&id=a", "__vitrine.change": "t:5:public.t" };
    await run(db, [record(null, null, at(0, { headers }))]);
    await run(db, [row(1, 1, { sentMs: 5 })]);
    await run(db, [row(2, 0, { partition: 1, sentMs: 5 }), record(null, null, at(1, { partition: 1, headers }))]);
    expect(await rowsOf(db)).toEqual(["1"]);
  });

  test("a partition that was added after a truncate keeps its rows, until the next one", async () => {
    const db = await create();
    await run(db, [truncate("a", 0, { sentMs: 5 }), row(1, 0, { partition: 1, sentMs: 6 })]);
    expect(await rowsOf(db)).toEqual(["1"]);
    await run(db, [truncate("b", 1, { partition: 1, sentMs: 7 }), row(2, 1, { sentMs: 6 })]);
    expect(await rowsOf(db)).toEqual([]);
  });

  const OTHER = { partition: 1 };
  const lone = event("t", null, {}, at(1));
  const unwrapped = record({ id: 1 }, {}, at(0, { headers: { "__vitrine.change": "c:0:public.u" } }));
  test.each<[string, SinkRecord[], Settings, string]>([
    ["another source table", [row(1, 0, { table: "u" }), truncate("a", 1, { table: "t" })], {}, "public.u"],
    ["another unwrapped one", [unwrapped, truncate("a", 1, { table: "t" })], {}, "public.u"],
    ["another topic", [row(1, 0, { topic: "u" }), truncate("a", 1)], { "table.name.format": "t" }, "the topic u"],
    ["a history", [row(1, 0), truncate("a", 1)], { "insert.mode": "insert" }, "truncate.enabled=false or true"],
    ["a later row", [row(1, 0, { ...OTHER, sentMs: 9 }), truncate("a", 1)], {}, "after later rows"],
    ["a survivor", [truncate("a", 0), row(1, 0, { ...OTHER, sentMs: 9 }), truncate("a", 1, OTHER)], {}, "survived"],
    ["Debezium's truncate after another partition", [row(1, 0, OTHER), lone], {}, "only one partition"],
    ["Debezium's truncate before one", [lone, row(1, 2), row(2, 0, OTHER)], {}, "only one partition"],
  ])("the task stops for %s, and deletes nothing", async (_, records, settings, reason) => {
    const db = await create();
    for (const one of records.slice(0, -1)) await run(db, [one], settings);
    expect(await fatalMessage(run(db, records.slice(-1), settings))).toContain(reason);
    expect(await rowsOf(db)).toEqual(["1"]);
  });

  test("the rows of another connector stop a truncate, until the table is emptied", async () => {
    const db = await create();
    await run(db, [row(1, 0, { topic: "u" })], { "table.name.format": "t" }, "other");
    expect(await fatalMessage(run(db, [truncate("a", 0)]))).toContain("the topic u");
    await db.run("DELETE FROM t");
    await run(db, [truncate("a", 0), row(2, 1)]);
    expect(await rowsOf(db)).toEqual(["2"]);
  });

  test.each([EARLIER_TRUNCATES, { "insert.mode": "insert", "truncate.enabled": "true" }])(
    "%j empties a history",
    async (settings) => {
      const db = await create("CREATE TABLE t (id int)");
      const partition = "insert.mode" in settings ? 0 : 1;
      await run(db, [row(1, 0, { partition }), lone, row(2, 2)], settings);
      expect(await rowsOf(db)).toEqual(["2"]);
    },
  );

  test.each(["CASCADE", "RESTRICT"])("a table is truncated only with the rows that refer to it: %s", async (action) => {
    const db = await create(`CREATE TABLE t (id int PRIMARY KEY, parent int REFERENCES t);
      CREATE TABLE u (id int PRIMARY KEY, t int REFERENCES t ON DELETE ${action}); CREATE TABLE v (t int REFERENCES t);
      INSERT INTO t VALUES (1, NULL), (2, 1); INSERT INTO u VALUES (1, 1); INSERT INTO v VALUES (NULL)`);
    expect(await fatalMessage(run(db, [truncate("a", 0)]))).toContain("rows of u refer");
    expect(await rowsOf(db, "u")).toEqual(["1|1"]);
    // The invalid record has the call repeated in parts.
    const invalid = event("c", 3, { parent: 9 }, at(1));
    await run(db, [truncate("a", 0), truncate("b", 0, { topic: "u" }), invalid]);
    expect([await rowsOf(db), await rowsOf(db, "u")]).toEqual([[], []]);
  });
});

test("without the privilege for the progress, only upserts and deletes work, until the advice is followed", async () => {
  const admin = await postgresDatabase(
    server,
    "CREATE ROLE limited LOGIN; CREATE TABLE t (id int PRIMARY KEY, n int); GRANT ALL ON t TO limited",
  );
  const db = { ...admin, url: admin.url.replace("vitrine@", "limited@") };
  await run(db, [row(1, 0), row(2, 1), event("d", 2, {}, at(2))]);
  const insert = record(null, { id: 3 }, at(3));
  expect(await fatalMessage(run(db, [truncate("a", 3)]))).toContain("GRANT");
  const advice = await fatalMessage(run(db, [insert]));
  await admin.run(advice.slice(advice.indexOf("CREATE SCHEMA")));
  const { reasons } = await run(db, [insert, insert]);
  expect([await rowsOf(db), reasons]).toEqual([["1|null", "3|null"], []]);
});

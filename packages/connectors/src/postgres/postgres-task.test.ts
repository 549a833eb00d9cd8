import type { Position } from "@vitrine/connect/plugin";
import { describe, expect, test, vi, onTestFinished } from "vitest";
import { KEYLESS, PARTITIONED, READER, tables, useDatabase } from "../../test/cdc-database.ts";
import { EARLIER, type Settings, eventOf, naming, summaryOf } from "../../test/cdc-samples.ts";
import { startTask } from "../../test/cdc-task.ts";
import { RetriableError } from "../retriable-error.ts";
import { lsnText } from "./database/lsn.ts";
import { positionOf } from "./position.ts";

const db = useDatabase();
const start = startTask.bind(null, db);
const mode = (name: string) => ({ "snapshot.mode": name });
const OFTEN = { "table.poll.interval.ms": "10" };
const DROP_SLOT = "SELECT pg_drop_replication_slot('debezium')";
const ADVANCE_SLOT = "SELECT pg_replication_slot_advance('debezium', pg_current_wal_lsn())";
const confirmed = (lsn: bigint) => `SELECT FROM pg_replication_slots WHERE confirmed_flush_lsn >= '${lsnText(lsn)}'`;

/** A task that has sent the snapshot of `t`. */
async function running(settings: Settings = {}) {
  await db.run(tables("t"));
  const task = await start(settings);
  expect(await task.next()).toEqual(["r t 1"]);
  return task;
}

/** The offset after that snapshot. The row 2 has been inserted since. */
async function stopped(): Promise<Position> {
  const task = await running();
  await task.stop();
  await db.run("INSERT INTO t VALUES (2)");
  return task.offset!;
}

async function failureOf(settings: Settings, offset: Position | null = null): Promise<string> {
  const task = await start(settings, offset);
  const error: unknown = await task.streaming().catch((thrown: unknown) => thrown);
  expect(error).toHaveProperty("cause");
  expect(error).not.toBeInstanceOf(RetriableError);
  return (error as Error).message;
}

describe("streaming", () => {
  test("every change of the captured tables follows the snapshot (IO50)", async () => {
    await db.run(tables("other"), "CREATE PUBLICATION dbz_publication FOR ALL TABLES");
    const task = await running({ "table.include.list": "public.t" });
    await db.run(
      "INSERT INTO t VALUES (2); DELETE FROM other; UPDATE t SET id = 2 WHERE id = 2",
      "DELETE FROM t WHERE id = 1",
      "TRUNCATE t, other",
    );
    const records = await task.take(4);
    expect(records.map(summaryOf)).toEqual(["c t 2", "u t 2", "d t 1", "t t"]);
    const [system] = await db.run("SELECT system_identifier FROM pg_control_system()");
    for (const record of records)
      expect(record).toMatchObject({
        headers: eventOf(record).op === "t" ? [{ key: "__vitrine.truncate" }] : [],
        sourcePartition: { server: "shop" },
        sourceOffset: { system, timeline: 1 },
      });
    expect(Object.keys(task.offset!)).toEqual([
      "lsn",
      "change",
      "system",
      "timeline",
      "slot",
      "slot_state",
      "horizon",
      "description",
    ]);
    expect(records[1]!.value.schema).toBe(records[0]!.value.schema);
    expect(task.logs).toEqual([naming("info", "snapshot", "127.0.0.1", "postgres"), naming("info streaming")]);
    expect([task.problems, task.connectionProblems]).toEqual([[], [null, null]]);
    expect(await db.run("SELECT FROM pg_locks WHERE locktype = 'advisory'")).toEqual([]);
    expect(task.source.checkpoint()).toBeNull();
  });

  test("a task resumes after the last stored change of a transaction (IO51)", async () => {
    const first = await running({ "max.batch.size": "1" });
    await db.run("INSERT INTO t VALUES (2), (3), (4)", "INSERT INTO t VALUES (5)");
    expect(await first.next(2)).toEqual(["c t 2", "c t 3"]);
    await first.stop();
    expect(await (await start({}, first.offset)).next(2)).toEqual(["c t 4", "c t 5"]);
  });

  test("only a stored position of the same log is confirmed (IO52)", async () => {
    const task = await running();
    task.isStoring = false;
    await db.run("INSERT INTO t VALUES (2)", "INSERT INTO t VALUES (3)");
    const [first, second] = await task.take(2);
    for (const foreign of [{ system: "1" }, { timeline: 2 }, { lsn: "FF/0" }] as Position[])
      task.store({ ...second!, sourceOffset: { ...second!.sourceOffset, ...foreign } });
    task.store(first!);
    await db.untilRow(confirmed(positionOf(first!.sourceOffset).lsn));
    expect(await db.run("SELECT confirmed_flush_lsn FROM pg_replication_slots")).toEqual([first!.sourceOffset["lsn"]]);
    task.store(second!);
    await db.untilRow(confirmed(positionOf(second!.sourceOffset).lsn));
  });

  test("a position that moves without records is stored once a second (IO52)", async () => {
    const clock = vi.spyOn(performance, "now").mockReturnValue(5_000);
    onTestFinished(() => clock.mockRestore());
    const task = await running({ "table.include.list": "public.t" });
    const snapshot = task.offset;
    await db.run(tables("noise"));
    await task.until(() => task.offset !== snapshot);
    clock.mockReturnValue(5_999);
    const checkpoints = vi.spyOn(task.source, "checkpoint");
    await db.run("DELETE FROM noise");
    const lsn = await db.lsn();
    let turns = 0;
    await task.until(() => (turns += 1) > 10);
    expect(checkpoints).not.toHaveBeenCalled();
    clock.mockReturnValue(6_000);
    await task.until(() => checkpoints.mock.calls.length > 0);
    await task.until(() => clock.mockReturnValue(performance.now() + 1_000) && positionOf(task.offset!).lsn >= lsn);
    expect(task.offset).not.toHaveProperty("legacy_types");
    await db.untilRow(confirmed(lsn));
  });

  test("a pause keeps the connection, and a lost connection is retried without repeating changes", async () => {
    const task = await running();
    await db.run("INSERT INTO t VALUES (2)");
    await task.next();
    const pausing = new AbortController();
    const polled = task.source.poll(pausing.signal);
    pausing.abort();
    expect([await polled, await task.source.poll(pausing.signal)]).toEqual([[], []]);
    await db.disconnectOthers();
    await db.run("INSERT INTO t VALUES (3)");
    await expect(task.next()).rejects.toBeInstanceOf(RetriableError);
    expect(await task.next()).toEqual(["c t 3"]);
  });

  test("a pause does not wait for the transactions that delay a new slot", async () => {
    await db.run(tables("t"));
    const commit = await db.begin("INSERT INTO t VALUES (2)");
    const task = await start();
    await task.until(async () => (await db.run("SELECT FROM pg_locks WHERE NOT granted")).length > 0);
    await task.pause();
    expect([task.records, task.offset]).toEqual([[], null]);
    await db.untilNoRow("SELECT FROM pg_locks WHERE locktype = 'advisory'");
    await commit();
  });

  test("a pause during the read of a table repeats the read (CP23)", async () => {
    const task = await running({ ...OFTEN, "snapshot.fetch.size": "1" });
    await db.run(`${tables("u")}, (2)`);
    expect(await task.next()).toEqual(["r u 1"]);
    const pausing = new AbortController();
    const polled = task.source.poll(pausing.signal);
    pausing.abort();
    expect([await polled, task.source.checkpoint()]).toEqual([[], null]);
    await db.untilNoRow("SELECT FROM pg_replication_slots WHERE active");
    expect(await task.next(2)).toEqual(["r u 1", "r u 2"]);
  });

  test("only a connector with a position takes the default slot that another name has used (IO59)", async () => {
    const offset = await stopped();
    const claims = JSON.stringify([{ slot: "debezium", connector: "earlier", tables: [] }]);
    await db.run(`COMMENT ON PUBLICATION dbz_publication IS 'Read by Vitrine Connect: ${claims}'`);
    expect(await failureOf({ "slot.name": "debezium" })).toContain("connector earlier");
    expect(await (await start({}, offset)).next()).toEqual(["c t 2"]);
  });

  test("a server that does not answer pings is reported until it does", async () => {
    const task = await running();
    const intervals = vi.spyOn(globalThis, "setInterval");
    onTestFinished(() => intervals.mockRestore());
    await task.streaming();
    const [ping] = intervals.mock.calls.findLast(([, intervalMs]) => intervalMs === 10_000)!;
    for (let count = 0; count < 4; count++) ping();
    expect(task.connectionProblems.at(-1)).toEqual(naming("127.0.0.1"));
    await task.until(() => task.connectionProblems.at(-1) === null);
  });

  test("context headers are added on request, and unknown signal channels are reported", async () => {
    await db.run(tables("t"));
    const task = await start({
      "extended.headers.enabled": "true",
      "signal.enabled.channels": "SOURCE,kafka,resource,sources",
    });
    expect(task.logs).toEqual([naming("warn", "resource"), naming("warn", "sources")]);
    const values = { connectorLogicalName: "shop", taskId: "0", connectorName: "postgresql", runId: naming("-") };
    expect((await task.take(1))[0]!.headers).toEqual(
      Object.entries(values).map(([name, value]) => ({
        key: `__debezium.context.${name}`,
        schema: { type: "string" },
        value,
      })),
    );
    await task.until(() => task.logs.some((line) => /^error .*signal\.kafka\.bootstrap\.servers/.test(line)));
  });

  test("an offset of an earlier release keeps its column types unless the settings say otherwise (IO54a)", async () => {
    const old = { lsn: (await stopped())["lsn"]!, change: 0 };
    await db.run("ALTER TABLE t ADD span interval; UPDATE t SET span = '1 s' WHERE id = 1");
    const current = await start({ ...EARLIER, "legacy.types.enabled": "false" }, old);
    current.isStoring = false;
    expect(eventOf((await current.take(2))[1]!).after).toEqual({ id: 1, span: 1_000_000 });
    await current.stop();
    expect((await start({ "legacy.types.enabled": "true" }, old)).logs).toEqual([]);
    const task = await start({}, old);
    expect(task.logs).toEqual([naming("info", "legacy.types.enabled=false")]);
    expect(task.source.checkpoint()!.sourceOffset).toEqual({ ...old, legacy_types: true });
    expect(eventOf((await task.take(2))[1]!).after).toEqual({ id: 1, span: "PT1S" });
    expect(task.offset).toMatchObject({ legacy_types: true, timeline: 1 });
  });

  test("a signal is applied once, and its snapshot continues after a restart without signals (IS1 IS5)", async () => {
    await db.run("CREATE TABLE signals (id int PRIMARY KEY, type text, data text)");
    const settings = { "table.include.list": "public.t", "incremental.snapshot.chunk.size": "1" };
    const first = await running({ ...settings, "signal.data.collection": "public.signals" });
    await db.run(
      "INSERT INTO t VALUES (2)",
      `INSERT INTO signals VALUES (1, 'execute-snapshot', '{"data-collections": ["public.t"]}')`,
    );
    expect(await first.next(2)).toEqual(["c t 2", "r t 1"]);
    expect(first.logs.slice(2)).toEqual([naming("info", "execute-snapshot")]);
    await first.stop();
    const second = await start(settings, first.offset);
    expect(await second.next()).toEqual(["r t 2"]);
    expect(second.offset).not.toHaveProperty("incremental_snapshot");
  });

  test("the offsets of an incremental snapshot show no masked key (IS5)", async () => {
    await db.run(
      "CREATE TABLE signals (id int PRIMARY KEY, type text, data text)",
      "CREATE TABLE t (id text PRIMARY KEY); INSERT INTO t VALUES ('secret a'), ('secret b'), ('secret c')",
    );
    const task = await start({
      "table.include.list": "public.t",
      "signal.data.collection": "public.signals",
      "incremental.snapshot.chunk.size": "1",
      "column.mask.hash.SHA-256.with.salt.x": "public.t.id",
    });
    await task.take(3);
    await db.run(`INSERT INTO signals VALUES (1, 'execute-snapshot', '{"data-collections": ["public.t"]}')`);
    const records = await task.take(3);
    expect(new Set(records.map(summaryOf)).size).toBe(3);
    expect(JSON.stringify(records.map(({ sourceOffset }) => sourceOffset))).toMatch(/^(?!.*secret).*incremental_snap/);
  });

  test("a new table is read, and a rename that was undone is a problem (CP12 CP13)", async () => {
    const task = await running({ ...OFTEN, ...EARLIER, "table.exclude.list": "public.away" });
    await db.run("ALTER TABLE t RENAME TO away; DELETE FROM away; ALTER TABLE away RENAME TO t", KEYLESS);
    expect(await task.next()).toEqual(["r log 1"]);
    expect(task.problems).toEqual([naming("public.t", "renamed")]);
  });

  test("a large description moves to its own source partition (CP18)", async () => {
    const [columns] = await db.run(
      `SELECT string_agg('c' || md5(n::text) || ' int', ',') FROM generate_series(1, 250) n`,
    );
    await db.run(`CREATE TABLE wide (id int PRIMARY KEY, ${String(columns)})`);
    const first = await running();
    await first.until(() => first.description);
    await db.run("INSERT INTO t VALUES (2)");
    await first.next();
    await first.stop();
    expect(first.offset).not.toHaveProperty("description");
    await db.run("ALTER TABLE t ADD n int DEFAULT 7");
    const second = await start(OFTEN, first.offset, first.description);
    expect(await second.next(2)).toEqual(["r t 1", "r t 2"]);
  });

  test("slot.failover marks the slot, or is a problem (IO58)", async () => {
    const task = await running({ "slot.failover": "true" });
    await task.streaming();
    const [failover] = await db.run("SELECT to_jsonb(s) -> 'failover' FROM pg_replication_slots s");
    expect([failover, task.problems]).toEqual(failover === null ? [null, [naming("debezium", "17")]] : [true, []]);
  });
});

describe("snapshot modes (IO50)", () => {
  test("always takes a snapshot at each start, and then streams from the earlier position", async () => {
    expect(await (await start(mode("always"), await stopped())).next(3)).toEqual(["r t 1", "r t 2", "c t 2"]);
  });

  test.each(["no_data", "never"])("%s only streams", async (name) => {
    await db.run(tables("t"));
    const task = await start({ ...mode(name), ...OFTEN, "snapshot.on.column.change": "true" });
    expect(task.source.checkpoint()).toBeNull();
    await task.streaming();
    await db.run("INSERT INTO t VALUES (2)");
    expect(await task.next()).toEqual(["c t 2"]);
  });

  test("initial_only reads once, without a slot or a publication", async () => {
    const task = await running(mode("initial_only"));
    expect(task.offset).toEqual({ lsn: naming("0/"), change: 0 });
    expect(await task.source.poll(AbortSignal.timeout(1))).toEqual([]);
    expect([await db.run("TABLE pg_replication_slots"), await db.published()]).toEqual([[], []]);
  });

  test("an interrupted snapshot starts again, and loses no delete", async () => {
    await db.run(tables("u"));
    const first = await running();
    expect(await db.run("SELECT FROM pg_locks WHERE locktype = 'advisory'")).toEqual([]);
    await first.stop();
    await db.run("DELETE FROM t");
    const second = await start({}, first.offset);
    expect(second.source.checkpoint()).toBeNull();
    expect(await second.next(2)).toEqual(["r u 1", "d t 1"]);
  });

  test("only a repeated snapshot of a table without a key is a problem, or truncates it (CP25)", async () => {
    await db.run(KEYLESS);
    const first = await start(mode("always"));
    expect([await first.next(), first.problems]).toEqual([["r log 1"], []]);
    const second = await start({ ...EARLIER, ...mode("always") }, first.offset);
    expect([await second.next(), second.problems]).toEqual([["r log 1"], [naming("public.log", "repeated")]]);
    await db.run("INSERT INTO log VALUES (2)");
    const third = await start(mode("always"), first.offset);
    expect([await third.next(3), third.problems]).toEqual([["t log", "r log 1", "r log 2"], []]);
    await db.run("INSERT INTO log VALUES (3)");
    expect(await third.next()).toEqual(["c log 3"]);
  });

  test("a replica gets no change that its repeated snapshot contains (CP24)", async () => {
    const task = await start(mode("replica"), { ...(await stopped()), snapshot: true });
    expect(await task.next(3)).toEqual(["t t", "r t 1", "r t 2"]);
    await db.run("TRUNCATE t");
    expect(await task.next()).toEqual(["t t"]);
  });

  test("tables that are unreadable or not selected are left out (CP1)", async () => {
    await db.run(
      tables("t"),
      KEYLESS,
      "GRANT SELECT ON log TO reader; CREATE PUBLICATION dbz_publication FOR TABLE t, log",
    );
    const task = await start({ ...READER, ...EARLIER, "snapshot.include.collection.list": "public.t" });
    await task.streaming();
    expect([task.records, task.problems]).toEqual([[], [naming("public.t", "GRANT SELECT")]]);
  });

  test.each(["initial", "initial_only"])("%s selects a partition only if partitions are published", async (name) => {
    await db.run(PARTITIONED);
    const settings = { ...mode(name), "table.include.list": "public.p1" };
    expect(await failureOf(settings)).toMatch(/public\.p1.*publish\.via\.partition\.root=false$/);
    const task = await start({ ...settings, "publication.name": "p", "publish.via.partition.root": "false" });
    expect(await task.next()).toEqual(["r p1 1"]);
  });

  test("an error of PostgreSQL is followed by its fix", async () => {
    await db.run(tables("t"), "ALTER TABLE t ENABLE ROW LEVEL SECURITY; GRANT SELECT ON t TO reader");
    expect(await failureOf({ "publication.autocreate.mode": "disabled" })).toMatch(/=filtered$/);
    expect(await failureOf({ ...READER, ...mode("initial_only") })).toMatch(/row-level security.*BYPASSRLS/);
  });
});

describe("a lost position (IO58)", () => {
  test.each<[string, string[], Position, string]>([
    ["does not exist", [DROP_SLOT], {}, "when_needed"],
    ["advanced", [ADVANCE_SLOT], {}, "always"],
    ["database cluster", [], { system: "1" }, "when_needed"],
  ])("fails the task or causes a truncate and a snapshot: %s", async (reason, statements, edit, name) => {
    const offset = { ...(await stopped()), ...edit };
    await db.run(...statements);
    expect(await failureOf({}, offset)).toEqual(naming(reason, "snapshot.mode=when_needed"));
    expect(await failureOf(mode("replica"), offset)).not.toContain("when_needed");
    const task = await start(mode(name), offset);
    expect(await task.next(3)).toEqual(["t t", "r t 1", "r t 2"]);
    expect([task.logs[0], task.problems]).toEqual([naming("warn", reason), []]);
    await db.run("INSERT INTO t VALUES (3)");
    expect(await task.next()).toEqual(["c t 3"]);
    await task.stop();
    await db.run(ADVANCE_SLOT);
    const earlier = await start({ ...EARLIER, ...mode(name) }, offset);
    expect([await earlier.next(3), earlier.problems]).toEqual([["r t 1", "r t 2", "r t 3"], [naming("all captured")]]);
  });

  test("an invalidated slot is replaced, also by a task that has taken its snapshot", async () => {
    const task = await running(mode("always"));
    await db.configure("max_slot_wal_keep_size = 0");
    const lost = "SELECT FROM pg_replication_slots WHERE wal_status = 'lost'";
    while ((await db.run("SELECT pg_switch_wal()", "CHECKPOINT", lost)).length === 0);
    await db.configure();
    expect([await task.next(2), task.problems]).toEqual([["t t", "r t 1"], []]);
    await db.run("DELETE FROM t");
    expect(await task.next()).toEqual(["d t 1"]);
  });

  test("trust_slot continues at the slot, and lists the gap", async () => {
    const offset = await stopped();
    await db.run(ADVANCE_SLOT, "INSERT INTO t VALUES (3)");
    const task = await start({ ...EARLIER, "offset.mismatch.strategy": "trust_slot" }, offset);
    expect([await task.next(), task.problems]).toEqual([["c t 3"], [naming("advanced")]]);
  });

  test("a position that the previous task stored meanwhile is used only if it is later and valid", async () => {
    const offset = await stopped();
    const [lsn] = await db.run(
      ADVANCE_SLOT,
      "INSERT INTO t VALUES (3)",
      "SELECT confirmed_flush_lsn FROM pg_replication_slots",
    );
    const [later, beyond] = [
      { ...offset, lsn: String(lsn) },
      { ...offset, lsn: "FF/0" },
    ];
    const startBefore = async (first: Position, then: Position | null) =>
      Object.assign(await start({}, first), { offset: then });
    await expect((await startBefore(beyond, later)).next()).rejects.toThrow("FF/0");
    for (const then of [beyond, null])
      await expect((await startBefore(offset, then)).next()).rejects.toThrow("advanced");
    const task = await startBefore(offset, later);
    expect([await task.next(), task.problems]).toEqual([["c t 3"], []]);
  });
});

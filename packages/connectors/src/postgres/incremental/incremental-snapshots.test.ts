import { afterEach, describe, expect, test, vi } from "vitest";
import { KEYLESS, PARTITIONED, READER, tables, useDatabase } from "../../../test/cdc-database.ts";
import { POLICY, keeperOf, ledgerOf, outcome, table } from "../../../test/cdc-facts.ts";
import {
  type Settings,
  changeOf,
  contextOf,
  eventOf,
  naming,
  relationOf,
  shapeOf,
  summaryOf,
} from "../../../test/cdc-samples.ts";
import { type Ledger, withDifferences } from "../consistency/ledger.ts";
import { isTransient } from "../database/connection.ts";
import { ChangeRecords } from "../records/change-records.ts";
import { ChunkReader, type ReadChunk } from "./chunk-reader.ts";
import { IncrementalSnapshots } from "./incremental-snapshots.ts";
import { type TableRequest, progressOf } from "./progress.ts";

const db = useDatabase();
const PUBLISH = "CREATE PUBLICATION dbz_publication FOR ALL TABLES WITH (publish_via_partition_root)";
const THREE_ROWS = `${tables("t")}, (2), (3); ${PUBLISH}`;
const PAIRS = { "incremental.snapshot.chunk.size": "2" };
afterEach(() => void vi.restoreAllMocks());

describe("chunks (IS2)", () => {
  async function readerOf(name: string, settings: Settings = {}) {
    const { rules, config } = contextOf({ ...PAIRS, ...settings });
    const reader = new ChunkReader(await db.open(settings), rules, config);
    const request = { oid: await db.oidOf(name), table: name, filter: null, surrogateKey: null, cursor: null, rows: 0 };
    return async (more: Partial<TableRequest> = {}) => (await reader.read({ ...request, ...more })) as ReadChunk;
  }

  test("published rows are read in key order, up to the largest key at the start", async () => {
    await db.run(
      "CREATE TABLE t (a int, secret int, b int, PRIMARY KEY (b, a))",
      "INSERT INTO t SELECT n, 0, n % 2 FROM generate_series(1, 7) n",
      "CREATE TABLE heir () INHERITS (t); INSERT INTO heir VALUES (0, 0, 0)",
      "CREATE PUBLICATION dbz_publication FOR TABLE ONLY t (a, b) WHERE (a < 4 OR a = 6)",
    );
    const read = await readerOf("t");
    const { rows, cursor, relation } = await read();
    expect([rows.join(" "), cursor]).toEqual(["2,0 6,0", { columns: ["b", "a"], last: ["0", "6"], end: ["1", "3"] }]);
    expect(relation.columns).toEqual(relationOf(["a", "b"], ["a", "b"], 23).columns);
    await db.run("INSERT INTO t VALUES (1, 0, 9)");
    expect(await read({ cursor })).toMatchObject({
      rows: [
        ["1", "1"],
        ["3", "1"],
      ],
      cursor: null,
    });
    expect((await read({ cursor: { ...cursor!, columns: ["a"] } })).rows).toEqual(rows);
    expect((await read({ filter: "a = 3 OR a = 5 -- odd" })).rows).toEqual([["3", "1"]]);
    expect(await read({ filter: "false" })).toBeNull();
    await db.run("BEGIN; LOCK t NOWAIT; TRUNCATE t; COMMIT");
    expect(await read()).toBeNull();
  });

  test("an excluded column is read only if it identifies rows", async () => {
    await db.run(
      "CREATE TABLE t (id int PRIMARY KEY, code int NOT NULL UNIQUE, secret int, n int)",
      "INSERT INTO t VALUES (1, 2, 3, 4)",
      "ALTER TABLE t REPLICA IDENTITY USING INDEX t_code_key; GRANT SELECT (id, code, n) ON t TO reader",
      PUBLISH,
    );
    const read = await readerOf("t", {
      ...READER,
      "column.include.list": "public.t.n",
      "message.key.columns": "public.t:n",
    });
    const { rows, relation } = await read();
    expect([rows, relation.columns]).toEqual([
      [["1", "2", null, "4"]],
      relationOf(["id", "code", "secret", "n"], ["code"], 23).columns,
    ]);
  });

  test("a table without a key needs a unique NOT NULL column", async () => {
    await db.run(
      KEYLESS,
      "INSERT INTO log VALUES (2); ALTER TABLE log ADD n serial, ADD same int NOT NULL DEFAULT 0",
      PUBLISH,
    );
    const read = await readerOf("log");
    for (const surrogateKey of [null, "id", "missing", "same"])
      await expect(read({ surrogateKey })).rejects.toThrow("surrogate-key");
    expect((await read({ surrogateKey: "n" })).relation.columns).toEqual(
      relationOf(["id", "n", "same"], ["n"], 23).columns,
    );
    expect((await (await readerOf("log", { "message.key.columns": "public.log:n" }))()).rows).toHaveLength(2);
    await expect((await readerOf("log", { "message.key.columns": "public.log:n,id" }))()).rejects.toThrow(
      "surrogate-key",
    );
  });

  test("a chunk waits after a transient error, and fails for a table that is not captured", async () => {
    await db.run(
      PARTITIONED,
      PUBLISH,
      "CREATE FUNCTION busy() RETURNS bool LANGUAGE plpgsql AS 'BEGIN RAISE deadlock_detected; END'",
    );
    const read = await readerOf("p");
    expect(await read({ filter: "busy()" })).toEqual({ waitsFor: naming("deadlock") });
    expect((await read()).rows).toEqual([["1"]]);
    await expect(read({ oid: 1 })).rejects.toThrow("dropped");
    await expect((await readerOf("p", { "table.exclude.list": "public.p" }))()).rejects.toThrow("captured");
  });

  test("only with synchronous replication, the first chunk waits for open transactions (IS4)", async () => {
    await db.run(THREE_ROWS);
    const commit = await db.begin("DELETE FROM t WHERE id = 1");
    expect((await (await readerOf("t"))()).rows.join()).toBe("1,2");
    await db.configure("synchronous_commit = local", "synchronous_standby_names = 'standby'");
    const read = await readerOf("t");
    expect(await read()).toEqual({ waitsFor: naming("transactions") });
    await commit();
    await db.begin("DELETE FROM t");
    expect((await read()).rows.join()).toBe("2,3");
  });
});

describe("signals", () => {
  const T = { "data-collections": ["public.t"] };
  const UNSEEN = { id: 1_000_000 };

  async function started(settings: Settings = {}, ledger: Ledger | null = null) {
    const [{ rules, context }, { keeper }, logs] = [
      contextOf({ ...PAIRS, ...settings }),
      keeperOf(ledger, { "snapshot.on.column.change": "false" }),
      [] as string[],
    ];
    const relation = { ...relationOf(["id"], ["id"], 23), ...(await db.nameOf("t")) };
    const streamed = new Map([[relation, new ChangeRecords(shapeOf(["id int4"]), context)]]);
    const log = (level: string, message: string) => void logs.push(`${level} ${message}`);
    const snapshots = new IncrementalSnapshots(await db.open(), undefined, { rules, context, keeper, streamed, log });
    await snapshots.start();
    const at = (lsn = 0xffn << 32n) => ({ lsn, change: 0, system: null, incremental: snapshots.stored });
    const send = (type: string, data: object = {}) =>
      snapshots.applyRow(changeOf({ after: ["s1", type, JSON.stringify(data)] }));
    const prepare = () => snapshots.prepare(new AbortController().signal);
    const next = () => prepare().then(() => snapshots.take(at()).map(summaryOf).join());
    return { snapshots, keeper, relation, logs, at, send, prepare, next };
  }

  test("a chunk omits a row that changed while its table was not captured", async () => {
    await db.run(THREE_ROWS);
    const { snapshots, relation, send, prepare, next } = await started();
    await send("execute-snapshot", T);
    await prepare();
    const renamed = { ...relation, name: "excluded" };
    snapshots.observe(changeOf({ op: "u", relation: renamed, before: ["2"], after: ["9"] }, UNSEEN));
    expect(await next()).toBe("r t 1");
  });

  test("a chunk is sent once the stream has reached it, with the changes since (IS3 IS5)", async () => {
    await db.run(THREE_ROWS);
    const { snapshots, relation, logs, at, send, prepare, next } = await started();
    const [idle, startMs] = [at(), Date.now()];
    expect([await next(), snapshots.waitMs(idle)]).toEqual(["", Infinity]);
    await send("execute-snapshot", T);
    await snapshots.prepare(AbortSignal.abort());
    expect([snapshots.take(at()), snapshots.waitMs(at(0n))]).toEqual([[], 0]);
    await prepare();
    expect([at(0n), at(), { ...idle, lsn: 0n }].map((one) => snapshots.waitMs(one))).toEqual([Infinity, 0, 0]);
    expect(snapshots.take(at(0n))).toEqual([]);
    snapshots.observe(changeOf({ op: "u", relation, before: ["2"], after: ["9"] }, UNSEEN));
    await send("log", { message: "hello" });
    const [before, records] = [snapshots.stored, snapshots.take(at())];
    expect(records.map(summaryOf)).toEqual(["r t 1", "r t 9"]);
    expect(records[0]!.sourceOffset).toEqual({ lsn: "FF/0", change: 0, incremental_snapshot: before });
    expect(eventOf(records[0]!).source["snapshot"]).toBe("incremental");
    expect(records[0]!.timestampMs).toBeGreaterThanOrEqual(startMs);
    expect(progressOf(snapshots.stored).tables).toMatchObject([{ rows: 2, cursor: { last: ["2"] } }]);
    expect([await next(), snapshots.stored]).toEqual(["r t 3", undefined]);
    expect(logs).toEqual([
      naming("info", "s1", "execute-snapshot", "1"),
      naming("info", "hello"),
      naming("info", "public.t", " 3 rows"),
    ]);
  });

  test("a pause discards the chunk that was read", async () => {
    await db.run(THREE_ROWS);
    const { send, prepare, next } = await started();
    await send("execute-snapshot", T).then(prepare);
    expect(await send("pause-snapshot").then(next)).toBe("");
    expect(await send("resume-snapshot").then(next)).toBe("r t 1,r t 2");
  });

  test("a chunk that has to wait is read again every 250 ms, and each reason is logged once (IS4)", async () => {
    await db.run(THREE_ROWS);
    const { snapshots, logs, at, send, next } = await started();
    const clock = vi.spyOn(performance, "now");
    const nextAt = async (nowMs: number) => {
      clock.mockReturnValue(nowMs);
      return [await next(), snapshots.waitMs(at())];
    };
    const commit = await db.begin("SELECT pg_current_xact_id()");
    const [id] = await db.run("SELECT backend_xid FROM pg_stat_activity WHERE backend_xid IS NOT NULL");
    snapshots.observe(changeOf({}, { id: Number(id) }));
    await send("execute-snapshot", T);
    expect([await nextAt(1_000), await nextAt(1_250)]).toEqual([
      ["", 250],
      ["", 250],
    ]);
    await commit();
    expect([await nextAt(1_499), await nextAt(1_500)]).toEqual([
      ["", 1],
      ["r t 1,r t 2", 0],
    ]);
    await db.begin("LOCK t");
    expect(await nextAt(1_500)).toEqual(["", 250]);
    expect(logs.slice(1)).toEqual([naming("info", "public.t", "visible"), naming("info", "public.t", "lock on")]);
  });

  test("bad signals and unreadable tables are logged and skipped, but a lost connection is thrown (IS1)", async () => {
    await db.run(THREE_ROWS, KEYLESS, tables("hidden"));
    const { logs, send, next } = await started({ "table.exclude.list": "public.hidden" });
    await send("snapshot-window-open");
    await send("explode");
    await send("execute-snapshot", { "data-collections": ["public.hidden", "public.log", "public.t"] });
    expect([await next(), await next()]).toEqual(["", "r t 1,r t 2"]);
    expect(logs).toEqual([
      naming("error", "s1", "explode"),
      naming("error", "public.hidden"),
      naming("info"),
      naming("error", "public.log"),
    ]);
    await db.disconnectOthers();
    await expect(next()).rejects.toSatisfy(isTransient);
    await expect(send("execute-snapshot", T)).rejects.toSatisfy(isTransient);
  });

  test("only a complete and unfiltered snapshot completes a repair (CP17)", async () => {
    await db.run(THREE_ROWS);
    const found = new Map([["public.t", [{ effect: "outdated", reason: "of a migration" } as const]]]);
    const ledger = withDifferences(ledgerOf(table({ oid: await db.oidOf("t") }), table({ name: "u" })), found, POLICY);
    const { keeper, logs, send, next } = await started({}, ledger);
    await send("execute-snapshot", { ...T, "additional-condition": "false" }).then(next);
    expect(logs.at(-1)).toEqual(naming("info", "0 rows"));
    await send("execute-snapshot", T).then(next);
    expect(outcome(keeper.ledger!)).toBe("send");
    await next();
    expect(outcome(keeper.ledger!)).toBe("");
  });

  test("signals are the inserts of the signal table, and a channel that cannot work is an error (IS1)", async () => {
    await db.run(THREE_ROWS, KEYLESS);
    const { snapshots, logs } = await started({ "signal.data.collection": "public.t" });
    const changes = [changeOf(), changeOf({ op: "u" }), changeOf({ relation: { ...relationOf(), name: "log" } })];
    expect([changes.map((one) => snapshots.observe(one)), logs]).toEqual([[true, false, false], []]);
    expect((await started({ "signal.data.collection": "public.none" })).logs).toEqual([
      naming("error", "public.none", "dbz_publication"),
    ]);
    for (const servers of ["", "127.0.0.1", "127.0.0.1:123456"]) {
      const kafka = await started({ "signal.enabled.channels": "kafka", "signal.kafka.bootstrap.servers": servers });
      expect(kafka.logs).toEqual([naming("error", `"${servers}"`)]);
    }
  });
});

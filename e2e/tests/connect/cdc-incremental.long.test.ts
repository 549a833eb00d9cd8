/** Incremental snapshots of the PostgreSQL CDC source, on a real server. */
import type { SourceRecord } from "@vitrine/connect/plugin";
import type { TestedSource } from "@vitrine/connect/testing";
import { randomBelow, seededRandom } from "@vitrine/core";
import pg from "pg";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { startSourceServer } from "../../references/comparisons/cdc/capture.ts";
import { CdcDatabase, eventOf, nextChanges } from "../../fixtures/connect/cdc-database.ts";
import { waitFor } from "../../fixtures/cluster/cluster.ts";
import { withProgram } from "../../fixtures/connect/connector-servers.ts";
import type { OtherServer } from "../../fixtures/connect/other-servers.ts";

const SETTINGS = {
  "snapshot.mode": "no_data",
  "table.include.list": "public.t.*",
  "table.poll.interval.ms": "20",
  "signal.data.collection": "public.signals",
  "incremental.snapshot.chunk.size": "2",
};
const FIVE_ROWS = "CREATE TABLE t (id int PRIMARY KEY); INSERT INTO t SELECT generate_series(1, 5)";
const TICK = "INSERT INTO tick VALUES (0)";

const signal = (type: string, data: object = {}) =>
  `INSERT INTO signals VALUES (gen_random_uuid(), '${type}-snapshot', $json$${JSON.stringify(data)}$json$)`;
const snapshot = (table: string, more: object = {}) =>
  signal("execute", { "data-collections": [`public.${table}`], ...more });
const offsetsAt = (task: TestedSource, { sourceOffset }: SourceRecord) =>
  new Map([...task.offsets.keys()].map((partition) => [partition, sourceOffset]));

withProgram("postgres", (program) => {
  let server: OtherServer;
  beforeAll(async () => {
    server = await startSourceServer(program);
  });
  afterAll(() => server?.[Symbol.asyncDispose]());

  async function streaming(tables: string, settings: Readonly<Record<string, string>> = SETTINGS) {
    const common = `CREATE TABLE signals (id text PRIMARY KEY, type text, data text);
                    CREATE TABLE tick (id int); ALTER TABLE tick REPLICA IDENTITY FULL`;
    const db = await CdcDatabase.create(server, common, tables);
    const task = await db.start(settings);
    await db.changesOf(task, TICK, 1);
    const client = new pg.Client({ host: "127.0.0.1", port: server.port, user: "vitrine", database: db.name });
    await client.connect();
    onTestFinished(() => client.end());
    return { db, task, client };
  }

  test("IS1 IS2 filters, masks and all kinds of keys apply, and bad signals do not stop the task", async () => {
    const { db, task } = await streaming(
      `CREATE TABLE t ("A b" text, id int, card text, PRIMARY KEY ("A b", id)) PARTITION BY LIST (id);
       CREATE TABLE part PARTITION OF t DEFAULT;
       INSERT INTO t SELECT 'it''s ' || n % 2, n, 'secret' FROM generate_series(7, 12) n;
       CREATE TABLE t_keyless (id int NOT NULL, same int NOT NULL); INSERT INTO t_keyless VALUES (2, 0), (1, 0);
       ALTER TABLE t_keyless REPLICA IDENTITY FULL;
       CREATE TABLE t_empty (id int PRIMARY KEY);
       CREATE TABLE hidden (id int PRIMARY KEY); INSERT INTO hidden VALUES (1)`,
      { ...SETTINGS, "publication.autocreate.mode": "filtered", "column.mask.with.2.chars": "public.t.card" },
    );
    const where = (filter: string) => ({ "additional-conditions": [{ "data-collection": "public.t", filter }] });
    await db.execute(
      "INSERT INTO signals VALUES ('bad', 'execute-snapshot', '{')",
      snapshot("(hidden|t_empty|t_keyless)"),
      snapshot("t_keyless", { "surrogate-key": "same" }),
      snapshot("t", where("missing = 1")),
      snapshot("t", where("id < 9 OR id > 9")),
      snapshot("t_keyless", { "surrogate-key": "id" }),
    );
    const rows = [...[8, 10, 12, 7, 11].map((id) => ({ id, card: "**" })), { id: 1 }, { id: 2 }];
    expect((await task.next(7)).map(eventOf)).toMatchObject(
      rows.map((after) => ({ op: "r", after, source: { snapshot: "incremental" } })),
    );
    expect([...task.offsets.values()][0]).not.toHaveProperty("incremental_snapshot");
  });

  test("IS5 a pause survives a restart, and a chunk that was partly written is repeated", async () => {
    const { db, task } = await streaming(FIVE_ROWS);
    await db.execute(`${snapshot("t")}; ${signal("pause")}; ${TICK}`);
    expect(await nextChanges(task, 1)).toEqual(["c tick 0"]);
    await db.stop(task);
    const second = await db.start(SETTINGS, task.offsets);
    expect(await db.changesOf(second, TICK, 1)).toEqual(["c tick 0"]);
    await db.execute(signal("resume"));
    const records = await second.next(4);
    await db.stop(second);
    const third = await db.start(SETTINGS, offsetsAt(second, records[2]!));
    expect(await nextChanges(third, 3)).toEqual(["r t 3", "r t 4", "r t 5"]);
  });

  test("IS2 streaming continues while a migration locks the table, and the snapshot resumes after it", async () => {
    const { db, task, client } = await streaming(FIVE_ROWS);
    await db.execute(snapshot("t"));
    await task.next(2);
    await client.query("BEGIN; ALTER TABLE t ALTER id TYPE bigint, ADD note text DEFAULT 'new'");
    expect(await db.changesOf(task, TICK, 1)).toEqual(["c tick 0"]);
    await client.query("COMMIT");
    expect((await task.next(3)).map(eventOf)).toMatchObject([3, 4, 5].map((id) => ({ after: { id, note: "new" } })));
  });

  test("CP22 streaming continues while a new table is locked, and the table is read afterwards", async () => {
    const { db, task, client } = await streaming(FIVE_ROWS);
    await db.execute("CREATE TABLE t_new (id int PRIMARY KEY); INSERT INTO t_new VALUES (1)");
    await client.query("BEGIN; LOCK t_new IN SHARE UPDATE EXCLUSIVE MODE");
    const changes = nextChanges(task, 1);
    const waiting = "SELECT FROM pg_locks WHERE relation = 't_new'::regclass AND NOT granted";
    await waitFor(async () => (await client.query(waiting)).rowCount === 1, { what: "a check", everyMs: 20 });
    await db.execute(TICK);
    expect(await changes).toEqual(["c tick 0"]);
    await client.query("COMMIT");
    expect(await nextChanges(task, 1)).toEqual(["r t_new 1"]);
  });

  test("IS3 IS5 under concurrent writes and restarts, no row goes back in time and the copy ends equal", async () => {
    const settings = { ...SETTINGS, "incremental.snapshot.chunk.size": "20" };
    const {
      db,
      client,
      task: first,
    } = await streaming(
      `CREATE TABLE t (id int PRIMARY KEY, version serial, large text); ALTER TABLE t ALTER large SET STORAGE EXTERNAL;
       INSERT INTO t (id, large) SELECT n, repeat(md5(n::text), 80) FROM generate_series(0, 399) n;
       CREATE TABLE t_last (id int PRIMARY KEY); INSERT INTO t_last VALUES (1)`,
      settings,
    );
    const random = seededRandom(3);
    const done = new AbortController();
    const write = async () => {
      for (let count = 0; count < 5_000 && !done.signal.aborted; count++)
        await client.query(`
          UPDATE t SET version = DEFAULT WHERE id % 40 = ${randomBelow(random, 30)};
          DELETE FROM t WHERE id = ${randomBelow(random, 100) * 4};
          INSERT INTO t VALUES (${randomBelow(random, 110) * 4}, DEFAULT, 'small') ON CONFLICT DO NOTHING;
          SELECT pg_sleep(0.004)`);
    };
    const writing = write();
    await db.execute(snapshot("t"), snapshot("t_last"));
    const copy = new Map<unknown, Readonly<Record<string, unknown>> | null>();
    let [task, chunks] = [first, 0];
    const copyUntil = async (table: string) => {
      for (;;) {
        const events = (await task.next(1)).map(eventOf);
        for (const { op, before, after } of events.filter(({ source }) => source.table === "t")) {
          const { id, large, version } = (after ?? before)!;
          const known = copy.get(id);
          if (op === "r" && known !== undefined) expect(version).toBe(known?.["version"]);
          copy.set(id, after && { id, version, large: String(large).startsWith("__") ? known?.["large"] : large });
        }
        if (events.some(({ source }) => source.table === table)) return;
        if (events.at(-1)!.op !== "r" || ++chunks % 7 !== 0) continue;
        await db.stop(task);
        task = await db.start(settings, task.offsets);
      }
    };
    await Promise.all([copyUntil("t_last").finally(() => done.abort()), writing]);
    await db.execute(TICK);
    await copyUntil("tick");
    const rows = [...copy.values()].filter((row) => row !== null).toSorted((a, b) => Number(a["id"]) - Number(b["id"]));
    expect(rows).toEqual(await db.execute("SELECT to_json(t) FROM t ORDER BY id"));
  });
});

/** The PostgreSQL CDC source's position, slot, publication and snapshot modes, and values that Debezium loses. */
import type { Position } from "@vitrine/connect/plugin";
import type { TestedSource } from "@vitrine/connect/testing";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { startSourceServer } from "../../references/comparisons/cdc/capture.ts";
import { CdcDatabase, EARLIER, eventOf, nextChanges } from "../../fixtures/connect/cdc-database.ts";
import { waitFor } from "../../fixtures/cluster/cluster.ts";
import { withProgram } from "../../fixtures/connect/connector-servers.ts";
import type { OtherServer } from "../../fixtures/connect/other-servers.ts";

const NUMERIC = { "interval.handling.mode": "numeric" };
const table = (name: string) => `CREATE TABLE ${name} (id int PRIMARY KEY); INSERT INTO ${name} VALUES (1)`;

function editedOffsets(task: TestedSource, edit: (offset: Position) => Position): Map<string, Position> {
  return new Map([...task.offsets].map(([partition, offset]) => [partition, edit(offset)]));
}

async function expectFailure(task: TestedSource, message: RegExp): Promise<void> {
  const error: unknown = await task.next(1).catch((thrown: unknown) => thrown);
  expect(String(error)).toMatch(message);
  expect(error).not.toHaveProperty("retriable");
}

withProgram("postgres", (program) => {
  let server: OtherServer;
  beforeAll(async () => {
    server = await startSourceServer(program);
  });
  afterAll(() => server?.[Symbol.asyncDispose]());

  /** A database whose connector has captured the rows 1 and 2 and is stopped. */
  async function stopped() {
    const db = await CdcDatabase.create(server, table("t"));
    const task = await db.start();
    expect(await nextChanges(task, 1)).toEqual(["r t 1"]);
    expect(await db.changesOf(task, "INSERT INTO t VALUES (2)", 1)).toEqual(["c t 2"]);
    await db.stop(task);
    await db.execute("INSERT INTO t VALUES (3)");
    return { db, task };
  }

  describe("IO58 the stored position", () => {
    const drop = "SELECT pg_drop_replication_slot('SLOT')";
    const advance = "SELECT pg_replication_slot_advance('SLOT', pg_current_wal_lsn())";
    const invalidate = [
      "ALTER SYSTEM SET max_slot_wal_keep_size = 0",
      "SELECT pg_reload_conf()",
      ...[1, 2, 3].flatMap(() => ["SELECT pg_switch_wal()", "CHECKPOINT"]),
      "ALTER SYSTEM RESET max_slot_wal_keep_size",
      "SELECT pg_reload_conf()",
    ];
    test.each<[string, string[], Position, RegExp]>([
      ["was dropped", [drop], {}, /slot does not exist/],
      ["was recreated", [drop, "SELECT pg_create_logical_replication_slot('SLOT', 'pgoutput')"], {}, /recreated/],
      ["was advanced", [advance], {}, /advanced/],
      ["was invalidated", invalidate, {}, /invalidated/],
      ["is in another cluster", [], { system: "1" }, /belongs to the database cluster 1,/],
      ["is in a restored cluster", [], { lsn: "FF/0" }, /beyond the end/],
    ])("fails the task if the slot %s, and when_needed takes a snapshot", async (_, statements, edit, message) => {
      const { db, task } = await stopped();
      await db.execute(...statements.map((statement) => statement.replace("SLOT", db.name)));
      const offsets = editedOffsets(task, (offset) => ({ ...offset, ...edit }));
      await expectFailure(await db.start({}, offsets), message);
      const again = await db.start({ "snapshot.mode": "when_needed" }, offsets);
      expect(await nextChanges(again, 4)).toEqual(["t t", "r t 1", "r t 2", "r t 3"]);
      await db.execute("INSERT INTO t VALUES (4)");
      while ((await nextChanges(again, 1)).at(-1) !== "c t 4");
    });

    test("a slot that is ahead is accepted with trust_slot, and from the previous release's offsets", async () => {
      const { db, task } = await stopped();
      await db.execute(advance.replace("SLOT", db.name));
      const trusting = await db.start({ ...EARLIER, "offset.mismatch.strategy": "trust_slot" }, task.offsets);
      expect(await db.changesOf(trusting, "INSERT INTO t VALUES (4)", 1)).toEqual(["c t 4"]);
      await db.stop(trusting);
      const upgraded = await db.start(
        EARLIER,
        editedOffsets(task, ({ lsn }) => ({ lsn: lsn!, change: 1 })),
      );
      await db.execute("INSERT INTO t VALUES (5)");
      const changes: string[] = [];
      while (changes.at(-1) !== "c t 5") changes.push(...(await nextChanges(upgraded, 1)));
      expect(changes.filter((change) => change !== "c t 4")).toEqual(["c t 5"]);
      expect([...upgraded.offsets.values()][0]).toHaveProperty("system");
    });

    test("IO52 the position after uncaptured changes is stored before the slot advances", async () => {
      const { db, task } = await stopped();
      const only = { "table.include.list": "public.t" };
      const idle = await db.start(only, task.offsets);
      expect(await nextChanges(idle, 1)).toEqual(["c t 3"]);
      const waiting = idle.next(1);
      const [end] = await db.execute(table("noise"), "SELECT pg_current_wal_lsn()");
      const passed = `SELECT 1 FROM pg_replication_slots WHERE database = '${db.name}' AND confirmed_flush_lsn >= '${String(end)}'`;
      await waitFor(async () => (await db.execute(passed)).length > 0, { what: "the slot to advance" });
      const stored = [...idle.offsets.values()][0]!["lsn"] as string;
      expect(await db.execute(`SELECT '${stored}' >= '${String(end)}'::pg_lsn`)).toEqual([true]);
      await db.execute("INSERT INTO t VALUES (4)");
      await waiting;
    });
  });

  test("a server that shuts down does not wait for changes to be stored, and the task then retries", async () => {
    const { db, task } = await stopped();
    const paused = await db.start({}, task.offsets);
    expect(await nextChanges(paused, 1)).toEqual(["c t 3"]);
    await db.execute("INSERT INTO t VALUES (4)");
    await server.end("SIGINT");
    expect(await nextChanges(paused, 1)).toEqual(["c t 4"]);
    for (const message of [/cannot read PostgreSQL at 127/, /ECONNREFUSED/])
      await expect(paused.next(1)).rejects.toMatchObject({ retriable: true, message: expect.stringMatching(message) });
    await server.start();
    await db.execute("INSERT INTO t VALUES (5)");
    expect(await nextChanges(paused, 1)).toEqual(["c t 5"]);
  });

  describe("IO50 snapshot modes", () => {
    test("always takes a snapshot at each start and loses no delete", async () => {
      const { db, task } = await stopped();
      await db.execute("DELETE FROM t WHERE id = 1");
      const again = await db.start({ "snapshot.mode": "always" }, task.offsets);
      expect(await nextChanges(again, 4)).toEqual(["r t 2", "r t 3", "c t 3", "d t 1"]);
    });

    test.each(["no_data", "NEVER"])("%s only streams", async (mode) => {
      const db = await CdcDatabase.create(server, table("t"));
      const task = await db.start({ "snapshot.mode": mode });
      expect(await db.changesOf(task, "INSERT INTO t VALUES (2)", 1)).toEqual(["c t 2"]);
    });

    test("initial_only needs no slot, no publication and no access to excluded columns", async () => {
      const db = await CdcDatabase.create(server, table("t"), "ALTER TABLE t ADD secret text DEFAULT 'x'");
      await db.execute("CREATE ROLE reader LOGIN; GRANT SELECT (id) ON t TO reader");
      const settings = {
        "snapshot.mode": "initial_only",
        "database.user": "reader",
        "column.exclude.list": ".*secret",
      };
      const task = await db.start(settings);
      expect((await task.next(1)).map((record) => eventOf(record).after)).toEqual([{ id: 1 }]);
      expect([...task.offsets.values()][0]).not.toHaveProperty("snapshot");
      expect(await db.execute(`SELECT 1 FROM pg_replication_slots WHERE database = '${db.name}'`)).toEqual([]);
    });

    test("an interrupted snapshot starts again, and a row deleted meanwhile is deleted", async () => {
      const db = await CdcDatabase.create(server, table("t"), "INSERT INTO t VALUES (2), (3)");
      const first = await db.start({ "snapshot.fetch.size": "1" });
      expect(await nextChanges(first, 1)).toEqual(["r t 1"]);
      await db.stop(first);
      await db.execute("DELETE FROM t WHERE id = 1");
      expect(await nextChanges(await db.start({}, first.offsets), 3)).toEqual(["r t 2", "r t 3", "d t 1"]);
    });

    test("a table cannot be rewritten before the snapshot reaches it", async () => {
      const db = await CdcDatabase.create(server, table("a"), "INSERT INTO a VALUES (2), (3)", table("z"));
      await nextChanges(await db.start({ "snapshot.fetch.size": "1" }), 1);
      await expect(db.execute("BEGIN; LOCK z NOWAIT")).rejects.toMatchObject({ code: "55P03" });
    });
  });

  describe("IO59 publications and slots", () => {
    const filtered = (tables: string) => ({ "publication.autocreate.mode": "filtered", "table.include.list": tables });
    const published = (db: CdcDatabase) => db.execute("SELECT tablename FROM pg_publication_tables ORDER BY 1");

    test("CP13 CP23 by default only captured tables are published, and later ones lose no row", async () => {
      const db = await CdcDatabase.create(server, table("t1"), "CREATE TABLE visits AS SELECT 1 AS hits");
      const settings = {
        "table.include.list": "public.t.",
        "table.poll.interval.ms": "20",
        "snapshot.fetch.size": "1",
      };
      const first = await db.start(settings);
      expect(await nextChanges(first, 1)).toEqual(["r t1 1"]);
      await db.execute("UPDATE visits SET hits = 2");
      expect(await db.changesOf(first, `${table("t2")}, (2)`, 1)).toEqual(["r t2 1"]);
      await db.stop(first);
      await db.execute("DROP TABLE t1", table("t1"));
      const second = await db.start(settings, first.offsets);
      expect(await nextChanges(second, 4)).toEqual(["t t1", "r t1 1", "r t2 1", "r t2 2"]);
      expect(await db.changesOf(second, "INSERT INTO t2 VALUES (3)", 1)).toEqual(["c t2 3"]);
      expect(await published(db)).toEqual(["t1", "t2"]);
    });

    test("a changed table list changes the publication, except what another connector reads", async () => {
      const db = await CdcDatabase.create(server, ...["a", "b", "c", "d"].map(table));
      const name = { "publication.name": "Shared" };
      const first = await db.start({ ...name, ...filtered("public.[ab]") });
      expect(await nextChanges(first, 2)).toEqual(["r a 1", "r b 1"]);
      const other = await db.start({
        ...name,
        name: "other",
        "slot.name": "other",
        "table.include.list": "public.[bc]",
      });
      expect(await nextChanges(other, 2)).toEqual(["r b 1", "r c 1"]);
      await db.stop(first);
      const changed = await db.start({ ...name, ...filtered("public.d") }, first.offsets);
      const inserts = ["a", "b", "c", "d"].map((one) => `INSERT INTO ${one} VALUES (2)`).join(";");
      expect(await db.changesOf(changed, inserts, 1)).toEqual(["c d 2"]);
      expect(await nextChanges(other, 2)).toEqual(["c b 2", "c c 2"]);
      expect(await published(db)).toEqual(["b", "c", "d"]);
    });

    test.each(["disabled", "no_tables"])("a connector in the mode %s keeps the tables that it reads", async (mode) => {
      const db = await CdcDatabase.create(server, ...["a", "b"].map(table));
      const first = await db.start(filtered("public.[ab]"));
      await nextChanges(first, 2);
      const other = await db.start({
        ...filtered("public.b"),
        "publication.autocreate.mode": mode,
        name: mode,
        "slot.name": mode,
      });
      expect(await nextChanges(other, 1)).toEqual(["r b 1"]);
      await db.stop(first);
      const changed = await db.start(filtered("public.a"), first.offsets);
      expect(await db.changesOf(changed, "INSERT INTO a VALUES (2); INSERT INTO b VALUES (2)", 1)).toEqual(["c a 2"]);
      expect(await published(db)).toEqual(["a", "b"]);
      expect(await nextChanges(other, 1)).toEqual(["c b 2"]);
    });

    test("a user's publication keeps its tables and comment, and the snapshot follows its partitions", async () => {
      const db = await CdcDatabase.create(
        server,
        table("a"),
        "CREATE TABLE p (id int PRIMARY KEY) PARTITION BY HASH (id)",
        "CREATE TABLE p0 PARTITION OF p FOR VALUES WITH (modulus 1, remainder 0); INSERT INTO p VALUES (1)",
        "CREATE PUBLICATION dbz_publication FOR TABLE a, p; COMMENT ON PUBLICATION dbz_publication IS 'mine'",
      );
      const task = await db.start(filtered("public.p.*"));
      expect(await nextChanges(task, 1)).toEqual(["r p0 1"]);
      expect(await db.changesOf(task, "INSERT INTO p VALUES (2)", 1)).toEqual(["c p0 2"]);
      expect(await published(db)).toEqual(["a", "p0"]);
      expect(await db.execute("SELECT obj_description(oid, 'pg_publication') FROM pg_publication")).toEqual(["mine"]);
    });

    test.each([
      ["table.include.list", /include the partition public\.p0/],
      ["table.exclude.list", /exclude the partition public\.p0/],
    ])("%s selects a partition only if partitions are published", async (list, message) => {
      const db = await CdcDatabase.create(
        server,
        "CREATE TABLE p (id int PRIMARY KEY) PARTITION BY LIST (id)",
        ...[0, 1].map((id) => `CREATE TABLE p${id} PARTITION OF p FOR VALUES IN (${id}); INSERT INTO p VALUES (${id})`),
      );
      await expectFailure(await db.start({ [list]: "public.p0" }), message);
      const task = await db.start({
        [list]: "public.p0",
        "publication.name": "p",
        "publish.via.partition.root": "false",
      });
      expect(await nextChanges(task, 1)).toEqual([list.includes("include") ? "r p0 0" : "r p1 1"]);
    });

    test("a second connector that names the default slot fails, whether the first runs or not", async () => {
      const db = await CdcDatabase.create(server, table("t"));
      const slot = { "slot.name": "debezium" };
      const first = await db.start(slot);
      await nextChanges(first, 1);
      await db.changesOf(first, "INSERT INTO t VALUES (2)", 1, "debezium");
      await expectFailure(await db.start({ ...slot, name: "second" }), /in use .*orders.*its own slot\.name/);
      await db.stop(first, "debezium");
      await db.execute("INSERT INTO t VALUES (3)");
      await expectFailure(await db.start({ ...slot, name: "second" }), /belongs to the connector orders/);
      await expectFailure(await (await CdcDatabase.create(server)).start(slot), /belongs to the database/);
      expect(await nextChanges(await db.start(slot, first.offsets), 1)).toEqual(["c t 3"]);
    });
  });

  describe("values", () => {
    test("IO55 a value that its schema cannot hold is sent as text, or fails the task if so configured", async () => {
      const odd = { n: "NaN", grid: "{{1,2},{3,4}}", at: "294276-12-31 23:59:59", span: "P178000000Y" };
      const db = await CdcDatabase.create(
        server,
        "CREATE TABLE t (id int PRIMARY KEY, n numeric(5,2), grid int[], at timestamp, span interval)",
        `INSERT INTO t VALUES (1, '${Object.values(odd).join("', '")}'), (2, 1, '{1}', NULL, NULL)`,
      );
      const records = await (await db.start(NUMERIC)).next(2);
      expect(records.map((record) => eventOf(record).after)).toEqual([
        { id: 1, ...odd },
        { id: 2, n: Buffer.from([100]), grid: [1], at: null, span: null },
      ]);
      const types = records.map(({ value }) =>
        value.schema!.fields![1]!.schema.fields!.map(({ schema }) => schema.type),
      );
      expect(types).toEqual([
        ["int32", "string", "string", "string", "string"],
        ["int32", "bytes", "array", "int64", "int64"],
      ]);
      const strict = await db.start({ "event.converting.failure.handling.mode": "fail" });
      await expectFailure(strict, /the value NaN of public\.t\.n does not fit/);
    });

    test("IO144 an altered value is exact in a header and in the key, unless it is masked or excluded", async () => {
      const db = await CdcDatabase.create(
        server,
        "CREATE TABLE t (id interval PRIMARY KEY, hour interval, masked interval, hidden interval, cut timetz)",
        "INSERT INTO t VALUES ('1 mon', '1 hour', '2 mons', '3 mons', '10:00+02')",
      );
      const task = await db.start({
        ...NUMERIC,
        "column.mask.with.1.chars": ".*masked",
        "column.truncate.to.2.chars": ".*cut",
        "column.exclude.list": ".*hidden",
      });
      const [record] = await task.next(1);
      expect(record!.key!.value).toEqual({ id: "P1M" });
      expect(eventOf(record!).after).toEqual({ id: 2_629_800_000_000, hour: 3_600_000_000, masked: "*", cut: "08" });
      expect(record!.headers).toMatchObject([
        { key: "__vitrine.value.exact", value: expect.stringMatching(/^id=\w+:P1M$/) },
        { key: "__vitrine.value.columns", value: "id=MicroDuration" },
      ]);
    });

    test("IO54 types without a mapping are text by default, and the envelope is the compact one", async () => {
      const db = await CdcDatabase.create(
        server,
        "CREATE TYPE mood AS ENUM ('ok'); CREATE DOMAIN feeling AS mood; CREATE TYPE date AS (a int)",
        "CREATE TABLE t (id int PRIMARY KEY, f feeling, c circle, spans interval[], own public.date)",
        "INSERT INTO t VALUES (1, 'ok', '<(0,0),2>', '{1 hour}', '(7)')",
      );
      const [record] = await (await db.start()).next(1);
      expect(eventOf(record!).after).toEqual({ id: 1, f: "ok", c: "<(0,0),2>", spans: "{PT1H}", own: "(7)" });
      expect(Object.keys(eventOf(record!))).toEqual(["before", "after", "source", "op", "ts_ms"]);
      expect(eventOf(record!).source).toMatchObject({ snapshot: "true", txId: null });
      expect(record!.headers).toEqual([]);
    });

    test("IO54 an unchanged large value of any type is a placeholder, and a large key is kept", async () => {
      const many = (item: string) => `(SELECT array_agg(${item}) FROM generate_series(1, 3000) g)`;
      const columns = ["floats", "flags", "digits", "id"];
      const db = await CdcDatabase.create(
        server,
        "CREATE TABLE t (id text PRIMARY KEY, n int, floats float8[], flags boolean[], digits numeric)",
        `ALTER TABLE t ${columns.map((column) => `ALTER ${column} SET STORAGE EXTERNAL`).join(", ")}`,
        `INSERT INTO t VALUES (repeat('k', 2500), 0, ${many("g")}, ${many("true")}, repeat('7', 9000)::numeric)`,
      );
      const task = await db.start({ "unavailable.value.placeholder": "?" });
      await task.next(1);
      await db.execute("UPDATE t SET n = 1");
      const [update] = await task.next(1);
      const [id, digits] = ["k".repeat(2500), { scale: 0, value: Buffer.from("?") }];
      expect(update!.key!.value).toEqual({ id });
      expect(eventOf(update!).after).toEqual({ id, n: 1, floats: [63], flags: "?", digits });
    });

    test("IO53 a key that PostgreSQL did not log is not invented", async () => {
      const db = await CdcDatabase.create(server, table("t"), "ALTER TABLE t ADD code int NOT NULL DEFAULT 7");
      const task = await db.start({ "message.key.columns": "public.t:code", "tombstones.on.delete": "true" });
      await task.next(1);
      await db.execute("UPDATE t SET id = 2; DELETE FROM t; INSERT INTO t VALUES (3, 8)");
      expect((await task.next(3)).map((record) => [eventOf(record).op, record.key!.value])).toEqual([
        ["u", { code: 7 }],
        ["d", null],
        ["c", { code: 8 }],
      ]);
    });

    test("IO53 without a primary key, the replica identity is preferred, and a nullable index is not used", async () => {
      const db = await CdcDatabase.create(
        server,
        "CREATE TABLE a (x int NOT NULL UNIQUE, y int NOT NULL UNIQUE); CREATE TABLE b (x int UNIQUE)",
        "ALTER TABLE a REPLICA IDENTITY USING INDEX a_y_key; INSERT INTO a VALUES (1, 2); INSERT INTO b VALUES (1)",
        "ALTER TABLE b REPLICA IDENTITY FULL",
      );
      expect((await (await db.start()).next(2)).map(({ key }) => key!.value)).toEqual([{ y: 2 }, null]);
    });

    test("IO56 a key column cannot be masked with asterisks", async () => {
      const db = await CdcDatabase.create(server, table("t"));
      await expectFailure(await db.start({ "column.mask.with.3.chars": "public.t.id" }), /key column public\.t\.id/);
    });
  });
});

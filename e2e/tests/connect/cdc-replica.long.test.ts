/** Exact copies: the replica modes through seeded crashes, their guards, and tables without a key in the usual mode. */
import type { Position, SourceRecord } from "@vitrine/connect/plugin";
import { type TestedSource, startSink } from "@vitrine/connect/testing";
import { randomBelow, seededRandom } from "@vitrine/core";
import pg from "pg";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { CdcCopy } from "../../fixtures/connect/cdc-copy.ts";
import { CdcDatabase, nextChanges } from "../../fixtures/connect/cdc-database.ts";
import { sink } from "../../fixtures/connect/connector-servers.ts";
import { type OtherServer, POSTGRES_VERSIONS, findPostgres } from "../../fixtures/connect/other-servers.ts";
import { describeWith } from "../../fixtures/system/prerequisite.ts";
import { startSourceServer } from "../../references/comparisons/cdc/capture.ts";
import { ORDINARY_SCHEMA, changeRows, digestsOf } from "../../references/comparisons/jdbc/ordinary-schema.ts";

const SEED = Number(process.env["VITRINE_TEST_SEED"] ?? 1);
const REPLICA = { "snapshot.mode": "replica", "table.poll.interval.ms": "10", "snapshot.fetch.size": "5" };
const TABLE = "CREATE TABLE t (id int PRIMARY KEY)";
const LOG = "CREATE TABLE log (n int); INSERT INTO log VALUES (0), (0), (0)";
const full = (table: string) => `ALTER TABLE ${table} REPLICA IDENTITY FULL`;

/** A TRUNCATE that coincides with the start of a snapshot makes the task ask its worker to poll again. */
async function nextBatch(task: TestedSource): Promise<SourceRecord[]> {
  return task.next(1).catch((error: Error & { readonly retriable?: boolean }) => {
    if (error.retriable === true && error.message.includes("rewritten while the snapshot started")) return [];
    throw error;
  });
}

for (const major of POSTGRES_VERSIONS)
  describeWith(findPostgres(major), `PostgreSQL ${major}`, ({ path }) => {
    let server: OtherServer;
    beforeAll(async () => {
      server = await startSourceServer(path);
    });
    afterAll(() => server?.[Symbol.asyncDispose]());

    const urlOf = ({ name }: CdcDatabase, user = "vitrine") => `postgresql://${user}@127.0.0.1:${server.port}/${name}`;

    async function clientOf(db: CdcDatabase): Promise<pg.Client> {
      const client = new pg.Client(urlOf(db));
      await client.connect();
      onTestFinished(() => client.end());
      return client;
    }

    /** A new sink task reads the topic from an offset. */
    async function apply(url: string, topic: readonly SourceRecord[], from = 0): Promise<void> {
      const task = await startSink(sink("JdbcSink"), { "connection.url": url, "insert.mode": "replica" });
      await task.put(topic.map(({ value }, offset) => ({ value, offset })).slice(from)).finally(() => task.stop());
    }

    test("a replica is equal after repeated snapshots, reads, changes and records (IO160 IO161 IO162 CP24)", async () => {
      const schema = `${ORDINARY_SCHEMA}; ${TABLE}`;
      const [db, copy] = [await CdcDatabase.create(server, schema), await CdcDatabase.create(server, schema)];
      await copy.execute("TRUNCATE types, keyless_types, teams, staff, audit, seats");
      await db.execute(...["keyless_types", "audit", "seats", "key_nothing", "early_visits"].map(full));
      const [client, copyClient, random] = [await clientOf(db), await clientOf(copy), seededRandom(SEED)];
      const topic: SourceRecord[] = [];
      let [applied, marks] = [0, 0];
      // The task is polled during the writes, because a TRUNCATE among them waits until a snapshot has ended.
      const catchUp = async (task: TestedSource, writing = Promise.resolve()) => {
        const mark = String((marks += 1));
        const isMark = ({ value }: SourceRecord) => JSON.stringify(value).includes(`"after":{"id":"${mark}"}`);
        const readToMark = async () => {
          for (let batch: SourceRecord[] = []; !batch.some(isMark); topic.push(...batch)) batch = await nextBatch(task);
        };
        await Promise.all([writing.then(() => client.query(`INSERT INTO t VALUES (${mark})`)), readToMark()]);
      };
      const deliver = async () => {
        await apply(urlOf(copy), topic, randomBelow(random, applied + 1));
        applied = topic.length;
      };
      const partition = "CREATE TABLE future_visits PARTITION OF visits DEFAULT";
      const migrations = new Map([
        [3, full("late_visits")],
        [4, full("old_notes")],
        [5, "ALTER TABLE keyless_types ADD added float DEFAULT random()"],
        [6, partition],
        [7, full("future_visits")],
      ]);
      let offsets: ReadonlyMap<string, Position> = new Map();
      for (let round = 0; round < 9; round++) {
        const task = await db.start(REPLICA, offsets);
        const migration = migrations.get(round);
        if (migration !== undefined) for (const one of [copy, db]) await one.execute(migration);
        // A new partition without a replica identity must stay writable.
        if (migration === partition) await db.execute("INSERT INTO visits VALUES (9)", "UPDATE visits SET amount = 2");
        const writing = changeRows(await clientOf(db), random, 40);
        // The first snapshots are interrupted.
        const interruptAt = topic.length + 60;
        if (round < 2) while (topic.length < interruptAt) topic.push(...(await nextBatch(task)));
        else await catchUp(task);
        offsets = new Map(task.offsets);
        // The task crashes before it stores the offsets of these records.
        if (round > 0) await catchUp(task, writing);
        await db.stop(task);
        await writing;
        await deliver();
      }
      const task = await db.start(REPLICA, offsets);
      const differences = async () => {
        await catchUp(task);
        await deliver();
        return [...new Set(await digestsOf(client)).symmetricDifference(new Set(await digestsOf(copyClient)))];
      };
      await expect.poll(differences, { timeout: 30_000 }).toEqual([]);
      await client.query("UPDATE keyless_types SET id = -id");
      await expect.poll(differences, { timeout: 30_000 }).toEqual([]);
      expect(task.problems).toEqual([]);
    });

    test("IO163 the sink changes neither the source nor other rows, and names each fix", async () => {
      const db = await CdcDatabase.create(server, TABLE, "INSERT INTO t VALUES (1), (2)", "CREATE ROLE plain LOGIN");
      const copy = await CdcDatabase.create(server);
      const [topic, url] = [await (await db.start(REPLICA)).next(3), urlOf(copy, "plain")];
      await expect(apply(urlOf(db), topic)).rejects.toThrow("so it is the source");
      const denial = await apply(url, topic).then(String, String);
      await copy.execute(/run (.*)/.exec(denial)![1]!, `ALTER DATABASE ${copy.name} OWNER TO plain`);
      await expect(apply(url, topic)).rejects.toThrow('"public"."t" does not exist; create it');
      await copy.execute("SET ROLE plain", TABLE, "INSERT INTO t VALUES (7)");
      await expect(apply(url, topic)).rejects.toThrow("has rows that are not from the topic");
      expect(await copy.execute("DELETE FROM t RETURNING id")).toEqual([7]);
      await expect(apply(url, topic, 1)).rejects.toThrow("before offset 1 of test are missing");
      await expect(apply(url, topic.toSpliced(1, 1))).rejects.toThrow("are missing");
      await expect(apply(url, [{ ...topic[0]!, value: { value: { id: 1 } } }])).rejects.toThrow("is not a record for");
      await apply(url, topic);
      for (const one of [db, copy]) expect(await one.execute("SELECT id FROM t ORDER BY id")).toEqual([1, 2]);
    });

    test("IO164 rows that predate NOT VALID checks are copied, and the checks remain", async () => {
      const schema = `CREATE DOMAIN "Amount" AS int; CREATE DOMAIN price AS "Amount";
        CREATE TABLE t (id int PRIMARY KEY, n price, memo text) PARTITION BY RANGE (id);
        CREATE TABLE "P" PARTITION OF t DEFAULT`;
      const checks = `ALTER TABLE t ADD CONSTRAINT "A" CHECK (id > 0) NOT VALID; COMMENT ON CONSTRAINT "A" ON t IS 'a';
        ALTER TABLE "P" ADD CHECK (n > 0) NOT VALID, ADD FOREIGN KEY (n) REFERENCES "P" NOT VALID;
        ALTER DOMAIN "Amount" ADD CHECK (VALUE > 0) NOT VALID;
        ${major >= 18 ? "ALTER TABLE t ADD NOT NULL memo NOT VALID" : ""}`;
      const db = await CdcDatabase.create(server, schema, "INSERT INTO t VALUES (-1, -2)", checks);
      const copy = await CdcDatabase.create(server, schema, checks, "ALTER TABLE t ADD CONSTRAINT own CHECK (id > 5)");
      const topic = await (await db.start(REPLICA)).next(2);
      await expect(apply(urlOf(copy), topic)).rejects.toThrow('violates check constraint "own"');
      await copy.execute("ALTER TABLE t DROP CONSTRAINT own");
      await apply(urlOf(copy), topic);
      expect(await copy.execute("SELECT id FROM t")).toEqual([-1]);
      const listed = `SELECT concat(conname, pg_get_constraintdef(oid), obj_description(oid, 'pg_constraint'))
        FROM pg_constraint WHERE NOT convalidated ORDER BY 1`;
      expect(await copy.execute(listed)).toEqual(await db.execute(listed));
    });

    test("IO50 a snapshot reads referenced tables first", async () => {
      const db = await CdcDatabase.create(
        server,
        "CREATE TABLE c (id int PRIMARY KEY) PARTITION BY RANGE (id); CREATE TABLE d PARTITION OF c DEFAULT",
        "CREATE TABLE b (id int PRIMARY KEY REFERENCES c REFERENCES b); CREATE TABLE a (id int PRIMARY KEY REFERENCES b)",
        ...["c", "b", "a"].map((table) => `INSERT INTO ${table} VALUES (1)`),
      );
      expect(await nextChanges(await db.start(), 3)).toEqual(["r c 1", "r b 1", "r a 1"]);
    });

    test("CP24 a table without a key that is published under load has each row once", async () => {
      const db = await CdcDatabase.create(server, TABLE, LOG);
      const [client, copy] = [await clientOf(db), new CdcCopy(db, { "snapshot.fetch.size": "2" })];
      await copy.start();
      onTestFinished(() => copy.stop());
      await copy.until("the problem", () => copy.problems.length > 0);
      await client.query(full("log"));
      for (let n = 1; copy.reads === 0; n++) await client.query(`INSERT INTO log VALUES (${n})`);
      await client.query("INSERT INTO log VALUES (-1)");
      await copy.until("the last row", () => copy.rows("public.log").at(-1)?.["n"] === -1);
      expect(copy.rows("public.log")).toEqual((await client.query("TABLE log")).rows);
      expect(copy.problems).toEqual([]);
    });

    test.each(["snapshot", "read"])("CP25 an interrupted %s of a table without a key truncates it", async (kind) => {
      const db = await CdcDatabase.create(server, TABLE, "INSERT INTO t VALUES (1)", LOG);
      const settings = { "snapshot.fetch.size": "1", "table.poll.interval.ms": "10" };
      const first = await db.start(settings);
      if (kind === "read") await first.next(1);
      await db.execute(full("log"));
      await first.next(1);
      await db.stop(first);
      const second = await db.start(settings, first.offsets);
      const [truncate] = await second.next(3);
      expect([truncate!.value.value, second.problems]).toMatchObject([{ op: "t", source: { table: "log" } }, []]);
    });
  });

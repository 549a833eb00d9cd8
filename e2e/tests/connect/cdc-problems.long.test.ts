/** The problems of the PostgreSQL CDC source that generated migrations do not reach: failovers, upgrades, settings. */
import { cpSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { startSourceServer } from "../../references/comparisons/cdc/capture.ts";
import { CdcCopy } from "../../fixtures/connect/cdc-copy.ts";
import { CdcDatabase, EARLIER } from "../../fixtures/connect/cdc-database.ts";
import { type OtherServer, POSTGRES_VERSIONS, findPostgres } from "../../fixtures/connect/other-servers.ts";
import { describeWith } from "../../fixtures/system/prerequisite.ts";

const TABLE = "CREATE TABLE t (id int PRIMARY KEY); INSERT INTO t VALUES (1)";
const SIGNALS = "CREATE TABLE signals (id serial PRIMARY KEY, type text, data text)";
const SIGNAL = `INSERT INTO signals (type, data) VALUES ('execute-snapshot', '{"data-collections": ["public.t"]}')`;
const SIGNALLED = { "signal.data.collection": "public.signals", "table.include.list": "public.t" };

async function copying(db: CdcDatabase, settings: Readonly<Record<string, string>> = {}): Promise<CdcCopy> {
  const copy = new CdcCopy(db, settings);
  await copy.start();
  onTestFinished(() => copy.stop());
  return copy;
}

const untilRows = (copy: CdcCopy, ...rows: readonly object[]) =>
  copy.until(JSON.stringify(rows), () => JSON.stringify(copy.rows("public.t")) === JSON.stringify(rows));
const untilProblem = (copy: CdcCopy, problem: RegExp) =>
  copy.until(String(problem), () => copy.problems.some((one) => problem.test(one)));
const untilNoProblem = (copy: CdcCopy) => copy.until("no problem", () => copy.problems.length === 0);

for (const major of POSTGRES_VERSIONS)
  describeWith(findPostgres(major), `PostgreSQL ${major}`, ({ path }) => {
    let server: OtherServer;
    beforeAll(async () => {
      server = await startSourceServer(path);
    });
    afterAll(() => server?.[Symbol.asyncDispose]());

    test("CP1 a table under row-level security is left out of the snapshot, and read after the fix", async () => {
      const db = await CdcDatabase.create(
        server,
        `${TABLE}; ALTER TABLE t ENABLE ROW LEVEL SECURITY; CREATE PUBLICATION dbz_publication FOR TABLE t`,
        'CREATE ROLE "a reader" LOGIN REPLICATION; GRANT SELECT ON t TO "a reader"',
      );
      const copy = await copying(db, { ...EARLIER, "database.user": "a reader" });
      await untilProblem(copy, /public\.t .*row-level security/);
      await db.execute(/run (.*)/.exec(copy.problems[0]!)![1]!);
      await untilRows(copy, { id: 1 });
      await untilNoProblem(copy);
    });

    test("CP1 every kind of snapshot has only the published columns and rows", async () => {
      const db = await CdcDatabase.create(
        server,
        "CREATE TABLE t (id int PRIMARY KEY, secret text, name text)",
        "INSERT INTO t VALUES (1, 's', 'a'), (2, 's', 'b')",
        `${SIGNALS}; CREATE PUBLICATION dbz_publication FOR TABLE signals, t (id, name) WHERE (id < 2)`,
      );
      const copy = await copying(db, {
        ...SIGNALLED,
        "snapshot.select.statement.overrides": "public.t",
        "snapshot.select.statement.overrides.public.t": "SELECT * FROM t;",
      });
      await untilRows(copy, { id: 1, name: "a" });
      copy.empty(null);
      await db.execute(SIGNAL);
      await untilRows(copy, { id: 1, name: "a" });
    });

    test("CP2 a table stays writable, and is captured once it has a replica identity", async () => {
      const db = await CdcDatabase.create(
        server,
        "CREATE TABLE t (id int PRIMARY KEY DEFERRABLE); INSERT INTO t VALUES (1)",
      );
      const all = await db.start({ "publication.autocreate.mode": "all_tables" });
      await expect(all.next(1)).rejects.toThrow(/reject updates and deletes of public\.t/);
      const copy = await copying(db, EARLIER);
      await untilProblem(copy, /^the table public\.t is not captured/);
      await db.execute("UPDATE t SET id = 2", /run (.*)/.exec(copy.problems[0]!)![1]!);
      await untilRows(copy, { id: 2 });
      await untilProblem(copy, /public\.t can lose rows that swap keys/);
      await db.execute("INSERT INTO t VALUES (1)", "UPDATE t SET id = 3 - id");
      await db.execute("ALTER TABLE t DROP CONSTRAINT t_pkey, ADD PRIMARY KEY (id)");
      await untilProblem(copy, /had no unique key/);
      await copy.repair(copy.problems[0]!);
      await copy.until("both rows", () => copy.rows("public.t").length === 2);
      await untilNoProblem(copy);
    });

    test("CP16 CP17 a problem outlasts a restart, until an incremental snapshot or a dismissal", async () => {
      const db = await CdcDatabase.create(server, TABLE, SIGNALS);
      const copy = await copying(db, { ...EARLIER, ...SIGNALLED });
      await untilRows(copy, { id: 1 });
      await db.execute("ALTER TABLE t ADD n int DEFAULT 7");
      await untilProblem(copy, /public\.t .*column n was added with values.* add 1 /);
      await db.execute("INSERT INTO t VALUES (2)");
      await untilRows(copy, { id: 1 }, { id: 2, n: 7 });
      await copy.stop();
      await copy.start();
      expect(copy.problems).toEqual([expect.stringContaining("add 1 to snapshot.repair.ids")]);
      await db.execute(SIGNAL);
      await untilRows(copy, { id: 1, n: 7 }, { id: 2, n: 7 });
      await untilNoProblem(copy);
      await db.execute("TRUNCATE t");
      await untilProblem(copy, /truncated.* add 2 /);
      await db.execute("INSERT INTO t VALUES (3)");
      await copy.until("the insert", () => copy.rows("public.t").length === 3);
      await copy.stop();
      copy.settings["snapshot.repair.dismissed.ids"] = "2";
      await copy.start();
      expect(copy.problems).toEqual([]);
    });

    test("CP18 with hundreds of tables the position stays small, and a migration while stopped is found", async () => {
      const more = Array.from({ length: 300 }, (_, at) => `CREATE TABLE t${at} (id int PRIMARY KEY, c${at} text)`);
      const db = await CdcDatabase.create(server, TABLE, more.join(";"));
      const copy = await copying(db);
      await untilRows(copy, { id: 1 });
      await copy.until("the description's own partition", () => copy.offsets.size === 2);
      await db.execute("INSERT INTO t VALUES (2)");
      await untilRows(copy, { id: 1 }, { id: 2 });
      await copy.until("a small position", () => JSON.stringify([...copy.offsets.values()][0]).length < 200);
      await copy.stop();
      await db.execute("ALTER TABLE t ADD n int DEFAULT 7");
      await copy.start();
      await untilRows(copy, { id: 1, n: 7 }, { id: 2, n: 7 });
    });

    test("CP19 an offset without a description resumes without a read, and gains one", async () => {
      const db = await CdcDatabase.create(server, TABLE);
      const copy = await copying(db);
      await untilRows(copy, { id: 1 });
      await copy.stop();
      const [[partition, { lsn, change, system }]] = [...copy.offsets] as [[string, Record<string, string>]];
      copy.offsets = new Map([[partition, { lsn: lsn!, change: change!, system: system! }]]);
      await db.execute("INSERT INTO t VALUES (2)");
      await copy.start();
      await untilRows(copy, { id: 1 }, { id: 2 });
      expect([copy.reads, copy.problems]).toEqual([1, []]);
      expect(copy.offsets.get(partition)).toMatchObject({ timeline: 1, description: expect.any(String) });
    });

    test("IO58 slot.failover applies, or is a problem", async () => {
      const db = await CdcDatabase.create(server, TABLE);
      const copy = await copying(db, { "slot.failover": "true" });
      await untilRows(copy, { id: 1 });
      await db.execute("INSERT INTO t VALUES (2)");
      await untilRows(copy, { id: 1 }, { id: 2 });
      const failover = `SELECT to_jsonb(s) -> 'failover' FROM pg_replication_slots s WHERE slot_name = '${db.name}'`;
      expect([await db.execute(failover), copy.problems]).toEqual(
        major >= 17 ? [[true], []] : [[null], [expect.stringContaining("PostgreSQL 17")]],
      );
    });

    test("IO58 CP15 after a failover to a standby that was behind, a new snapshot removes the lost rows", async () => {
      await using primary = await startSourceServer(path);
      const [data, standby] = [join(primary.dataDir, "data"), join(primary.dataDir, "standby")];
      const promote = async (db: CdcDatabase) => {
        writeFileSync(join(data, "standby.signal"), "");
        await primary.start();
        await db.execute("SELECT pg_promote()");
      };
      const db = await CdcDatabase.create(primary, TABLE);
      const copy = new CdcCopy(db, {});
      await copy.start();
      await untilRows(copy, { id: 1 });
      await copy.stop();
      await primary.end("SIGINT");
      // Unlike Node's copy, this retains the owner.
      execFileSync("cp", ["-a", data, standby]);

      // A standby that has everything is resumed from.
      await promote(db);
      await db.execute("INSERT INTO t VALUES (2)");
      await copy.start();
      await untilRows(copy, { id: 1 }, { id: 2 });
      await copy.stop();
      await primary.end("SIGINT");

      // It knows of the other timeline, as through a shared archive, and so starts a third.
      cpSync(join(data, "pg_wal/00000002.history"), join(standby, "pg_wal/00000002.history"));
      execFileSync("chmod", ["a+r", join(standby, "pg_wal/00000002.history")]);
      writeFileSync(join(standby, "postgresql.auto.conf"), "recovery_target_timeline = 'current'\n", { flag: "a" });
      rmSync(data, { recursive: true });
      renameSync(standby, data);
      await promote(db);
      await db.execute("INSERT INTO t VALUES (3)", "SELECT pg_switch_wal()");
      await expect((await db.start({}, copy.offsets)).next(1)).rejects.toThrow(/failover .*when_needed/);
      copy.settings["snapshot.mode"] = "when_needed";
      await copy.start();
      await untilRows(copy, { id: 1 }, { id: 3 });
      await db.execute("INSERT INTO t VALUES (4)");
      await untilRows(copy, { id: 1 }, { id: 3 }, { id: 4 });
      expect(copy.problems).toEqual([]);
      await copy.stop();
    });
  });

import type { ConnectValue, SinkRecord } from "@vitrine/connect/plugin";
import { expect, test } from "vitest";
import { endSessions, fatalMessage, postgresDatabase, record, sessionsOf, sinkTask } from "../../../test/jdbc.ts";
import { usePostgres } from "../../../test/postgres-server.ts";
import type { ReplicaEvent, ReplicaRow } from "../../replica-event.ts";
import { jdbcSink } from "../sink/jdbc-sink.ts";

type Change = Partial<Omit<ReplicaEvent, "source"> & ReplicaEvent["source"]>;

const server = usePostgres();
const REPLICA = { "insert.mode": "replica" };

const start = (table = "t", id = "first"): Change => ({ op: "t", table, read: { id, index: 0 } });
const insert = (after: ReplicaRow, table = "t"): Change => ({ op: "c", after, table });
const update = (before: ReplicaRow, after: ReplicaRow): Change => ({ op: "u", before, after });
const remove = (before: ReplicaRow, key: string[] = []): Change => ({ op: "d", before, key });

async function replica(setup: string, parameters = "") {
  const db = await postgresDatabase(server, setup);
  const sink = await sinkTask(jdbcSink, db.url + parameters, REPLICA);
  let offset = 0;
  const next = ({ op = "c", before = null, after = null, key = [], ...own }: Change): SinkRecord => {
    const position = String(++offset).padStart(4, "0");
    const source = { schema: "public", table: "t", slot: "elsewhere", position, read: null, ...own };
    return record(null, { op, before, after, key, source }, { topic: "shop", offset });
  };
  return { db, sink, next, apply: (...changes: Change[]) => sink.put(...changes.map(next)) };
}

test("each table's events are applied in order, without triggers and foreign keys (IO161)", async () => {
  const { db, sink, apply } = await replica(`CREATE TABLE t (id int PRIMARY KEY, v text, large text DEFAULT 'default');
    CREATE TABLE "the child" (id int REFERENCES t ON DELETE CASCADE)`);
  const odd = String.raw`it's \n; $1 --`;
  await apply(
    start("the child"),
    start(),
    insert({ id: "2" }, "the child"),
    { op: "r", after: { id: "1", v: "a", large: "kept" }, read: { id: "first", index: 1 } },
    insert({ id: "2", v: "b", large: null }),
    remove({ id: "2" }, ["id"]),
    insert({ id: "3", v: odd, large: null }),
    insert({ v: "d", id: "4" }),
  );
  await apply(update({ id: "1" }, { id: "5", v: null }));
  expect(await db.rows("TABLE t ORDER BY id")).toEqual([`3|${odd}|null`, "4|d|default", "5|null|kept"]);
  expect(await db.rows("SELECT id FROM t WHERE v IS NULL")).toEqual(["5"]);
  await apply(start("t", "second"), insert({ id: "6" }));
  expect(await db.rows(`SELECT id FROM t UNION ALL TABLE "the child"`)).toEqual(["6", "2"]);
  expect(sink.logged).toEqual([]);
  await expect.poll(() => sessionsOf(db)).toEqual(["idle"]);
  await sink.task.stop!();
  await expect.poll(() => sessionsOf(db)).toEqual([]);
});

test("without a key, a change affects one row with exactly the old values", async () => {
  const { db, apply } = await replica("CREATE TYPE pair AS (a int, b int); CREATE TABLE t (n numeric, j json, p pair)");
  const row = { n: "1.00", j: "{}", p: null };
  await apply(start(), ...[{ ...row, n: "1.0" }, { ...row, p: "(,)" }, row, row, row].map((one) => insert(one)));
  await apply(remove(row), update(row, { ...row, j: "[]" }));
  expect(await db.rows("TABLE t")).toEqual(["1.0|{}|null", "1.00|{}|(,)", "1.00|{}|null", "1.00|[]|null"]);
});

test("a key is compared by its type's equality, which its index serves", async () => {
  const { db, apply } = await replica("CREATE TABLE t (id numeric PRIMARY KEY)");
  await apply(start(), insert({ id: "1" }), insert({ id: "2.0" }), remove({ id: "2.00" }, ["id"]));
  expect(await db.rows("TABLE t")).toEqual(["1"]);
});

test("consecutive rows are one statement, and an update writes only what has changed", async () => {
  const { db, apply } = await replica(`CREATE TABLE t (id int GENERATED ALWAYS AS IDENTITY, n int);
    CREATE TABLE log (op text);
    CREATE FUNCTION log() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN INSERT INTO log VALUES (TG_OP); RETURN NULL; END';
    CREATE TRIGGER log AFTER INSERT OR UPDATE ON t EXECUTE FUNCTION log(); ALTER TABLE t ENABLE ALWAYS TRIGGER log`);
  const row = { id: "1", n: "1" };
  await apply(start(), insert(row), insert({ id: "2", n: "2" }), update(row, row), update(row, { ...row, n: "3" }));
  expect(await db.rows("TABLE log")).toEqual(["INSERT", "UPDATE"]);
});

test("identity columns get the source's values, and computed columns are left to the target", async () => {
  const { db, apply } = await replica(`CREATE TABLE t (
    id int GENERATED ALWAYS AS IDENTITY, n int, twice int GENERATED ALWAYS AS (n * 2) STORED, large text)`);
  await apply(start(), insert({ id: "7", n: "1", twice: "2", large: "kept" }));
  await apply(update({ id: "7" }, { id: "7", n: "2", twice: "4" }), update({ id: "7" }, { id: "8", n: "3" }));
  expect(await db.rows("TABLE t")).toEqual(["8|3|6|kept"]);
});

test("a table without columns keeps its number of rows", async () => {
  const { db, apply } = await replica("CREATE TABLE t ()");
  await apply(start(), { op: "r", after: {} }, insert({}), insert({}), remove({}));
  expect(await db.rows("SELECT count(*) FROM t")).toEqual(["2"]);
});

test("a table's events reach its partitions, but not the tables that inherit from it", async () => {
  const { db, apply } = await replica(`CREATE TABLE t (id int) PARTITION BY LIST (id);
    CREATE TABLE one PARTITION OF t FOR VALUES IN (1); CREATE TABLE rest PARTITION OF t DEFAULT;
    CREATE TABLE parent (id int); CREATE TABLE heir () INHERITS (parent); INSERT INTO heir VALUES (9)`);
  await apply(start(), insert({ id: "1" }), insert({ id: "2" }), remove({ id: "2" }), start("parent"));
  expect(await db.rows("TABLE t UNION ALL TABLE heir")).toEqual(["1", "9"]);
});

test("changes that find no row are counted in the task's last error (IO161)", async () => {
  const { sink, apply } = await replica("CREATE TABLE t (id int); CREATE TABLE u (id int)");
  const [present, absent] = [{ id: "1" }, { id: "2" }];
  await apply(start(), start("u"), insert(present), update(present, present), remove(absent));
  await apply(update(absent, absent), update(absent, present), { ...remove(absent), table: "u" });
  expect(sink.logged).toEqual([
    expect.stringMatching(/^error: 1 change .*"public"."t"/),
    expect.stringMatching(/^error: 4 changes .*"public"."u"/),
  ]);
});

test("an event applies once, also if two tasks write it at the same time (IO162)", async () => {
  const { db, sink, next } = await replica("CREATE TABLE t (id int)");
  const other = await sinkTask(jdbcSink, db.url, REPLICA);
  const records = [start(), ...["1", "2", "3"].map((id) => insert({ id }))].map(next);
  for (const count of [2, 3, 4, 1]) await Promise.all([sink, other].map((one) => one.put(...records.slice(0, count))));
  expect(await db.rows("TABLE t")).toEqual(["1", "2", "3"]);
});

test("a lost connection is retried", async () => {
  const { db, sink, next, apply } = await replica("CREATE TABLE t (id int)");
  await apply();
  await apply(start());
  await endSessions(db);
  const row = next(insert({ id: "1" }));
  await expect(sink.put(row)).rejects.toMatchObject({ retriable: true });
  await sink.put(row);
  expect(await db.rows("TABLE t")).toEqual(["1"]);
});

test.each<[string, Change[], RegExp]>([
  ["a missing table", [start("connection")], /"connection" does not exist/],
  ["a table with other rows", [start("filled")], /"filled" has rows/],
  ["a change without its read", [insert({ id: "1" }, "u")], /"u" before offset 3 of shop/],
  ["a missing column", [start("u"), insert({ added: "1" }, "u")], /"u" .*"added".* alter the table/],
  ["a duplicate key", [insert({ id: "1" })], /t_pkey.* delete the conflicting row/],
  ["a violated check", [insert({ id: "-1" })], /t_id_check/],
  ["a NULL in a required column", [insert({ id: null })], /not-null/],
])("%s fails the task, and nothing of the call is stored (IO163)", async (_, changes, reason) => {
  const { db, sink, apply } = await replica(`CREATE TABLE t (id int PRIMARY KEY CHECK (id > 0));
    CREATE TABLE u (id int); CREATE TABLE filled AS SELECT 9`);
  expect(await fatalMessage(apply(start(), insert({ id: "1" }), ...changes))).toMatch(reason);
  expect(await db.rows("TABLE t UNION ALL TABLE filled")).toEqual(["9"]);
  expect([await db.rows("TABLE _vitrine.replica_progress"), sink.rejected]).toEqual([[], []]);
});

test("a second topic cannot replace the rows of the first (IO163)", async () => {
  const { sink, next } = await replica("CREATE TABLE t (id int)");
  const other = record(null, next(start("t", "other")).value.value, { topic: "second" });
  expect(await fatalMessage(sink.put(next(start()), next(insert({ id: "1" })), other))).toContain("topic second");
});

test("the source's own database is never written (IO163)", async () => {
  const { db, apply } = await replica("CREATE TABLE t (id int)");
  await db.run("SELECT pg_create_logical_replication_slot('own', 'pgoutput', true)");
  expect(await fatalMessage(apply({ ...start(), slot: "own" }))).toContain("slot own");
  expect(await db.rows("SELECT to_regnamespace('_vitrine')")).toEqual(["null"]);
});

test("a record of another form or partition fails the task", async () => {
  const { sink, next } = await replica("CREATE TABLE t (id int)");
  for (const value of [null, {}, { source: { lsn: 1 } }] as ConnectValue[])
    expect(await fatalMessage(sink.put(record(null, value, { offset: 5 })))).toContain("t-0@5");
  expect(await fatalMessage(sink.put(record(null, next(start()).value.value, { partition: 1 })))).toContain("t-1@0");
});

test("a user who may not suspend triggers is given the statement that allows it", async () => {
  const { db, next, apply } = await replica("CREATE TABLE t (id int); CREATE ROLE copier LOGIN");
  await apply(start());
  await db.run("GRANT USAGE ON SCHEMA _vitrine TO copier; GRANT ALL ON t, _vitrine.replica_progress TO copier");
  const sink = await sinkTask(jdbcSink, db.url.replace("vitrine@", ""), { ...REPLICA, "connection.user": "copier" });
  const row = next(insert({ id: "1" }));
  await db.run(/GRANT .*/.exec(await fatalMessage(sink.put(row)))![0]);
  await sink.put(row);
  expect(await db.rows("TABLE t")).toEqual(["1"]);
});

test("transactions are durable and have no time limit, whatever the session's defaults are", async () => {
  const settings = ["synchronous_commit", "statement_timeout", "lock_timeout"];
  const { db, apply } = await replica(
    `CREATE TABLE t (${settings.map((name) => `${name} text DEFAULT current_setting('${name}')`).join()})`,
    "&options=-c synchronous_commit=off&statement_timeout=50000&lock_timeout=50000",
  );
  await apply(start(), insert({}));
  expect(await db.rows("TABLE t")).toEqual(["on|0|50s"]);
});

test("rows that predate NOT VALID checks are copied, and the checks are restored (IO164)", async () => {
  const { db, apply } = await replica(`CREATE DOMAIN amount AS int; CREATE TABLE parent (a int);
    CREATE TABLE t (b int, c amount) INHERITS (parent);
    ALTER TABLE parent ADD CONSTRAINT inherited CHECK (a > 0) NOT VALID;
    ALTER TABLE t ADD CONSTRAINT own CHECK (b > 0) NOT VALID; COMMENT ON CONSTRAINT own ON t IS 'since May';
    ALTER DOMAIN amount ADD CONSTRAINT positive CHECK (VALUE > 0) NOT VALID`);
  const checks = `SELECT conname, conrelid, pg_get_constraintdef(oid), obj_description(oid, 'pg_constraint')
    FROM pg_constraint WHERE NOT convalidated ORDER BY 1, 2`;
  const before = await db.rows(checks);
  await apply(start(), insert({ a: "-1", b: "-2", c: "-3" }));
  expect([await db.rows("TABLE t"), await db.rows(checks)]).toEqual([["-1|-2|-3"], before]);
});

/** With default settings, copies follow their table, or the task stops (CP14 CP27). */
import { expect, test } from "vitest";
import { KEYLESS, PARTITIONED, READER, tables, useDatabase } from "../../test/cdc-database.ts";
import { type Settings, eventOf } from "../../test/cdc-samples.ts";
import { startTask } from "../../test/cdc-task.ts";

const db = useDatabase();
const OFTEN = { "table.poll.interval.ms": "10" };

/** Runs the statements after the first snapshot, while no task runs, and starts the next task. */
async function after(statements: readonly string[], first: Settings = {}, second = first) {
  const task = await startTask(db, first);
  await task.streaming();
  await task.stop();
  await db.run(...statements);
  return startTask(db, { ...OFTEN, ...second }, task.offset);
}

test("a column that is added with values is read without a truncate", async () => {
  await db.run(tables("t"));
  const task = await after(["ALTER TABLE t ADD n int DEFAULT 7"]);
  expect((await task.take(1)).map(eventOf)).toMatchObject([{ op: "r", after: { id: 1, n: 7 } }]);
  expect(task.problems).toEqual([]);
});

test.each<[string, string, string, string[]]>([
  ["a detached partition", `${PARTITIONED}, (2)`, "ALTER TABLE p DETACH PARTITION p1", ["t p", "r p 2"]],
  ["a truncated partition", PARTITIONED, "TRUNCATE p1", ["t p"]],
  ["a replaced table", `${tables("t")}, (2)`, `DROP TABLE t; ${tables("t")}`, ["t t", "r t 1"]],
  ["new values without a key", KEYLESS, "ALTER TABLE log ADD n int DEFAULT 7", ["t log", "r log 1"]],
  ["a first key", KEYLESS, "ALTER TABLE log ADD PRIMARY KEY (id)", ["t log", "r log 1"]],
])("after %s, a truncate precedes the read", async (_, setup, migration, expected) => {
  await db.run(setup);
  const task = await after([migration]);
  expect([await task.next(expected.length), task.problems]).toEqual([expected, []]);
});

test("an interrupted read truncates again, and a complete one does not", async () => {
  await db.run(`${tables("t")}, (2)`);
  const first = await after(["ALTER TABLE t ALTER id TYPE bigint"], { "snapshot.fetch.size": "1" });
  expect(await first.next(2)).toEqual(["t t", "r t 1"]);
  await first.stop();
  const second = await startTask(db, OFTEN, first.offset);
  expect(await second.next(3)).toEqual(["t t", "r t 1", "r t 2"]);
  await db.run("ALTER TABLE t ADD n int DEFAULT 7");
  expect(await second.next(2)).toEqual(["r t 1", "r t 2"]);
});

test("the first read of a table that is added to the lists has no truncate", async () => {
  await db.run(tables("t", "u"), KEYLESS);
  const task = await after([], { "table.include.list": "public.t" }, {});
  expect([await task.next(2), task.problems]).toEqual([["r log 1", "r u 1"], []]);
});

test("a filtered read never follows a truncate", async () => {
  await db.run(PARTITIONED);
  const own = "snapshot.select.statement.overrides";
  const task = await after(["DROP TABLE p1"], { [own]: "public.p", [`${own}.public.p`]: "TABLE p LIMIT 0" });
  await task.until(() => task.problems.length > 0);
  expect(task.records).toEqual([]);
});

test("another key stops the task until the copies are ready for it", async () => {
  await db.run(tables("t"), "ALTER TABLE t ADD n int NOT NULL DEFAULT 7");
  const first = await after(["ALTER TABLE t DROP CONSTRAINT t_pkey, ADD PRIMARY KEY (id, n)"]);
  const reason = /public\.t cannot follow.* \(id\) to \(id, n\).* add 1 to snapshot\.repair\.ids/;
  await expect(first.next()).rejects.toThrow(reason);
  await first.stop();
  await expect((await startTask(db, OFTEN, first.offset)).next()).rejects.toThrow(reason);
  await db.disconnectOthers();
  const repaired = await startTask(db, { ...OFTEN, "snapshot.repair.ids": "1" }, first.offset);
  expect([await repaired.next(2), repaired.problems]).toEqual([["t t", "r t 1"], []]);
});

test.each([
  ["ALTER PUBLICATION dbz_publication DROP TABLE t", /public\.t is not in the publication/],
  ["ALTER PUBLICATION dbz_publication SET (publish = 'insert')", /does not publish update, delete/],
  ["ALTER TABLE t ENABLE ROW LEVEL SECURITY, ADD n int DEFAULT 7", /public\.t .*row-level security/],
])("%s stops the task, and the fix that it names repairs the copy", async (statement, reason) => {
  await db.run(tables("t"), "GRANT SELECT ON t TO reader; CREATE PUBLICATION dbz_publication FOR TABLE t");
  const first = await after([statement], READER);
  const error = await first.next().catch((thrown: Error) => thrown);
  expect(error).toMatchObject({ message: expect.stringMatching(reason) as unknown });
  expect(error).not.toHaveProperty("retriable");
  await first.stop();
  await db.run((error as Error).message.split("run ")[1]!);
  const second = await startTask(db, { ...OFTEN, ...READER }, first.offset);
  await second.until(() => second.records.some((record) => eventOf(record).op === "r"));
  expect(second.problems).toEqual([]);
});

test("a table that is renamed out of the lists stops the task once", async () => {
  await db.run(tables("t", "u"));
  const settings = { ...OFTEN, "table.include.list": "public.[tu]" };
  const first = await startTask(db, settings);
  await first.next(2);
  await db.run("ALTER TABLE t RENAME TO away");
  await expect(first.next()).rejects.toThrow("public.t was renamed to public.away");
  await first.stop();
  await db.run("INSERT INTO u VALUES (2)");
  expect(await (await startTask(db, settings, first.offset)).next()).toEqual(["c u 2"]);
});

test("a table that was never sent stops nothing, and a first start that fails leaves no slot", async () => {
  await db.run(tables("t"), "CREATE TABLE log (id int); CREATE PUBLICATION dbz_publication FOR TABLE t");
  await expect((await startTask(db, READER)).next()).rejects.toThrow("GRANT SELECT");
  expect(await db.run("TABLE pg_replication_slots")).toEqual([]);
  const task = await after(["INSERT INTO t VALUES (2)"]);
  expect([await task.next(), task.problems.length]).toEqual([["c t 2"], 1]);
});

test("a renamed table is read into its new topic, and neither it nor a dropped one is truncated", async () => {
  await db.run(tables("t", "u"));
  const task = await after(["DROP TABLE u; ALTER TABLE t RENAME TO v"]);
  expect([await task.next(), task.problems]).toEqual([["r v 1"], []]);
});

test("a renamed key column fails the task, without blaming the connection", async () => {
  await db.run(tables("t"));
  const task = await after(["ALTER TABLE t RENAME id TO no"]);
  await expect(task.next()).rejects.toThrow(/^copies of public.t cannot follow, because .*from \(id\) to \(no\)/);
});

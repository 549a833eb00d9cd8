/** Which slot a connector uses, and what its deletion removes (IO59 IO59a). */
import type { Position } from "@vitrine/connect/plugin";
import { expect, test } from "vitest";
import { KEYLESS, tables, useDatabase } from "../../test/cdc-database.ts";
import { EARLIER, type Settings, naming } from "../../test/cdc-samples.ts";
import { startTask } from "../../test/cdc-task.ts";
import { cleanUp } from "./clean-up.ts";

const db = useDatabase();
const slots = () => db.run("SELECT slot_name FROM pg_replication_slots ORDER BY 1");
const publications = () => db.run("SELECT pubname FROM pg_publication");
const SECOND = { name: "second", "topic.prefix": "other" };
const DISABLED = { "publication.autocreate.mode": "disabled" };
const PUBLICATION = "CREATE PUBLICATION dbz_publication FOR ALL TABLES";
const UNREACHABLE = { "database.dbname": "missing" };

/** Returns the offset that the deletion leaves. */
async function deleted(offset: Position | null, settings: Settings = {}): Promise<Position | null> {
  const context = { connector: settings["name"] ?? "orders", offsets: async () => [offset] };
  return (await cleanUp(db.config(settings), context))[0]?.sourceOffset ?? offset;
}

/** The offset of a connector that has sent its snapshot and is stopped. */
async function ran(settings: Settings = {}): Promise<Position> {
  const task = await startTask(db, settings);
  await task.streaming();
  await task.stop();
  return task.offset!;
}

test.each([{}, { "snapshot.mode": "replica" }])(
  "a recreated connector with %j replaces its copies",
  async (settings) => {
    await db.run(`${tables("t")}, (2)`);
    const offset = await deleted(await ran({ ...settings, "table.include.list": "public.t" }));
    expect([await slots(), await publications(), await deleted(offset, UNREACHABLE)]).toEqual([[], [], offset]);
    await db.run("DELETE FROM t WHERE id = 1", tables("u"));
    const task = await startTask(db, { ...settings, "table.poll.interval.ms": "10" }, offset);
    const expected = ["t t", "r t 2", ...("snapshot.mode" in settings ? ["t u"] : []), "r u 1"];
    expect(await task.next(expected.length)).toEqual(expected);
    await db.run("INSERT INTO t VALUES (3)");
    expect([await task.next(), task.problems]).toEqual([["c t 3"], []]);
    await task.stop();
    await db.run("SELECT pg_drop_replication_slot('debezium')");
    await expect((await startTask(db, settings, task.offset)).next()).rejects.toThrow("the slot does not exist");
  },
);

test("a recreated connector that takes no snapshot fails, because it has missed changes", async () => {
  await db.run(tables("t"));
  const task = await startTask(db, { "snapshot.mode": "no_data" }, await deleted(await ran()));
  await expect(task.next()).rejects.toThrow("dropped when the connector was deleted");
});

test("a slot that was found, replaced or recorded by no offset field stays", async () => {
  const create = "SELECT pg_create_logical_replication_slot('debezium', 'pgoutput')";
  await db.run(tables("t"), PUBLICATION, create);
  const found = await ran();
  const { slot: _slot, slot_state: _state, ...earlier } = found;
  for (const offset of [found, earlier]) expect(await deleted(offset, UNREACHABLE)).toBe(offset);
  await deleted(null);
  await db.run("SELECT pg_drop_replication_slot('debezium')");
  const created = await ran();
  await db.run("SELECT pg_drop_replication_slot('debezium')", "INSERT INTO t VALUES (2)", create);
  await deleted(created);
  expect([await slots(), await publications()]).toEqual([["debezium"], ["dbz_publication"]]);
});

test("only a connector that has created a slot needs the database", async () => {
  await db.run(tables("t"));
  expect(await deleted(null, UNREACHABLE)).toBeNull();
  await expect(deleted(await ran(), UNREACHABLE)).rejects.toThrow(/slot debezium: .*missing.*reset its offsets/);
  await deleted(null);
  expect([await slots(), await publications()]).toEqual([[], []]);
});

test("the slot of a snapshot that stored no record is dropped, and its repetition is a first snapshot", async () => {
  await db.run(KEYLESS, PUBLICATION);
  const first = await startTask(db, DISABLED);
  await first.until(() => first.offset);
  await first.stop();
  const second = await startTask(db, DISABLED, first.offset);
  expect([first.records, await second.next()]).toEqual([[], ["r log 1"]]);
  await second.stop();
  expect(second.offset).toMatchObject({ slot: "debezium", slot_state: "created" });
  await deleted(first.offset, DISABLED);
  expect([await slots(), await publications()]).toEqual([[], ["dbz_publication"]]);
});

test.each([{}, DISABLED])("two connectors with %j run side by side, and the last one cleans up", async (settings) => {
  await db.run(tables("t"), ...(settings === DISABLED ? [PUBLICATION] : []));
  const [first, second] = [await startTask(db, settings), await startTask(db, { ...settings, ...SECOND })];
  await first.until(() => first.offset);
  for (const task of [second, first]) expect(await task.next()).toEqual(["r t 1"]);
  await db.run("INSERT INTO t VALUES (2)");
  for (const task of [second, first]) expect(await task.next()).toEqual(["c t 2"]);
  expect(await slots()).toEqual(["debezium", naming("vitrine_second_")]);
  await first.pause().then(() => first.source.stop());
  await deleted(first.offset, settings);
  await db.run("INSERT INTO t VALUES (3)");
  expect([await second.next(), await publications()]).toEqual([["c t 3"], ["dbz_publication"]]);
  await second.stop();
  await deleted(second.offset, { ...settings, ...SECOND });
  expect([await slots(), (await publications()).length]).toEqual([[], settings === DISABLED ? 1 : 0]);
});

test("a publication that an unknown slot may read stays, and is still managed", async () => {
  await db.run(tables("t"), "SELECT pg_create_logical_replication_slot('theirs', 'pgoutput')");
  const offset = await deleted(await ran());
  expect([await slots(), await db.published()]).toEqual([["theirs"], ["t"]]);
  await db.run(tables("u"));
  expect(await (await startTask(db, {}, offset)).next(3)).toEqual(["t t", "r t 1", "r u 1"]);
});

test.each<[Settings, string[]]>([
  [{}, ["t t", "r t 2"]],
  [EARLIER, ["r t 2", "d t 1"]],
  [{ "topic.prefix": "fresh" }, ["r t 2", "d t 1"]],
])("after its offsets are reset, a connector with %j sends %j", async (settings, expected) => {
  await db.run(`${tables("t")}, (2)`);
  await ran();
  await db.run("DELETE FROM t WHERE id = 1");
  const task = await startTask(db, settings);
  expect(await task.next(2)).toEqual(expected);
  await db.run("INSERT INTO t VALUES (3)");
  expect([await task.next(), task.problems]).toEqual([["c t 3"], []]);
});

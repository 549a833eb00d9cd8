/** Unchanged large values, against a real database (IO54b). */
import { seededRandom } from "@vitrine/core";
import { expect, test } from "vitest";
import { READER, useDatabase } from "../../../test/cdc-database.ts";
import { EARLIER, type Settings, contextOf, eventOf } from "../../../test/cdc-samples.ts";
import { startTask } from "../../../test/cdc-task.ts";
import { UNAVAILABLE } from "../../unavailable-value.ts";
import { type RowChange, UNCHANGED } from "../database/pgoutput.ts";
import { ReplicationStream } from "../database/replication-stream.ts";
import { createSlot } from "../database/slot.ts";
import type { Row } from "../records/row-format.ts";
import { CompleteChanges } from "./complete-changes.ts";

const db = useDatabase();
const TABLE = "CREATE TABLE t (id int PRIMARY KEY, n int, body text); ALTER TABLE t ALTER body SET STORAGE EXTERNAL";
const large = (name: string) => `rpad('${name}', 3000)`;
const insert = (id: number, name: string) => `INSERT INTO t VALUES (${id}, 0, ${large(name)})`;
const TOUCH = "UPDATE t SET n = n + 1";

/** `u 1 A` for each event of the statements, which all run before the task reads them. `?` marks the header. */
async function eventsOf(statements: readonly string[], count: number, settings: Settings = {}): Promise<string[]> {
  await db.run(TABLE, insert(1, "A"));
  const first = await startTask(db, settings);
  await first.streaming();
  await first.stop();
  await db.run(...statements);
  return (await (await startTask(db, settings, first.offset)).take(count)).map((record) => {
    const { op, after } = eventOf(record);
    const mark = record.headers!.some(({ key, value }) => key === "__vitrine.value.uncertain" && value === "body");
    return after === null ? op : `${op} ${after["id"] as number} ${(after["body"] as string).trim()}${mark ? "?" : ""}`;
  });
}

const LOST = `${UNAVAILABLE}?`;
const rekey = (from: number, to: number) => `UPDATE t SET id = ${to} WHERE id = ${from}`;
const inSavepoint = (statement: string) => `BEGIN; SAVEPOINT s; ${statement}; COMMIT`;

test.each<[string, string[], string[], Settings?]>([
  ["not changed", [TOUCH], ["u 1 A"]],
  ["updated again", [TOUCH, inSavepoint(TOUCH)], ["u 1 A", "u 1 A"]],
  ["given a key that another row took", [TOUCH, rekey(1, 2), insert(1, "B")], ["u 1 A", "d", "c 2 A", "c 1 B"]],
  ["given another value", [TOUCH, `UPDATE t SET body = ${large("B")}`], ["u 1 B?", "u 1 B"]],
  ["replaced", [`${TOUCH}; DELETE FROM t; ${insert(1, "B")}`], [`u 1 ${LOST}`, "d", "c 1 B"]],
  ["truncated", [TOUCH, "TRUNCATE t", insert(1, "B")], [`u 1 ${LOST}`, "t", "c 1 B"]],
  ["inserted and deleted", ["DELETE FROM t", insert(2, "B"), TOUCH, "DELETE FROM t"], ["d", "c 2 B", "u 2 B", "d"]],
  ["moved to other storage", [TOUCH, "VACUUM FULL t"], ["u 1 A"]],
  ["left without the column", [TOUCH, "ALTER TABLE t DROP body"], [`u 1 ${LOST}`]],
  ["logged in full", ["ALTER TABLE t REPLICA IDENTITY FULL", TOUCH, "DELETE FROM t"], ["u 1 A", "d"]],
  ["masked", [TOUCH], ["u 1 **"], { "column.mask.with.2.chars": "public.t.body" }],
  ["cut off", [TOUCH], ["u 1 "], { "column.truncate.to.0.chars": "public.t.body" }],
  ["given a placeholder", [TOUCH], ["u 1 none"], { "unavailable.value.placeholder": "none" }],
  ["read by a stored connector", [TOUCH], [`u 1 ${UNAVAILABLE}`], EARLIER],
  ["reselected", [TOUCH], ["u 1 A"], { ...EARLIER, "post.processors": "reselector" }],
])("a row that is %s", async (_, statements, expected, settings = {}) => {
  expect(await eventsOf(statements, expected.length, settings)).toEqual(expected);
});

test("a value is read with column privileges, and the task stops without them", async () => {
  await db.run(TABLE, insert(1, "A"), "CREATE PUBLICATION dbz_publication FOR TABLE t");
  const task = await startTask(db, { ...READER, "snapshot.mode": "no_data" });
  await task.streaming();
  await db.run("GRANT SELECT (id, n, body) ON t TO reader", TOUCH);
  expect(eventOf((await task.take(1))[0]!).after!["body"]).toBe("A".padEnd(3000));
  await db.run("REVOKE SELECT (body) ON t FROM reader", TOUCH);
  await expect(task.take(1)).rejects.toThrow(/public\.t cannot be read: .*unavailable\.value\.placeholder/);
});

test("a commit that is streamed before it is visible is awaited", async () => {
  await db.run(TABLE, insert(1, "A"));
  const task = await startTask(db);
  await task.next();
  await task.streaming();
  await db.configure("synchronous_standby_names = 'absent'");
  await db.untilRow("SELECT FROM pg_stat_replication");
  const committing = (await db.begin(rekey(1, 2)))();
  const isRead =
    "SELECT FROM pg_stat_activity WHERE application_name = 'vitrine-connect' AND query ~ 'WHERE ..id.. IN'";
  const idle = "SELECT FROM pg_stat_activity WHERE application_name = 'vitrine-connect' AND query = 'COMMIT'";
  await task.until(async () => (await db.run(`${isRead} UNION ALL ${idle}`)).length > 0 || task.records.length > 0);
  await db.configure();
  await committing;
  expect(eventOf((await task.take(2))[1]!).after).toMatchObject({ id: 2, body: "A".padEnd(3000) });
});

/** Each row's `n` is unique and its large value starts with the row's own name, so both show whose they are. */
test.each([
  [1, 100_000],
  [2, 100_000],
  [3, 8],
  [4, 8],
])("seed %i, reading %i ahead: values are the row's own, and exact unless marked", async (seed, aheadItemsMax) => {
  const random = seededRandom(seed);
  const pick = (count: number) => random.nextUint32() % count;
  await db.run(TABLE, "CREATE PUBLICATION changes FOR TABLE t");
  const rows = new Map<number, string>([1, 2, 3, 4].map((id) => [id, `first${id}/0`]));
  await db.run(...[...rows].map(([id, name]) => insert(id, name)));
  const replication = await db.connections().openReplication("test");
  const { lsn: from } = await createSlot(replication, "debezium");
  const options = { slot: "debezium", publication: "changes", from, onSilence: () => undefined };
  const stream = await ReplicationStream.open(replication, options);
  const bodies = new Map<string, string>();
  let n = 0;
  const statement = (): string => {
    const [id, other, kind] = [pick(6), pick(6), pick(10)];
    const name = rows.get(id);
    n += 1;
    rows.delete(id);
    if (name !== undefined && kind === 0) return `DELETE FROM t WHERE id = ${id}`;
    const key = name !== undefined && kind < 4 && !rows.has(other) ? other : id;
    const body = name === undefined ? `row${n}/0` : kind === 9 ? `${name.split("/")[0]}/${n}` : name;
    rows.set(key, body);
    bodies.set(String(n), body);
    if (name === undefined) return `INSERT INTO t VALUES (${id}, ${n}, ${large(body)})`;
    return `UPDATE t SET id = ${key}, n = ${n}${body === name ? "" : `, body = ${large(body)}`} WHERE id = ${id}`;
  };
  const transactions = Array.from({ length: 150 }, () => Array.from({ length: 1 + pick(3) }, statement).join(";"));
  const all = transactions.map((text) => (pick(4) === 0 ? inSavepoint(text) : text));
  // The first half is a backlog, and the second runs while the values are read.
  await db.run(...all.slice(0, 75));
  const writing = db.run(...all.slice(75), "INSERT INTO t VALUES (99)");
  const completed = new CompleteChanges(stream, await db.open(), contextOf().rules, aheadItemsMax);
  const changes: RowChange[] = [];
  while (changes.at(-1)?.after?.[0] !== "99")
    for (const item of (await completed.read(3, new AbortController().signal, 1_000))!)
      if (item.op !== "progress") changes.push(item);
  await writing;
  const copy = new Map<number, string>();
  for (const { before, after, uncertain = [] } of changes.slice(0, -1)) {
    if (before !== null) copy.delete(Number(before[0]));
    if (after === null) continue;
    const [body, expected] = [after[2] === UNCHANGED ? "lost" : after[2]!.trim(), bodies.get(after[1] as string)!];
    if (uncertain.length === 0) expect(body).toBe(expected);
    else expect(["lost", expected.split("/")[0]]).toContain(body.split("/")[0]);
    copy.set(Number(after[0]), body);
  }
  expect(copy).toEqual(new Map([...rows].filter(([id, name]) => copy.has(id) || !name.startsWith("first"))));
});

test("more values than one read holds are found by a key of several columns", async () => {
  await db.run(
    "CREATE TABLE t (id int, code char(3), n int, body text, PRIMARY KEY (id, code))",
    "ALTER TABLE t ALTER body SET STORAGE EXTERNAL",
    "INSERT INTO t SELECT id, 'ab', 0, rpad(id::text, 12000) FROM generate_series(1, 4000) id",
  );
  const task = await startTask(db, { "snapshot.mode": "no_data", "max.batch.size": "10000" });
  await task.streaming();
  await db.run(TOUCH, TOUCH);
  const isOwn = (row: Row | null) => row!["body"] === String(row!["id"] as number).padEnd(12_000);
  const records = await task.take(8_000);
  expect(records.filter((record) => isOwn(eventOf(record).after))).toHaveLength(8_000);
});

import { expect, test } from "vitest";
import { UPSERT, event, movedFrom, movedTo, record, sinkTask, sqliteDatabase } from "../../../test/jdbc.ts";
import { UNAVAILABLE } from "../../unavailable-value.ts";
import { jdbcSink } from "./jdbc-sink.ts";

const KEPT = { a: UNAVAILABLE, b: UNAVAILABLE };

/** The rows 1 and 3 become 2 and 4, and the creates arrive first. */
async function afterEarlyCreates(setup = "") {
  const db = await sqliteDatabase(`CREATE TABLE t (id int PRIMARY KEY CHECK (id > 0), a text, b text);
    CREATE TABLE u (id text PRIMARY KEY); INSERT INTO t VALUES (1, 'a1', 'b1'), (3, 'a3', 'b3'); ${setup}`);
  const sink = await sinkTask(jdbcSink, db.url, { ...UPSERT, "pk.fields": "id", "truncate.enabled": "true" }, 2);
  await sink.put(movedFrom(1, 2, KEPT, { lsn: 11 }), movedFrom(3, 4, { ...KEPT, a: "new" }, { lsn: 12 }));
  await sink.put(movedTo(1, 2, { lsn: 11 }), movedTo(3, 4, { lsn: 12 }));
  const listed = async () => {
    await sink.task.commit!([]);
    return sink.problems.join();
  };
  return { sink, listed };
}

test("rows are listed until their stale columns are written or they are deleted (IO46a)", async () => {
  const { sink, listed } = await afterEarlyCreates();
  expect(sink.problems).toEqual([expect.stringMatching(/^2 rows of the table "t" .* in "a", "b", such as id="2": /)]);
  await sink.put(event("u", 2, { ...KEPT, b: "new" }), event("u", 4, KEPT));
  expect(await listed()).toMatch(/^2 rows/);
  await sink.put(event("d", 4));
  expect(await listed()).toMatch(/^1 row .* in "a", such as id="2"/);
  await sink.put(event("r", 2, { a: "new", b: "new" }));
  expect(sink.problems).toEqual([]);
});

test.each(["", "CREATE TABLE child (id int REFERENCES t)"])("a row stays listed under a new key: %s", async (setup) => {
  const { sink, listed } = await afterEarlyCreates(setup);
  await sink.put(event("d", 2), movedTo(4, 5, { lsn: 13 }));
  await sink.put(movedFrom(4, 5, KEPT, { lsn: 13 }));
  expect(await listed()).toMatch(/^1 row .* in "b", such as id="5"/);
});

test("a referenced row is listed under its new key even if the create goes to another task", async () => {
  const { sink, listed } = await afterEarlyCreates("CREATE TABLE child (id int REFERENCES t)");
  await sink.put(event("d", 2), movedTo(4, 5, { lsn: 13 }));
  expect(await listed()).toMatch(/^1 row .* id="5"/);
});

test("a row that was moved ahead of its delete is listed under both keys", async () => {
  const { sink, listed } = await afterEarlyCreates();
  await sink.put(event("t", null), event("c", 6, { a: "a6", b: "b6" }), movedFrom(6, 7, KEPT));
  expect(await listed()).toMatch(/^2 rows/);
  await sink.put(movedTo(6, 7));
  expect(await listed()).toMatch(/^1 row .* id="7"/);
});

test("a write that is rejected repairs nothing", async () => {
  const { sink, listed } = await afterEarlyCreates("CREATE UNIQUE INDEX i ON t (a)");
  await sink.put(event("r", 2, { a: "new", b: "new" }));
  expect([sink.rejected.length, await listed()]).toEqual([1, expect.stringMatching(/^2 rows/)]);
});

test("beyond 10,000 rows, a table stays listed until it is truncated", async () => {
  const { sink, listed } = await afterEarlyCreates();
  const ids = Array.from({ length: 9_999 }, (_, at) => 100 + at);
  await sink.put(...ids.map((id) => movedFrom(2, id, KEPT, { lsn: id })));
  await sink.put(...[2, 4, ...ids].map((id) => event("d", id)));
  expect(await listed()).toMatch(/^More than 10000 rows .* id="10098".* restart/);
  await sink.put(event("t", null));
  expect(sink.problems).toEqual([]);
});

test("stale rows and quoted keys do not withdraw each other (IO46a, IO145b)", async () => {
  const { sink } = await afterEarlyCreates();
  const textKey = (key: string) => record(key, {}, { topic: "u", keySchema: { type: "string" } });
  const [quoted, stale] = [expect.stringContaining("key.converter"), expect.stringContaining("stale")] as unknown[];
  await sink.put(textKey('"EU"'));
  expect(sink.problems).toEqual([quoted, stale]);
  await sink.put(event("t", null));
  expect(sink.problems).toEqual([quoted]);
});

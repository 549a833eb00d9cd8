import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import {
  type Settings,
  type TestDatabase,
  UPSERT,
  bothDialects,
  endSessions,
  event,
  fatalMessage,
  movedFrom,
  movedTo,
  postgresDatabase,
  record,
  sessionsOf,
  sinkTask,
} from "../../../test/jdbc.ts";
import { usePostgres } from "../../../test/postgres-server.ts";
import { UNAVAILABLE } from "../../unavailable-value.ts";
import { jdbcSink } from "./jdbc-sink.ts";

const server = usePostgres();
const TABLE = "CREATE TABLE t (id int PRIMARY KEY, n int, large text)";
const KEPT = { large: UNAVAILABLE };

async function start(created: Promise<TestDatabase>, settings: Settings = {}, maxTasks = 1) {
  const db = await created;
  const sink = await sinkTask(jdbcSink, db.url, { ...UPSERT, ...settings }, maxTasks);
  // With the reasons of rejections, so that each comparison also shows that there were none.
  const rows = async (table = "t") => [...(await db.rows(`SELECT * FROM ${table} ORDER BY 1`)), ...sink.reasons];
  return { db, sink, rows };
}

describe.each(bothDialects(server))("$dialect", ({ create }) => {
  test("any history of changes leaves the source's rows (IO40, IO42, IO46)", async () => {
    const { sink, rows } = await start(create(TABLE), { "truncate.enabled": "true" });
    const kinds = fc.constantFrom("write", "update", "delete", "move");
    const histories = fc.array(fc.tuple(kinds, fc.nat(3), fc.nat(3)), { minLength: 15 });
    const property = fc.asyncProperty(histories, async (history) => {
      const source = new Map<number, { n: number; large: string }>();
      const records = history.flatMap(([kind, id, newId], n) => {
        const row = source.get(id);
        if (row === undefined || kind === "write") {
          source.set(id, { n, large: `large ${n}` });
          return [event("c", id, source.get(id))];
        }
        source.delete(id);
        if (kind === "delete") return [event("d", id), record({ id }, null)];
        const isMove = kind !== "update" && newId !== id && !source.has(newId);
        source.set(isMove ? newId : id, { ...row, n });
        if (!isMove) return [event("u", id, { n, ...KEPT })];
        return [movedTo(id, newId), movedFrom(id, newId, { n, ...KEPT })];
      });
      await sink.put(event("t", null), ...records);
      expect(await rows()).toEqual([...source].map(([id, { n, large }]) => `${id}|${n}|${large}`).toSorted());
    });
    await fc.assert(property, { numRuns: 15 });
  });

  test("records of one call may differ in their table, fields and operation", async () => {
    const { sink, rows } = await start(create(`${TABLE}; CREATE TABLE u (id int PRIMARY KEY)`));
    await sink.put(event("c", 1), event("c", 1), event("c", 2, {}, { topic: "u" }), event("c", 3), event("d", 3));
    await sink.put(event("c", 4), event("c", 5, { n: 5 }), event("c", 6, { large: "6" }), event("u", 5));
    expect(await rows()).toEqual(["1|null|null", "4|null|null", "5|5|null", "6|null|6"]);
    expect(await rows("u")).toEqual(["2"]);
  });

  test("a row is identified by all of its key columns", async () => {
    const { sink, rows } = await start(
      create(`CREATE TABLE t (a int, b int, m int, n int, large text, PRIMARY KEY (a, b));
        INSERT INTO t VALUES (1, 1, 0, 0, 'w'), (1, 2, 0, 0, 'x'), (2, 1, 0, 0, 'y'), (2, 2, 0, 0, 'z')`),
    );
    await sink.put(
      record({ a: 1, b: 2 }, { m: 1, n: 2, ...KEPT }),
      record({ a: 2, b: 2 }, null, { headers: { "__debezium.newkey": { a: 3, b: 2 } } }),
      record({ a: 3, b: 2 }, KEPT, { headers: { "__debezium.oldkey": { a: 2, b: 2 } } }),
      record({ a: 1, b: 1 }, null),
      record({ a: 2, b: 1 }, null),
    );
    expect(await rows()).toEqual(["1|2|1|2|x", "3|2|null|null|z"]);
  });

  test("insert rejects a duplicate key, and leaves nothing of the failed batch (IO40)", async () => {
    const { sink, rows } = await start(create(TABLE), { "insert.mode": "insert" });
    await sink.put(event("c", 1), event("c", 2, { n: 1 }), event("c", 2, { n: 2 }));
    expect(await rows()).toEqual(["1|null|null", "2|1|null", expect.stringMatching(/unique/i)]);
  });

  test("insert skips a repeated record whose key is its Kafka offset (IO41)", async () => {
    const settings = { "insert.mode": "insert", "pk.mode": "kafka", "auto.create": "true" };
    const { sink, rows } = await start(create(), settings);
    await sink.put(record(null, { n: 1 }), record(null, { n: 2 }));
    expect(await rows()).toEqual(["t|0|0|1"]);
  });

  test("each record without fields inserts a row of defaults", async () => {
    const settings = { "insert.mode": "insert", "pk.mode": "none" };
    const { sink, rows } = await start(create("CREATE TABLE t (n int DEFAULT 7)"), settings);
    await sink.put(record(null, {}), record(null, { unknown: null }));
    expect(await rows()).toEqual(["7", "7"]);
  });

  test("update changes only the given fields of existing rows", async () => {
    const settings = { "insert.mode": "update", "delete.enabled": "false" };
    const { sink, rows } = await start(create(`${TABLE}; INSERT INTO t VALUES (1, 1, 'a')`), settings);
    await sink.put(record({ id: 1 }, { n: 2 }), record({ id: 1 }, {}), record({ id: 2 }, { n: 3 }));
    expect(await rows()).toEqual(["1|2|a"]);
  });

  test("an upsert of plain JSON clears only selected columns that nothing else fills (IO41)", async () => {
    const { sink, rows } = await start(
      create(`CREATE TABLE t (id int PRIMARY KEY, n int, required int NOT NULL, preset int DEFAULT 0, other int,
        large text, twice int GENERATED ALWAYS AS (id * 2) STORED); INSERT INTO t VALUES (1, 1, 1, 1, 1, 'a')`),
      { "fields.whitelist": "n,required,preset,large,twice" },
    );
    await sink.put(record({ id: 1 }, { other: 5, ...KEPT }));
    expect(await rows()).toEqual(["1|null|1|1|1|a|2"]);
  });

  test("computed columns are left to the database", async () => {
    const table = "CREATE TABLE t (id int PRIMARY KEY, twice int GENERATED ALWAYS AS (id * 2) STORED)";
    const { sink, rows } = await start(create(table));
    await sink.put(event("c", 1, { twice: 0 }), event("c", 2, { twice: UNAVAILABLE }));
    expect(await rows()).toEqual(["1|2", "2|4"]);
  });

  test("a change with nothing but unavailable values only needs its row to exist", async () => {
    const settings = { "delete.enabled": "false" };
    const { sink } = await start(create(`${TABLE}; INSERT INTO t VALUES (1, 1, 'a')`), settings);
    await sink.put(event("u", 1, KEPT), event("u", 2, KEPT));
    expect(sink.rejected).toEqual([event("u", 2, KEPT)]);
  });

  test("a key change keeps the rows that refer to its row", async () => {
    const { sink, rows } = await start(
      create(`${TABLE}; CREATE TABLE child (id int REFERENCES t ON UPDATE CASCADE ON DELETE CASCADE);
        INSERT INTO t VALUES (1, 1, 'a'), (3, 3, 'b'); INSERT INTO child VALUES (1)`),
    );
    await sink.put(movedTo(1, 2), movedFrom(1, 2, { n: 2, ...KEPT }), movedFrom(3, 4, { n: 4 }), movedTo(3, 4));
    expect([await rows(), await rows("child")]).toEqual([["2|2|a", "4|4|null"], ["2"]]);
  });

  test("each key change takes the values of its own deleted row, once", async () => {
    const { sink, rows } = await start(create(`${TABLE}; INSERT INTO t VALUES (1, 1, 'a'), (2, 2, 'b')`));
    await sink.put(movedTo(1, 3), movedTo(2, 4));
    expect(await rows()).toEqual([]);
    await sink.put(movedFrom(1, 3, KEPT), movedFrom(2, 4, KEPT));
    expect(await rows()).toEqual(["3|null|a", "4|null|b"]);
    await sink.put(event("d", 3), event("c", 1, { large: "c" }), movedTo(1, 3), movedFrom(1, 3, KEPT));
    expect(await rows()).toEqual(["3|null|c", "4|null|b"]);
  });

  test("a key change that happens again takes the current values, wherever a call ends (IO46)", async () => {
    const { sink, rows } = await start(create(`${TABLE}; INSERT INTO t VALUES (1, 1, 'a')`));
    const [deleted, created] = [movedTo(1, 2), movedFrom(1, 2, KEPT)];
    await sink.put(deleted, created, event("d", 2), event("c", 1, { large: "b" }), deleted);
    await sink.put(created);
    expect(await rows()).toEqual(["2|null|b"]);
  });

  test("a create takes no values from a row that has the old key (IO46)", async () => {
    const { sink, rows } = await start(create(TABLE), {}, 2);
    await sink.put(movedTo(1, 2, { lsn: 8 }), event("c", 1, { n: 5, large: "later" }, { lsn: 9 }));
    await sink.put(movedFrom(1, 2, { n: 6, ...KEPT }, { lsn: 8, partition: 1 }));
    await sink.task.close!([{ topic: "t", partition: 1, deleted: true }]);
    expect(await rows()).toEqual(["1|5|later", expect.stringContaining("tasks.max=1")]);
  });

  test("without log positions, halves in different partitions are not paired (IO46)", async () => {
    const { sink, rows } = await start(create(`${TABLE}; INSERT INTO t VALUES (1, 1, 'a')`));
    await sink.put(movedTo(1, 2), movedFrom(1, 2, KEPT, { partition: 1 }));
    await sink.task.close!([{ topic: "t", partition: 1, deleted: true }]);
    expect(await rows()).toEqual([expect.stringContaining("REPLICA IDENTITY FULL")]);
  });

  test("a deleted row's values outlast a call that is rolled back", async () => {
    const { sink, rows } = await start(
      create("CREATE TABLE t (id int PRIMARY KEY CHECK (id > 0), large text); INSERT INTO t VALUES (1, 'a')"),
    );
    await sink.put(movedTo(1, 2));
    await sink.put(movedFrom(1, 2, KEPT), event("c", -1));
    expect(await rows()).toEqual(["2|a", expect.stringMatching(/check/i)]);
  });

  test("a deleted row's values outlast a rolled back call that repeats its key change", async () => {
    const { sink, rows } = await start(
      create("CREATE TABLE t (id int PRIMARY KEY CHECK (id > 0), large text); INSERT INTO t VALUES (1, 'a')"),
    );
    await sink.put(movedTo(1, 2));
    await sink.put(movedFrom(1, 2, KEPT), event("c", 1, { large: "b" }), movedTo(1, 2), event("c", -1));
    expect(await rows()).toEqual(["2|a", expect.stringMatching(/check/i)]);
  });

  test("a deleted row supplies no value for a column that it did not have", async () => {
    const settings = { "auto.evolve": "true" };
    const { sink, rows } = await start(create(`${TABLE}; INSERT INTO t VALUES (1, 1, 'a')`), settings);
    await sink.put(movedTo(1, 2), movedFrom(1, 2, { ...KEPT, added: UNAVAILABLE }));
    expect(await rows()).toEqual([]);
  });
});

describe("PostgreSQL", () => {
  const create = (setup: string) => postgresDatabase(server, setup);

  test("a call is one transaction, with one statement for each run of similar records (IO40)", async () => {
    const { db, sink } = await start(create(`${TABLE}; INSERT INTO t VALUES (8), (9)`));
    const upserts = [1, 2, 1].map((id, n) => event("c", id, { n }));
    await sink.put(...upserts, event("d", 8), event("d", 9), event("c", 3), event("c", 4, { n: 4 }));
    // cmin counts the statements of the transaction xmin. The first locks the progress.
    expect(await db.rows("SELECT id, n, cmin FROM t ORDER BY 1")).toEqual(["1|2|1", "2|1|1", "3|null|3", "4|4|4"]);
    expect(await db.rows("SELECT DISTINCT xmin::text FROM t")).toHaveLength(1);
  });

  test("inserts share a statement too", async () => {
    const { db, sink } = await start(create(TABLE), { "insert.mode": "insert" });
    await sink.put(event("c", 1), event("c", 2));
    expect(await db.rows("SELECT count(*) FROM t GROUP BY xmin::text, cmin::text")).toEqual(["2"]);
  });

  test("a trigger sees every version of a row", async () => {
    const { db, sink } = await start(
      create(`${TABLE}; CREATE TABLE log (n int);
        CREATE FUNCTION log() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN INSERT INTO log SELECT NEW.n; RETURN NEW; END';
        CREATE TRIGGER log AFTER INSERT OR UPDATE ON t FOR EACH ROW EXECUTE FUNCTION log()`),
    );
    await sink.put(...[1, 2, 1, 1].map((id, n) => event("c", id, { n })));
    expect(await db.rows("TABLE log")).toEqual(["0", "1", "2", "3"]);
  });

  test("binary keys that are not text stay distinct", async () => {
    const { sink, rows } = await start(create("CREATE TABLE t (id bytea PRIMARY KEY)"));
    await sink.put(event("c", Buffer.of(254)), event("c", Buffer.of(255)));
    expect(await rows()).toEqual(["\\xfe", "\\xff"]);
  });

  test("identity columns are inserted, and never updated", async () => {
    const identity = "int GENERATED ALWAYS AS IDENTITY";
    const { sink, rows } = await start(
      create(`CREATE TABLE t (id ${identity} UNIQUE, m ${identity}, n int, large text)`),
    );
    await sink.put(event("c", 7, { m: 8, n: 1, large: "a" }), event("u", 7, { m: 8, n: 2, ...KEPT }));
    expect(await rows()).toEqual(["7|8|2|a"]);
  });

  test("deferrable constraints are checked at the end of the call", async () => {
    const { sink, rows } = await start(create("CREATE TABLE t (id int PRIMARY KEY, n int REFERENCES t DEFERRABLE)"));
    await sink.put(event("c", 1, { n: 2 }), event("c", 2));
    await sink.put(event("c", 3, { n: 9 }));
    expect(await rows()).toEqual(["1|2", "2|null", expect.stringContaining("insert.mode=replica")]);
  });

  test("a lost connection is retried, and stopping closes the new one (IO48)", async () => {
    const { db, sink, rows } = await start(create(TABLE));
    await sink.put(event("c", 1));
    await endSessions(db);
    await expect(sink.put(event("d", 1))).rejects.toMatchObject({ retriable: true });
    await sink.put(event("d", 1));
    expect([await rows(), await sessionsOf(db)]).toEqual([[], ["idle"]]);
    await sink.task.stop!();
    await expect.poll(() => sessionsOf(db)).toEqual([]);
  });

  test("a missing privilege fails the task, and a sink of 0.6 needs no other for inserting (IO48)", async () => {
    const db = await create("CREATE TABLE t (id text); CREATE ROLE writer LOGIN");
    const settings = {
      "vitrine.defaults": "0.6",
      "connection.user": "writer",
      "pk.mode": "record_key",
      "pk.fields": "id",
    };
    const sink = await sinkTask(jdbcSink, db.url.replace("vitrine@", ""), settings);
    expect(await fatalMessage(sink.put(record("a", {})))).toContain("permission denied");
    await db.run("GRANT INSERT ON t TO writer");
    await sink.put(record("a", {}));
    expect([await db.rows("TABLE t"), sink.rejected]).toEqual([["a"], []]);
  });
});

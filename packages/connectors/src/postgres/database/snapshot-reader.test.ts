import { expect, test } from "vitest";
import { PARTITIONED, READER, tables, useDatabase } from "../../../test/cdc-database.ts";
import { type Settings, contextOf, eventOf, summaryOf } from "../../../test/cdc-samples.ts";
import { RetriableError } from "../../retriable-error.ts";
import { createSlot } from "./slot.ts";
import { beginSnapshot, readSnapshot } from "./snapshot-reader.ts";

const db = useDatabase();
const position = { lsn: 16n, change: 0, system: null };

async function read(
  settings: Settings,
  publication: string | null = null,
  meanwhile = "",
  exported: string | null = null,
) {
  const client = await db.open(settings);
  await beginSnapshot(client, exported);
  await client.query("SELECT");
  await db.run(meanwhile);
  return (await Array.fromAsync(readSnapshot(client, { ...contextOf(settings), publication, position }))).flat();
}

test("rows are marked by their place at any fetch size, and only the last completes the snapshot (IO50)", async () => {
  await db.run(tables("a", "b"), "INSERT INTO a VALUES (2), (3); INSERT INTO b VALUES (2), (3)");
  for (const size of ["1", "2", "3"]) {
    const startMs = Date.now();
    const records = await read({ "snapshot.fetch.size": size, "extended.envelope.enabled": "true" });
    const marks = ["first", "true", "last_in_data_collection", "first_in_data_collection", "true", "last"];
    expect(records.map((record) => eventOf(record).source["snapshot"])).toEqual(marks);
    expect(records.map(({ sourceOffset }) => sourceOffset)).toEqual(
      marks.map((mark) => ({ lsn: "0/10", change: 0, ...(mark !== "last" && { snapshot: true }) })),
    );
    expect(records[0]!.timestampMs).toBeGreaterThanOrEqual(startMs);
  }
  await db.run("BEGIN; LOCK a NOWAIT; COMMIT");
});

test("each selected row is read once, referenced tables first (IO50)", async () => {
  await db.run(
    PARTITIONED,
    tables("a", "b", "x", "y"),
    "ALTER TABLE a ADD FOREIGN KEY (id) REFERENCES p, ADD FOREIGN KEY (id) REFERENCES a",
    'CREATE TABLE "c""" () INHERITS (b); INSERT INTO "c""" VALUES (2)',
  );
  const records = await read({ "table.exclude.list": "public.x", "snapshot.include.collection.list": "[^y]*" });
  expect(records.map(summaryOf)).toEqual(["r p 1", "r a 1", "r b 1", 'r c" 2']);
});

test("the snapshot of a new slot has the rows of the slot's start (IO50)", async () => {
  await db.run(tables("t"));
  const { snapshot } = await createSlot(await db.connections().openReplication("test"), "slot");
  await db.run("UPDATE t SET id = 2");
  expect((await read({}, null, "", snapshot)).map(summaryOf)).toEqual(["r t 1"]);
});

test("only published and included columns and rows are read, also by a user's statement (CP1)", async () => {
  await db.run(
    "CREATE TABLE t (id int PRIMARY KEY, secret text, note text NOT NULL)",
    "INSERT INTO t VALUES (1, 's', 'a'), (2, 's', 'b')",
    "CREATE PUBLICATION pub FOR TABLE t (id, note) WHERE (id < 2)",
  );
  const rows = async (...args: Parameters<typeof read>) => (await read(...args)).map((one) => eventOf(one).after);
  const select = (text: string) => ({
    "snapshot.select.statement.overrides": "public.t",
    "snapshot.select.statement.overrides.public.t": text,
  });
  expect(await rows({}, "pub")).toEqual([{ id: 1, note: "a" }]);
  expect(await rows(select("SELECT ';' AS note, id, secret FROM t; "), "pub")).toEqual([{ id: 1, note: ";" }]);
  expect(await rows(select("SELECT 5 AS id"))).toEqual([{ id: 5, secret: null, note: null }]);
  await expect(rows(select("SELECT note FROM t"))).rejects.toThrow("public.t.id");
  await expect(rows(READER)).rejects.toMatchObject({ code: "42501" });
  await db.run("GRANT SELECT (id, note) ON t TO reader");
  const listed = { "column.include.list": ".*note", "message.key.columns": "public.t:id" };
  expect(await rows({ ...READER, ...listed })).toEqual([{ note: "a" }, { note: "b" }]);
});

test.each(["DROP TABLE p", "TRUNCATE p1"])("%s after the snapshot's moment causes a retry", async (statement) => {
  await db.run(PARTITIONED);
  await expect(read({}, null, statement)).rejects.toBeInstanceOf(RetriableError);
});

test("a failure of the rows that are read ahead is thrown when they are due", async () => {
  await db.run(tables("t"), "INSERT INTO t VALUES (2), (3)");
  const settings = {
    "snapshot.fetch.size": "1",
    "snapshot.select.statement.overrides": "public.t",
    "snapshot.select.statement.overrides.public.t": "SELECT 6 / (3 - id) AS id FROM t",
  };
  const client = await db.open(settings);
  await beginSnapshot(client, null);
  const snapshot = readSnapshot(client, { ...contextOf(settings), publication: null, position });
  expect((await snapshot.next()).value).toMatchObject([{ sourceOffset: { snapshot: true } }]);
  // It follows the fetch, which fails while nothing waits for it.
  await expect(client.query("SELECT")).rejects.toMatchObject({ code: "25P02" });
  await expect(snapshot.next()).rejects.toMatchObject({ code: "22012" });
});

import type { ConnectValue, SinkRecord } from "@vitrine/connect/plugin";
import { describe, expect, test } from "vitest";
import {
  type RecordOptions,
  type Settings,
  type TestDatabase,
  bothDialects,
  event,
  fatalMessage,
  postgresDatabase,
  record,
  sinkTask,
  typed,
} from "../../../test/jdbc.ts";
import { usePostgres } from "../../../test/postgres-server.ts";
import { debeziumJdbcSink } from "./debezium-sink.ts";

const server = usePostgres();
const LONG = "t".repeat(63);

/** A task that starts, writes and ends without a commit. */
async function run(db: TestDatabase, records: readonly SinkRecord[], settings: Settings = {}): Promise<void> {
  const sink = await sinkTask(debeziumJdbcSink, db.url, settings);
  try {
    await sink.put(...records);
    expect(sink.reasons).toEqual([]);
  } finally {
    await sink.task.stop!();
  }
}

const at = (offset: number, more: RecordOptions = {}) => ({ topicId: "first", offset, sentMs: offset, ...more });
const ofType = (offset: number, label: string, v: ConnectValue) =>
  event("c", offset, { v }, at(offset, typed(`id=int32&v=${label}`)));

describe.each(bothDialects(server))("$dialect", ({ dialect, create }) => {
  const clashes = [
    ["s.Cs", "s.cs", "s_cs"],
    ["a.b_c", "a_b.c", "a_b_c"],
  ];
  if (dialect === "PostgreSQL") clashes.push([`${LONG}1`, `${LONG}2`, LONG]);

  test.each(clashes)("%s and %s share a table only if they are routed to it (IO43b)", async (one, other, table) => {
    const db = await create();
    const first = event("c", 1, { v: "first" }, at(0, { topic: one }));
    const second = event("c", 1, { v: "second" }, at(0, { topic: other }));
    for (const clashing of [second, event("d", 1, {}, at(0, { topic: other }))])
      expect(await fatalMessage(run(db, [first, clashing]))).toContain(`it has the rows of ${one}, and ${other}`);
    await run(db, [first, { ...second, topic: "renamed" }]);
    expect(await db.rows(`SELECT v FROM ${table} UNION ALL SELECT v FROM renamed`)).toEqual(["first", "second"]);
    await run(db, [first, { ...second, topic: one }]);
    await run(db, [first, second], { "collection.name.format": "merged" });
    expect(await db.rows(`SELECT v FROM ${table} UNION ALL SELECT v FROM merged`)).toEqual(["second", "second"]);
  });

  const retyped: [label: string, before: ConnectValue, after: string][] = [
    ["float64", 1.5, "5"],
    ["boolean", true, dialect === "SQLite" ? "1.0" : "no"],
  ];
  if (dialect === "PostgreSQL")
    retyped.push(
      ["int32", 7, "007"],
      ["ZonedTimestamp", "2024-03-15T00:00:00Z", "today"],
      ["Json", "{}", '{"z":1,  "a":1e2}'],
      ["Uuid", "a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11", "A0EEBC99-9C0B-4EF8-BB6D-6BB9BD380A11"],
      ["string[]", ["a"], "{a, b}"],
    );

  test.each(retyped)("%s that becomes text stops the task with a fix (IO49b)", async (label, before, after) => {
    const db = await create();
    const records = [ofType(0, label, before), ofType(1, "string", null), ofType(2, "string", after)];
    await run(db, records.slice(0, 2));
    await db.run(/run (.*) and restart/.exec(await fatalMessage(run(db, records.slice(2))))![1]!);
    await run(db, records);
    expect(await db.rows("SELECT v FROM t WHERE id = 2")).toEqual([after]);
  });

  const keyed = (key: Record<string, ConnectValue>, after: Record<string, ConnectValue>, options: RecordOptions) =>
    record(key, { op: "c", after, source: {}, ts_ms: options.sentMs! }, options);
  const earlier = [0, 1].map((n) => event("c", n, { code: `old${n}` }, at(n, { partition: n })));
  const later = (key: string) => ["a", "b"].map((v, n) => keyed({ [key]: v }, { [key]: v }, at(2 + n)));

  test.each([
    ["another column", "code", [...earlier, ...later("code")]],
    ["a new column", "sku", [...earlier, ...later("sku")]],
    ["a partition that is behind", "code", [earlier[0]!, ...later("code"), earlier[1]!]],
    ["a partition that is ahead", "code", [...later("code"), earlier[1]!]],
  ])("a topic whose key changes can be written again: %s (IO49c)", async (_, key, records) => {
    const db = await create();
    expect(await fatalMessage(run(db, records))).toContain(`from (id) to (${key}); stop the connector, drop the table`);
    await db.run("DROP TABLE t");
    for (const _run of ["first", "after a crash"]) {
      await run(db, records);
      expect(await db.rows(`SELECT ${key} FROM t ORDER BY 1`)).toEqual(["a", "b"]);
    }
  });

  test.each(["kept", "rebuilt", "dropped"])(
    "a key that the settings change loses no row if its table is %s (IO49c)",
    async (state) => {
      const db = await create();
      const records = [0, 1].map((n) => event("c", n, { code: `c${n}` }, at(n)));
      const byCode = { "primary.key.mode": "record_value", "primary.key.fields": "code" };
      await run(db, records.slice(0, 1));
      await fatalMessage(run(db, records.slice(1), byCode));
      if (state !== "kept") await db.run("DROP TABLE t");
      if (state === "dropped") return expect(await fatalMessage(run(db, records))).toContain("records were skipped");
      await run(db, records, state === "rebuilt" ? byCode : {});
      await db.run("DROP TABLE t");
      await run(db, records);
      expect(await db.rows("SELECT id FROM t ORDER BY 1")).toEqual(["0", "1"]);
    },
  );
});

test("special values, and text for columns that the user has typed, are no change of type (IO49b)", async () => {
  const db = await postgresDatabase(server, "CREATE TYPE mood AS ENUM ('ok')");
  await run(db, [ofType(0, "Decimal:2", 1.5), ofType(1, "string", "NaN"), ofType(2, "Decimal:2", 2)]);
  await db.run("ALTER TABLE t ALTER v TYPE mood USING 'ok'");
  await run(db, [ofType(3, "string", "ok")]);
  await db.run("ALTER TABLE t ALTER v TYPE int USING 0");
  await run(db, [ofType(4, "string", "4")]);
  expect(await db.rows("SELECT sum(v) FROM t")).toEqual(["4"]);
});

test("source tables in one topic do not share a table by the start of their names (IO43b)", async () => {
  const records = [0, 1].map((offset) => event("c", 1, {}, at(offset, { table: `${LONG}${offset}` })));
  const settings = { "collection.name.format": "${source.table}" };
  expect(await fatalMessage(run(await postgresDatabase(server), records, settings))).toContain(`rows of ${LONG}0`);
});

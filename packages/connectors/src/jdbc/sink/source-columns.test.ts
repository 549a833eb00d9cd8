/** A copy of the CDC source's rows has their columns' types, whichever row comes first (IO43a). */
import type { ConnectValue, SchemaAndValue } from "@vitrine/connect/plugin";
import { describe, expect, test } from "vitest";
import { changeOf, contextOf, shapeOf } from "../../../test/cdc-samples.ts";
import { fatalMessage, postgresDatabase, record, sinkTask } from "../../../test/jdbc.ts";
import { usePostgres } from "../../../test/postgres-server.ts";
import { ChangeRecords } from "../../postgres/records/change-records.ts";
import { formsOf, sinkJson } from "../../value-forms.ts";
import { typeHeader } from "../type-headers.ts";
import { debeziumJdbcSink } from "./debezium-sink.ts";

const server = usePostgres();
const TABLE = { "table.name.format": "t" };
const FORMS = formsOf({ "decimal.format": null, "time.format": "ISO" });

/** The records that a sink gets for inserts of these rows. */
function inserts(columns: readonly string[], rows: readonly (readonly string[])[], hasSchemas: boolean) {
  const source = new ChangeRecords(shapeOf(columns), contextOf().context);
  const plain = (data: SchemaAndValue) => JSON.parse(sinkJson(data, FORMS)) as ConnectValue;
  return rows.map((after, offset) => {
    const { key, value, headers: own } = source.of(changeOf({ after }), {})[0]!;
    const types = hasSchemas ? [] : [typeHeader(key!.schema!, "key"), typeHeader(value.schema!, "value")];
    const headers = Object.fromEntries([...own!, ...types].flatMap((one) => (one ? [[one.key, one.value]] : [])));
    return hasSchemas
      ? record(key!.value, value.value, { offset, headers, schema: value.schema!, keySchema: key!.schema! })
      : record(plain(key!), plain(value), { offset, headers });
  });
}

describe.each([true, false])("with schemas: %s", (hasSchemas) => {
  test.each([
    ["numeric(10,2)", "numeric", "NaN", "-0.01"],
    ["numeric", "numeric", "Infinity", "1.5"],
    ["int4[]", "bigint[]", "{{1,2},{3,4}}", "{5,NULL}"],
    ["numeric[]", "numeric[]", "{NaN,1.50}", "{NULL}"],
    ["json", "json", '{"a":1, "a":2}', String.raw`"\u0000"`],
    ["json[]", "json[]", "{{1},{2}}", '{"[1,  2]"}'],
    ["jsonb", "jsonb", '{"a": 2}', "null"],
  ])("%s becomes %s if its first value is %s", async (type, created, ...values) => {
    const db = await postgresDatabase(server);
    const sink = await sinkTask(debeziumJdbcSink, db.url, TABLE);
    const rows = values.map((value, id) => [String(id), value]);
    await sink.put(...inserts(["id int4 NOT NULL", `v ${type}`], rows, hasSchemas));
    expect(await db.rows("SELECT pg_typeof(v), v FROM t ORDER BY id")).toEqual(values.map((v) => `${created}|${v}`));
  });

  test("a key that is first sent as text has its type", async () => {
    const db = await postgresDatabase(server);
    const sink = await sinkTask(debeziumJdbcSink, db.url, TABLE);
    await sink.put(...inserts(["id numeric(4,1) NOT NULL"], [["NaN"], ["1.5"]], hasSchemas));
    expect(await db.rows("SELECT pg_typeof(id), id FROM t ORDER BY id")).toEqual(["numeric|1.5", "numeric|NaN"]);
  });
});

test("if an existing JSONB column rejects a json value, the error has the statement that repairs it", async () => {
  const db = await postgresDatabase(server, "CREATE TABLE t (id int PRIMARY KEY, v jsonb)");
  const records = inserts(["id int4 NOT NULL", "v json"], [["1", String.raw`"\u0000"`]], false);
  const message = await fatalMessage((await sinkTask(debeziumJdbcSink, db.url, TABLE)).put(...records));
  await db.run(/ALTER TABLE .*::JSON\b/.exec(message)![0]);
  await (await sinkTask(debeziumJdbcSink, db.url, TABLE)).put(...records);
  expect(await db.rows("SELECT v FROM t")).toEqual([String.raw`"\u0000"`]);
});

describe("a source column that has become text (IO49a)", () => {
  test.each([
    ["int", "-7", "007"],
    ["numeric", "12.50", "1e2"],
    ["float8", "1e+20", "+5"],
    ["bool", "true", "no"],
    ["timestamptz", "2024-03-15 10:00:00+00", "today"],
    ["time", "10:00:00", "allballs"],
    ["interval", "1 day 02:00:00", "1 hour"],
    ["uuid", "a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11", "A0EEBC99-9C0B-4EF8-BB6D-6BB9BD380A11"],
    ["jsonb", String.raw`{"z": [1.10, null], "10": "\n", "é": {}}`, '{"a": 1, "a": 3}'],
    ["jsonb", "100", "1e2"],
    ["int[]", "{7,NULL}", "{7,007}"],
  ])("a %s column takes %s, and %s stops the task until it is altered", async (type, kept, changed) => {
    const db = await postgresDatabase(server, `CREATE TABLE t (id int PRIMARY KEY, v ${type})`);
    const columns = ["id int4 NOT NULL", type.endsWith("[]") ? "v text[]" : "v text"];
    const [first, second] = inserts(
      columns,
      [
        ["1", kept],
        ["2", changed],
      ],
      false,
    );
    const sink = await sinkTask(debeziumJdbcSink, db.url, TABLE);
    await sink.put(first!);
    await db.run(/run (.*) and restart/.exec(await fatalMessage(sink.put(second!)))![1]!);
    await (await sinkTask(debeziumJdbcSink, db.url, TABLE)).put(second!);
    expect(await db.rows("SELECT v FROM t ORDER BY id")).toEqual([kept, changed]);
  });
});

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

/** Plain JSON numbers with trailing zeros, from the converter to real tables (IO45). */
import type { SchemaAndValue } from "@vitrine/connect/plugin";
import { describe, expect, test } from "vitest";
import { jsonConverter } from "../../../../connect/src/converters/json.ts";
import { bothDialects, postgresDatabase, record, sinkTask, type TestDatabase } from "../../../test/jdbc.ts";
import { usePostgres } from "../../../test/postgres-server.ts";
import { debeziumJdbcSink } from "./debezium-sink.ts";
import { jdbcSink } from "./jdbc-sink.ts";

const server = usePostgres();

function recordsOf({ keepsZeros = false }, ...texts: string[]) {
  const converter = jsonConverter.create(new Map([["schemas.enable", "false"]]), "value", { keepsZeros });
  const valueOf = (text: string) => (converter.toConnect("t", Buffer.from(text)) as SchemaAndValue).value;
  return texts.map((text, offset) => record(null, valueOf(text), { offset }));
}

async function stored(db: TestDatabase, texts: string[], settings = {}): Promise<string[]> {
  const sink = await sinkTask(jdbcSink, db.url, settings);
  await sink.put(...recordsOf(jdbcSink, ...texts));
  expect(sink.reasons).toEqual([]);
  return db.rows("SELECT * FROM t");
}

test.each([
  ["numeric", "1.50", "1.50"],
  ["numeric", " 2.0 ", "2.0"],
  ["numeric", "1.50e1", "15.0"],
  ["numeric(4,1)", "1.50", "1.5"],
  ["numeric[]", "[1.50,2.0]", "{1.50,2.0}"],
  ["jsonb", '{"a":[1.50]}', '{"a": [1.50]}'],
  ["text", " -0.0000001", "-0.0000001"],
  ["bigint", "2.0", "2"],
  ["bigint[]", "[2.0]", "{2}"],
  ["float8", "1.50", "1.5"],
])("a %s column stores %j as %s", async (type, json, text) => {
  const db = await postgresDatabase(server, `CREATE TABLE t (v ${type})`);
  expect(await stored(db, [`{"v":${json}}`])).toEqual([text]);
});

test("a column that the sink creates has the scale too", async () => {
  const db = await postgresDatabase(server);
  const sink = await sinkTask(debeziumJdbcSink, db.url);
  await sink.put(...recordsOf(debeziumJdbcSink, '{"v":1.50}'));
  expect(await db.rows("SELECT v, scale(v) FROM t")).toEqual(["1.50|2"]);
});

describe.each(bothDialects(server))("$dialect", ({ create }) => {
  test("equal keys name one row, and its text column keeps the zeros", async () => {
    const db = await create("CREATE TABLE t (id text PRIMARY KEY, v text)");
    const settings = { "insert.mode": "upsert", "pk.mode": "record_value", "pk.fields": "id" };
    expect(await stored(db, ['{"id":1.5,"v":1}', '{"id":1.50,"v":2.50}'], settings)).toEqual(["1.5|2.50"]);
  });
});

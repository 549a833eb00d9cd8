/** The streams and tables that the planner's tests query. */
import type { Catalog, SourceDefinition } from "../catalog/definitions.ts";
import { parseStatement, splitScript } from "../language/parse.ts";
import type { Statement, StatementOf } from "../language/statement.ts";
import { defineSource } from "./define-source.ts";

export function parse<Kind extends Statement["kind"]>(sql: string): StatementOf<Kind> {
  return parseStatement(splitScript(sql)[0]!) as StatementOf<Kind>;
}

export const json = (topic: string, more = ""): string => `WITH (KAFKA_TOPIC='${topic}', VALUE_FORMAT='JSON'${more})`;
const TUMBLING = ", WINDOW_TYPE='tumbling', WINDOW_SIZE='1 minute'";
export const sources = new Map<string, SourceDefinition>(
  [
    `STREAM s (id INT KEY, u STRING, n INT, tags ARRAY<STRING>) ${json("s")}`,
    `STREAM p (id INT KEY, paid BIGINT) ${json("p")}`,
    `STREAM wide (id INT KEY, x INT) ${json("wide", ", KEY_FORMAT='JSON'")}`,
    `STREAM nested (a STRUCT<b INT, c STRING>, m MAP<STRING, INT>, ksql_col_0 INT, rowkey INT) ${json("nested")}`,
    `STREAM bare (v STRING, w INT) WITH (KAFKA_TOPIC='bare', KEY_FORMAT='NONE', VALUE_FORMAT='DELIMITED', VALUE_DELIMITER='TAB')`,
    `STREAM h (k STRING KEY, trace BYTES HEADER('t'), v INT) ${json("h")}`,
    `SOURCE STREAM ro (id INT KEY, paid BIGINT) ${json("ro")}`,
    `STREAM ws (id INT KEY, c INT) ${json("ws", TUMBLING)}`,
    `TABLE wt (id INT PRIMARY KEY, d INT) ${json("wt", TUMBLING)}`,
    `TABLE users (name STRING PRIMARY KEY, city INT) ${json("users")}`,
    `TABLE cities (id INT PRIMARY KEY, title STRING) ${json("cities")}`,
    `TABLE sizes (id INT PRIMARY KEY, area INT) ${json("wide-sizes")}`,
    `TABLE av (id INT PRIMARY KEY, y INT) WITH (KAFKA_TOPIC='av', FORMAT='AVRO')`,
    `TABLE pairs (a INT PRIMARY KEY, b INT PRIMARY KEY, v INT) ${json("pairs", ", KEY_FORMAT='JSON'")}`,
  ].map((sql) => {
    const { source } = defineSource(parse(`CREATE ${sql}`));
    return [source.name, source];
  }),
);
export const catalog: Catalog = {
  source: (name) => sources.get(name),
  sourceNames: () => sources.keys(),
  customType: () => undefined,
  partitionCount: (topic) => (topic.startsWith("wide") ? 6 : 2),
};

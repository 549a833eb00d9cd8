/** Runs `vitrine sql`, from its arguments to its output, through a gateway to a real SQL server. */
import { sharedCluster } from "@vitrine/kafka-client/engine";
import { expect, onTestFinished, test } from "vitest";
import { FEW_COORDINATORS, startBroker } from "../../../../../packages/connect/test/one-broker.ts";
import { createSqlServer } from "../../../../../packages/sql/src/rest/server.ts";
import { startService } from "../../../../../packages/sql/test/service-harness.ts";
import { commandRunner } from "../../../test/command-runner.ts";
import { defineSqlCommands } from "../../definitions/sql.ts";

const SETUP = `
CREATE STREAM sales (id STRING KEY, total DECIMAL(6, 2), tags MAP<STRING, ARRAY<INT>>, n BIGINT)
  WITH (KAFKA_TOPIC='sold', KEY_FORMAT='KAFKA', VALUE_FORMAT='JSON', PARTITIONS=2);
CREATE TABLE shops (id INT PRIMARY KEY, city STRING)
  WITH (KAFKA_TOPIC='stores', KEY_FORMAT='JSON', VALUE_FORMAT='DELIMITED', PARTITIONS=3);
INSERT INTO sales (id, total, n) VALUES ('a', 1.5, 9007199254740993), ('bb', 1234.25, NULL);`;

/** The trimmed cells of a table's rows, without its rule. */
const cellsOf = (lines: readonly string[]) =>
  lines.filter((line) => !/^[-+]+$/.test(line)).map((line) => line.split("|").map((cell) => cell.trim()));

test("statements print their results, share a session, and name the position of an error", async () => {
  const node = await startBroker(FEW_COORDINATORS);
  onTestFinished(() => node.stop());
  const { engine } = node;
  const { service } = startService(engine, "prompt");
  const onError = (error: unknown) => expect.fail(String(error));
  const server = await createSqlServer({ service, engine, registry: null, connect: null, access: {}, onError });
  onTestFinished(() => server.close());
  const ksql = await server.listen({ port: 0, host: "127.0.0.1" });
  const guard = { clusterId: engine.clusterId, token: null };
  const api = { cluster: sharedCluster(engine), role: "gateway", guard, services: () => ({ ksql }) } as const;
  const { run, close } = await commandRunner(defineSqlCommands, api, []);
  onTestFinished(close);
  const sql = async (input: string, options = "") => (await run(`sql -f INPUT ${options}`.trim(), { input })).lines;

  expect((await sql(SETUP)).at(-1)).toBe("Inserted 2 rows.");
  expect(cellsOf(await sql("SHOW STREAMS; SHOW TABLES; SHOW TOPICS;"))).toEqual([
    ["Stream", "Topic", "Key format", "Value format", "Windowed"],
    ["SALES", "sold", "KAFKA", "JSON", expect.anything()],
    ["Table", "Topic", "Key format", "Value format", "Windowed"],
    ["SHOPS", "stores", "JSON", "DELIMITED", "false"],
    ["Topic", "Partitions", "Replicas"],
    ["sold", "2", "1"],
    ["stores", "3", "1"],
  ]);
  expect(cellsOf(await sql("DESCRIBE sales;"))).toEqual([
    ["Name:  SALES"],
    ["Type:  STREAM"],
    ["Topic: sold"],
    ["Column", "Type"],
    ["ID", "STRING KEY"],
    ["TOTAL", "DECIMAL(6, 2)"],
    ["TAGS", "MAP<STRING, ARRAY<INTEGER>>"],
    ["N", "BIGINT"],
  ]);
  expect((await sql("DESCRIBE shops EXTENDED;")).join("\n")).toMatch(
    /Partitions: +3\nReplicas: +1\nKey format: +JSON\nValue format: +DELIMITED\n[^]*INTEGER PRIMARY KEY/,
  );

  const query = "SELECT id, total, n FROM sales ORDER BY id;";
  expect(await sql(query)).toEqual([
    "ID |   TOTAL |                N",
    "---+---------+-----------------",
    "a  |    1.50 | 9007199254740993",
    "bb | 1234.25 |             NULL",
  ]);
  expect(await sql(query, "--json")).toEqual([
    '{"ID":"a","TOTAL":1.50,"N":9007199254740993}',
    '{"ID":"bb","TOTAL":1234.25,"N":null}',
  ]);
  const withVariables =
    "DEFINE b = 'b'; SELECT total FROM sales WHERE id = '${a}${b}' EMIT CHANGES LIMIT 1; exit; wrong;";
  expect(await sql(withVariables, "--json --from earliest -d a=b")).toEqual(['{"TOTAL":1234.25}']);
  const properties = cellsOf(await sql("SET 'auto.offset.reset' = 'earliest'; SHOW PROPERTIES;"));
  expect(properties.filter(([, , origin]) => origin === "session")).toEqual([
    [expect.stringContaining("auto.offset.reset"), "earliest", "session"],
  ]);

  for (const [input, position, excerpt] of [
    [
      "\nSHOW TOPICS; SELECT nope FROM sales;",
      "2:21",
      `  2 | SHOW TOPICS; SELECT nope FROM sales;\n    | ${" ".repeat(20)}^`,
    ],
    ["\n\n    SELECT id,\n nope FROM sales;", "4:2", "  4 |  nope FROM sales;\n    |  ^"],
  ] as const) {
    const { stderr } = await run("sql -f INPUT", { input, exitCode: 1 });
    expect(stderr).toContain(`input:${position}: `);
    expect(stderr).toContain(`\n${excerpt}\n`);
  }
});

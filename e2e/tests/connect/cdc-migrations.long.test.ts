/**
 * A table is migrated while it is copied with each converter and `errors.tolerance=all`. The test applies only the
 * fixes that the tasks name, and every copy must then equal the table.
 */
import { isDeepStrictEqual } from "node:util";
import type { ProblemList } from "@vitrine/api";
import { seededRandom } from "@vitrine/core";
import pg from "pg";
import { afterAll, beforeAll, expect, test } from "vitest";
import { COMPATIBLE, MigratedTable, RETYPING, REWRITING } from "../../references/comparisons/cdc/migrations.ts";
import { tableContents } from "../../references/comparisons/jdbc/table-contents.ts";
import { type RunningCluster, startCluster, waitFor } from "../../fixtures/cluster/cluster.ts";
import { ConnectClient } from "../../fixtures/connect/connect.ts";
import { withProgram } from "../../fixtures/connect/connector-servers.ts";
import { type OtherServer, startPostgres } from "../../fixtures/connect/other-servers.ts";
import { json } from "../../fixtures/cluster/topics.ts";

const SEED = Number(process.env["VITRINE_TEST_SEED"] ?? 1);
const CONVERTERS = ["Defaults", "Json", "Avro", "JsonSchema", "Protobuf"];

withProgram("postgres", (program) => {
  let server: OtherServer;
  let cluster: RunningCluster;
  let connect: ConnectClient;
  let client: pg.Client;

  beforeAll(async () => {
    server = await startPostgres(program);
    cluster = await startCluster({ args: ["--brokers", "1"] });
    connect = new ConnectClient(cluster.ready.connect);
    client = new pg.Client({ host: "127.0.0.1", port: server.port, user: "vitrine", database: "postgres" });
    await client.connect();
    await client.query("SET timezone = 'UTC'; CREATE SCHEMA shop");
  });

  afterAll(async () => {
    await client?.end();
    await cluster?.stop();
    await server?.[Symbol.asyncDispose]();
  });

  /** If the task has failed, applies the fix in its trace. `fixed` has the traces that were handled. */
  async function repair(connector: string, fixed: Set<string>): Promise<void> {
    const { body } = await connect.request("GET", `/connectors/${connector}/tasks/0/status`);
    const { state, trace: stack = "" } = body as { state?: string; trace?: string };
    const trace = stack.split("\n    at ")[0]!;
    if (state !== "FAILED" || fixed.has(trace)) return;
    fixed.add(trace);
    const [, statement] = /run (ALTER TABLE .*) and restart/.exec(trace) ?? [];
    const [, path, config] = /send PUT (\S+) (\S+) to the registry/.exec(trace) ?? [];
    if (statement !== undefined) await client.query(statement);
    else if (config === undefined) return;
    else await fetch(cluster.ready.schema_registry.replace(/\/$/, "") + path, json("PUT", JSON.parse(config)));
    await connect.request("POST", `/connectors/${connector}/tasks/0/restart`);
  }

  test.each(CONVERTERS)(
    `%s: the copy follows migrations (seed ${SEED}) (IO49 IO100 IO103 CP8 CP14 CP21)`,
    async (format) => {
      const name = format.toLowerCase();
      const [source, sink] = [`from-${name}`, `to-${name}`];
      const table = new MigratedTable(`shop.${name}`, seededRandom(SEED + CONVERTERS.indexOf(format)));
      const fixed = new Set<string>();
      const run = async (statements: readonly string[]) => {
        for (const statement of statements) await client.query(statement);
      };
      const untilEqual = async () => {
        const copy = { kind: "created", schema: "public" } as const;
        const expected = await tableContents(client, name, copy, false);
        let actual: unknown;
        const isEqual = async () => {
          for (const connector of [source, sink]) await repair(connector, fixed);
          actual = await tableContents(client, name, copy, true).catch(String);
          return isDeepStrictEqual(actual, expected);
        };
        await waitFor(isEqual, { what: "an equal copy", everyMs: 200, timeoutMs: 120_000 }).catch(
          async (error: Error) => {
            const tasks = await connect.request("GET", "/connectors?expand=progress&expand=status");
            const offsets = await connect.request("GET", `/connectors/${source}/offsets`);
            expect(actual, `${error.message} ${JSON.stringify([tasks, offsets])}`).toEqual(expected);
          },
        );
      };
      const common = {
        "errors.tolerance": "all",
        ...(format !== "Defaults" && {
          "key.converter": `${format}Converter`,
          "value.converter": `${format}Converter`,
        }),
      };
      const capture = {
        ...common,
        "connector.class": "PostgresConnector",
        "database.hostname": "127.0.0.1",
        "database.port": String(server.port),
        "database.user": "vitrine",
        "database.dbname": "postgres",
        "topic.prefix": name,
        "table.include.list": `shop.${name}`,
        "table.poll.interval.ms": "100",
      };
      const listed = async () => {
        const { problems } = (await (await cluster.fetch("/cluster/problems")).json()) as ProblemList;
        const own = problems.filter(
          ({ kind, resource }) => kind === "connector-needs-action" && resource.name === source,
        );
        return own.flatMap(({ evidence }) => evidence).join("\n");
      };
      await run(table.create());
      await connect.create(source, capture);
      await connect.create(sink, {
        ...common,
        "connector.class": "JdbcSink",
        "connection.url": `postgresql://127.0.0.1:${server.port}/postgres?user=vitrine`,
        topics: `${name}.shop.${name}`,
        "table.name.format": name,
        "insert.mode": "upsert",
        "pk.mode": "record_key",
        "delete.enabled": "true",
        "auto.create": "true",
        "auto.evolve": "true",
      });
      await untilEqual();

      await run(table.migrate(COMPATIBLE));
      await untilEqual();
      expect([...fixed]).toEqual([]);
      const types = `SELECT udt_name FROM information_schema.columns WHERE table_schema = $1 AND table_name = $2
                      AND column_name NOT IN ('id', 'amount', 'code', 'note', 'weight') ORDER BY column_name`;
      const typesIn = async (schema: string) => (await client.query<object>(types, [schema, name])).rows;
      expect(await typesIn("public")).toEqual(await typesIn("shop"));

      // A key that was rewritten may have other values, so the source truncates the copy.
      await run(table.migrate(RETYPING));
      await untilEqual();
      await run(table.migrate(REWRITING));
      await untilEqual();
      expect(await listed()).toBe("");
      for (const connector of [source, sink]) await connect.request("DELETE", `/connectors/${connector}`);
    },
  );
});

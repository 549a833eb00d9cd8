/** The manual's configurations in the built product: Connect's own threads load each connector, and the library that it needs, as users have them. */
import { execFileSync } from "node:child_process";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import connectors from "@vitrine/connectors";
import { documentedConfigurations } from "@vitrine/connectors/documented";
import SqliteFile from "better-sqlite3";
import pg from "pg";
import { afterAll, beforeAll, expect, test } from "vitest";
import { type RunningCluster, startCluster, waitFor } from "../fixtures/cluster.ts";
import { ConnectClient } from "../fixtures/connect.ts";
import { type OtherServer, findProgram, startMosquitto, startPostgres, startRedis } from "../fixtures/other-servers.ts";
import { reportSkipped } from "../fixtures/prerequisite.ts";
import { ROOT } from "../run-command.ts";

const files = mkdtempSync(join(tmpdir(), "vitrine-built-"));
let cluster: RunningCluster;
let connect: ConnectClient;
const servers = new Map<string, OtherServer>();
const puts: string[] = [];
/** Stands for an API, and for a store that takes every object. */
const web = createServer((request, response) => {
  request.resume().on("end", () => {
    if (request.method !== "GET") puts.push(`${request.method} ${request.url}`);
    response.end('{"data":[{"id":1,"updated_at":1}]}');
  });
});

const serverPrograms = Object.entries({
  postgres: startPostgres,
  "redis-server": startRedis,
  mosquitto: startMosquitto,
}).map(([name, start]) => ({ name, start, program: findProgram(name) }));
for (const { name, program } of serverPrograms)
  if (!program.ok) reportSkipped(`connectors for ${name}`, program.reason);

beforeAll(async () => {
  await new Promise<void>((resolve) => web.listen(0, "127.0.0.1", resolve));
  cluster = await startCluster({ args: ["--brokers", "1"] });
  connect = new ConnectClient(cluster.ready.connect);
  for (const { name, start, program } of serverPrograms) if (program.ok) servers.set(name, await start(program.path));
});

afterAll(async () => {
  await cluster?.stop();
  for (const server of servers.values()) await server[Symbol.asyncDispose]();
  web.close();
  rmSync(files, { recursive: true, force: true });
});

const STRING_KEYS = { "key.converter": "org.apache.kafka.connect.storage.StringConverter" };
const JSON_VALUES = {
  ...STRING_KEYS,
  "value.converter": "org.apache.kafka.connect.json.JsonConverter",
  "value.converter.schemas.enable": "false",
};

/** What stands in the manual for a place that every reader has to name. Sinks feed the sources of the same server. */
function places(): Readonly<Record<string, string>> {
  const port = (name: string) => String(servers.get(name)?.port ?? 1);
  const url = `http://127.0.0.1:${(web.address() as AddressInfo).port}`;
  return {
    file: join(files, "out.ndjson"),
    "input.path": files,
    "input.file.pattern": ".*\\.ndjson",
    "http.url": `${url}/hook`,
    "http.request.url": `${url}/api`,
    "store.url": url,
    "flush.size": "1",
    "connection.url": `postgresql://vitrine@127.0.0.1:${port("postgres")}/postgres`,
    "pk.fields": "id",
    "database.port": port("postgres"),
    "database.user": "vitrine",
    "database.dbname": "postgres",
    "redis.uri": `redis://127.0.0.1:${port("redis-server")}`,
    "redis.command": "XADD",
    "redis.stream.name": "orders",
    "mqtt.server.uri": `mqtt://127.0.0.1:${port("mosquitto")}`,
    "mqtt.topics": "devices/+/commands",
    // The mirror copies the cluster that it runs in, which for a while is another.
    "source.cluster.bootstrap.servers": cluster.ready.brokers[0]!.kafka,
    "target.cluster.bootstrap.servers": cluster.ready.brokers[0]!.kafka,
    "emit.checkpoints.interval.seconds": "1",
    "max.interval": "500",
  };
}

interface Wanted {
  readonly name: string;
  readonly isSink: boolean;
  readonly config: Readonly<Record<string, string>>;
}

const NEEDS: ReadonlyMap<string, string> = new Map([
  ["JdbcSink", "postgres"],
  ["DebeziumJdbcSink", "postgres"],
  ["JdbcSource", "postgres"],
  ["PostgresConnector", "postgres"],
  ["RedisSink", "redis-server"],
  ["RedisStreamSource", "redis-server"],
  ["MqttSink", "mosquitto"],
  ["MqttSource", "mosquitto"],
]);

test("every configuration of the manual carries records", async () => {
  const own = places();
  const configurations = documentedConfigurations().map((configuration, i): Wanted => {
    const changed = Object.entries(configuration).map(([name, value]) => [name, own[name] ?? value] as const);
    const isSink = connectors.some(({ name, type }) => name === configuration["connector.class"] && type === "sink");
    const topic = { ...("topic" in configuration && { topic: `lines-${i}` }), ...(isSink && { topics: "orders" }) };
    // The groups here are those of sinks, which a mirror leaves out as a rule.
    const groups = "sync.group.offsets.enabled" in configuration ? { "groups.exclude": "none" } : {};
    const converters = "value.converter" in configuration ? STRING_KEYS : JSON_VALUES;
    const config = { ...converters, ...Object.fromEntries(changed), ...topic, ...groups };
    return { name: `c${i}-${configuration["connector.class"]}`, isSink, config };
  });
  const running = configurations.filter(({ config }) => {
    const needed = NEEDS.get(config["connector.class"]!);
    return needed === undefined || servers.has(needed);
  });
  const written = async (name: string) => {
    const { body } = await connect.ask("GET", "/connectors?expand=progress");
    const tasks = (body as Record<string, { progress: { written?: number }[] }>)[name]?.progress ?? [];
    return tasks.reduce((sum, task) => sum + (task.written ?? 0), 0);
  };
  // What feeds others comes first: a replication has nothing to tell of a table that is not there.
  const [datagen] = running.filter(({ config }) => config["connector.class"] === "DatagenConnector");
  const others = running.filter((one) => one !== datagen);
  for (const { name, config } of [
    datagen!,
    ...others.filter((one) => one.isSink),
    ...others.filter((one) => !one.isSink),
  ]) {
    await connect.create(name, config);
    await waitFor(async () => (await written(name)) > 0, {
      what: () => `${name} to write`,
      timeoutMs: 60_000,
      everyMs: 100,
    }).catch(async (error: unknown) => {
      const { body } = await connect.ask("GET", `/connectors/${name}/status`);
      throw new Error(`${String(error)}; ${JSON.stringify(body).slice(0, 2000)}`);
    });
  }
  expect(puts.some((put) => put.startsWith("POST /hook"))).toBe(true);
  expect(puts.some((put) => put.includes("parquet"))).toBe(true);
});

test("search-table.sh makes a table that follows one of PostgreSQL", async (context) => {
  const postgres = servers.get("postgres");
  if (postgres === undefined) return context.skip("there is no PostgreSQL");
  const client = new pg.Client({ connectionString: `postgresql://vitrine@127.0.0.1:${postgres.port}/postgres` });
  await client.connect();
  await client.query("CREATE TABLE products (id int PRIMARY KEY, name text)");
  await client.query("INSERT INTO products VALUES (1, 'desk lamp'), (2, 'chair')");
  const file = join(files, "products.db");
  const place = { PGPORT: String(postgres.port), PGDATABASE: "postgres", PGUSER: "vitrine" };
  execFileSync("sh", [join(ROOT, "apps/examples/search-table.sh"), "products", file], {
    env: { ...process.env, ...place, B: cluster.url },
    stdio: "ignore",
  });
  const lamps = () =>
    new SqliteFile(file, { readonly: true })
      .prepare("SELECT name FROM products WHERE name LIKE '%lamp%' ORDER BY id")
      .pluck()
      .all()
      .join();
  await waitFor(() => lamps() === "desk lamp", { what: "the rows that were there", timeoutMs: 60_000 });
  await client.query("DELETE FROM products WHERE id = 1; UPDATE products SET name = 'floor lamp' WHERE id = 2");
  await client.end();
  await waitFor(() => lamps() === "floor lamp", { what: "the changes", timeoutMs: 60_000 });
});

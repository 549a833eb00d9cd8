/** Jobs that run in the background: connectors and a persistent query. They are timed from their creation. */
import { statSync } from "node:fs";
import { join } from "node:path";
import { ConnectClient } from "../../fixtures/connect/connect.ts";
import { runSql } from "../../fixtures/http/sql-client.ts";
import { type Comparison, type Job, prints, recordCount, type Timed, writes } from "./job.ts";
import { ORDERS, ORDERS_TABLE, untilDone, type Workbench } from "./workbench.ts";

const STRING_CONVERTER = "org.apache.kafka.connect.storage.StringConverter";
/** Enough to include the last order of every partition, which is cheaper to look for than to count all rows. */
const LAST_ORDERS = 60;

async function runConnector(
  bench: Workbench,
  timed: Timed,
  config: Readonly<Record<string, string>>,
  isDone: () => boolean | Promise<boolean>,
): Promise<void> {
  const connect = new ConnectClient(new URL("/services/connect", bench.cluster.url).href);
  const name = bench.newName();
  await timed(async () => {
    await connect.create(name, config);
    await untilDone(`the ${config["connector.class"]} to finish`, isDone);
  });
  await connect.request("DELETE", `/connectors/${name}`);
}

async function rowCount({ database }: Workbench, rows: string): Promise<number> {
  return (await database.query<{ count: number }>(`SELECT count(*)::int FROM ${rows}`)).rows[0]!.count;
}

const fileSink: Job = async (bench, timed) => {
  const name = bench.newName();
  const file = join(bench.dir, name);
  const config = { "connector.class": "FileStreamSink", topics: ORDERS, file, "value.converter": STRING_CONVERTER };
  const { size } = statSync(join(bench.dir, "orders.ndjson"));
  await runConnector(bench, timed, config, () => statSync(file).size >= size);
  return bench.shell(`wc -l < ${name}; rm ${name}`);
};

const jdbcSink: Job = async (bench, timed) => {
  const table = await bench.newTable();
  const config = {
    "connector.class": "JdbcSink",
    topics: ORDERS,
    "connection.url": `postgresql://vitrine@127.0.0.1:${bench.database.port}/postgres`,
    "table.name.format": table,
    "insert.mode": "upsert",
    "pk.mode": "record_value",
    "pk.fields": "id",
    "key.converter": STRING_CONVERTER,
    "value.converter": "org.apache.kafka.connect.json.JsonConverter",
    "value.converter.schemas.enable": "false",
  };
  const last = `${table} WHERE id >= ${bench.orders.length - LAST_ORDERS}`;
  await runConnector(bench, timed, config, async () => (await rowCount(bench, last)) === LAST_ORDERS);
  return rowCount(bench, table);
};

const copyIntoPostgres: Job = async (bench, timed) => {
  const table = await bench.newTable();
  const statements = [
    "CREATE TEMP TABLE staged (j json)",
    "COPY staged FROM STDIN",
    `INSERT INTO ${table} SELECT r.* FROM staged, json_populate_record(NULL::${table}, j) r`,
  ];
  await timed(() => bench.shell(`read_topic ${ORDERS} | psql ${statements.map((one) => `-c '${one}'`).join(" ")}`));
  return rowCount(bench, table);
};

const cdcSnapshot: Job = async (bench, timed) => {
  const prefix = bench.newName();
  const topic = await bench.newTopic(`${prefix}.public.${ORDERS_TABLE}`);
  const config = {
    "connector.class": "PostgresConnector",
    "database.hostname": "127.0.0.1",
    "database.port": String(bench.database.port),
    "database.user": "vitrine",
    "database.dbname": "postgres",
    "topic.prefix": prefix,
    "slot.name": prefix,
    "publication.name": prefix,
    "table.include.list": `public.${ORDERS_TABLE}`,
  };
  // Transaction markers have offsets too, so the end offsets do not tell whether every row has arrived. The snapshot
  // reads the rows in the order of their insertion, so its last row is the last record of some partition.
  const lastRow = `"reference":"${bench.orders.at(-1)!.reference}"`;
  await runConnector(bench, timed, config, async () =>
    (await (await bench.cluster.fetch(`/topics/${topic}/records?offset=-5`)).text()).includes(lastRow),
  );
  return recordCount(bench, topic);
};

const persistentQuery: Job = async (bench, timed) => {
  const [stream, table] = [bench.newName(), bench.newName()];
  const sql = (script: string) => runSql(bench.cluster, script);
  await sql(`CREATE STREAM ${stream} (status STRING) WITH (KAFKA_TOPIC = '${ORDERS}', VALUE_FORMAT = 'JSON')`);
  const counted = async () => (await sql(`SELECT n FROM ${table}`)).reduce((sum, row) => sum + Number(row["N"]), 0);
  await timed(async () => {
    await sql(`CREATE TABLE ${table} AS SELECT status, COUNT(*) AS n FROM ${stream} GROUP BY status`);
    await untilDone("the query to catch up", async () => (await counted()) >= bench.orders.length);
  });
  const count = await counted();
  await sql(`DROP TABLE ${table} DELETE TOPIC; DROP STREAM ${stream}`);
  return count;
};

/** Computes the same counts once, and writes them to a topic. It could not continue with later records. */
const countsByDuckDb: Job = async (bench, timed) => {
  const topic = await bench.newTopic();
  await timed(async () => {
    await bench.shell(`read_topic ${ORDERS} > copy.ndjson`);
    await bench.duckdb("COPY (SELECT status, count(*) FROM 'copy.ndjson' GROUP BY status) TO 'n.csv' (HEADER false)");
    await bench.shell(`write_topic ${topic} -K , -l n.csv`);
  });
  return bench.shell(`read_topic ${topic} | awk '{ sum += $1 } END { print sum }'`);
};

export const SERVICE_COMPARISONS: readonly Comparison[] = [
  {
    name: "file-sink",
    title: "File sink",
    job: fileSink,
    baselineTitle: "kcat",
    baseline: prints(`read_topic ${ORDERS} | tee copy.ndjson`),
  },
  { name: "jdbc-sink", title: "JDBC sink", job: jdbcSink, baselineTitle: "kcat and COPY", baseline: copyIntoPostgres },
  {
    name: "cdc-snapshot",
    title: "CDC snapshot",
    job: cdcSnapshot,
    baselineTitle: "COPY and kcat",
    baseline: writes((bench, topic) =>
      bench.shell(`psql -c 'COPY (SELECT row_to_json(t) FROM ${ORDERS_TABLE} t) TO STDOUT' | write_topic ${topic}`),
    ),
  },
  {
    name: "persistent-query",
    title: "A new persistent query catches up",
    job: persistentQuery,
    baselineTitle: "kcat and DuckDB",
    baseline: countsByDuckDb,
  },
];

/** The cluster, the database, the files and the tools that the jobs of the `interfaces` benchmark share. */
import { mkdtempDisposableSync, realpathSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { createInterface } from "node:readline";
import pg from "pg";
import { type RunningCluster, startCluster, waitFor } from "../../fixtures/cluster/cluster.ts";
import { startProgram } from "../../fixtures/cluster/command-line.ts";
import { createTopic } from "../../fixtures/cluster/topics.ts";
import { vitrineEntry } from "../../fixtures/cluster/vitrine-entry.ts";
import { startPostgres } from "../../fixtures/connect/other-servers.ts";
import { FIELDS, type Order, writeOrders } from "./orders.ts";

/** The topic that jobs read. It has all orders, keyed by customer. */
export const ORDERS = "orders";
/** The PostgreSQL table with the same orders. */
export const ORDERS_TABLE = "source";

const PARTITIONS = 3;
const JOB_TIMEOUT_MS = 300_000;
const SERVER_POLL_MS = 50;

/** kcat's defaults would pause for a second whenever its queue is full, and wait at the end of each partition. */
const KCAT_READ_SETTINGS =
  "-X fetch.wait.max.ms=5 -X queued.min.messages=10000000 -X queued.max.messages.kbytes=1000000";

/** One process runs all statements, so that a baseline does not include the start of Python. */
const DUCKDB_LOOP = `
import sys, duckdb
for statement in sys.stdin:
    result = duckdb.sql(statement)
    print(0 if result is None else len(result.fetchall()), flush=True)`;

export interface Workbench extends AsyncDisposable {
  readonly cluster: RunningCluster;
  readonly dir: string;
  readonly orders: readonly Order[];
  readonly database: pg.Client;
  /** A name that no topic, table, file, group or connector has yet. */
  newName(): string;
  /** Creates a topic, which `deleteNewTopics` deletes. */
  newTopic(name?: string): Promise<string>;
  /** The same, with the records of `ORDERS`. */
  newOrdersTopic(): Promise<string>;
  deleteNewTopics(): Promise<void>;
  /** Creates an empty table for orders. */
  newTable(): Promise<string>;
  /**
   * Runs a script in `dir`, and returns its output as a number. Besides the usual programs, it can call `vitrine`,
   * `psql`, `read_topic TOPIC` and `write_topic TOPIC`. The last two are kcat, and take its other options.
   */
  shell(script: string): Promise<number>;
  /** Returns the number of rows. Paths are relative to `dir`. */
  duckdb(statement: string): Promise<number>;
}

export async function openWorkbench(count: number, programs: { postgres: string; python: string }): Promise<Workbench> {
  await using stack = new AsyncDisposableStack();
  const dir = stack.use(mkdtempDisposableSync(join(tmpdir(), "vitrine-interfaces-"))).path;
  const orders = writeOrders(dir, count);
  const cluster = stack.use(await startCluster({ args: ["--brokers", "1"] }));
  const { port } = stack.use(await startPostgres(programs.postgres));
  const database = new pg.Client({ host: "127.0.0.1", port, user: "vitrine", database: "postgres" });
  await database.connect();
  stack.defer(() => database.end());
  const python = startProgram(programs.python, ["-c", DUCKDB_LOOP], { cwd: dir });
  stack.defer(() => void python.child.stdin.end());
  const rowCounts = createInterface(python.child.stdout)[Symbol.asyncIterator]();

  const env = {
    VITRINE_URL: cluster.url.replace(/\/$/, ""),
    BOOTSTRAP: cluster.bootstrapServers,
    NODE: process.execPath,
    ENTRY: await vitrineEntry(),
    DATA_DIR: cluster.dataDir,
    PSQL: join(dirname(realpathSync(programs.postgres)), "psql"),
  };
  const functions = `
    vitrine() { "$NODE" "$ENTRY" "$@"; }
    psql() { "$PSQL" -h 127.0.0.1 -p ${port} -U vitrine postgres -XAtq -v ON_ERROR_STOP=1 "$@"; }
    read_topic() { kcat -C -b "$BOOTSTRAP" -e -q ${KCAT_READ_SETTINGS} -t "$@"; }
    write_topic() { kcat -P -b "$BOOTSTRAP" -X partitioner=murmur2_random -t "$@"; }`;
  const shell = async (script: string) => {
    const started = startProgram("bash", ["-e", "-o", "pipefail", "-c", `${functions}\n${script}`], { cwd: dir, env });
    started.child.stdin.end();
    const { code, stdout, stderr } = await started.finished;
    if (code !== 0) throw new Error(`${script} exited with ${code}: ${stderr}`);
    return Number(stdout);
  };

  let nameCount = 0;
  const newName = () => `n${(nameCount += 1)}`;
  const newTopics: string[] = [];
  const newTopic = async (name = newName()) => {
    await createTopic(cluster, name, { partitions: PARTITIONS });
    newTopics.push(name);
    return name;
  };
  const fill = (topic: string) => shell(`write_topic ${topic} -K '\\t' -l keyed.tsv`).then(() => topic);
  const newTable = async (name = newName()) => {
    await database.query(`CREATE TABLE ${name} (${FIELDS.map((field) => `${field.name} ${field.sql}`).join()})`);
    return name;
  };
  await createTopic(cluster, ORDERS, { partitions: PARTITIONS });
  await fill(ORDERS);
  await shell(`psql -c '\\copy ${await newTable(ORDERS_TABLE)} FROM orders.csv CSV HEADER'`);

  const opened = stack.move();
  return {
    cluster,
    dir,
    orders,
    database,
    newName,
    newTopic,
    newOrdersTopic: () => newTopic().then(fill),
    async deleteNewTopics() {
      for (const topic of newTopics.splice(0)) await cluster.fetch(`/topics/${topic}`, { method: "DELETE" });
    },
    newTable,
    shell,
    async duckdb(statement) {
      python.child.stdin.write(`${statement}\n`);
      const line = await rowCounts.next();
      if (line.done) throw new Error(`DuckDB failed at ${statement}: ${(await python.finished).stderr}`);
      return Number(line.value);
    },
    [Symbol.asyncDispose]: () => opened.disposeAsync(),
  };
}

/** For work that a server does in the background. Frequent requests would slow it down. */
export async function untilDone(what: string, isDone: () => boolean | Promise<boolean>): Promise<void> {
  await waitFor(isDone, { what, timeoutMs: JOB_TIMEOUT_MS, everyMs: SERVER_POLL_MS });
}

/** For work in this process, whose progress is free to read. */
export async function untilDoneHere(what: string, isDone: () => boolean): Promise<void> {
  await waitFor(isDone, { what, timeoutMs: JOB_TIMEOUT_MS, everyMs: 1 });
}

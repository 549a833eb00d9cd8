/**
 * The life of a pipeline: PostgreSQL → CDC → a join → an aggregate → a JDBC sink and a page. After each step, a SELECT,
 * the sink and the page must equal PostgreSQL's own answer. Only a few steps may instead end with a result that says it
 * is wrong, and then its advice must make it right.
 *
 * `VITRINE_TEST_SEED` chooses the order of the steps and their data. `PIPELINE_STEPS=a,b` runs those steps instead.
 */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { randomBelow, seededRandom } from "@vitrine/core";
import { connect } from "@vitrine/live-client/browser";
import pg from "pg";
import { expect, test } from "vitest";
import { type RunningCluster, startCluster } from "../../fixtures/cluster/cluster.ts";
import { CdcDatabase } from "../../fixtures/connect/cdc-database.ts";
import { ConnectClient, killConnectWorker } from "../../fixtures/connect/connect.ts";
import { withProgram } from "../../fixtures/connect/connector-servers.ts";
import { type OtherServer, startPostgres } from "../../fixtures/connect/other-servers.ts";
import { jsonLines, post, runSql } from "../../fixtures/http/sql-client.ts";
import { childrenOf } from "../../fixtures/system/process-memory.ts";

const POLL = { timeout: 150_000, interval: 250 };
const DAY_MS = 86_400_000;
const CUSTOMERS = 12;
const seed = Number(process.env["VITRINE_TEST_SEED"] ?? 1);

/** Too large and too random for PostgreSQL to store in its row, so an update of another column does not send it. */
const notes = (prefix: string) =>
  `${prefix} || (SELECT string_agg(md5(random()::text || h), ' ') FROM generate_series(1, 200) h)`;

const SCHEMA = `
  CREATE TABLE customers (id int PRIMARY KEY, region text NOT NULL, notes text);
  CREATE TABLE orders (id int PRIMARY KEY, customer_id int, total numeric(10, 2) NOT NULL, placed timestamp NOT NULL);
  INSERT INTO customers SELECT g, 'r' || g % 4, ${notes("CASE WHEN g % 3 = 0 THEN 'vip ' ELSE 'new ' END")}
    FROM generate_series(1, ${CUSTOMERS}) g`;

/** What the two queries compute. The same text is valid in PostgreSQL. */
interface Definition {
  readonly leastTotal: number;
  /** Further columns of the join, and further aggregates, by name. */
  readonly columns: readonly string[];
  readonly aggregates: readonly string[];
}

const joinOf = ({ leastTotal, columns }: Definition) => `
  SELECT o.id AS id, c.region AS region, o.total AS total, CASE WHEN c.notes LIKE 'vip%' THEN 1 ELSE 0 END AS is_vip
    ${columns.map((column) => `, ${column}`).join("")}
  FROM orders o JOIN customers c ON o.customer_id = c.id
  WHERE o.total >= ${leastTotal} AND o.placed >= TIMESTAMP '2026-03-05 00:00:00'`;

const totalsOf = ({ aggregates }: Definition) => `
  SELECT region, COUNT(*) AS n, SUM(total) AS total, SUM(is_vip) AS vips${aggregates.map((one) => `, ${one}`).join("")}
  FROM sales GROUP BY region`;

/** Rows as sorted text, whatever the case of their names and the types of their numbers. */
function textOf(rows: readonly object[]): string[] {
  const cell = ([name, value]: [string, unknown]) =>
    `${name.toLowerCase()}=${name.toLowerCase() === "region" || value === null ? String(value) : Number(value)}`;
  return rows.map((row) => Object.entries(row).map(cell).toSorted().join(" ")).toSorted();
}

class Pipeline implements AsyncDisposable {
  definition: Definition = { leastTotal: 5, columns: [], aggregates: [] };
  cluster!: RunningCluster;
  source!: pg.Client;
  readonly #random = seededRandom(seed);
  readonly #stack = new AsyncDisposableStack();
  readonly #dataDir = mkdtempSync(join(tmpdir(), "vitrine-pipeline-"));
  readonly #format: string;
  #target!: pg.Client;
  #sourceSettings: Record<string, string> = {};
  #page = { rows: [] as readonly object[], isCurrent: false, close: () => {} };
  #clockAheadMs = 0;
  #orders = 0;

  constructor(format: string) {
    this.#format = format;
    this.#stack.defer(() => rmSync(this.#dataDir, { recursive: true, force: true, maxRetries: 20, retryDelay: 100 }));
  }

  get connect(): ConnectClient {
    return new ConnectClient(this.cluster.ready.connect);
  }

  below(limit: number): number {
    return randomBelow(this.#random, limit);
  }

  async start(postgres: OtherServer): Promise<void> {
    const open = async (...statements: string[]) => {
      const { name } = await CdcDatabase.create(postgres, ...statements);
      const url = `postgresql://vitrine@127.0.0.1:${postgres.port}/${name}`;
      const client = this.#stack.adopt(new pg.Client(url), (opened) => opened.end());
      await client.connect();
      return { name, url, client };
    };
    const [source, target] = [await open(SCHEMA), await open()];
    [this.source, this.#target] = [source.client, target.client];
    await this.addOrders(60);
    await this.#startCluster();
    this.#stack.defer(() => (this.#page.close(), this.cluster.stop()));
    const avro = "io.confluent.connect.avro.AvroConverter";
    this.#sourceSettings = {
      "connector.class": "PostgresConnector",
      "database.hostname": "127.0.0.1",
      "database.port": String(postgres.port),
      "database.user": "vitrine",
      "database.dbname": source.name,
      "slot.name": source.name,
      "topic.prefix": "shop",
      "skipped.operations": "none",
      "topic.creation.default.partitions": "2",
      ...(this.#format === "Avro" && { "key.converter": avro, "value.converter": avro }),
    };
    await this.connect.create("shop", this.#sourceSettings);
    for (const table of ["customers", "orders"]) {
      expect((await this.cluster.fetch(`/topics/shop.public.${table}/contents?count=1&wait=120s`)).status).toBe(200);
      await this.sql(`CREATE TABLE ${table} WITH (KAFKA_TOPIC = 'shop.public.${table}', ENVELOPE = 'DEBEZIUM')`);
    }
    await this.sql(
      `CREATE TABLE sales AS ${joinOf(this.definition)}; CREATE TABLE totals AS ${totalsOf(this.definition)}`,
    );
    await this.connect.create("report", {
      "connector.class": "JdbcSink",
      topics: "TOTALS",
      "connection.url": target.url,
      "table.name.format": "totals",
      "insert.mode": "upsert",
      "pk.mode": "record_key",
      "pk.fields": "REGION",
      "key.converter": "org.apache.kafka.connect.json.JsonConverter",
      "key.converter.schemas.enable": "false",
      "auto.create": "true",
      "auto.evolve": "true",
      "delete.enabled": "true",
    });
    this.#openPage();
  }

  async patch(path: string, body: object): Promise<void> {
    const init = { method: "PATCH", headers: { "content-type": "application/json" }, body: JSON.stringify(body) };
    const response = await this.cluster.fetch(path, init);
    expect(response.status, await response.text()).toBe(200);
  }

  sql(script: string) {
    return runSql(this.cluster, script);
  }

  /** A few have no customer, an unknown one, or a date before the query's. */
  async addOrders(count: number): Promise<void> {
    const rows = Array.from({ length: count }, () => {
      const customer = this.below(10) === 0 ? "NULL" : 1 + this.below(CUSTOMERS + 1);
      return `(${++this.#orders}, ${customer}, ${this.below(10_000) / 100}, '2026-03-${1 + this.below(28)} 12:00')`;
    });
    await this.source.query(`INSERT INTO orders (id, customer_id, total, placed) VALUES ${rows.join()}`);
  }

  /** Every step ends with this, so that a pipeline that has stopped cannot stay equal by accident. */
  async changeRows(): Promise<void> {
    const some = () => `id % 7 = ${this.below(7)}`;
    await this.addOrders(10);
    await this.source.query(`
      UPDATE orders SET total = ${this.below(5_000) / 100} WHERE ${some()};
      UPDATE orders SET customer_id = ${1 + this.below(CUSTOMERS)} WHERE ${some()};
      DELETE FROM orders WHERE ${some()} AND id % 2 = 0;
      UPDATE customers SET region = 'r${this.below(6)}' WHERE ${some()}`);
  }

  async redefine(table: "sales" | "totals", change: Partial<Definition>): Promise<void> {
    this.definition = { ...this.definition, ...change };
    await this.sql(`REBUILD ${table} AS ${(table === "sales" ? joinOf : totalsOf)(this.definition)}`);
  }

  addAggregate(aggregate: string): Promise<void> {
    return this.redefine("totals", { aggregates: [...this.definition.aggregates, aggregate] });
  }

  kill(command: string): void {
    process.kill(childrenOf(this.cluster.ready.pid).find((child) => child.command.includes(command))!.pid, "SIGKILL");
  }

  /** Rows are deleted while the connector has no slot, so that no event ever says so. */
  async snapshotAgain(): Promise<void> {
    const { connect: api } = this;
    await api.request("PUT", "/connectors/shop/stop");
    await expect.poll(async () => (await api.request("DELETE", "/connectors/shop/offsets")).status, POLL).toBe(200);
    const drop =
      "SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots WHERE database = current_database()";
    await expect.poll(() => this.source.query(drop).then(() => true), POLL).toBe(true);
    await this.source.query("DELETE FROM orders WHERE id % 5 = 0");
    await api.request("PUT", "/connectors/shop/resume");
  }

  /** Returns once retention has deleted the first snapshot of the customers, which rarely change. */
  async passRetention(): Promise<void> {
    this.#page.close();
    await this.cluster.stop();
    this.#clockAheadMs += 8 * DAY_MS;
    await this.#startCluster();
    this.#openPage();
    const first = async () => {
      const { records } = await this.cluster.json<{ records?: { timestamp: number }[] }>(
        "/topics/shop.public.customers/contents",
      );
      return records?.filter(({ timestamp }) => timestamp < Date.now() + this.#clockAheadMs - DAY_MS).length;
    };
    await expect.poll(first, POLL).toBe(0);
    // PostgreSQL's clock has not moved, so the events of later steps would be deleted as soon as they are written.
    for (const table of ["customers", "orders"])
      await this.patch(`/topics/shop.public.${table}/config`, { "retention.ms": String(30 * DAY_MS) });
  }

  /** The three results, or what each says is wrong with it, beside PostgreSQL's answer. */
  async results() {
    const query = `WITH sales AS (${joinOf(this.definition)}) ${totalsOf(this.definition)}`;
    const expected = textOf((await this.source.query(query)).rows);
    const response = await post(this.cluster, "/sql", "SELECT * FROM totals");
    const doubts = response.headers.get("vitrine-upstream");
    const select = response.ok ? textOf(await Array.fromAsync(jsonLines(response))) : [await response.text()];
    const sink = await this.#target.query("SELECT * FROM totals").then(({ rows }) => textOf(rows), String);
    const { rows, isCurrent } = this.#page;
    return { expected, found: { select, sink, page: textOf(rows), doubts, isCurrent } };
  }

  /** An exact result must not claim to be doubtful either, or the claim would mean nothing. */
  async expectExact(step: string): Promise<void> {
    const { expected } = await this.results();
    const exact = { select: expected, sink: expected, page: expected, doubts: null, isCurrent: true };
    // A failure shows the notices too, which do not count otherwise.
    const observe = async () => {
      const { found } = await this.results();
      return found.doubts === null ? found : { ...found, doubts: await this.#notices() };
    };
    await expect.poll(observe, { ...POLL, message: `${step}, seed ${seed}` }).toEqual(exact);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#stack.disposeAsync();
  }

  async #notices(): Promise<string> {
    return (await post(this.cluster, "/sql?format=sse", "SELECT COUNT(*) FROM totals")).text();
  }

  async #startCluster(): Promise<void> {
    const shiftClock = `const now = Date.now; Date.now = () => now() + ${this.#clockAheadMs};`;
    const env = {
      NODE_OPTIONS: `--import=data:text/javascript,${encodeURIComponent(shiftClock)}`,
      VITRINE_SET_LOG_RETENTION_CHECK_INTERVAL_MS: "500",
      VITRINE_SET_LOG_CLEANER_BACKOFF_MS: "500",
    };
    this.cluster = await startCluster({ dataDir: this.#dataDir, args: ["--brokers", "3"], env });
  }

  /** The page stays open through every step, except that a restart gives the cluster new ports. */
  #openPage(): void {
    const client = connect(this.cluster.url);
    const page = (this.#page = {
      rows: [] as readonly object[],
      isCurrent: false as boolean,
      close: () => client.close(),
    });
    client.watchTable<object>("totals", (rows) => (page.rows = rows), { onCurrent: (is) => (page.isCurrent = is) });
  }
}

const STEPS: Readonly<Record<string, (pipeline: Pipeline) => Promise<unknown>>> = {
  "change keys": ({ source }) =>
    source.query("UPDATE orders SET id = -id WHERE id % 4 = 1 AND id > 0; UPDATE customers SET id = 13 WHERE id = 3"),
  "change a large value": ({ source }) =>
    source.query(`UPDATE customers SET notes = ${notes("'vip '")} WHERE id % 4 = 1`),
  "empty a region": ({ source }) =>
    source.query("UPDATE customers SET region = 'r9' WHERE region = (SELECT MIN(region) FROM customers)"),
  async truncate(pipeline) {
    await pipeline.source.query("TRUNCATE orders");
    await pipeline.addOrders(40);
  },
  async "add a column"(pipeline) {
    await pipeline.source.query("ALTER TABLE orders ADD COLUMN items int; UPDATE orders SET items = id % 5");
    await expect
      .poll(async () => (await post(pipeline.cluster, "/sql", "SELECT items FROM orders")).ok, POLL)
      .toBe(true);
    await pipeline.redefine("sales", { columns: ["COALESCE(o.items, 0) AS items"] });
    await pipeline.addAggregate("SUM(items) AS items");
  },
  "take a new snapshot": (pipeline) => pipeline.snapshotAgain(),
  "narrow the filter": (pipeline) => pipeline.redefine("sales", { leastTotal: 90 }).then(() => pipeline.addOrders(40)),
  "widen the filter": (pipeline) => pipeline.redefine("sales", { leastTotal: pipeline.below(20) }),
  "add an aggregate": (pipeline) => pipeline.addAggregate("SUM(total * is_vip) AS vip_total"),
  async "rebuild during changes and a kill"(pipeline) {
    await pipeline.sql("REBUILD sales");
    await pipeline.changeRows();
    pipeline.kill("sql-main");
  },
  async "kill the SQL server"(pipeline) {
    await pipeline.changeRows();
    pipeline.kill("sql-main");
  },
  async "kill the Connect worker"(pipeline) {
    await pipeline.changeRows();
    killConnectWorker(pipeline.cluster);
  },
  async "kill a broker"(pipeline) {
    await pipeline.changeRows();
    await pipeline.cluster.control("/brokers/2/kill");
    await pipeline.cluster.control("/brokers/2/restart");
  },
  "pass the retention": (pipeline) => pipeline.passRetention(),
  "add partitions": (pipeline) => pipeline.patch("/topics/shop.public.orders", { partitions: 3 }),
};

withProgram("postgres", (program) => {
  test.each(["JSON", "Avro"])("a pipeline in %s stays equal to its source", { timeout: 1_800_000 }, async (format) => {
    await using postgres = await startPostgres(program);
    await using pipeline = new Pipeline(format);
    await pipeline.start(postgres);
    await pipeline.expectExact("the start");
    const left = Object.keys(STEPS);
    const shuffled = Object.keys(STEPS).map(() => left.splice(pipeline.below(left.length), 1)[0]!);
    const done: string[] = [];
    for (const name of process.env["PIPELINE_STEPS"]?.split(",") ?? shuffled) {
      done.push(name);
      await STEPS[name]!(pipeline);
      await pipeline.changeRows();
      await pipeline.expectExact(done.join(", "));
    }
  });
});

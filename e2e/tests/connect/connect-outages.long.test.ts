/** Connectors lose and repeat no record when a worker, brokers or the database are down. */
import { appendFileSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { documentedConfigurations } from "@vitrine/connectors/documented";
import pg from "pg";
import { afterAll, beforeAll, expect, test } from "vitest";
import { CdcDatabase, nextChanges } from "../../fixtures/connect/cdc-database.ts";
import { type RunningCluster, startCluster, waitFor } from "../../fixtures/cluster/cluster.ts";
import { ConnectWorkerProcess } from "../../fixtures/connect/connect-worker.ts";
import { withProgram } from "../../fixtures/connect/connector-servers.ts";
import { freePorts } from "../../fixtures/system/free-ports.ts";
import { type OtherServer, startPostgres } from "../../fixtures/connect/other-servers.ts";
import { createTopic, describeTopic, produce } from "../../fixtures/cluster/topics.ts";
import { readAll } from "../../fixtures/workloads/write-load.ts";

/** Twice the session timeout of workers and sink consumers. The connectors' longest backoff is scaled to match. */
const OUTAGE_MS = 20_000;
const BACKOFF = { "errors.retry.delay.max.ms": String(OUTAGE_MS) };
/** Twice the worker's timeout for writes to its topics, which is not a setting. */
const CLUSTER_OUTAGE_MS = 60_000;
const BACK_MS = 120_000;
const EVERY_MS = 20;
const NO_DUPLICATES = { linesInTopic: 0, linesInFile: 0, changesInTopic: 0 };
const CHANGES = "shop.public.numbers";
const KEYS = { "key.converter": "Json", "key.converter.schemas.enable": "false" };

const directory = mkdtempSync(join(tmpdir(), "vitrine-outages-"));
const [inFile, outFile] = [join(directory, "in.log"), join(directory, "out.log")];

/** Writes consecutive numbers to a file and to a table. Inserts are retried while the database is down. */
class Numbers {
  readonly #address: string;
  lines = 0;
  rows = 0;
  #isStopped = false;
  readonly #writing: readonly Promise<void>[];

  constructor(address: string, { lines, rows }: { readonly lines: number; readonly rows: number }) {
    this.#address = address;
    [this.lines, this.rows] = [lines, rows];
    this.#writing = [this.#writeLines(), this.#writeRows()];
  }

  async end(): Promise<void> {
    this.#isStopped = true;
    await Promise.all(this.#writing);
  }

  async #writeLines(): Promise<void> {
    for (; !this.#isStopped; await pause(EVERY_MS)) appendFileSync(inFile, `${++this.lines}\n`);
  }

  async #writeRows(): Promise<void> {
    while (!this.#isStopped) {
      const client = new pg.Client({ connectionString: this.#address });
      client.on("error", () => undefined);
      try {
        await client.connect();
        for (; !this.#isStopped; await pause(EVERY_MS)) {
          // The response to the previous attempt may have been lost.
          await client.query("INSERT INTO numbers VALUES ($1) ON CONFLICT DO NOTHING", [this.rows + 1]);
          this.rows++;
        }
      } catch {
        await pause(200);
      } finally {
        await client.end().catch(() => undefined);
      }
    }
  }
}

withProgram("postgres", (program) => {
  let cluster: RunningCluster;
  let server: OtherServer;
  let workers: readonly ConnectWorkerProcess[] = [];
  let numbers: Numbers;
  const address = () => `postgresql://vitrine@127.0.0.1:${server.port}/postgres`;

  async function query<Row extends pg.QueryResultRow>(sql: string): Promise<Row[]> {
    const client = new pg.Client({ connectionString: address() });
    await client.connect();
    try {
      return (await client.query<Row>(sql)).rows;
    } finally {
      await client.end();
    }
  }

  const documented = (name: string) =>
    documentedConfigurations().find((configuration) => configuration["connector.class"] === name)!;

  beforeAll(async () => {
    [cluster, server] = await Promise.all([startCluster(), startPostgres(program)]);
    await query("CREATE TABLE numbers (number int PRIMARY KEY)");
    for (const topic of ["lines", CHANGES]) await createTopic(cluster, topic);
    const ports = await freePorts(2);
    workers = ports.map((port) => new ConnectWorkerProcess(cluster.bootstrapServers, port));
    await Promise.all(workers.map((worker) => worker.start()));
    const { client } = workers[0]!;
    const text = { ...BACKOFF, "value.converter": "String" };
    await client.create("lines", { ...text, "connector.class": "FileStreamSource", file: inFile, topic: "lines" });
    await client.create("file", { ...text, "connector.class": "FileStreamSink", file: outFile, topics: "lines" });
    await client.create("changes", {
      ...documented("PostgresConnector"),
      ...KEYS,
      ...BACKOFF,
      "database.port": String(server.port),
      "database.user": "vitrine",
      "database.dbname": "postgres",
      "table.include.list": "public\\.numbers",
    });
    await client.create("copies", {
      ...documented("JdbcSink"),
      ...KEYS,
      ...BACKOFF,
      topics: CHANGES,
      "connection.url": address(),
      "table.name.format": "copies",
      "pk.fields": "number",
    });
    numbers = new Numbers(address(), { lines: 0, rows: 0 });
    await waitFor(() => numbers.lines > 0 && numbers.rows > 0, { what: "the first numbers" });
    await settle();
  });

  afterAll(async () => {
    await numbers?.end();
    await Promise.all(workers.map((worker) => worker.end("SIGTERM")));
    await Promise.all([cluster?.stop(), server?.[Symbol.asyncDispose]()]);
    rmSync(directory, { recursive: true, force: true });
  });

  const lines = () => readFileSync(outFile, "utf8").trimEnd().split("\n").map(Number);
  /** The committed records. Offsets would also count transaction markers and aborted records. */
  async function countOf(topic: string): Promise<number> {
    const { partitions } = await describeTopic(cluster, topic);
    return (await Array.fromAsync(partitions.keys(), (partition) => readAll(cluster, topic, partition))).flat().length;
  }

  /** Waits until everything written has arrived, and counts the duplicates. */
  async function settle() {
    await numbers.end();
    const { lines: written, rows } = numbers;
    await waitFor(() => new Set(lines()).size === written, {
      what: () => `${written} lines; there are ${new Set(lines()).size}`,
      timeoutMs: BACK_MS,
      everyMs: 500,
    });
    const copies = async () => Number((await query<{ count: string }>("SELECT count(*) FROM copies"))[0]!.count);
    await waitFor(async () => (await copies()) === rows, {
      what: `${rows} rows in the copy`,
      timeoutMs: BACK_MS,
      everyMs: 500,
    });
    const duplicated = {
      linesInTopic: (await countOf("lines")) - written,
      linesInFile: lines().length - written,
      changesInTopic: (await countOf(CHANGES)) - rows,
    };
    numbers = new Numbers(address(), { lines: written, rows });
    return duplicated;
  }

  async function duplicatesOfOutage(begin: () => Promise<unknown>, end: () => Promise<unknown>, outageMs = OUTAGE_MS) {
    const before = await settle();
    const { lines: written, rows } = numbers;
    // Records must be in flight when the outage starts.
    await waitFor(() => numbers.lines > written + 100 && numbers.rows > rows + 100, { what: "numbers in flight" });
    await begin();
    await pause(outageMs);
    await end();
    const after = await settle();
    return {
      linesInTopic: after.linesInTopic - before.linesInTopic,
      linesInFile: after.linesInFile - before.linesInFile,
      changesInTopic: after.changesInTopic - before.changesInTopic,
    };
  }

  const kill = async (broker: number) => expect((await cluster.control(`/brokers/${broker}/kill`)).status).toBe(200);

  /** Resolves when the broker is in sync, so that the next one can be killed safely. */
  async function restart(broker: number): Promise<void> {
    // On a slow machine, the restart can outlast the request's timeout.
    await cluster.control(`/brokers/${broker}/restart`).catch(() => undefined);
    const isBack = async () =>
      (await Promise.all(["lines", CHANGES].map((topic) => describeTopic(cluster, topic)))).every(({ partitions }) =>
        partitions.every(({ isr }) => isr.includes(broker)),
      );
    await waitFor(isBack, { what: `broker ${broker} to be in sync`, timeoutMs: BACK_MS, everyMs: 200 });
  }

  test("IS1 IS5 a signal from a topic runs once, and the next task resumes it", { timeout: 300_000 }, async () => {
    const table = (name: string) => `CREATE TABLE ${name} (id int PRIMARY KEY); INSERT INTO ${name} VALUES (1), (2)`;
    const db = await CdcDatabase.create(server, table("a"), table("b"));
    const send = (key: string, name: string) => {
      const signal = { type: "execute-snapshot", data: { "data-collections": [`public.${name}`] } };
      return produce(cluster, "shop-signal", JSON.stringify(signal), `key=${key}`);
    };
    const settings = {
      "snapshot.mode": "no_data",
      "signal.enabled.channels": "kafka",
      "signal.kafka.bootstrap.servers": cluster.bootstrapServers,
      "incremental.snapshot.chunk.size": "1",
    };
    await createTopic(cluster, "shop-signal", { partitions: 2 });
    await send("other", "b");
    await send("shop", "a");
    const task = await db.start(settings);
    expect(await nextChanges(task, 1)).toEqual(["r a 1"]);
    await db.stop(task);
    await send("shop", "b");
    expect(await nextChanges(await db.start(settings, task.offsets), 3)).toEqual(["r a 2", "r b 1", "r b 2"]);
  });

  test("a database outage loses and duplicates nothing", { timeout: 300_000 }, async () => {
    const duplicated = await duplicatesOfOutage(
      () => server.end("SIGKILL"),
      () => server.start(),
    );
    expect(duplicated).toEqual(NO_DUPLICATES);
  });

  test("when a worker dies the other takes over, and nothing is duplicated", { timeout: 300_000 }, async () => {
    const { body } = await workers[0]!.client.request("GET", "/connectors/lines/status");
    const { worker_id: owner } = (body as { tasks: { worker_id: string }[] }).tasks[0]!;
    const victim = workers.find((worker) => worker.hasId(owner))!;
    const duplicated = await duplicatesOfOutage(
      () => victim.end("SIGKILL"),
      () => victim.start(),
    );
    expect(duplicated).toEqual(NO_DUPLICATES);
  });

  test("an outage of each broker in turn duplicates nothing", { timeout: 300_000 }, async () => {
    const ids = cluster.ready.brokers.map(({ id }) => id);
    const duplicated = await duplicatesOfOutage(
      () => kill(ids[0]!),
      async () => {
        await restart(ids[0]!);
        for (const id of ids.slice(1)) {
          await kill(id);
          await pause(OUTAGE_MS / ids.length);
          await restart(id);
        }
      },
    );
    expect(duplicated).toEqual(NO_DUPLICATES);
  });

  test("an outage of all brokers loses and duplicates nothing", { timeout: 300_000 }, async () => {
    const ids = cluster.ready.brokers.map(({ id }) => id);
    const duplicated = await duplicatesOfOutage(
      () => Promise.all(ids.map((id) => kill(id))),
      () => Promise.all(ids.map((id) => restart(id))),
      CLUSTER_OUTAGE_MS,
    );
    expect(duplicated).toEqual(NO_DUPLICATES);
  });
});

/** Polls tables or a query of SQLite or PostgreSQL, with the settings of Confluent's JDBC source. */
import { crc32 } from "node:zlib";
import type { SourceContext, SourceRecord, SourceTask, TaskConfig } from "@vitrine/connect/plugin";
import { defineSource } from "@vitrine/connect/plugin";
import { firstOf, pause } from "../../pause.ts";
import { parseConnectionUrl } from "../connection-url.ts";
import type { Database } from "../database.ts";
import { withoutStaleExactValues } from "../exact-values.ts";
import { type Connection, databaseError, openDatabase } from "../open-database.ts";
import { typeHeader } from "../type-headers.ts";
import { type PolledTable, queryTable, selectTables } from "./select-tables.ts";
import { SOURCE_SETTINGS, type SourceConfig, validateJdbcSource } from "./source-settings.ts";
import { type TableState, pollTable } from "./table-poll.ts";

interface Scheduled {
  readonly state: TableState;
  dueMs: number;
}

class JdbcSourceTask implements SourceTask {
  readonly #config: SourceConfig;
  readonly #connection: Connection;
  readonly #taskCount: number;
  #context: SourceContext | null = null;
  #database: Database | null = null;
  /** By label. */
  #tables = new Map<string, Scheduled>();
  #listingDueMs = 0;
  #problems: readonly string[] = [];
  #current: { readonly table: Scheduled; readonly batches: AsyncGenerator<SourceRecord[], void> } | null = null;
  /** A read that a pause interrupted; the next poll takes its result. */
  #reading: Promise<readonly SourceRecord[]> | null = null;

  constructor(config: SourceConfig, own: TaskConfig) {
    this.#config = config;
    this.#taskCount = Number(own["task.count"] ?? 1);
    const { "connection.url": url, "connection.user": user, "connection.password": password } = config;
    this.#connection = { address: parseConnectionUrl(url), user, password };
  }

  start(context: SourceContext): void {
    this.#context = context;
  }

  async poll(signal: AbortSignal): Promise<readonly SourceRecord[] | undefined> {
    if (this.#reading === null) {
      this.#reading = this.#read();
      this.#reading.catch(() => undefined);
    }
    const records = await firstOf([this.#reading], signal).catch((error: unknown) => {
      this.#reading = null;
      throw error;
    });
    if (records === null) return undefined;
    this.#reading = null;
    if (records.length > 0) return records;
    const dueMs = Math.min(this.#listingDueMs, this.#nextTable()?.dueMs ?? Infinity);
    await pause(dueMs - performance.now(), signal);
    return undefined;
  }

  async stop(): Promise<void> {
    const database = this.#database;
    this.#database = null;
    this.#current = null;
    await database?.close().catch(() => undefined);
  }

  async #read(): Promise<readonly SourceRecord[]> {
    const database = (this.#database ??= await openDatabase(this.#connection, "read"));
    try {
      // The task was stopped while it connected.
      this.#context!.signal.throwIfAborted();
      if (this.#current === null && performance.now() >= this.#listingDueMs) await this.#listTables(database);
      const table = this.#current?.table ?? this.#nextTable();
      if (table === undefined || table.dueMs > performance.now()) return [];
      const context = { database, config: this.#config, log: this.#context!.log };
      this.#current ??= { table, batches: pollTable(table.state, context) };
      const { done, value } = await this.#current.batches.next();
      this.#reportProblems();
      if (!done) return value;
      this.#current = null;
      table.dueMs = performance.now() + this.#config["poll.interval.ms"];
      return [];
    } catch (error) {
      const what = this.#current?.table.state.table.label ?? "the list of tables";
      await this.stop();
      throw databaseError(this.#connection.address, `failed to read ${what}`, error);
    }
  }

  #reportProblems(): void {
    const states = [...this.#tables.values()].map(({ state }) => state);
    const problems = states.flatMap(({ table, problem }) => (problem ? [`${table.label}: ${problem}`] : []));
    if (problems.join() !== this.#problems.join()) this.#context!.reportProblems(problems);
    this.#problems = problems;
  }

  #nextTable(): Scheduled | undefined {
    let next: Scheduled | undefined;
    for (const table of this.#tables.values()) if (next === undefined || table.dueMs < next.dueMs) next = table;
    return next;
  }

  async #listTables(database: Database): Promise<void> {
    const tables = this.#config.query === "" ? await this.#ownTables(database) : [queryTable(this.#config)];
    const added = tables.filter(({ label }) => !this.#tables.has(label));
    const offsets = added.length === 0 ? [] : await this.#context!.offsets(added.map(({ partition }) => partition));
    for (const [index, table] of added.entries()) {
      const state = { table, offset: offsets[index] ?? {}, inferred: new Map(), hasWarnedOfTruncation: false };
      this.#tables.set(table.label, { state, dueMs: 0 });
    }
    this.#tables = new Map(tables.map(({ label }) => [label, this.#tables.get(label)!]));
    this.#listingDueMs = performance.now() + this.#config["table.poll.interval.ms"];
  }

  /** Every task lists the tables and takes those whose names hash to it, so new tables need no rebalance. */
  async #ownTables(database: Database): Promise<readonly PolledTable[]> {
    const { address } = this.#connection;
    const name = address.dialect === "postgresql" ? address.database : "";
    const { tables, missing } = selectTables(await database.tables(), name, this.#config);
    const problem = missing.length > 0 ? `no table named ${missing.join(", ")} was found` : "no table was found";
    const hint = `${problem}; check the table lists, schema.pattern and table.types`;
    this.#context!.reportConnection(missing.length > 0 || tables.length === 0 ? hint : null);
    return tables.filter(({ label }) => crc32(label) % this.#taskCount === this.#context!.task);
  }
}

export const jdbcSource = defineSource({
  name: "JdbcSource",
  aliases: [
    "JdbcSourceConnector",
    "io.confluent.connect.jdbc.JdbcSourceConnector",
    "io.aiven.connect.jdbc.JdbcSourceConnector",
  ],
  version: "1.0",
  type: "source",
  doc: "Polls SQLite or PostgreSQL tables, or a query, for new and changed rows.",
  config: SOURCE_SETTINGS,
  validate: validateJdbcSource,
  schemaHeader: typeHeader,
  converterDefaults: { "timestamp.granularity": { "time.format": "NUMERIC" } },
  afterTransforms: withoutStaleExactValues,
  plan(config, maxTasks) {
    const count = config.query === "" ? Math.min(maxTasks, config["table.whitelist"].length || maxTasks) : 1;
    return Array.from({ length: count }, () => ({ "task.count": String(count) }));
  },
  task: (config, own) => new JdbcSourceTask(config, own),
});

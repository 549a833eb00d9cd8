/** Change data capture: every row that is there, then every change of one, from PostgreSQL's own log. */
import type { Position, SourceContext, SourceRecord, SourceTask } from "@vitrine/connect/plugin";
import { defineSource } from "@vitrine/connect/plugin";
import type { Client, ClientConfig } from "pg";
import { isPassingInPostgres } from "../jdbc/postgres-database.ts";
import { typeHeader } from "../jdbc/type-headers.ts";
import { RetriableError } from "../retriable-error.ts";
import { ChangeRecords } from "./change-records.ts";
import { ConfirmedProgress } from "./confirmed-progress.ts";
import { type SourceTable, ensurePublication, ensureSlot, listTables } from "./database-setup.ts";
import { Envelope } from "./envelope.ts";
import { lsnNumber } from "./lsn.ts";
import type { ChangePosition, ReplicationStream } from "./replication-stream.ts";
import { readSnapshot } from "./snapshot-reader.ts";
import { POSTGRES_SETTINGS, type PostgresSourceConfig, connectionOf, wantedTables } from "./settings.ts";
import { readTableShape } from "./table-shape.ts";

/** Of records that belong to a snapshot. */
const BEFORE_ALL: ChangePosition = { commitLsn: 0n, change: 0 };

class PostgresSourceTask implements SourceTask {
  readonly #config: PostgresSourceConfig;
  readonly #connection: ClientConfig;
  readonly #isWanted: (table: string) => boolean;
  #context: SourceContext | null = null;
  #client: Client | null = null;
  #stream: ReplicationStream | null = null;
  #snapshot: AsyncGenerator<SourceRecord[]> | null = null;
  #records: ChangeRecords | null = null;
  readonly #progress = new ConfirmedProgress();
  /** Last change of each batch that was given and is not written yet. */
  readonly #batches: ChangePosition[] = [];
  /** The last change that was given, or that an earlier task saw written; null: the tables have still to be read. */
  #position: ChangePosition | null = null;

  constructor(config: PostgresSourceConfig) {
    this.#config = config;
    this.#connection = connectionOf(config);
    this.#isWanted = wantedTables(config);
  }

  async start(context: SourceContext): Promise<void> {
    this.#context = context;
    const [kept = null] = await context.offsets([{ server: this.#config["topic.prefix"] }]);
    if (kept !== null && kept["snapshot"] !== true) this.#position = positionOf(kept);
  }

  async poll(signal: AbortSignal): Promise<readonly SourceRecord[]> {
    try {
      if (this.#position === null) {
        this.#snapshot ??= this.#readTables();
        const { value, done } = await this.#snapshot.next();
        if (!done) return this.#given(value);
        this.#snapshot = null;
        if (this.#position === null) throw new Error("the snapshot ended nowhere");
      }
      return this.#given(await this.#readChanges(signal));
    } catch (error) {
      await this.#disconnect();
      if (signal.aborted) return [];
      const told = `PostgreSQL at ${this.#place} cannot be read: ${(error as Error).message || String(error)}`;
      if (isPassingInPostgres(error) || isBusySlot(error)) throw new RetriableError(told);
      throw new Error(/wal_level/.test(told) ? `${told}; set wal_level=logical there, and start it again` : told, {
        cause: error,
      });
    }
  }

  /** One call for each batch, also where transforms have left out all of it. */
  written(): void {
    const position = this.#batches.shift();
    if (position !== undefined) this.#progress.written(position);
  }

  committed(): void {
    this.#progress.keep();
    this.#confirm();
  }

  async stop(): Promise<void> {
    await this.#disconnect();
  }

  #given(records: readonly SourceRecord[]): readonly SourceRecord[] {
    if (records.length === 0) return records;
    const last = this.#position ?? BEFORE_ALL;
    this.#batches.push(last);
    this.#progress.give(last);
    return records;
  }

  get #place(): string {
    return `${this.#config["database.hostname"]}:${this.#config["database.port"]}/${this.#config["database.dbname"]}`;
  }

  async #connected(): Promise<Client> {
    if (this.#client !== null) return this.#client;
    const { default: pg } = await import("pg");
    const client = new pg.Client(this.#connection);
    // Told by the next query.
    client.on("error", () => undefined);
    this.#client = client;
    await client.connect();
    return client;
  }

  /** Begins anew when it is broken off: its records say that they belong to a snapshot. */
  async *#readTables(): AsyncGenerator<SourceRecord[]> {
    const client = await this.#connected();
    const tables = await listTables(client, this.#isWanted);
    const { "publication.name": name, "publication.autocreate.mode": mode, "slot.name": slot } = this.#config;
    await ensurePublication(client, { name, mode }, tables);
    const start = await ensureSlot(client, this.#connection, slot);
    const end: ChangePosition = { commitLsn: start.from, change: 0 };
    let held: SourceRecord[] = [];
    try {
      if (this.#config["snapshot.mode"] === "initial")
        for await (const records of this.#snapshotRecords(client, start.snapshot, tables, end)) {
          if (held.length > 0) yield held;
          held = records;
        }
    } finally {
      // Before the last are given: nobody asks here for more, and what is held open keeps PostgreSQL from clearing up.
      await start.release();
    }
    this.#position = end;
    // The last record says that the snapshot is over.
    const last = held.pop();
    if (last === undefined) return;
    const { snapshot: _snapshot, ...sourceOffset } = last.sourceOffset;
    yield [...held, { ...last, sourceOffset }];
  }

  async *#snapshotRecords(
    client: Client,
    snapshot: string | null,
    tables: readonly SourceTable[],
    position: ChangePosition,
  ): AsyncGenerator<SourceRecord[]> {
    let envelope: Envelope | null = null;
    let read: SourceTable | null = null;
    for await (const { table, rows } of readSnapshot(client, snapshot, tables, this.#config["snapshot.fetch.size"])) {
      if (envelope === null || read !== table)
        envelope = new Envelope(await readTableShape(client, table, null, this.#config), this.#origin);
      read = table;
      const told = envelope;
      const timestampMs = Date.now();
      yield rows.map((after) =>
        told.record({
          op: "r",
          before: null,
          after,
          lsn: position.commitLsn,
          transactionId: null,
          timestampMs,
          position: { ...position, isSnapshot: true },
        }),
      );
    }
  }

  get #origin() {
    return { prefix: this.#config["topic.prefix"], database: this.#config["database.dbname"] };
  }

  async #readChanges(signal: AbortSignal): Promise<SourceRecord[]> {
    const stream = this.#stream ?? (await this.#openStream());
    while (!signal.aborted) {
      const records: SourceRecord[] = [];
      let position = this.#position!;
      for (const change of await stream.read(this.#config["max.batch.size"], signal)) {
        if (change.type === "end") {
          this.#progress.end(change);
          continue;
        }
        const { commitLsn, change: number } = position;
        // The transaction in which the last task ended comes again from its beginning.
        if (change.commitLsn === commitLsn && change.change <= number) continue;
        const made = await this.#records!.of(change);
        if (made.length === 0) continue;
        records.push(...made);
        position = { commitLsn: change.commitLsn, change: change.change };
        this.#progress.give(position);
      }
      // Not before: where a question about a table fails, the changes before it come again too.
      this.#position = position;
      this.#confirm();
      if (records.length > 0) return records;
    }
    return [];
  }

  async #openStream(): Promise<ReplicationStream> {
    const client = await this.#connected();
    this.#progress.reopen();
    this.#records = new ChangeRecords(
      {
        ...this.#origin,
        isWanted: this.#isWanted,
        tombstones: this.#config["tombstones.on.delete"],
        skipped: new Set(this.#config["skipped.operations"]),
      },
      (table, columns) => readTableShape(client, table, columns, this.#config),
    );
    const { ReplicationStream: Stream } = await import("./replication-stream.ts");
    this.#stream = await Stream.open({
      connection: this.#connection,
      slot: this.#config["slot.name"],
      publication: this.#config["publication.name"],
      from: this.#position!.commitLsn,
    });
    this.#context!.log("info", `reads changes of ${this.#place} through the slot ${this.#config["slot.name"]}`);
    return this.#stream;
  }

  #confirm(): void {
    const endLsn = this.#progress.take();
    if (endLsn !== null || this.#progress.isAllKept) this.#stream?.confirm(endLsn ?? 0n, this.#progress.isAllKept);
  }

  async #disconnect(): Promise<void> {
    const stream = this.#stream;
    const client = this.#client;
    this.#stream = null;
    this.#client = null;
    await this.#snapshot?.return(undefined).catch(() => undefined);
    this.#snapshot = null;
    await stream?.close().catch(() => undefined);
    await client?.end().catch(() => undefined);
  }
}

function positionOf({ lsn, change }: Position): ChangePosition {
  return { commitLsn: lsnNumber(lsn as string), change: Number(change) };
}

/** PostgreSQL notices only after a while that the last reader is gone. */
function isBusySlot(error: unknown): boolean {
  return (error as { code?: unknown }).code === "55006";
}

export const postgresSource = defineSource({
  name: "PostgresConnector",
  aliases: ["PostgresSource", "io.debezium.connector.postgresql.PostgresConnector"],
  version: "1.0",
  type: "source",
  schemaHeader: typeHeader,
  doc: "Tells every change of a row in PostgreSQL, as Debezium does.",
  config: POSTGRES_SETTINGS,
  // The log has one order.
  plan: () => [{}],
  task: (config) => new PostgresSourceTask(config),
});

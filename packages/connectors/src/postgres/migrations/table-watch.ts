/** Publishes new tables and reads the rows that the log does not have, between the stream's batches (MG1 to MG4). */
import type { Position, SourceOffset, SourceRecord } from "@vitrine/connect/plugin";
import type { Client } from "pg";
import { listTables } from "../database/catalog.ts";
import { LOCK_NOT_AVAILABLE, LOCK_WAIT_MS, codeOf } from "../database/connection.ts";
import type { TableName } from "../database/pgoutput.ts";
import { type Publication, type PublicationPlan, preparePublication } from "../database/publication.ts";
import { beginSnapshot, readSnapshot } from "../database/snapshot-reader.ts";
import { type LogPosition, offsetOf } from "../position.ts";
import { type CaptureRules, qualifiedName } from "../records/capture-rules.ts";
import type { RecordContext } from "../records/change-records.ts";
import { tableLists } from "../settings.ts";
import { KnownTables, type PublishedTable, alteredColumns } from "./known-tables.ts";
import { logEnd, publishedTables, writersOf } from "./table-queries.ts";

/** The checks of a large catalog may take a fiftieth of the time, unless that would make them rarer than this. */
const CHECK_SHARE = 50;
const INTERVAL_FACTOR_MAX = 12;

interface PlannedRead {
  readonly tables: readonly PublishedTable[];
  /** Earlier changes have the old columns, and would overwrite the rows that are read. */
  readonly afterLsn: bigint;
  /** What they wrote before the table was published is in neither the stream nor an earlier snapshot. */
  readonly writers: readonly string[];
}

/** Per-connection state. */
interface Watch extends Publication {
  readonly client: Client;
  readonly plan: PublicationPlan;
  planned: PlannedRead | null;
  rows: AsyncGenerator<SourceRecord[]> | null;
}

export class TableWatch {
  readonly #rules: CaptureRules;
  readonly #context: RecordContext;
  readonly #stored: Position | null;
  readonly #report: (problem: string) => void;
  /** null: no table is ever read here. */
  #known: KnownTables | null = null;
  #seen = new Map<number, PublishedTable>();
  #watch: Watch | null = null;
  #nextCheckMs = 0;

  constructor(rules: CaptureRules, context: RecordContext, stored: Position | null, report: (problem: string) => void) {
    this.#rules = rules;
    this.#context = context;
    this.#stored = stored;
    this.#report = report;
  }

  /** The connection is in the transaction of a read. */
  get isReading(): boolean {
    return Boolean(this.#watch?.rows);
  }

  /** How long the stream may be read before `next` is due. */
  get waitMs(): number {
    return this.isReading ? 0 : Math.max(0, this.#nextCheckMs - performance.now());
  }

  /** Prepares the publication on a new connection. `isFresh`: a snapshot or a new position follows. */
  async open(client: Client, plan: PublicationPlan, isFresh: boolean): Promise<Publication> {
    const { config } = this.#context;
    const publication = await preparePublication(client, plan);
    const tables = await this.#capturedTables(client);
    const rereads = config["snapshot.on.column.change"];
    if ((publication.isFollowed || rereads) && (isFresh || this.#known === null)) {
      const stored = this.#stored?.["tables"];
      this.#known = new KnownTables(tableLists(config), rereads);
      if (isFresh) this.#known.markRead(tables);
      else this.#known.resume(typeof stored === "string" ? stored : null, tables);
    }
    this.#watch = { ...publication, client, plan, planned: null, rows: null };
    this.#nextCheckMs = performance.now() + config["table.poll.interval.ms"];
    return publication;
  }

  /** Adds the known tables to an offset. */
  marked<Located extends SourceOffset>(located: Located): Located {
    if (this.#known === null) return located;
    return { ...located, sourceOffset: { ...located.sourceOffset, tables: this.#known.text } };
  }

  /** Checks the catalog, or returns the next rows of a read. */
  async next(position: LogPosition): Promise<SourceRecord[]> {
    const watch = this.#watch!;
    if (watch.rows === null) {
      const [startedMs, intervalMs] = [performance.now(), this.#context.config["table.poll.interval.ms"]];
      await this.#check(watch, position);
      const pauseMs = Math.min((performance.now() - startedMs) * CHECK_SHARE, intervalMs * INTERVAL_FACTOR_MAX);
      this.#nextCheckMs = performance.now() + Math.max(intervalMs, pauseMs);
      return [];
    }
    const { value, done } = await watch.rows.next();
    if (watch !== this.#watch) return [];
    if (done || value.at(-1)!.sourceOffset["snapshot"] !== true) {
      this.#known!.markRead(watch.planned!.tables);
      watch.rows = watch.planned = null;
    }
    // A snapshot's own offsets would make the next task read every table.
    const sourceOffset = offsetOf(position);
    return done ? [] : value.map((record) => ({ ...record, sourceOffset }));
  }

  /** Rows that are still being fetched will not be delivered. */
  close(): void {
    this.#watch = null;
  }

  async #check(watch: Watch, position: LogPosition): Promise<void> {
    const { client, viaRoot } = watch;
    const captured = await this.#refresh(watch);
    if (captured === null) return;
    const tables = watch.planned?.tables ?? this.#known?.outdated(captured) ?? [];
    if (tables.length === 0) return;
    const oids = new Set(tables.map(({ oid }) => oid));
    const writers = await writersOf(client, [...oids]);
    const planned = (watch.planned ??= { tables, writers, afterLsn: await logEnd(client) });
    if (position.lsn < planned.afterLsn || writers.some((id) => planned.writers.includes(id))) return;
    await beginSnapshot(client, null);
    const rules = { ...this.#rules, isInSnapshot: ({ oid }: TableName) => oids.has(oid) };
    watch.rows = readSnapshot(client, { rules, context: this.#context, viaRoot, position });
  }

  /** null: a table is locked. Publishing a table locks it, and since PostgreSQL 16 so does listing it (MG5). */
  async #refresh({ client, viaRoot, plan, isFollowed }: Watch): Promise<PublishedTable[] | null> {
    const isMissing = (table: TableName) => plan.rules.isCaptured(table) && !this.#seen.has(table.oid);
    let captured: PublishedTable[] | null = null;
    const { rows } = await client.query<{ lock_timeout: string }>("SHOW lock_timeout");
    await client.query(`SET lock_timeout = ${LOCK_WAIT_MS}`);
    try {
      if (isFollowed && (await listTables(client, viaRoot)).some(isMissing)) await preparePublication(client, plan);
      captured = await this.#capturedTables(client);
    } catch (error) {
      if (codeOf(error) !== LOCK_NOT_AVAILABLE) throw error;
      await client.query("ROLLBACK");
    }
    await client.query("SELECT set_config('lock_timeout', $1, false)", [rows[0]!.lock_timeout]);
    return captured;
  }

  async #capturedTables(client: Client): Promise<PublishedTable[]> {
    const { "publication.name": publication, "snapshot.on.column.change": rereads } = this.#context.config;
    const tables = await publishedTables(client, publication);
    for (const table of tables) {
      const [name, before] = [qualifiedName(table), this.#seen.get(table.oid)];
      if (table.rejectsUpdates && before?.rejectsUpdates !== true)
        this.#report(
          `PostgreSQL rejects updates and deletes of ${name}, which is in the publication ${publication} and has no ` +
            "replica identity; add a primary key, or set REPLICA IDENTITY FULL",
        );
      const altered = before && !rereads && this.#rules.isCaptured(table) ? alteredColumns(before, table) : [];
      if (altered.length > 0)
        this.#report(
          `a migration changed ${altered.join(", ")} in the existing rows of ${name} without change events; ` +
            "to send these rows again, set snapshot.on.column.change=true",
        );
    }
    this.#seen = new Map(tables.map((table) => [table.oid, table]));
    return tables.filter(this.#rules.isCaptured);
  }
}

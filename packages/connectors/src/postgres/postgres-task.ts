/** The CDC task: a snapshot, then the stream. It confirms to PostgreSQL only positions that are stored (IO52). */
import { randomUUID } from "node:crypto";
import { isDeepStrictEqual } from "node:util";
import type { SourceContext, SourceOffset, SourceRecord, SourceTask } from "@vitrine/connect/plugin";
import { firstOf } from "../pause.ts";
import { RetriableError } from "../retriable-error.ts";
import { type CaptureRules, captureRules } from "./records/capture-rules.ts";
import type { RecordContext, TableRecords } from "./records/change-records.ts";
import { tableRecords } from "./records/replica-records.ts";
import { Connections, codeOf, isTransient } from "./database/connection.ts";
import { envelopeFormat } from "./records/envelope.ts";
import type { Relation } from "./database/pgoutput.ts";
import { IncrementalSnapshots } from "./incremental/incremental-snapshots.ts";
import { hasChannel, hasSignalTable } from "./incremental/settings.ts";
import {
  type LogPosition,
  type SlotRecord,
  hasLegacyTypes,
  offsetOf,
  positionOf,
  slotFields,
  slotOf,
} from "./position.ts";
import { CatalogWatch } from "./consistency/catalog-watch.ts";
import { LedgerKeeper } from "./consistency/ledger-keeper.ts";
import { LedgerStore, descriptionPartition } from "./consistency/ledger-store.ts";
import { type Session, openSession } from "./session.ts";
import { DEFAULT_SLOT, type PostgresSourceConfig, topicPrefix } from "./settings.ts";
import { tableShape } from "./records/table-shape.ts";

/** A position that moves without records is stored at most this often. */
const CHECKPOINT_MS = 1_000;
const UNDEFINED_OBJECT = "42704";

type Streaming = Extract<Session, { stream: unknown }>;

/** PostgreSQL can be read, but a table's copies cannot follow it. */
class CopyError extends Error {}

export class PostgresSourceTask implements SourceTask {
  #config: PostgresSourceConfig;
  readonly #rules: CaptureRules;
  /** PostgreSQL describes a table again whenever it has changed. null: it is not captured. */
  readonly #tables = new WeakMap<Relation, TableRecords | null>();
  #context!: SourceContext;
  #records!: RecordContext;
  #store!: LedgerStore;
  #keeper!: LedgerKeeper;
  #watch!: CatalogWatch;
  #connections: Connections | null = null;
  #session: Session | null = null;
  /** Lasts as long as the stream; null without signals. */
  #snapshots: IncrementalSnapshots | null = null;
  /** Everything up to here has been returned by `poll` or skipped. */
  #position: LogPosition | null = null;
  /** The position that the last batch or checkpoint stores. */
  #offered: LogPosition | null = null;
  #slot: SlotRecord | null = null;
  /** The offset that records a new slot before the snapshot, which may fail without storing any other. */
  #slotOffset: SourceOffset | null = null;
  #needsSnapshot = false;
  #checkpointMs = -Infinity;
  #stored: LogPosition | null = null;

  constructor(config: PostgresSourceConfig) {
    this.#config = config;
    this.#rules = captureRules(config);
  }

  async start(context: SourceContext): Promise<void> {
    const { "snapshot.mode": mode, "legacy.types.enabled": isLegacy } = this.#config;
    const prefix = topicPrefix(this.#config);
    const sourcePartition = { server: prefix };
    const [offset = null, copy = null] = await context.offsets([
      sourcePartition,
      descriptionPartition(sourcePartition),
    ]);
    const stored = offset?.["unsent"] === true ? null : offset;
    this.#slot = slotOf(offset);
    const config = (this.#config = { ...this.#config, "legacy.types.enabled": isLegacy ?? hasLegacyTypes(stored) });
    if (isLegacy === null && config["legacy.types.enabled"])
      context.log(
        "info",
        "keeping the column types of an earlier release; legacy.types.enabled=false switches to Debezium's",
      );
    for (const channel of config["signal.enabled.channels"].filter((name) => !/^(?:source|kafka)$/i.test(name)))
      context.log("warn", `the signal channel ${channel} is not supported; use source or kafka`);
    const names = { connectorLogicalName: prefix, taskId: "0", connectorName: "postgresql", runId: randomUUID() };
    const headers = Object.entries(config["extended.headers.enabled"] ? names : {}).map(([name, value]) => ({
      key: `__debezium.context.${name}`,
      schema: { type: "string" } as const,
      value,
    }));
    this.#context = context;
    this.#records = {
      config,
      headers,
      envelope: envelopeFormat(config),
      sourcePartition,
      slotName: () => this.#slot?.name ?? DEFAULT_SLOT,
      warn: (message) => context.log("warn", message),
    };
    this.#store = new LedgerStore(sourcePartition, stored, copy);
    this.#keeper = new LedgerKeeper(this.#rules, config, this.#store, context.reportProblems, context.reportTables);
    this.#watch = new CatalogWatch(this.#rules, this.#records, stored, this.#keeper);
    this.#position = stored && positionOf(stored);
    const isIncomplete = stored === null || stored["snapshot"] === true;
    this.#needsSnapshot = mode === "always" || (isIncomplete && mode !== "no_data" && mode !== "never");
  }

  async poll(signal: AbortSignal): Promise<readonly SourceRecord[]> {
    try {
      const read = await this.#read(signal);
      const records = read.length === 0 ? read : read.with(-1, this.#marked(read.at(-1)!));
      if (records.length > 0) this.#offered = this.#position;
      return this.#config["legacy.types.enabled"] ? records.map(markedLegacy) : records;
    } catch (error) {
      await this.#disconnect();
      if (error instanceof CopyError) throw error;
      const message = `cannot read ${this.#source}: ${(error as Error).message || codeOf(error)}${hintFor(error)}`;
      throw new (isTransient(error) ? RetriableError : Error)(message, { cause: error });
    }
  }

  checkpoint(): SourceOffset | null {
    if (this.#slotOffset === null && this.#store.isCopyDue) return this.#store.takeCopy();
    let offset = this.#slotOffset;
    this.#slotOffset = null;
    if (offset === null) {
      if (this.#needsSnapshot || this.#position === null || !this.#hasMoved) return null;
      this.#offered = this.#position;
      offset = this.#marked({ sourcePartition: this.#records.sourcePartition, sourceOffset: offsetOf(this.#position) });
    }
    return this.#config["legacy.types.enabled"] ? markedLegacy(offset) : offset;
  }

  committed(offsets: readonly SourceOffset[]): void {
    for (const offset of offsets) this.#store.committed(offset);
    const stored = offsets.find(({ sourceOffset }) => "lsn" in sourceOffset);
    if (stored !== undefined) this.#stored = positionOf(stored.sourceOffset);
    if (this.#session !== null) this.#confirm(this.#session);
  }

  async stop(): Promise<void> {
    await this.#disconnect();
  }

  get #hasMoved(): boolean {
    return this.#position !== this.#offered || this.#keeper.hasChanged;
  }

  get #source(): string {
    const { "database.hostname": host, "database.port": port, "database.dbname": database } = this.#config;
    return `PostgreSQL at ${host}:${port}/${database}`;
  }

  /** Adds the slot and the ledger to an offset. */
  #marked<Located extends SourceOffset>(located: Located): Located {
    const sourceOffset = { ...located.sourceOffset, ...(this.#slot && slotFields(this.#slot)) };
    return this.#keeper.marked({ ...located, sourceOffset });
  }

  #confirm(session: Session): void {
    const [stored, { system, timeline, lsn }] = [this.#stored, this.#position!];
    // The stored position may still be that of a cluster that has been replaced or restored.
    const isSameLog = stored?.system === system && stored.timeline === timeline;
    if ("stream" in session && isSameLog && stored.lsn <= lsn) session.stream.confirm(stored.lsn);
  }

  async #read(signal: AbortSignal): Promise<readonly SourceRecord[]> {
    if (signal.aborted) return [];
    if (this.#config["snapshot.mode"] === "initial_only" && !this.#needsSnapshot)
      return (await firstOf([], signal)) ?? [];
    // Creating a slot waits for open transactions, however long they take.
    const session = (this.#session ??= await firstOf([this.#connect()], signal));
    if (session === null) {
      await this.#disconnect();
      return [];
    }
    if (this.#slotOffset !== null) return [];
    if ("stream" in session) return this.#readChanges(session, signal);
    const { value, done } = await session.snapshot.next();
    if (done || value.at(-1)!.sourceOffset["snapshot"] !== true) {
      this.#needsSnapshot = false;
      this.#watch.finishSnapshot();
      await this.#disconnect();
    }
    return done ? [] : value;
  }

  async #connect(): Promise<Session> {
    const context = this.#context;
    const connections = (this.#connections = new Connections(this.#config));
    const session = await openSession(connections, {
      connector: context.connector,
      rules: this.#rules,
      context: this.#records,
      watch: this.#watch,
      position: this.#position,
      slot: this.#slot,
      needsSnapshot: this.#needsSnapshot,
      storedPosition: async () => {
        const [stored = null] = await context.offsets([this.#records.sourcePartition]);
        return stored && positionOf(stored);
      },
      onSilence: (isSilent) => context.reportConnection(isSilent ? `${this.#source} does not respond` : null),
    });
    if (connections !== this.#connections) return session;
    const isNew = this.#position === null;
    const hasNewSlot = session.slot?.state === "created" && !isDeepStrictEqual(session.slot, this.#slot);
    this.#slot = session.slot;
    this.#position = session.position;
    if (hasNewSlot && "snapshot" in session) {
      // With `unsent`, the next task is as new as this one.
      const sourceOffset = { ...offsetOf(session.position), snapshot: true, ...(isNew && { unsent: true }) };
      this.#slotOffset = this.#marked({ sourcePartition: this.#records.sourcePartition, sourceOffset });
    }
    this.#needsSnapshot = "snapshot" in session;
    this.#confirm(session);
    context.reportConnection(null);
    context.log("info", `${"stream" in session ? "streaming changes" : "taking a snapshot"} of ${this.#source}`);
    const { incremental } = session.position;
    const hasSignals = hasSignalTable(this.#config) || hasChannel(this.#config, "kafka");
    if ("stream" in session && (hasSignals || incremental !== undefined)) {
      const shared = { rules: this.#rules, context: this.#records, keeper: this.#keeper };
      const options = { ...shared, log: context.log, streamed: this.#tables };
      this.#snapshots = new IncrementalSnapshots(session.client, incremental, options);
      await this.#snapshots.start();
    }
    return session;
  }

  /** Returns no records when a checkpoint is due. */
  async #readChanges(session: Streaming, signal: AbortSignal): Promise<SourceRecord[]> {
    while (!signal.aborted && !this.#store.isCopyDue) {
      const { failure, hasChanged } = this.#keeper;
      // A repair's number must be stored before the error names it.
      if (failure !== null && hasChanged) break;
      if (failure !== null) throw new CopyError(failure);
      if (this.#watch.waitMs === 0) {
        // They share a connection, and a pause may have left a chunk query running.
        if (this.#watch.isReading) this.#snapshots?.discardChunk();
        else await this.#snapshots?.prepare(signal);
        if (signal.aborted) break;
        // It may wait for a table's lock.
        const rows = await firstOf([this.#watch.next(this.#position!)], signal);
        if (rows === null) await this.#disconnect();
        if (rows?.length !== 0) return rows ?? [];
        continue;
      }
      const waitMs = this.#checkpointMs + CHECKPOINT_MS - performance.now();
      const hasMoved = this.#hasMoved;
      if (hasMoved && waitMs <= 0) {
        this.#checkpointMs = performance.now();
        break;
      }
      await this.#snapshots?.prepare(signal);
      if (signal.aborted) break;
      const limitMs = Math.min(hasMoved ? waitMs : Infinity, this.#snapshots?.waitMs(this.#position!) ?? Infinity);
      const records = await this.#readBatch(session, signal, Math.min(limitMs, this.#watch.waitMs));
      if (records.length > 0) return records;
    }
    return [];
  }

  async #readBatch({ changes, catalog }: Streaming, signal: AbortSignal, waitMs: number): Promise<SourceRecord[]> {
    const items = await changes.read(this.#config["max.batch.size"], signal, waitMs);
    if (items === null) return this.#disconnect().then(() => []);
    const records: SourceRecord[] = [];
    let position = this.#position!;
    const { system, timeline } = position;
    const snapshots = this.#snapshots;
    for (const item of items) {
      if (item.op === "progress") {
        this.#keeper.reach(item.lsn);
        if (item.lsn > position.lsn)
          position = { lsn: item.lsn, change: 0, system, timeline, incremental: snapshots?.stored };
        continue;
      }
      const { relation, change, transaction } = item;
      this.#keeper.reach(transaction.commitLsn);
      let table = this.#tables.get(relation);
      if (table === undefined) {
        const description = this.#rules.isCaptured(relation) ? await catalog.describeLogged(relation) : null;
        table = description && tableRecords(tableShape(description, this.#rules, this.#config), this.#records);
        this.#tables.set(relation, table);
        if (table === null) this.#keeper.observeOther(item);
      }
      const isSent = table !== null && this.#watch.overlap.admits(item, table.shape);
      const isSignal = snapshots?.observe(item);
      // The transaction in which the previous task ended is sent again from its start.
      if (transaction.commitLsn === position.lsn && change <= position.change) continue;
      if (isSignal) await snapshots!.applyRow(item);
      position = { lsn: transaction.commitLsn, change, system, timeline, incremental: snapshots?.stored };
      if (isSent) records.push(...table!.of(item, offsetOf(position)));
    }
    for (const record of snapshots?.take(position) ?? []) records.push(record);
    if (position.incremental !== snapshots?.stored) position = { ...position, incremental: snapshots?.stored };
    // Not earlier: if a catalog query fails, the changes before it must be read again.
    this.#position = position;
    // The last record's offset also covers the changes that were skipped after it.
    const last = records.pop();
    return last === undefined ? [] : [...records, { ...last, sourceOffset: offsetOf(position) }];
  }

  async #disconnect(): Promise<void> {
    const connections = this.#connections;
    if (connections !== null) this.#watch.close();
    this.#connections = null;
    this.#session = null;
    this.#snapshots?.close();
    this.#snapshots = null;
    await connections?.close();
  }
}

function markedLegacy<Located extends SourceOffset>(located: Located): Located {
  return { ...located, sourceOffset: { ...located.sourceOffset, legacy_types: true } };
}

function hintFor(error: unknown): string {
  const { message } = error as Error;
  // The connector's own errors have no code, and already name their fix.
  if (codeOf(error) === "") return "";
  if (message.includes("wal_level")) return "; set wal_level=logical and restart the server";
  if (message.includes("row-level security")) return "; give the connector's user the attribute BYPASSRLS";
  if (codeOf(error) !== UNDEFINED_OBJECT || !message.includes("publication")) return "";
  return "; the slot has changes from before the publication was created, so restore publication.name, or drop the slot and take a new snapshot";
}

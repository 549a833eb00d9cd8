/** Applies signals and reads chunks between the batches of one replication stream. */
import type { SourceContext, SourceRecord } from "@vitrine/connect/plugin";
import type { Client } from "pg";
import { firstOf } from "../../pause.ts";
import type { LedgerKeeper } from "../consistency/ledger-keeper.ts";
import { withRepairDone } from "../consistency/ledger.ts";
import { isTransient } from "../database/connection.ts";
import type { Relation, RowChange } from "../database/pgoutput.ts";
import { type LogPosition, offsetOf } from "../position.ts";
import { type CaptureRules, qualifiedName } from "../records/capture-rules.ts";
import { ChangeRecords, type RecordContext, type TableRecords } from "../records/change-records.ts";
import { ChunkReader, type ReadChunk } from "./chunk-reader.ts";
import { ChunkWindow } from "./chunk-window.ts";
import { afterChunk, afterSignal, type Progress, progressOf, storedProgress, type TableRequest } from "./progress.ts";
import { hasChannel, hasSignalTable, isSignalTable } from "./settings.ts";
import type { SignalTopic } from "./signal-topic.ts";
import { membersOf, parseSignal, type Signal } from "./signal.ts";

interface Options {
  readonly rules: CaptureRules;
  readonly context: RecordContext;
  readonly log: SourceContext["log"];
  readonly keeper: LedgerKeeper;
  /** The format of a table as the stream has described it. */
  readonly streamed: Pick<WeakMap<Relation, TableRecords | null>, "get">;
}

const RETRY_MS = 250;

export class IncrementalSnapshots {
  readonly #options: Options;
  readonly #reader: ChunkReader;
  readonly #window = new ChunkWindow();
  readonly #closing = new AbortController();
  #topic: SignalTopic | null = null;
  #progress: Progress = progressOf(undefined);
  #stored: string | undefined;
  #chunk: ReadChunk | null = null;
  #preparing: Promise<void> | null = null;
  #retryAtMs = 0;
  #waitsFor = "";

  constructor(client: Client, stored: string | undefined, options: Options) {
    this.#options = options;
    this.#reader = new ChunkReader(client, options.rules, options.context.config);
    this.#update(progressOf(stored));
  }

  /** The progress, for the source offset. */
  get stored(): string | undefined {
    return this.#stored;
  }

  async start(): Promise<void> {
    const {
      context: { config },
      log,
    } = this.#options;
    if (hasSignalTable(config) && !(await this.#reader.publishedTables()).some((one) => isSignalTable(config, one)))
      log(
        "error",
        `the signal table ${config["signal.data.collection"]} is not in the publication ${config["publication.name"]}; name it as schema.table, create or publish it, and restart the task`,
      );
    if (!hasChannel(config, "kafka")) return;
    const servers = config["signal.kafka.bootstrap.servers"];
    if (servers.length === 0 || !servers.every((server) => /.:\d{1,5}$/.test(server)))
      return log("error", `cannot read signals from "${servers.join()}"; set signal.kafka.bootstrap.servers=host:port`);
    this.#topic = new (await import("./signal-topic.ts")).SignalTopic(config, this.#progress.kafka, log);
    void this.#topic.run(this.#closing.signal);
  }

  close(): void {
    this.#closing.abort();
  }

  /** Call before each batch. If `signal` aborts, the work continues, and the stream must not be read meanwhile. */
  async prepare(signal: AbortSignal): Promise<void> {
    if (signal.aborted) return;
    await firstOf([(this.#preparing ??= this.#prepare())], signal);
    if (!signal.aborted) this.#preparing = null;
  }

  /** Call when tables are read otherwise. The chunk may be older, and the changes that would correct it left out. */
  discardChunk(): void {
    this.#chunk = null;
  }

  /** How long the task may wait for changes. */
  waitMs(position: LogPosition): number {
    if (this.#stored !== position.incremental || (this.#chunk !== null && position.lsn >= this.#chunk.lsn)) return 0;
    if (this.#chunk === null && this.#request !== undefined) return Math.max(0, this.#retryAtMs - performance.now());
    return this.#topic === null ? Infinity : RETRY_MS;
  }

  /** Call for every streamed change. Returns whether it is a signal, for `applyRow`. */
  observe(change: RowChange): boolean {
    this.#window.observe(change);
    return change.op === "c" && isSignalTable(this.#options.context.config, change.relation);
  }

  async applyRow({ after }: RowChange): Promise<void> {
    // As in Debezium, the order of the columns counts, not their names.
    const [id, type, data] = after!;
    await this.#apply(String(id), () => parseSignal(type, data));
  }

  /** The chunk's records, once the stream has reached it. They have the offset from before the chunk (IS5). */
  take(position: LogPosition): SourceRecord[] {
    const chunk = this.#chunk;
    if (chunk === null || position.lsn < chunk.lsn) return [];
    this.#chunk = null;
    const rows = this.#window.close(chunk);
    if (rows === null) {
      this.#retry("streamed transactions to become visible");
      return [];
    }
    const { context, streamed } = this.#options;
    const format = new ChangeRecords(chunk.shape, context);
    const source = {
      lsn: position.lsn,
      timeUs: Date.now() * 1000,
      transaction: null,
      snapshot: "incremental",
    } as const;
    const offset = offsetOf({ ...position, incremental: this.#stored });
    const records = rows.flatMap(
      ({ relation, tuple }) =>
        (relation === chunk.relation ? format : streamed.get(relation))?.read(tuple, source, offset) ?? [],
    );
    this.#advance(chunk.cursor, records.length);
    return records;
  }

  get #request(): TableRequest | undefined {
    return this.#progress.paused ? undefined : this.#progress.tables[0];
  }

  async #prepare(): Promise<void> {
    for (const { name, text, progress } of this.#topic?.received.splice(0) ?? []) {
      await this.#apply(name, () => {
        const members = membersOf(text, "the value");
        return parseSignal(members.get("type"), members.get("data"));
      });
      this.#update({ ...this.#progress, kafka: progress });
    }
    const request = this.#request;
    if (request === undefined || this.#chunk !== null || performance.now() < this.#retryAtMs) return;
    try {
      const chunk = await this.#reader.read(request);
      if (chunk === null) this.#advance(null, 0);
      else if ("waitsFor" in chunk) this.#retry(chunk.waitsFor);
      else this.#window.open((this.#chunk = chunk));
    } catch (error) {
      if (isTransient(error)) throw error;
      this.#options.log(
        "error",
        `the incremental snapshot of ${request.table} failed after ${request.rows} rows and needs a new signal: ${(error as Error).message}`,
      );
      this.#update(afterChunk(this.#progress, null, 0));
    }
  }

  async #apply(name: string, parse: () => Signal | null): Promise<void> {
    const { rules, log, keeper } = this.#options;
    try {
      const signal = parse();
      if (signal === null) return;
      const collections = signal.type === "execute-snapshot" ? signal.collections : [];
      const published = collections.length > 0 ? await this.#reader.publishedTables() : [];
      const repairs = new Map(keeper.ledger?.entries.map(({ table, repair }) => [table.oid, repair?.id]));
      const captured = published
        .filter(rules.isCaptured)
        .map((one) => ({ oid: one.oid, table: qualifiedName(one), repairId: repairs.get(one.oid) }));
      for (const { pattern, matches } of collections)
        if (!captured.some(({ table }) => matches(table)))
          log(
            "error",
            `${pattern} in the signal ${name} matches no captured schema.table; check the table lists and the publication`,
          );
      this.#update(afterSignal(this.#progress, signal, captured));
      const detail = signal.type === "log" ? signal.message : `tables left: ${this.#progress.tables.length}`;
      log("info", `signal ${name} (${signal.type}): ${detail}`);
    } catch (error) {
      if (isTransient(error)) throw error;
      log("error", `ignoring the signal ${name}: ${(error as Error).message}`);
    }
  }

  #advance(cursor: ReadChunk["cursor"], sent: number): void {
    const { oid, table, rows, filter, repairId } = this.#request!;
    const { keeper, log } = this.#options;
    if (cursor === null && filter === null && repairId !== undefined)
      keeper.update(withRepairDone(keeper.ledger!, oid, repairId));
    if (cursor === null) log("info", `the incremental snapshot of ${table} is complete: ${rows + sent} rows`);
    this.#waitsFor = "";
    this.#update(afterChunk(this.#progress, cursor, sent));
  }

  #retry(waitsFor: string): void {
    if (waitsFor !== this.#waitsFor)
      this.#options.log("info", `the incremental snapshot of ${this.#request!.table} waits for ${waitsFor}`);
    this.#waitsFor = waitsFor;
    this.#retryAtMs = performance.now() + RETRY_MS;
  }

  #update(progress: Progress): void {
    const previous = this.#request;
    this.#progress = progress;
    this.#stored = storedProgress(progress);
    if (this.#request !== previous) this.#chunk = null;
    this.#window.watch(this.#request?.oid ?? null);
  }
}

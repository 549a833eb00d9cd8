import { Offset, type PartitionIndex, Uuid, ZERO_UUID } from "@vitrine/core";
import { expect } from "vitest";
import { METADATA_LOG } from "../../src/log/partition-log.ts";
import type {
  LogDescriptor,
  LogEvent,
  LogKey,
  LogStore,
  PartitionLog,
  ReadSpec,
  Ticket,
} from "../../src/log/partition-log.ts";
import type { Survey, SurveySpec } from "../../src/log/compaction/virtual-segments.ts";
import type { AbortedTransaction, Batch } from "../../src/log/types.ts";

/** One incarnation of a store under test. */
export interface LogStoreHarness {
  readonly store: LogStore;
  /** Triggers or awaits the next commit or query result. Returns immediately if none is pending. */
  step(): Promise<void>;
  /** Crashes and reopens the store. All reported commits survive, and later writes may. */
  crash(): Promise<LogStoreHarness>;
  /** Opens the directory again after `store.close()`. */
  reopen(): Promise<LogStoreHarness>;
  /** Closes the store and deletes its data. */
  dispose(): Promise<void>;
}

export type OpenStore = (options: { readonly tailBytesMax: number }) => Promise<LogStoreHarness>;

const STEPS_MAX = 5000;
const TOPIC = Uuid("b0000000000000000000aA");

export function descriptorOf(partition: PartitionIndex, retentionClass = "delete:604800000:-1"): LogDescriptor {
  return { key: `${TOPIC}-${partition}` as LogKey, topicId: TOPIC, topicName: "orders", partition, retentionClass };
}

export const metadataDescriptor: LogDescriptor = {
  key: METADATA_LOG,
  topicId: ZERO_UUID,
  topicName: "__cluster_metadata",
  partition: 0,
  retentionClass: "metadata",
};

/** Replaces the broker in tests: collects a store's events across restarts and waits for them. */
export class StoreDriver {
  #harness: LogStoreHarness;
  #lastTicket: number;
  #lastId = 0;
  readonly #results = new Map<number, LogEvent>();
  events: LogEvent[] = [];
  /** The last ticket reported by the previous incarnation. */
  committedBeforeCrash = 0;

  constructor(harness: LogStoreHarness) {
    this.#harness = harness;
    this.#lastTicket = harness.store.committedTicket;
    this.#adopt(harness);
  }

  static async open(openStore: OpenStore, tailBytesMax = 1 << 20): Promise<StoreDriver> {
    return new StoreDriver(await openStore({ tailBytesMax }));
  }

  get store(): LogStore {
    return this.#harness.store;
  }

  get lastTicket(): number {
    return this.#lastTicket;
  }

  log(key: LogKey): PartitionLog {
    const log = this.store.logs.get(key);
    if (!log) throw new Error(`no log ${key}`);
    return log;
  }

  submitWrites(wallMs?: number): Ticket {
    const ticket = this.store.submitWrites(wallMs === undefined ? {} : { wallMs });
    this.#lastTicket = ticket;
    return ticket;
  }

  step(): Promise<void> {
    return this.#harness.step();
  }

  /** Submits the queued writes and waits for their commit. */
  async commit(wallMs?: number): Promise<void> {
    this.submitWrites(wallMs);
    await this.#until(() => this.store.committedTicket >= this.#lastTicket, "everything to be committed");
  }

  async crash(): Promise<void> {
    this.committedBeforeCrash = this.store.committedTicket;
    this.#adopt(await this.#harness.crash());
  }

  /** Shuts down cleanly and reopens. */
  async restart(brokerEpoch = 5): Promise<void> {
    this.submitWrites();
    await this.store.close(brokerEpoch);
    this.#adopt(await this.#harness.reopen());
  }

  async dispose(): Promise<void> {
    await this.#harness.dispose();
  }

  /** One read, from memory or from disk, as the broker does it. */
  async read(log: PartitionLog, spec: ReadSpec): Promise<readonly Batch[] | string> {
    const tail = log.readTail(spec);
    if (tail.kind === "batches") return tail.batches;
    if (tail.kind === "out-of-range") return "OFFSET_OUT_OF_RANGE";
    const result = await this.query((id) => log.readCold(id, spec));
    if (result.type === "read") return result.batches;
    return result.type === "read-failed" ? result.error : `unexpected ${result.type}`;
  }

  /** Like `read`, and also returns the overlapping aborted transactions. */
  async readCommitted(
    log: PartitionLog,
    spec: ReadSpec,
  ): Promise<{ readonly batches: readonly Batch[]; readonly aborted: readonly AbortedTransaction[] }> {
    const requested = { ...spec, includesAborted: true };
    const tail = log.readTail(requested);
    const read = tail.kind === "cold" ? await this.query((id) => log.readCold(id, requested)) : tail;
    if (!("batches" in read) || !read.aborted) throw new Error(`unexpected ${JSON.stringify(read)}`);
    return { batches: read.batches, aborted: read.aborted };
  }

  /** Reads every batch in [from, upTo) in pieces. An empty piece before the end is an error. */
  async readAll(log: PartitionLog, from: number, upTo: number, maxBytes = 300): Promise<Batch[]> {
    const all: Batch[] = [];
    for (let at = from; at < upTo;) {
      const piece = await this.read(log, { from: Offset(at), upTo: Offset(upTo), maxBytes });
      if (typeof piece === "string") throw new Error(`read at ${at}: ${piece}`);
      if (piece.length === 0) break;
      all.push(...piece);
      at = piece.at(-1)!.meta.lastOffset + 1;
    }
    return all;
  }

  async findTimestamp(log: PartitionLog, timestampMs: number, upTo: number, from?: number): Promise<Batch | null> {
    const result = await this.query((id) =>
      log.findTimestamp(id, timestampMs, Offset(upTo), from === undefined ? undefined : Offset(from)),
    );
    expect(result.type).toBe("found");
    return result.type === "found" ? result.batch : null;
  }

  async findSizeRetentionOffset(log: PartitionLog, bytes: number): Promise<number | null> {
    const result = await this.query((id) => log.findSizeRetentionOffset(id, bytes));
    expect(result.type).toBe("kept");
    return result.type === "kept" ? result.offset : null;
  }

  async findTimeRetentionOffset(log: PartitionLog, sinceMs: number): Promise<number | null> {
    const result = await this.query((id) => log.findTimeRetentionOffset(id, sinceMs));
    expect(result.type).toBe("kept");
    return result.type === "kept" ? result.offset : null;
  }

  async survey(log: PartitionLog, spec: SurveySpec): Promise<Survey> {
    const result = await this.query((id) => log.survey(id, spec));
    if (result.type !== "surveyed") throw new Error(`unexpected ${result.type}`);
    return result.survey;
  }

  async query(request: (id: number) => void): Promise<LogEvent> {
    const id = ++this.#lastId;
    request(id);
    expect(this.#results.has(id), "a result must not be delivered synchronously").toBe(false);
    await this.#until(() => this.#results.has(id), "an answer");
    return this.#results.get(id)!;
  }

  async #until(done: () => boolean, what: string): Promise<void> {
    for (let steps = 0; !done(); steps++) {
      if (steps > STEPS_MAX) throw new Error(`timed out waiting for ${what}`);
      await this.#harness.step();
    }
  }

  #adopt(harness: LogStoreHarness): void {
    this.#harness = harness;
    this.#lastTicket = harness.store.committedTicket;
    harness.store.onEvent((event) => {
      if (harness !== this.#harness) return;
      this.events.push(event);
      if ("id" in event) this.#results.set(event.id, event);
    });
  }
}

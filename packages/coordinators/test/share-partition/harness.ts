/** A share partition with a log, a clock and a state store around it, driven as the partition leader drives it. */
import type { SettleAction, Settlement, ShareState, ShareStateRange } from "@vitrine/protocol/types";
import {
  type Acquirer,
  type LogBatch,
  type Now,
  SharePartition,
  type ShareSettings,
} from "../../src/share-partition/index.ts";

export const [GAP, ACCEPT, RELEASE, REJECT, RENEW] = [0, 1, 2, 3, 4] as const;

export const DEFAULTS: ShareSettings = {
  lockDurationMs: 30_000,
  deliveryCountLimit: 5,
  recordLocksMax: 2_000,
  isRenewEnabled: true,
  hasDeadLetterTopic: false,
  backoffMs: 0,
  backoffMaxMs: 60_000,
};

/** First offset, last offset and delivery count. */
export type Range = [number, number, number];
export type Receipt = Omit<Settlement, "action">;

export interface FetchOptions {
  readonly max?: number;
  readonly batchSize?: number;
  readonly mode?: "batch_optimized" | "record_limit";
  /** How many log batches the read returns. */
  readonly readMax?: number;
}

function without(range: ShareStateRange, firstOffset: number, lastOffset: number): ShareStateRange[] {
  return [
    { ...range, lastOffset: Math.min(range.lastOffset, firstOffset - 1) },
    { ...range, firstOffset: Math.max(range.firstOffset, lastOffset + 1) },
  ].filter((part) => part.firstOffset <= part.lastOffset);
}

export function applyUpdate(state: ShareState, update: ShareState): ShareState {
  let ranges = state.ranges.flatMap((range) => without(range, 0, update.startOffset - 1));
  for (const next of update.ranges) {
    ranges = [...ranges.flatMap((range) => without(range, next.firstOffset, next.lastOffset)), next];
  }
  return { ...update, ranges: ranges.sort((a, b) => a.firstOffset - b.firstOffset) };
}

export class Harness {
  partition: SharePartition;
  settings: ShareSettings;
  log: LogBatch[] = [];
  endOffset = 0;
  now: Now = { nowMs: 0, wallMs: 1_700_000_000_000 };
  stored: ShareState = {
    stateEpoch: 7,
    sequence: 0,
    startOffset: 0,
    ranges: [],
    totals: { accepted: 0, failed: 0, lost: 0 },
  };
  #leases = 0;

  constructor(batchLengths: readonly number[], settings: Partial<ShareSettings> = {}) {
    this.settings = { ...DEFAULTS, ...settings };
    this.partition = new SharePartition(this.stored, this.settings, this.now);
    for (const length of batchLengths) this.append(length);
  }

  append(length: number, kind: LogBatch["kind"] = "data"): void {
    this.log.push({ firstOffset: this.endOffset, lastOffset: this.endOffset + length - 1, kind });
    this.endOffset += length;
  }

  configure(settings: Partial<ShareSettings>): void {
    this.settings = { ...this.settings, ...settings };
    this.partition.configure(this.settings);
  }

  pass(ms: number): void {
    this.now = { nowMs: this.now.nowMs + ms, wallMs: this.now.wallMs + ms };
    this.partition.tick(this.now);
  }

  write(): void {
    const update = this.partition.takeUpdate();
    if (!update) return;
    this.stored = applyUpdate(this.stored, update);
    this.partition.markWritten();
  }

  /** The new leader has only what was written, and another monotonic clock. */
  changeLeader(): void {
    this.now = { ...this.now, nowMs: 123 };
    this.partition = new SharePartition(this.stored, this.settings, this.now);
  }

  acquire(acquirer: Acquirer, maxRecords: number, readMax = Infinity): Range[] {
    const fetchOffset = this.partition.nextFetchOffset(acquirer.type);
    if (fetchOffset === null) return [];
    const batches = this.log.filter(({ lastOffset }) => lastOffset >= fetchOffset).slice(0, readMax);
    return this.partition
      .acquire({ acquirer, maxRecords, fetchOffset, batches }, this.now)
      .map(({ firstOffset, lastOffset, deliveryCount }) => [firstOffset, lastOffset, deliveryCount]);
  }

  fetch(
    memberId: string,
    { max = 500, batchSize = max, mode = "batch_optimized", readMax }: FetchOptions = {},
  ): Range[] {
    return this.acquire({ type: "session", memberId, mode, batchSize }, max, readMax);
  }

  /** Each batch is a first offset, a last offset and its acknowledge types. Returns the error name. */
  ack(memberId: string, ...batches: [number, number, ...number[]][]): string | null {
    const decoded = batches.map(([firstOffset, lastOffset, ...acknowledgeTypes]) => ({
      firstOffset,
      lastOffset,
      acknowledgeTypes,
    }));
    return this.partition.acknowledge(memberId, decoded, this.now)?.error ?? null;
  }

  receive(max: number, lockMs: number | null = null, readMax = Infinity): Receipt[] {
    const leaseId = `lease-${(this.#leases += 1)}`;
    const { stateEpoch } = this.stored;
    return this.acquire({ type: "lease", leaseId, worker: "worker", lockMs }, max, readMax).flatMap(
      ([first, last, deliveryCount]) =>
        Array.from({ length: last - first + 1 }, (_, at) => ({
          offset: first + at,
          leaseId,
          deliveryCount,
          stateEpoch,
        })),
    );
  }

  settle(receipt: Receipt | undefined, action: SettleAction) {
    return this.partition.settle({ ...receipt!, action }, this.endOffset, this.now);
  }

  status(list: "waiting" | "in_flight" | "delayed" | null = null, listMax = 1_000) {
    return this.partition.status(this.endOffset, list, listMax, this.now);
  }
}

/** Bounds the producer state of all of a node's logs, because clients can invent any number of ids (L38, L39). */
import type { ProducerTable } from "./producer-table.ts";

const PRODUCER_IDS_MAX = 2_000_000;
/** Unpacked producers are rows that every new data file copies. */
export const UNPACKED_PRODUCERS_MAX = 2048;
/** The share of the unpacked limit that one round of packing frees. It is small, because a write waits for it. */
const PACKED_SHARE = 1 / 8;
/** The share of the id limit that one eviction frees, so that not every write causes one. */
const EVICTED_SHARE = 1 / 1000;

interface BudgetedLog {
  readonly producers: ProducerTable;
  readonly highWatermark: number;
}

interface Counts {
  ids: number;
  packable: number;
}

export class ProducerBudget {
  /** A producer counts once for each partition that remembers it. */
  idsMax = PRODUCER_IDS_MAX;
  readonly #unpackedMax: number;
  /** The logs that have producers, as of their last `count`. */
  readonly #logs = new Map<BudgetedLog, Counts>();
  readonly #total: Counts = { ids: 0, packable: 0 };
  /** The packable count after the last round, or any lower one since. */
  #packableLeft = 0;
  #forgotten: number;

  constructor(forgotten: number, unpackedMax = UNPACKED_PRODUCERS_MAX) {
    this.#forgotten = forgotten;
    this.#unpackedMax = unpackedMax;
  }

  get ids(): number {
    return this.#total.ids;
  }

  /** Ids that were dropped before they expired: at the limit, or at start-up because they were unreadable. */
  get forgotten(): number {
    return this.#forgotten;
  }

  /** Call it after the log's producers have changed. */
  count(log: BudgetedLog): void {
    this.#set(log, log.producers.size, log.producers.packableCount);
  }

  remove(log: BudgetedLog): void {
    this.#set(log, 0, 0);
  }

  enforce(nowMs: number): void {
    if (this.#total.ids > this.idsMax) this.#evict();
    const step = this.#unpackedMax * PACKED_SHARE;
    this.#packableLeft = Math.min(this.#packableLeft, this.#total.packable);
    // Open transactions cannot be packed, so a round waits for new producers even if the limit is exceeded.
    if (this.#total.packable <= Math.max(this.#unpackedMax, this.#packableLeft + step)) return;
    for (const log of this.#largestBy("packable")) {
      if (this.#total.packable <= this.#unpackedMax - step) break;
      log.producers.pack(nowMs, log.highWatermark);
      this.count(log);
    }
    this.#packableLeft = this.#total.packable;
  }

  /** Cuts the largest logs down to one level, so that a partition with few producers keeps all of them. */
  #evict(): void {
    const target = Math.ceil(this.idsMax * (1 - EVICTED_SHARE));
    const logs = this.#largestBy("ids");
    let level = 0;
    let idsOfOthers = this.#total.ids;
    for (const [at, log] of logs.entries()) {
      idsOfOthers -= log.producers.size;
      level = Math.floor((target - idsOfOthers) / (at + 1));
      if (level >= (logs[at + 1]?.producers.size ?? 0)) break;
    }
    for (const log of logs) {
      const excess = Math.min(log.producers.size - level, this.#total.ids - target);
      if (excess <= 0) break;
      this.#forgotten += log.producers.evict(excess);
      this.count(log);
    }
  }

  #largestBy(count: keyof Counts): BudgetedLog[] {
    return [...this.#logs].toSorted(([, a], [, b]) => b[count] - a[count]).map(([log]) => log);
  }

  #set(log: BudgetedLog, ids: number, packable: number): void {
    const before = this.#logs.get(log);
    if (before ? before.ids === ids && before.packable === packable : ids === 0) return;
    this.#total.ids += ids - (before?.ids ?? 0);
    this.#total.packable += packable - (before?.packable ?? 0);
    if (ids === 0) this.#logs.delete(log);
    else this.#logs.set(log, { ids, packable });
  }
}

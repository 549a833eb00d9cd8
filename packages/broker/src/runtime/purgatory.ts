/**
 * The cluster gate (T5), called the purgatory as in Kafka: holds requests that wait for other brokers, each with a
 * deadline.
 *
 * An operation watches keys (partitions). When a watched key is touched or the deadline passes, `tryComplete` is called
 * once at the end of the turn. It either responds and returns true, or returns false and keeps waiting.
 */
import { heapPop, heapPush, keptYoung } from "@vitrine/core";

export interface Parked {
  readonly deadlineMs: number;
  readonly keys: readonly string[];
  /** Returns whether the operation has completed. It must complete if `expired` is true. */
  tryComplete(nowMs: number, expired: boolean): boolean;
}

/** Maximum number of waiting operations. At the limit, the oldest expires early. */
const PARKED_MAX = 100_000;

/** The heap is rebuilt when completed operations outnumber waiting ones by more than this. */
const HEAP_SLACK = 64;

interface Watchers {
  readonly operations: Set<Parked>;
  /** The key is in the list of touched keys. */
  isTouched: boolean;
}

export class Purgatory {
  #byKey = new Map<string, Watchers>();
  #all = new Set<Parked>();
  #touched: Watchers[] = [];
  /** A min-heap by deadline. Completed operations are removed when they reach the top, or by a rebuild. */
  #heap: Parked[] = [];

  get size(): number {
    return this.#all.size;
  }

  park(operation: Parked, nowMs: number): void {
    if (this.#all.size >= PARKED_MAX) {
      const oldest = this.#all.values().next().value;
      if (oldest) {
        this.#drop(oldest);
        oldest.tryComplete(nowMs, true);
      }
    }
    this.#all.add(operation);
    for (const key of operation.keys) {
      const watchers = this.#byKey.getOrInsertComputed(key, () => ({ operations: new Set(), isTouched: false }));
      watchers.operations.add(operation);
    }
    heapPush(this.#heap, operation);
    if (this.#heap.length > 2 * this.#all.size + HEAP_SLACK) {
      const live = [...this.#all];
      this.#heap = [];
      for (const waiting of live) heapPush(this.#heap, waiting);
    }
  }

  /** The size of the heap, including completed operations. */
  get heldCount(): number {
    return this.#heap.length;
  }

  /** Marks the key's watchers to be checked by the next `settle`. */
  touch(key: string): void {
    const watchers = this.#byKey.get(key);
    if (watchers === undefined || watchers.isTouched) return;
    watchers.isTouched = true;
    this.#touched.push(watchers);
  }

  /** Tries to complete the watchers of touched keys, then expires the operations whose deadline has passed. */
  settle(nowMs: number): void {
    if (this.#touched.length > 0) {
      const candidates = new Set<Parked>();
      for (const watchers of this.#touched) {
        watchers.isTouched = false;
        for (const operation of watchers.operations) candidates.add(operation);
      }
      this.#touched = [];
      for (const operation of candidates)
        if (this.#all.has(operation) && operation.tryComplete(nowMs, false)) this.#drop(operation);
    }
    for (;;) {
      const first = this.#heap[0];
      if (!first) return;
      if (!this.#all.has(first)) {
        heapPop(this.#heap);
        continue;
      }
      if (first.deadlineMs > nowMs) return;
      heapPop(this.#heap);
      this.#drop(first);
      first.tryComplete(nowMs, true);
    }
  }

  nextDeadlineMs(): number {
    while (this.#heap.length > 0 && !this.#all.has(this.#heap[0]!)) heapPop(this.#heap);
    return this.#heap[0]?.deadlineMs ?? Infinity;
  }

  #drop(operation: Parked): void {
    this.#all.delete(operation);
    this.#all = keptYoung(this.#all);
    for (const key of operation.keys) {
      const watchers = this.#byKey.get(key);
      watchers?.operations.delete(operation);
      if (watchers?.operations.size === 0) this.#byKey.delete(key);
    }
    this.#byKey = keptYoung(this.#byKey);
  }
}

/** The last value of each item of a list, and whether it is still current (PL2, PL3). */
import { KafkaError } from "@vitrine/kafka-client";

const ITEMS_MAX = 500;
const CONCURRENT_READS = 16;
/** Longer than a leader election. */
const STALE_AFTER_MS = 6_000;
/** Repeating a denied request at every poll would flood the broker's authorizer log. */
const DENIED_BACKOFF_MS = 300_000;

interface Item<Value> {
  /** Undefined until a read succeeds; null if there is nothing to show. */
  value?: Value | null;
  /** When the first read since the last success was requested. */
  dueMs: number | null;
  /** Infinity while a read is queued or in flight. */
  notBeforeMs: number;
}

export interface Polled<Value> {
  readonly items: readonly { readonly value: Value; readonly isStale: boolean }[];
  /** Items that have never been read, or exceed the limit. */
  readonly missing: number;
}

export class PolledItems<Value> {
  readonly #read: (name: string) => Promise<Value | null>;
  readonly #onError: (error: unknown) => void;
  readonly #queue = new Set<string>();
  readonly #readers = new Set<Promise<void>>();
  #items = new Map<string, Item<Value>>();
  #omitted = 0;

  constructor(read: (name: string) => Promise<Value | null>, onError: (error: unknown) => void) {
    this.#read = read;
    this.#onError = onError;
  }

  get size(): number {
    return this.#items.size;
  }

  /** Forgets the other items. Resolves when all reads have ended. */
  async poll(names: readonly string[], nowMs: number): Promise<void> {
    const all = [...new Set(names)].toSorted();
    const itemOf = (name: string) => this.#items.get(name) ?? { dueMs: null, notBeforeMs: 0 };
    this.#items = new Map(all.slice(0, ITEMS_MAX).map((name) => [name, itemOf(name)]));
    this.#omitted = all.length - this.#items.size;
    for (const name of this.#queue) if (!this.#items.has(name)) this.#queue.delete(name);
    for (const [name, item] of this.#items) {
      if (nowMs < item.notBeforeMs) continue;
      item.dueMs ??= nowMs;
      item.notBeforeMs = Infinity;
      this.#queue.add(name);
    }
    while (this.#queue.size > 0 && this.#readers.size < CONCURRENT_READS) {
      const reader: Promise<void> = this.#readQueue(nowMs).finally(() => this.#readers.delete(reader));
      this.#readers.add(reader);
    }
    await Promise.all(this.#readers);
  }

  /** With `Infinity`, every read that has not succeeded counts as overdue. */
  at(nowMs: number): Polled<Value> {
    const items = [];
    let missing = this.#omitted;
    for (const { value, dueMs } of this.#items.values()) {
      const isStale = dueMs !== null && nowMs - dueMs >= STALE_AFTER_MS;
      if (value !== undefined && value !== null) items.push({ value, isStale });
      else if (isStale) missing++;
    }
    return { items, missing };
  }

  async #readQueue(nowMs: number): Promise<void> {
    for (const name of this.#queue) {
      this.#queue.delete(name);
      const item = this.#items.get(name)!;
      try {
        item.value = await this.#read(name);
        item.dueMs = null;
        item.notBeforeMs = 0;
      } catch (error) {
        const isDenied = error instanceof KafkaError && error.failure.error.endsWith("AUTHORIZATION_FAILED");
        item.notBeforeMs = isDenied ? nowMs + DENIED_BACKOFF_MS : 0;
        this.#onError(error);
      }
    }
  }
}

import { type LogRecord, binaryStringOf } from "@vitrine/kafka-client";

/** A search ends when it has seen this many keys or bytes of keys. */
const KEYS_MAX = 500_000;
const BYTES_MAX = 64 * 1024 * 1024;

/** Keeps only the newest record per key and partition, for newest-first searches. */
export class NewestKeys {
  readonly #offsets = new Map<string, number>();
  #bytes = 0;

  get isFull(): boolean {
    return this.#offsets.size >= KEYS_MAX || this.#bytes >= BYTES_MAX;
  }

  /** Idempotent, because a record can be read twice. */
  isNewest(partition: number, { key, offset }: LogRecord): boolean {
    if (key === null) return false;
    const name = `${partition} ${binaryStringOf(key)}`;
    const known = this.#offsets.get(name);
    if (known !== undefined) return known === offset;
    this.#offsets.set(name, offset);
    this.#bytes += name.length;
    return true;
  }
}

/** Which partition has each key's newest record (LV1). Its size is bounded by the search that fills it. */
export class KeyOwners {
  readonly #owners = new Map<string, { readonly partition: number; readonly timestampMs: number }>();

  /** Takes the last record of a key in a partition. */
  add(partition: number, { key, timestampMs }: LogRecord): void {
    const name = binaryStringOf(key!);
    const rival = this.#owners.get(name);
    if (rival === undefined || (timestampMs - rival.timestampMs || rival.partition - partition) > 0)
      this.#owners.set(name, { partition, timestampMs });
  }

  isOwner(partition: number, { key }: LogRecord): boolean {
    return (this.#owners.get(binaryStringOf(key!))?.partition ?? partition) === partition;
  }
}

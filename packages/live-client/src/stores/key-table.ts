/**
 * The latest record of each key, with immutable snapshots that do not copy it (CS8). Records are in numbered slots, in
 * a Map's order. Snapshots share the chunks of slots, and a write copies only its chunk.
 */
import { isRecentTombstone } from "@vitrine/api";
import type { ConsumerRecord } from "../browser-types.ts";

const CHUNK_SLOTS = 512;
/** Up to this size a snapshot is a plain Map, which debuggers show and `structuredClone` accepts. */
const COPIED_KEYS_MAX = 10_000;
const TOMBSTONES_MAX = 10_000;

type Chunk<Value> = (ConsumerRecord<Value> | undefined)[];

/** Pending values, which hide the records of their keys. Undefined is a delete. */
export type Overlay<Value> = ReadonlyMap<string, Value | undefined>;

const NO_OVERLAY: Overlay<never> = new Map<string, never>();

interface Slots<Value> {
  /** The slots that each key has had, ascending. It only grows, so snapshots share it. */
  readonly index: Map<string, number[]>;
  readonly chunks: Chunk<Value>[];
  /** Includes the emptied slots. */
  count: number;
  size: number;
}

export class KeyTable<Value> {
  /** For a key in several partitions: the last record of each, in the order of LV1. */
  readonly #split = new Map<string, ConsumerRecord<Value>[]>();
  readonly #tombstones = new Map<string, ConsumerRecord<Value>>();
  /** The numbers of the chunks that no snapshot has. */
  readonly #writable = new Set<number>();
  readonly #copiedKeysMax: number;
  readonly #logStarts = new Map<number, number>();
  #hasNewLogStart = false;
  /** The log starts at the last `dropExpired`. */
  #expiredBelow = new Map<number, number>();
  #slots: Slots<Value> = { index: new Map(), chunks: [], count: 0, size: 0 };
  /** By whether it is a view. Stores that share the table can differ in `copy`. */
  readonly #values = new Map<boolean, ReadonlyMap<string, Value>>();
  #overlay: Overlay<Value> = NO_OVERLAY;

  constructor(copiedKeysMax = COPIED_KEYS_MAX) {
    this.#copiedKeysMax = copiedKeysMax;
  }

  get size(): number {
    return this.#slots.size;
  }

  get(key: string): ConsumerRecord<Value> | undefined {
    return find(this.#slots, key);
  }

  /** Like `get`, but later changes do not affect it. */
  frozenGet(): (key: string) => ConsumerRecord<Value> | undefined {
    const slots = this.#freeze();
    return (key) => find(slots, key);
  }

  records(): ConsumerRecord<Value>[] {
    return this.#slots.chunks.flat().filter((record) => record !== undefined);
  }

  /** The key's last record in each partition, with tombstones. The first one counts. */
  recordsOf(key: string): ConsumerRecord<Value>[] {
    const first = this.get(key) ?? this.#tombstones.get(key);
    return this.#split.get(key) ?? (first ? [first] : []);
  }

  /** What another table needs besides `records()` (LV9). */
  hidden(): ConsumerRecord<Value>[] {
    const recent = [...this.#tombstones.values()].filter((one) => isRecentTombstone(one, Date.now()));
    const all = new Set([...this.#split.values(), recent].flat());
    return [...all].filter((record) => record !== this.get(record.key!));
  }

  add(records: readonly ConsumerRecord<Value>[]): void {
    for (const record of records) {
      const { key, partition } = record;
      if (key !== null) this.#set(key, [record, ...this.recordsOf(key).filter((one) => one.partition !== partition)]);
    }
    if (this.#slots.count > 2 * this.size + CHUNK_SLOTS) this.#dropEmptySlots();
  }

  setLogStart(partition: number, offset: number): void {
    this.#hasNewLogStart ||= offset !== (this.#logStarts.get(partition) ?? 0);
    this.#logStarts.set(partition, offset);
  }

  /** Removes the records below the log starts. Returns whether there were any. */
  dropExpired(): boolean {
    if (!this.#hasNewLogStart) return false;
    this.#hasNewLogStart = false;
    this.#expiredBelow = new Map(this.#logStarts);
    const isRetained = (record: ConsumerRecord) => !this.hasExpired(record);
    const all = [this.records(), [...this.#tombstones.values()], ...this.#split.values()].flat();
    const expired = all.filter((record) => !isRetained(record));
    for (const { key } of expired) this.#set(key!, this.recordsOf(key!).filter(isRetained));
    return expired.length > 0;
  }

  /** Whether `dropExpired` has removed the record at this position, or would have. */
  hasExpired({ partition, offset }: Pick<ConsumerRecord, "partition" | "offset">): boolean {
    return offset < (this.#expiredBelow.get(partition) ?? 0);
  }

  /** The same object until a value changes. `isCopy` makes it a plain Map at any size. */
  values(isCopy = false, overlay: Overlay<Value> = NO_OVERLAY): ReadonlyMap<string, Value> {
    if (overlay !== this.#overlay) this.#values.clear();
    this.#overlay = overlay;
    const isView = !isCopy && this.size > this.#copiedKeysMax;
    if (!this.#values.has(isView))
      this.#values.set(isView, isView ? viewOf(this.#freeze(), overlay) : copyInto(new Map(), this.#slots, overlay));
    return this.#values.get(isView)!;
  }

  #set(key: string, records: ConsumerRecord<Value>[]): void {
    if (records.length > 1) {
      this.#split.set(
        key,
        records.sort((a, b) => b.timestampMs - a.timestampMs || a.partition - b.partition),
      );
    } else this.#split.delete(key);
    const [first, current] = [records[0], this.get(key)];
    const shown = first?.text === null ? undefined : first;
    if (first && !shown) this.#tombstones.set(key, first);
    else this.#tombstones.delete(key);
    if (this.#tombstones.size > TOMBSTONES_MAX) this.#set(this.#tombstones.keys().next().value!, []);
    if (current === shown) return;
    if (current) this.#write(this.#slots.index.get(key)!.at(-1)!, shown);
    else this.#append(shown!);
  }

  #freeze(): Slots<Value> {
    this.#writable.clear();
    return { ...this.#slots, chunks: [...this.#slots.chunks] };
  }

  #append(record: ConsumerRecord<Value>): void {
    const { index } = this.#slots;
    const slot = this.#slots.count++;
    if (index.has(record.key!)) index.get(record.key!)!.push(slot);
    else index.set(record.key!, [slot]);
    this.#slots.size++;
    this.#write(slot, record);
  }

  #write(slot: number, record: ConsumerRecord<Value> | undefined): void {
    const { chunks } = this.#slots;
    const at = Math.floor(slot / CHUNK_SLOTS);
    if (!this.#writable.has(at)) chunks[at] = chunks[at]?.slice() ?? [];
    this.#writable.add(at);
    chunks[at]![slot % CHUNK_SLOTS] = record;
    if (record === undefined) this.#slots.size--;
    if (this.#values.size > 0) this.#values.clear();
  }

  #dropEmptySlots(): void {
    const records = this.records();
    this.#slots = { index: new Map(), chunks: [], count: 0, size: 0 };
    this.#writable.clear();
    for (const record of records) this.#append(record);
  }
}

function find<Value>({ index, chunks, count }: Slots<Value>, key: string): ConsumerRecord<Value> | undefined {
  const slot = index.get(key)?.findLast((one) => one < count);
  return slot === undefined ? undefined : chunks[Math.floor(slot / CHUNK_SLOTS)]![slot % CHUNK_SLOTS];
}

function copyInto<Value>(
  map: Map<string, Value>,
  { chunks }: Slots<Value>,
  overlay: Overlay<Value>,
): Map<string, Value> {
  for (const chunk of chunks) for (const record of chunk) if (record) map.set(record.key!, record.value);
  for (const [key, value] of overlay)
    if (value === undefined) map.delete(key);
    else map.set(key, value);
  return map;
}

/** A proxy, because `structuredClone` would silently turn a subclass of Map into an empty one. */
function viewOf<Value>(slots: Slots<Value>, overlay: Overlay<Value>): ReadonlyMap<string, Value> {
  function* each<Item>(read: (key: string, value: Value) => Item) {
    for (const chunk of slots.chunks)
      for (const record of chunk) {
        const value = record && overlay.has(record.key!) ? overlay.get(record.key!) : record?.value;
        if (value !== undefined) yield read(record!.key!, value);
      }
    for (const [key, value] of overlay) if (value !== undefined && !find(slots, key)) yield read(key, value);
  }
  const entries = () => each((key, value) => [key, value] as const);
  const get = (key: string) => (overlay.has(key) ? overlay.get(key) : find(slots, key)?.value);
  let { size } = slots;
  for (const [key, value] of overlay) size += Number(value !== undefined) - Number(find(slots, key) !== undefined);
  const reads = {
    size,
    get,
    has: (key: string) => get(key) !== undefined,
    keys: () => each((key) => key),
    values: () => each((_key, value) => value),
    entries,
    [Symbol.iterator]: entries,
    forEach(visit: (value: Value, key: string, map: unknown) => void, self?: unknown) {
      for (const [key, value] of entries()) visit.call(self, value, key, view);
    },
  };
  let copy: Map<string, Value> | undefined;
  // Vue leaves an object alone if it is not extensible. Its own proxy would call Map's methods on this one, and throw.
  const view = new Proxy(Object.preventExtensions(new Map<string, Value>()), {
    get(map, name) {
      if (!copy && Object.hasOwn(reads, name)) return Reflect.get(reads, name) as unknown;
      const member: unknown = Reflect.get(map, name);
      if (typeof member !== "function" || Object.hasOwn(Object.prototype, name)) return member;
      // Plain JavaScript may change its snapshot, which then becomes a copy.
      return (...parameters: unknown[]) =>
        member.apply((copy ??= copyInto(map, slots, overlay)), parameters) as unknown;
    },
  });
  return view;
}

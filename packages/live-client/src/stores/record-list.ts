/** The newest records of a subscription, and where those before them end (PC12). It has no I/O. */
import { parseCursor } from "@vitrine/api";
import type { ConsumerRecord, Gap, HistoryPage, Start } from "../browser-types.ts";
import type { Initial } from "./store-types.ts";

interface Earlier {
  /** By partition: every record of the subscription from this offset on is in the list. */
  readonly offsets: Map<number, number>;
  exists: boolean;
}

export class RecordList<Value> {
  /** Oldest first. Replaced at each change. */
  records: readonly ConsumerRecord<Value>[] = [];
  isLoadingEarlier = false;
  readonly #earlier = new Map<string, Earlier>();
  #keep: number;

  constructor(keep: number) {
    this.#keep = keep;
  }

  get hasEarlier(): boolean {
    return [...this.#earlier.values()].some(({ exists }) => exists);
  }

  /** Starts with a page of `history()`. */
  seed(topic: string, { records, cursor, earlier = null }: Omit<Initial<Value>, "scope">): void {
    const keep = this.#keep;
    this.start({ topic, cursor, hasEarlier: false });
    const { offsets } = this.#earlier.get(topic)!;
    const firsts = new Map(offsets);
    for (const { partition, offset } of [...records].reverse()) firsts.set(partition, offset);
    this.addEarlier(topic, { records, earlier });
    // With `since`, the last page does not reach the beginning of the log.
    if (earlier === null) for (const [partition, offset] of firsts) offsets.set(partition, offset);
    this.#keep = keep;
    this.#trim();
  }

  /** A later start of a topic continues after the list, unless it is the beginning of a new topic. */
  start({ topic, cursor, hasEarlier }: Start): void {
    if (this.#earlier.has(topic) && (hasEarlier || this.records.some((one) => one.topic === topic))) return;
    const offsets = new Map(Array.from(parseCursor(cursor) ?? [], ([partition, { offset }]) => [partition, offset]));
    this.#earlier.set(topic, { offsets, exists: hasEarlier });
  }

  add(batch: readonly ConsumerRecord<Value>[]): void {
    const { topic, partition, offset } = batch[0]!;
    const { offsets } = this.#earlier.get(topic)!;
    if (!offsets.has(partition)) offsets.set(partition, offset);
    this.records = byTime([...this.records, ...batch]);
    this.#trim();
  }

  /** For a gap that voids the records from its end on. */
  discard({ topic, partition, to }: Gap): void {
    this.records = this.records.filter((one) => one.topic !== topic || one.partition !== partition || one.offset < to);
    const offsets = this.#earlier.get(topic)?.offsets;
    offsets?.set(partition, Math.min(to, offsets.get(partition) ?? to));
  }

  /** For the partitions of a deleted topic, which its successor may not have. */
  forget(topic: string, partitions: ReadonlySet<number>): void {
    this.records = this.records.filter((one) => one.topic !== topic || !partitions.has(one.partition));
    const earlier = this.#earlier.get(topic)!;
    for (const partition of partitions) earlier.offsets.delete(partition);
    earlier.exists = [...earlier.offsets.values()].some((offset) => offset > 0);
  }

  /** The cursor of each topic that has earlier records. Nothing is dropped until `endLoading`, so no hole opens. */
  beginLoading(): [topic: string, before: string][] {
    this.isLoadingEarlier = true;
    return [...this.#earlier].flatMap(([topic, { offsets, exists }]) =>
      exists ? [[topic, Array.from(offsets, (position) => position.join(":")).join()]] : [],
    );
  }

  addEarlier(topic: string, { records, earlier }: Pick<HistoryPage<Value>, "records" | "earlier">): void {
    const known = this.#earlier.get(topic)!;
    known.exists = earlier !== null;
    for (const partition of known.offsets.keys()) known.offsets.set(partition, 0);
    for (const [partition, { offset }] of parseCursor(earlier ?? "") ?? []) known.offsets.set(partition, offset);
    this.records = byTime([...records, ...this.records]);
    // Otherwise the next live record would push out what the user has just asked for.
    this.#keep = Math.max(this.#keep + records.length, this.records.length);
  }

  endLoading(): void {
    this.isLoadingEarlier = false;
    this.#trim();
  }

  #trim(): void {
    const excess = this.records.length - this.#keep;
    if (this.isLoadingEarlier || !(excess > 0)) return;
    for (const { topic, partition, offset } of this.records.slice(0, excess)) {
      const earlier = this.#earlier.get(topic)!;
      earlier.offsets.set(partition, offset + 1);
      earlier.exists = true;
    }
    this.records = this.records.slice(excess);
  }
}

/** Merges the partitions by timestamp. Each keeps its order, so a record ranks no earlier than those before it. */
function byTime<Item extends ConsumerRecord>(records: readonly Item[]): Item[] {
  const newestMs = new Map<string, number>();
  const ranked = records.map((record) => {
    const partition = `${record.partition} ${record.topic}`;
    const rankMs = Math.max(record.timestampMs, newestMs.get(partition) ?? -Infinity);
    newestMs.set(partition, rankMs);
    return { record, rankMs };
  });
  return ranked.sort((a, b) => a.rankMs - b.rankMs).map(({ record }) => record);
}

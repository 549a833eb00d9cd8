/** Scans a topic of Apache Kafka for the partitions that have given keys, within a time limit (TB2, TB6, TB8). */
import { Backoff, KafkaError, logEndOffsets, type LogRecord, startPositions, waitAtMost } from "@vitrine/kafka-client";
import type { Engine, TopicInfo } from "@vitrine/kafka-client/engine";
import { type OffsetRange, TopicSearch, UNFILTERED } from "@vitrine/operations";
import { binaryStringOf } from "@vitrine/protocol";

const LOOKUPS_MAX = 8;
const HELD_BYTES_MAX = 1024 * 1024;
/** A frozen follower must not make every lookup hold its turn until the time limit. */
const REPLICATION_WAIT_MS = 2_000;

export interface KeyLocations {
  /** By `binaryStringOf`. */
  readonly partitionsByKey: ReadonlyMap<string, ReadonlySet<number>>;
  /** The partitions that were not searched completely. */
  readonly unchecked: readonly number[];
  /** Those of them whose high watermark was below their log end offset. */
  readonly unreplicated: readonly number[];
}

type Ranges = ReadonlyMap<number, OffsetRange>;

let running = 0;
/** Bounded by the requests in flight. */
const waiting = new Set<() => void>();

export async function scanForKeys(
  engine: Engine,
  topic: TopicInfo,
  keys: readonly string[],
  timeoutMs: number,
): Promise<KeyLocations> {
  const lookup = new KeyLookup(engine, topic, keys, timeoutMs);
  const work = inTurn(lookup.stop.signal, () => lookup.run());
  // A request to a frozen broker outlasts the limit.
  await waitAtMost(timeoutMs, work).finally(() => lookup.stop.abort());
  return lookup.locations();
}

async function inTurn(signal: AbortSignal, run: () => Promise<void>): Promise<void> {
  if (running < LOOKUPS_MAX) running++;
  else
    await new Promise<void>((resolve) => {
      waiting.add(resolve);
      signal.addEventListener("abort", () => waiting.delete(resolve));
    });
  try {
    await run();
  } finally {
    const [next] = waiting;
    if (next === undefined) running--;
    else {
      waiting.delete(next);
      next();
    }
  }
}

class KeyLookup {
  readonly stop = new AbortController();
  readonly #engine: Engine;
  readonly #topic: TopicInfo;
  readonly #keys: readonly string[];
  readonly #deadline: number;
  readonly #found = new Map<string, Set<number>>();
  /** By partition: the number of keys that were found in it. */
  readonly #foundCounts = new Map<number, number>();
  readonly #checked = new Set<number>();
  readonly #lagged = new Set<number>();

  constructor(engine: Engine, topic: TopicInfo, keys: readonly string[], timeoutMs: number) {
    this.#engine = engine;
    this.#topic = topic;
    this.#keys = keys;
    this.#deadline = performance.now() + timeoutMs;
  }

  locations(): KeyLocations {
    const all = this.#topic.partitions.map(({ partition }) => partition);
    const unchecked = all.filter((partition) => !this.#checked.has(partition));
    const unreplicated = unchecked.filter((partition) => this.#lagged.has(partition));
    return { partitionsByKey: this.#found, unchecked, unreplicated };
  }

  async run(): Promise<void> {
    try {
      await this.#searchToLogEnds();
    } catch (error) {
      // The partitions stay unchecked.
      if (!(error instanceof KafkaError)) throw error;
    }
  }

  /** Searches what is readable first, so that a partition whose replication lags does not delay the others. */
  async #searchToLogEnds(): Promise<void> {
    const terms = { topic: this.#topic, isolation: "uncommitted", deadline: this.#deadline } as const;
    // Partitions without a leader would use up the time of the others.
    let partitions = this.#topic.partitions.flatMap(({ partition, leader }) => (leader === -1 ? [] : partition));
    const list = (from: "earliest" | "latest") =>
      startPositions(this.#engine, { ...terms, partitions, start: { from } });
    const [logStarts, logEnds] = await Promise.all([
      list("earliest"),
      logEndOffsets(this.#engine, { ...terms, partitions }),
    ]);
    let starts = logStarts;
    let backoff: Backoff | undefined;
    do {
      const ends = await list("latest");
      const ranges = new Map(
        partitions.map((at) => [at, { from: starts.get(at)!.offset, until: ends.get(at)!.offset }]),
      );
      const lagging: number[] = [];
      await this.#search(ranges, (partition) => {
        const hasAll = this.#foundCounts.get(partition) === this.#keys.length;
        if (hasAll || ends.get(partition)!.offset >= logEnds.get(partition)!) this.#checked.add(partition);
        else lagging.push(partition);
      });
      for (const partition of lagging) this.#lagged.add(partition);
      [partitions, starts] = [lagging, ends];
      backoff ??= new Backoff({ timeoutMs: REPLICATION_WAIT_MS, signal: this.stop.signal });
    } while (partitions.length > 0 && (await backoff.wait()));
  }

  /** Reports each partition whose range has been searched for all keys. */
  async #search(ranges: Ranges, onDecided: (partition: number) => void): Promise<void> {
    const { signal } = this.stop;
    const open = new Map(ranges);
    const foundCounts = new Map<number, number>();
    const decide = (partition: number) => {
      if (open.delete(partition)) onDecided(partition);
    };
    let search = this.#searchOf(open);
    while (open.size > 0 && !signal.aborted) {
      const step = await search.step(signal);
      if (step.kind === "failed" || signal.aborted) return;
      for (const { partition, record } of step.records)
        if (this.#add(record, partition)) foundCounts.set(partition, (foundCounts.get(partition) ?? 0) + 1);
      // A damaged batch may hold a key, and the search does not report its partition.
      if (search.progress.skipped > 0) return;
      const positions = search.positions();
      let endsEarly = false;
      for (const [partition, { from }] of open) {
        const until = positions.get(partition)!.offset;
        const hasAll = foundCounts.get(partition) === this.#keys.length;
        endsEarly ||= hasAll && until > from;
        if (hasAll || until <= from) decide(partition);
        else open.set(partition, { from, until });
      }
      // A key may have millions of older records.
      if (endsEarly) search = this.#searchOf(open);
    }
  }

  /** Returns whether the key was not known to be in this partition. */
  #add({ key }: LogRecord, partition: number): boolean {
    const text = binaryStringOf(key!);
    const partitions = this.#found.get(text) ?? new Set();
    if (partitions.has(partition)) return false;
    this.#found.set(text, partitions.add(partition));
    this.#foundCounts.set(partition, (this.#foundCounts.get(partition) ?? 0) + 1);
    return true;
  }

  #searchOf(ranges: Ranges): TopicSearch {
    const wanted = new Set(this.#keys);
    return new TopicSearch(this.#engine, {
      ...UNFILTERED,
      topic: this.#topic,
      ranges,
      isolation: "uncommitted",
      order: "newest",
      limit: Infinity,
      allows: ({ key }) => key !== null && wanted.has(binaryStringOf(key)),
      heldBytesMax: HELD_BYTES_MAX,
    });
  }
}

/**
 * The stored records of a reader that wants only some keys (TL17, TL18). They come from a search, which reads only the
 * batches that the key index finds, where a consumer would read the whole log.
 */
import type { Engine, TopicInfo } from "@vitrine/kafka-client/engine";
import { earlierPositions, fail, fetchFromLeader, startPositions, unreadable } from "@vitrine/kafka-client";
import type { LogRecord, TailEvent, TailStart } from "@vitrine/kafka-client";
import { type FoundRecord, type SearchOrder, TopicSearch, UNFILTERED } from "@vitrine/operations";
import { pacedStep } from "../search/paced-step.ts";
import { isIndexed, keyLookup, prefersKeyIndex } from "./key-lookup.ts";
import type { LogBounds } from "./shared-tail.ts";
import { isSelected, type KeySet } from "./state/key-index.ts";
import type { Positions } from "../reader/reader-state.ts";

export interface HistoryQuery {
  readonly topic: TopicInfo;
  /** Default: all. */
  readonly partitions?: readonly number[] | undefined;
  readonly isolation: "committed" | "uncommitted";
  readonly keys: KeySet | null;
  /** A further condition, which has no index. */
  readonly matches?: ((record: LogRecord) => boolean) | undefined;
  readonly signal: AbortSignal;
}

/** The search for the last records ends at either limit. The time allows for building an index after a restart. */
const SCANNED_BYTES_MAX = 64 * 1024 * 1024;
const SEARCH_MS_MAX = 20_000;
/** Last records beyond this size are read a second time instead of being kept. */
const HELD_BYTES_MAX = 1024 * 1024;
const START_TIMEOUT_MS = 10_000;
const STEPS_IN_PROGRESS_MAX = 8;

let stepsInProgress = 0;
/** Bounded by the limits on readers. */
const waitingSteps: (() => void)[] = [];

export class KeyHistory {
  readonly bounds: LogBounds;
  /** The offsets that the search for the last records did not reach. */
  readonly gaps: { partition: number; from: number; to: number; reason: "not_searched" }[] = [];
  readonly #engine: Engine;
  readonly #query: HistoryQuery;
  #positions: Positions;
  /** Null once all records are in `#events`, or a consumer has to continue. */
  #search: TopicSearch | null = null;
  /** The positions after `#events`. */
  #reached: Positions;
  readonly #events: TailEvent[] = [];

  /** Starts at the last `count` matching records of all partitions together. Throws if a leader is unavailable. */
  static async last(engine: Engine, query: HistoryQuery, count: number): Promise<KeyHistory> {
    const bounds = await boundsOf(engine, query);
    const search = searchOf(engine, query, { from: bounds.earliest, until: bounds.latest, order: "newest", count });
    const found: FoundRecord[] = [];
    let [foundBytes, elapsedMs] = [0, 0];
    while (!search.isDone && !search.isFull && search.scannedBytes < SCANNED_BYTES_MAX && elapsedMs < SEARCH_MS_MAX) {
      const { step, tookMs } = await stepInTurn(search, query.signal);
      query.signal.throwIfAborted();
      if (step.kind === "failed") fail(unreadable(engine, query.topic.name, step.partition, step.error));
      elapsedMs += tookMs;
      for (const match of step.records) {
        foundBytes += 100 + (match.record.value?.length ?? 0);
        if (foundBytes <= HELD_BYTES_MAX) found.push(match);
      }
    }
    const history = new KeyHistory(engine, query, bounds, search.positions());
    if (!search.isDone && !search.isFull) history.#reportUnsearched();
    // Only a consumer reports damaged batches.
    if (search.progress.skipped > 0) return history;
    if (foundBytes <= HELD_BYTES_MAX) history.#add(found.toReversed(), bounds.latest);
    else history.#startSearch();
    return history;
  }

  /** Null if a consumer should read from `start`: it is as fast, or has a gap or an error to report. */
  static async since(engine: Engine, query: HistoryQuery, start: TailStart): Promise<KeyHistory | null> {
    const { topic, keys, isolation } = query;
    if (start.from === "latest" || keys === null || !isIndexed(keys) || !engine.extensions.has("key-index"))
      return null;
    const partitions = partitionsOf(query);
    const isLeaderless = partitions.some((partition) => (topic.partitions[partition]?.leader ?? -1) === -1);
    if (isLeaderless || earlierPositions(topic, start).size > 0) return null;
    const deadline = performance.now() + START_TIMEOUT_MS;
    const from = await startPositions(engine, { topic, partitions, start, isolation, deadline });
    const bounds = await (start.from === "cursor" ? boundsIfValid(engine, query, from) : boundsOf(engine, query));
    if (bounds === null || !prefersKeyIndex(keys, from, bounds.latest)) return null;
    const history = new KeyHistory(engine, query, bounds, from);
    history.#startSearch();
    return history;
  }

  private constructor(engine: Engine, query: HistoryQuery, bounds: LogBounds, start: Positions) {
    this.#engine = engine;
    this.#query = query;
    this.bounds = bounds;
    this.#positions = this.#reached = start;
  }

  /** After `poll` has returned null: the reader continues from `positions` with another source. */
  get isDone(): boolean {
    return this.#search === null;
  }

  positions(): Positions {
    return this.#positions;
  }

  poll(): TailEvent | null {
    const event = this.#events.shift() ?? null;
    if (event === null) this.#positions = this.#reached;
    else if (event.type === "records") this.#positions = new Map(this.#positions).set(event.partition, event.next);
    return event;
  }

  /** Searches for more records. After a failure, or if retention has overtaken it, it leaves the rest to a consumer. */
  async load(): Promise<void> {
    const search = this.#search!;
    const { fetches } = search;
    const { step } = await stepInTurn(search, this.#query.signal);
    const isUsable = step.kind === "found" && search.progress.skipped === 0 && !this.#query.signal.aborted;
    // A leader checks the ranges from which it selects records itself.
    const isConfirmed = async () =>
      search.fetches === fetches || (await boundsIfValid(this.#engine, this.#query, this.#reached)) !== null;
    if (!isUsable || !(await isConfirmed())) this.#search = null;
    else this.#add(step.records, search.positions());
    if (search.isDone) this.#search = null;
  }

  #startSearch(): void {
    const range = { from: this.#positions, until: this.bounds.latest };
    this.#search = searchOf(this.#engine, this.#query, { ...range, order: "oldest", count: Infinity });
  }

  #reportUnsearched(): void {
    for (const [partition, next] of this.#positions) {
      const from = this.bounds.earliest.get(partition)!.offset;
      if (from >= next.offset) continue;
      const gap = { partition, from, to: next.offset, reason: "not_searched" } as const;
      this.gaps.push(gap);
      this.#events.push({ type: "gap", ...gap, next });
    }
  }

  /** Adds one event for each partition that has records. */
  #add(matches: readonly FoundRecord[], reached: Positions): void {
    this.#reached = reached;
    for (const [partition, ofPartition] of Map.groupBy(matches, (match) => match.partition))
      this.#events.push({
        type: "records",
        partition,
        records: ofPartition.map(({ record }) => record),
        next: reached.get(partition)!,
        highWatermark: this.bounds.latest.get(partition)!.offset,
        logStart: this.bounds.earliest.get(partition)!.offset,
        leader: this.#query.topic.partitions[partition]!.leader,
      });
  }
}

/**
 * Each key's newest record before `positions`, and in `others` its last ones of other partitions. Null if the key index
 * cannot find them all in time.
 */
export async function lastOfEachKey(engine: Engine, query: HistoryQuery) {
  if (query.keys === null || !isIndexed(query.keys) || !engine.extensions.has("key-index")) return null;
  const { earliest: from, latest: until } = await boundsOf(engine, query);
  const deadlineMs = performance.now() + START_TIMEOUT_MS;
  const found: FoundRecord[] = [];
  const others: FoundRecord[] = [];
  for (const key of query.keys.keys) {
    const ofKey = { ...query, keys: { keys: [key], prefixes: [] } };
    const left = new Map(from);
    const searchBefore = (ends: Positions) =>
      searchOf(engine, ofKey, { from: left, until: ends, order: "newest", count: 1 });
    for (let search = searchBefore(until); !search.isDone;) {
      const { step } = await stepInTurn(search, query.signal);
      if (step.kind === "failed") fail(unreadable(engine, query.topic.name, step.partition, step.error));
      if (query.signal.aborted || search.progress.skipped > 0 || performance.now() > deadlineMs) return null;
      const [match] = step.records;
      if (match === undefined) continue;
      (left.size === from.size ? found : others).push(match);
      left.delete(match.partition);
      search = searchBefore(search.positions());
    }
  }
  return { found, others, positions: until };
}

type LogQuery = Pick<HistoryQuery, "topic" | "partitions" | "isolation">;

function partitionsOf({ topic, partitions }: LogQuery): readonly number[] {
  return partitions ?? topic.partitions.map(({ partition }) => partition);
}

export async function boundsOf(engine: Engine, query: LogQuery): Promise<LogBounds> {
  const { topic, isolation } = query;
  const terms = { topic, isolation, partitions: partitionsOf(query), deadline: performance.now() + START_TIMEOUT_MS };
  const list = (from: "earliest" | "latest") => startPositions(engine, { ...terms, start: { from } });
  const [earliest, latest] = await Promise.all([list("earliest"), list("latest")]);
  return { earliest, latest };
}

/** Null unless the leaders confirm that every position is within the log, and was not truncated. */
async function boundsIfValid(engine: Engine, query: HistoryQuery, positions: Positions): Promise<LogBounds | null> {
  const { isolation, signal } = query;
  const topic = engine.topicById(query.topic.topicId) ?? query.topic;
  const terms = { topic, isolation, signal, waitMs: 0, bytes: 1, readBatch: () => [] };
  const byLeader = Map.groupBy(positions, ([partition]) => topic.partitions[partition]!.leader);
  if (byLeader.has(-1)) return null;
  const outcomes = await Promise.all(
    Array.from(byLeader, ([leader, own]) => fetchFromLeader(engine, { ...terms, leader, positions: new Map(own) })),
  );
  const chunks = outcomes.flatMap((outcome) => (outcome.ok ? outcome.chunks : []));
  const valid = chunks.filter(
    ({ partition, error, divergesAt, end }) =>
      error === "NONE" && divergesAt === null && end >= positions.get(partition)!.offset,
  );
  if (valid.length < positions.size) return null;
  const bound = (name: "logStart" | "end") =>
    new Map(valid.map((at) => [at.partition, { offset: at[name], epoch: -1 }]));
  return { earliest: bound("logStart"), latest: bound("end") };
}

function searchOf(
  engine: Engine,
  { topic, isolation, keys, matches }: HistoryQuery,
  { from, until, order, count }: { from: Positions; until: Positions; order: SearchOrder; count: number },
): TopicSearch {
  return new TopicSearch(engine, {
    ...UNFILTERED,
    topic,
    isolation,
    order,
    limit: count,
    ranges: new Map(Array.from(from, ([at, { offset }]) => [at, { from: offset, until: until.get(at)!.offset }])),
    allows: (record) => isSelected(keys, record) && matches?.(record) !== false,
    ...keyLookup(keys),
    heldBytesMax: HELD_BYTES_MAX,
  });
}

/** A page may open hundreds of subscriptions at once. They take turns, so that a long scan delays the others little. */
async function stepInTurn(search: TopicSearch, signal: AbortSignal) {
  if (stepsInProgress < STEPS_IN_PROGRESS_MAX) stepsInProgress++;
  else await new Promise<void>((resolve) => waitingSteps.push(resolve));
  try {
    return await pacedStep(search, signal);
  } finally {
    const next = waitingSteps.shift();
    if (next === undefined) stepsInProgress--;
    else next();
  }
}

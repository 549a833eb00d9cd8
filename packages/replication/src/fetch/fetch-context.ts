/** One fetch request's view of its session: the partitions to visit, and those that the response must include. */
import { PartitionMap, type PartitionName } from "./partition-map.ts";

/** One partition of a fetch request. */
export interface FetchSpec extends PartitionName {
  readonly fetchOffset: number;
  readonly lastFetchedEpoch: number;
  readonly currentLeaderEpoch: number;
  readonly logStartOffset: number;
  readonly maxBytes: number;
  /** Only Vitrine's followers send it; null = the fetch offset, as in Kafka. */
  readonly durableEndOffset: number | null;
}

/** The fields of a partition's response that the session filter needs. */
export interface PartitionSummary extends PartitionName {
  readonly isError: boolean;
  readonly isDiverging: boolean;
  /** The fetcher is redirected to another replica, which the response must report. */
  readonly isRedirected: boolean;
  readonly hasRecords: boolean;
  /** More data is available than was returned. */
  readonly hasUnread: boolean;
  readonly highWatermark: number;
  readonly logStartOffset: number;
}

/** One request within a session, or without any. */
export interface FetchContext {
  /**
   * The partitions to visit, in serving order: those in the request and, in a session, those that changed. More may be
   * added while the request waits; later changes belong to the next request.
   */
  readonly partitions: readonly FetchSpec[];
  /** The request has no partitions to wait for. */
  readonly isEmpty: boolean;
  /**
   * In a session, the key passed to `onChange` when partitions are added. If null, the waiter watches each partition
   * itself.
   */
  readonly changeKey: string | null;
  /**
   * The session was closed or has received a later request. Respond to this one now, including only the partitions
   * whose session entry is still current.
   */
  readonly isSuperseded: boolean;
  /** Whether no later request has changed the session's entry for this partition. */
  isCurrentSpec(spec: FetchSpec): boolean;
  /** Whether the session awaits high watermarks, and has not been sent this one. */
  isHighWatermarkDue(spec: FetchSpec, highWatermark: number): boolean;
  /** Registers the key by which `touch` refers to this partition. */
  watch(spec: FetchSpec, key: string): void;
  /**
   * Selects the partitions for the response, which in a session are those with new information. Call it once, when
   * building the response; it records what the fetcher will then know.
   */
  filterResponse<Result>(
    results: readonly Result[],
    summaryOf: (result: Result) => PartitionSummary,
  ): { sessionId: number; results: Result[] };
  /**
   * The session id for an empty response to a throttled fetcher. Nothing changes, and the fetcher retries from the same
   * position.
   */
  readonly throttledSessionId: number;
}

export interface CachedPartition {
  readonly session: Session;
  spec: FetchSpec;
  /** The value in the last response; -1 forces it to be sent again. */
  highWatermark: number;
  /** The same, but never reset, because a repeat does not justify a response of its own. */
  sentHighWatermark: number;
  logStartOffset: number;
  /** The key that `touch` uses for this partition; null until it is registered. */
  watched: string | null;
}

export interface Session {
  readonly id: number;
  readonly owner: string;
  readonly changeKey: string;
  readonly isFollower: boolean;
  readonly awaitsHighWatermark: boolean;
  readonly usesTopicIds: boolean;
  readonly partitions: PartitionMap<CachedPartition>;
  /** Partitions that may have something to report, in serving order. */
  changed: Set<CachedPartition>;
  brokerEpoch: number;
  nextEpoch: number;
  lastUsedMs: number;
  isClosed: boolean;
}

/** A class, because V8 creates an object literal with getters on a slow path, and there is one for every fetch. */
export class SessionContext implements FetchContext {
  readonly isEmpty: boolean;
  readonly changeKey: string;
  readonly throttledSessionId: number;
  readonly #session: Session;
  readonly #nextEpoch: number;
  readonly #isFull: boolean;
  readonly #watch: (cached: CachedPartition, key: string) => void;

  /** `isFull`: the request opens the session, so its response lists all partitions. */
  constructor(session: Session, isFull: boolean, watch: (cached: CachedPartition, key: string) => void) {
    this.isEmpty = session.partitions.isEmpty;
    this.changeKey = session.changeKey;
    // A throttled fetcher does not learn the id of a new session, and opens another with its next request.
    this.throttledSessionId = isFull ? 0 : session.id;
    this.#session = session;
    this.#nextEpoch = session.nextEpoch;
    this.#isFull = isFull;
    this.#watch = watch;
  }

  get partitions(): readonly FetchSpec[] {
    const specs: FetchSpec[] = [];
    if (!this.isSuperseded) for (const cached of this.#session.changed) specs.push(cached.spec);
    return specs;
  }

  get isSuperseded(): boolean {
    return this.#session.isClosed || this.#session.nextEpoch !== this.#nextEpoch;
  }

  isCurrentSpec(spec: FetchSpec): boolean {
    return !this.#session.isClosed && this.#session.partitions.get(spec)?.spec === spec;
  }

  isHighWatermarkDue(spec: FetchSpec, highWatermark: number): boolean {
    if (!this.#session.awaitsHighWatermark) return false;
    const cached = this.#session.partitions.get(spec);
    return cached !== undefined && highWatermark > cached.sentHighWatermark;
  }

  watch(spec: FetchSpec, key: string): void {
    const cached = this.#session.partitions.get(spec);
    if (cached && !this.#session.isClosed) this.#watch(cached, key);
  }

  filterResponse<Result>(
    results: readonly Result[],
    summaryOf: (result: Result) => PartitionSummary,
  ): { sessionId: number; results: Result[] } {
    const session = this.#session;
    const changed = results.filter((result) => mustRespond(session, summaryOf(result)));
    return { sessionId: session.id, results: this.#isFull ? [...results] : changed };
  }
}

export function sessionlessContext(partitions: readonly FetchSpec[]): FetchContext {
  return {
    partitions,
    isEmpty: partitions.length === 0,
    changeKey: null,
    isSuperseded: false,
    isCurrentSpec: () => true,
    isHighWatermarkDue: () => false,
    watch() {},
    filterResponse: (results) => ({ sessionId: 0, results: [...results] }),
    throttledSessionId: 0,
  };
}

/**
 * Returns whether the response must include this partition, and records the offsets that it reports. Partitions that
 * return records move to the back of the queue, which prevents starvation.
 */
function mustRespond(session: Session, summary: PartitionSummary): boolean {
  const cached = session.partitions.get(summary);
  if (!cached) return true;
  const moved = cached.highWatermark !== summary.highWatermark || cached.logStartOffset !== summary.logStartOffset;
  // A follower ignores the high watermark of an error or diverging response, so it must be sent again.
  cached.highWatermark = summary.isError || summary.isDiverging ? -1 : summary.highWatermark;
  cached.sentHighWatermark = summary.highWatermark;
  cached.logStartOffset = summary.logStartOffset;
  const hasContent = summary.isError || summary.isDiverging || summary.isRedirected || summary.hasRecords;
  // A partition that returned records stays marked until the fetcher advances past them.
  if (summary.hasRecords || !(hasContent || summary.hasUnread)) session.changed.delete(cached);
  if (summary.hasRecords) session.changed.add(cached);
  return moved || hasContent;
}

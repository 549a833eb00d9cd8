/** The readers of one topic at one isolation level. It starts their feed, and admits them to it in rounds (TL4). */
import type { Engine, TopicInfo } from "@vitrine/kafka-client/engine";
import { KafkaError, startPositions, type TailStart } from "@vitrine/kafka-client";
import type { Positions } from "../reader/reader-state.ts";
import { backfill } from "./backfill.ts";
import { prefersKeyIndex } from "./key-lookup.ts";
import type { CursorOptions, SharedCursor } from "./state/tail-state.ts";
import { type FeedHost, isSameTopic, TailFeed } from "./tail-feed.ts";

interface AdmissionRequest extends CursorOptions {
  /** The engine for the feed, if this request starts it. */
  readonly engine: Engine;
  readonly topic: TopicInfo;
  readonly start: Extract<TailStart, { from: "earliest" | "latest" | "cursor" }>;
}

/** As the leaders listed them after the request was made. They may include other readers' partitions. */
export interface LogBounds {
  readonly earliest: Positions;
  readonly latest: Positions;
}

interface Admission {
  readonly cursor: SharedCursor;
  readonly bounds: LogBounds;
}

interface Waiting {
  readonly request: AdmissionRequest;
  readonly resolve: (admission: Admission | null) => void;
}

/** For each step of a round. After that, its readers use their own consumers. */
const STEP_TIMEOUT_MS = 2_000;
/**
 * A process that is busy with many readers would only get busier if they all started consumers, so they wait longer.
 */
const STEP_MS_PER_READER = 20;
const STEP_TIMEOUT_MS_MAX = 15_000;

export class SharedTail {
  /** Every open reader, whether or not it is attached. */
  readonly members = new Set<{ close(): void }>();
  feed: TailFeed | null = null;
  readonly #isolation: TailFeed["isolation"];
  readonly #host: FeedHost;
  readonly #onUnused: () => void;
  #waiting: Waiting[] = [];
  #isAdmitting = false;

  constructor(isolation: TailFeed["isolation"], host: FeedHost, onUnused: () => void) {
    this.#isolation = isolation;
    this.#host = host;
    this.#onUnused = onUnused;
  }

  /** A topic's only reader has nothing to gain from a buffer (TL1). */
  get isWorthSharing(): boolean {
    return this.feed !== null || this.members.size > 1;
  }

  leave(member: { close(): void }): void {
    if (this.members.delete(member)) this.#checkUse();
  }

  /** null: the reader has to read the log itself. Never rejects. */
  admit(request: AdmissionRequest): Promise<Admission | null> {
    return new Promise((resolve) => {
      this.#waiting.push({ request, resolve });
      if (!this.#isAdmitting) void this.#admitAll();
    });
  }

  async #admitAll(): Promise<void> {
    this.#isAdmitting = true;
    while (this.#waiting.length > 0) {
      // Requests that arrive in the same turn of the event loop share a round.
      await new Promise(setImmediate);
      const round = this.#waiting;
      this.#waiting = [];
      try {
        await this.#admitRound(round);
      } catch (error) {
        if (!(error instanceof KafkaError)) this.#host.onError(error);
      }
      if (this.feed !== null) this.feed.isAdmitting = false;
      // This has no effect on those that were admitted.
      for (const { resolve } of round) resolve(null);
    }
    this.#isAdmitting = false;
    this.#checkUse();
  }

  async #admitRound(all: readonly Waiting[]): Promise<void> {
    const { engine, topic } = all.at(-1)!.request;
    const round = all.filter(({ request }) => isSameTopic(request.topic, topic));
    const whole = topic.partitions.map(({ partition }) => partition);
    const partitions = round.some(({ request }) => request.partitions === null)
      ? whole
      : [...new Set(round.flatMap(({ request }) => [...request.partitions!]))];
    const isolation = this.#isolation;
    const heads = new Map(partitions.map((at) => [at, this.feed?.state.buffers.get(at)?.head.offset ?? 0]));
    const list = (from: "earliest" | "latest") =>
      startPositions(engine, { topic, partitions, isolation, start: { from }, deadline: this.#stepDeadlineMs() });
    const [earliest, latest] = await Promise.all([list("earliest"), list("latest")]);
    const bounds = { earliest, latest };
    if (this.members.size === 0 || !isSameTopic(engine.topic(topic.name), topic)) return;

    const wasTruncated = latest.entries().some(([partition, { offset }]) => offset < heads.get(partition)!);
    if (wasTruncated || !isSameTopic(this.feed?.topic, topic) || this.#isFarBehind(latest)) this.feed?.stop();
    const feed = this.feed ?? this.#startFeed(engine, topic);
    feed.isAdmitting = true;
    if (!(await feed.reach(latest, this.#stepDeadlineMs()))) return;

    for (const [partition, { offset: logStart }] of earliest) {
      const buffer = feed.state.buffers.get(partition);
      buffer?.updateLog({ ...buffer.log!, logStart });
    }
    const tryAttach = ({ request, resolve, positions }: Waiting & { readonly positions: Positions }) => {
      const cursor = feed.state.attach(request, positions);
      if (cursor !== null) resolve({ cursor, bounds });
      return cursor !== null;
    };
    const behind = round
      .map((waiting) => ({ ...waiting, positions: positionsOf(waiting.request, whole, bounds) }))
      .filter((waiting) => !tryAttach(waiting));
    const hasKeyIndex = engine.extensions.has("key-index");
    const wanted = behind
      .filter(({ request, positions }) => !hasKeyIndex || !prefersKeyIndex(request.keys, positions, latest))
      .map(({ positions }) => positions);
    await backfill(feed, wanted, this.#stepDeadlineMs());
    for (const waiting of behind) tryAttach(waiting);
  }

  #stepDeadlineMs(): number {
    return performance.now() + Math.min(STEP_TIMEOUT_MS_MAX, STEP_TIMEOUT_MS + STEP_MS_PER_READER * this.members.size);
  }

  #startFeed(engine: Engine, topic: TopicInfo): TailFeed {
    return (this.feed = new TailFeed({ engine, topic, isolation: this.#isolation, host: this.#host }, () => {
      this.feed = null;
      this.#checkUse();
    }));
  }

  /** Slow readers may have held the feed back, and a new reader must not wait for their backlog (TL7). */
  #isFarBehind(ends: Positions): boolean {
    if (this.feed === null || this.feed.state.hasIdleCursor) return false;
    return this.feed.state.buffers.values().some(({ partition, start, head, sizeBytes }) => {
      const lag = (ends.get(partition)?.offset ?? 0) - head.offset;
      return (lag * sizeBytes) / Math.max(1, head.offset - start) > this.#host.partitionBytes;
    });
  }

  #checkUse(): void {
    if (this.members.size === 0 && this.feed === null && !this.#isAdmitting) this.#onUnused();
  }
}

function positionsOf({ start, partitions }: AdmissionRequest, whole: readonly number[], bounds: LogBounds): Positions {
  const isCursor = start.from === "cursor";
  const listed = (isCursor ? start.otherwise : start.from) === "latest" ? bounds.latest : bounds.earliest;
  return new Map(
    Array.from(partitions ?? whole, (partition) => {
      const { offset, epoch } = (isCursor ? start.positions.get(partition) : undefined) ?? listed.get(partition)!;
      return [partition, { offset, epoch }];
    }),
  );
}

/** The shared tails of a server, and the limit on their memory. */
import type { ContainedErrors } from "@vitrine/core";
import type { TailOptions } from "@vitrine/kafka-client";
import type { Engine } from "@vitrine/kafka-client/engine";
import { SharedLimit } from "../../access/shared-limit.ts";
import { LeaderProbes } from "../availability/leader-probes.ts";
import { ReplayPacer } from "./replay-pacer.ts";
import { SharedTail } from "./shared-tail.ts";
import type { PartitionBuffer } from "./state/partition-buffer.ts";
import type { SharedRecord } from "./state/shared-record.ts";
import type { FeedHost } from "./tail-feed.ts";
import { TopicSubscribers } from "./topic-subscribers.ts";

const LIMITS = {
  partitionBytes: 8 * 1024 * 1024,
  totalBytes: 64 * 1024 * 1024,
  rejoinBackoffMs: 1_000,
  privateStreamsMax: 2_000,
};

export class SharedTails implements FeedHost {
  readonly closing: AbortSignal;
  readonly partitionBytes: number;
  /** How long a reader that was not admitted waits before it tries again. */
  readonly rejoinBackoffMs: number;
  /** HTTP tails and long polls that fetch for themselves, and so may each hold several responses (TL14). */
  readonly privateStreams: SharedLimit;
  /** How often a reader had to leave a shared tail for its own consumer. */
  fallbacks = 0;
  readonly replays = new ReplayPacer();
  readonly subscribers = new TopicSubscribers();
  readonly #totalBytes: number;
  readonly #errors: ContainedErrors;
  /** Bounded by the limits on readers. */
  readonly #tails = new Map<string, SharedTail>();
  readonly #probes = new Map<string, LeaderProbes>();
  /** An upper bound of `sizeBytes`, which is too slow to compute for every fetch. */
  #reservedBytes = 0;

  constructor(
    context: { readonly closing: AbortSignal; readonly errors: ContainedErrors },
    given: Partial<typeof LIMITS> = {},
  ) {
    const limits = { ...LIMITS, ...given };
    this.privateStreams = new SharedLimit(
      limits.privateStreamsMax,
      "too-many-tails",
      `${limits.privateStreamsMax} tails and long polls are already reading the log separately; retry later`,
    );
    this.partitionBytes = limits.partitionBytes;
    this.rejoinBackoffMs = limits.rejoinBackoffMs;
    this.#totalBytes = limits.totalBytes;
    this.closing = context.closing;
    this.#errors = context.errors;
    context.closing.addEventListener("abort", () => {
      for (const tail of this.#tails.values()) {
        for (const member of tail.members) member.close();
        tail.feed?.stop();
      }
    });
  }

  get sizeBytes(): number {
    return this.#buffers().reduce((sum, buffer) => sum + buffer.sizeBytes, 0);
  }

  get sharedReaders(): number {
    return this.#tails.values().reduce((sum, { feed }) => sum + (feed?.state.cursorCount ?? 0), 0);
  }

  get privateReaders(): number {
    return this.#tails.values().reduce((sum, { members }) => sum + members.size, 0) - this.sharedReaders;
  }

  /** The caller must add a member to it at once. */
  tailOf(scope: string, topic: string, isolation: TailOptions["isolation"]): SharedTail {
    const key = `${isolation}/${topic}/${scope}`;
    return this.#tails.getOrInsertComputed(key, () => new SharedTail(isolation, this, () => this.#tails.delete(key)));
  }

  /** The caller must watch a topic at once. */
  probesOf({ scope, engine }: { readonly scope: string; readonly engine: Engine }): LeaderProbes {
    return this.#probes.getOrInsertComputed(
      scope,
      () => new LeaderProbes(engine, this, () => this.#probes.delete(scope)),
    );
  }

  /** At the limit, the largest buffers shrink to an equal share of what the others leave (TL3). */
  reserve(records: readonly SharedRecord[]): void {
    if (this.#reservedBytes > this.#totalBytes) {
      const buffers = this.#buffers().toSorted((a, b) => a.sizeBytes - b.sizeBytes);
      this.#reservedBytes = 0;
      for (const [at, buffer] of buffers.entries()) {
        buffer.shrinkTo((this.#totalBytes * 0.75 - this.#reservedBytes) / (buffers.length - at));
        this.#reservedBytes += buffer.sizeBytes;
      }
    }
    for (const record of records) this.#reservedBytes += record.sizeBytes;
  }

  onError(error: unknown): void {
    this.#errors.take("news", "a shared tail", error);
  }

  #buffers(): PartitionBuffer[] {
    return this.#tails
      .values()
      .flatMap(({ feed }) => feed?.state.buffers.values() ?? [])
      .toArray();
  }
}

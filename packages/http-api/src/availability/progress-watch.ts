/** Tells a subscription with `progress` whether it is behind in one topic, and where its logs start (AV7 to AV10). */
import { formatCursor } from "@vitrine/api";
import type { Source } from "../reader/reader-state.ts";
import type { RecordFlow } from "../subscriptions/record-flow.ts";
import type { ProbedTopic } from "./leader-probes.ts";
import { type Behind, behindOf, mayDropExpired, type ReadPartition } from "./log-samples.ts";

type Subscription = Pick<RecordFlow, "frame" | "context" | "socket" | "isPaused" | "readerOf">;

export class ProgressWatch {
  readonly stop: () => void;
  readonly #subscription: Subscription;
  readonly #topic: string;
  #probed: ProbedTopic | undefined;
  /** Undefined before the first report. */
  #reported: Behind | null | undefined;
  #reportedLogStartChanges = 0;
  /** The reader's source, if it was at the end of a quiet topic in the last round. Rounds then skip the reader. */
  #idleSource: Source | null | undefined;

  constructor(subscription: Subscription, topic: string) {
    this.#subscription = subscription;
    this.#topic = topic;
    const { tails } = subscription.context;
    this.stop = tails.all.probesOf(tails).watchLogs(topic, (probed) => {
      this.#probed = probed;
      this.#onRound(probed);
    });
  }

  /** Ends a report without waiting for the next round, which a short `/frames` request may not live to see. */
  onCaughtUp(): void {
    if (this.#reported === null) return;
    const partitions = this.#readPartitions();
    if (partitions && behindOf([...partitions.values()]) === null) this.#report(null);
  }

  #onRound({ isQuiet, logStartChanges }: ProbedTopic): void {
    const hasNewLogStart = logStartChanges !== this.#reportedLogStartChanges;
    const source = this.#subscription.readerOf(this.#topic)?.source;
    if (isQuiet && source && source === this.#idleSource && !hasNewLogStart) return;
    this.#idleSource = undefined;
    const partitions = this.#readPartitions();
    if (partitions === undefined) return;
    const behind = behindOf([...partitions.values()]);
    if (isQuiet && behind === null) this.#idleSource = source;
    if (behind !== undefined && this.#isDue(behind)) this.#report(behind);
    if (!hasNewLogStart || !partitions.values().every(mayDropExpired)) return;
    this.#reportedLogStartChanges = logStartChanges;
    const starts = Array.from(
      partitions,
      ([at, { samples }]) => [at, { offset: samples.logStart, epoch: -1 }] as const,
    );
    if (starts.length > 0) this.#send("log_start", { log_start: formatCursor(new Map(starts)) });
  }

  /** `lagging` is repeated, so that the client can tell a lasting backlog from one that a resume has just left. */
  #isDue(behind: Behind | null): boolean {
    if (behind !== "lagging") return behind !== this.#reported;
    const { isPaused, socket } = this.#subscription;
    return !isPaused && (behind !== this.#reported || socket.roomBytes() > 0);
  }

  /** By partition. Undefined while the reader's positions cannot be compared with the samples. */
  #readPartitions(): Map<number, ReadPartition> | undefined {
    const { topicId, partitions } = this.#probed!;
    const reader = this.#subscription.readerOf(this.#topic);
    const read = new Map<number, ReadPartition>();
    // A group member without partitions in this topic.
    if (reader === undefined) return read;
    // Otherwise a batch that was fetched but not sent would count as read.
    reader.peek();
    // The log start of a deleted topic would drop records of the one that replaced it.
    if (reader.isEnded || reader.topicId !== topicId) return undefined;
    const readsUncommitted = this.#subscription.frame.isolation === "uncommitted";
    for (const [partition, { offset: position }] of reader.positions()) {
      const probed = partitions[partition];
      if (probed === undefined) return undefined;
      read.set(partition, { samples: probed.samples, position, readableEnd: readsUncommitted ? Infinity : probed.end });
    }
    return read;
  }

  #report(behind: Behind | null): void {
    this.#reported = behind;
    this.#send("progress", { behind });
  }

  #send(t: string, fields: object): void {
    const { socket, frame } = this.#subscription;
    socket.send(JSON.stringify({ t, id: frame.id, topic: this.#topic, ...fields }));
  }
}

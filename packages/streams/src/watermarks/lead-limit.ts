/** Keeps a task from running far ahead of its peers, whose reader would have to keep all those windows open (SM9). */
import type { Subtopology } from "../core/plan.ts";
import type { Observation } from "./upstream-progress.ts";
import type { InputQueue } from "../core/input-queue.ts";
import { LATEST_KEY } from "./marks.ts";

const CHECKPOINT_RECORDS = 8_192;
const CHECKPOINTS = 16;
/** A peer with less lag may simply have a slower clock. */
const BACKLOG_RECORDS = 10_000;

export class LeadLimit {
  readonly peers: readonly Subtopology[];
  /** The timestamps at its latest checkpoints. Unlike stream time, they recover from an outlier. */
  readonly #timesMs: number[] = [];
  #latestMs = -1;
  #recordCount = 0;
  #earliestPeerMs = Infinity;
  #hasMoved = false;

  constructor(peers: readonly Subtopology[]) {
    this.peers = peers;
  }

  get isReached(): boolean {
    return this.#timesMs.length > CHECKPOINTS && Math.min(this.#timesMs[0]!, this.#latestMs) > this.#earliestPeerMs;
  }

  get needsRound(): boolean {
    return this.#hasMoved || this.isReached;
  }

  onProcessed(count: number, latestMs: number): void {
    this.#latestMs = latestMs;
    if ((this.#recordCount += count) < CHECKPOINT_RECORDS) return;
    this.#recordCount = 0;
    this.#hasMoved = true;
    if (this.#timesMs.push(latestMs) > CHECKPOINTS + 1) this.#timesMs.shift();
  }

  onRound({ committed, endOffsets }: Observation, group: string, own: readonly InputQueue[]): void {
    const isOwn = (topic: string, partition: number) =>
      own.some((at) => at.topic === topic && at.partition === partition);
    this.#hasMoved = false;
    this.#earliestPeerMs = Infinity;
    for (const topic of this.peers.flatMap(({ sourceTopics }) => sourceTopics))
      for (const [partition, endOffset] of endOffsets.get(topic)!.entries()) {
        const { offset = 0, streamTimeMs = -1, metadata } = committed(group, topic, partition) ?? {};
        if (endOffset - offset > BACKLOG_RECORDS && !isOwn(topic, partition))
          this.#earliestPeerMs = Math.min(this.#earliestPeerMs, metadata?.get(LATEST_KEY) ?? streamTimeMs);
      }
  }
}

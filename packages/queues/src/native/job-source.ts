/** The partitions of one queue, and the order in which receives visit them (QU7). */
import type { NodeId } from "@vitrine/core";
import type { Engine } from "@vitrine/kafka-client/engine";
import { fail } from "@vitrine/kafka-client";
import type { QueueTarget, ReceivedJob } from "../backend.ts";
import {
  currentTopics,
  type LeaderError,
  partitionsOf,
  permanentFailure,
  type SourcePartition,
} from "./leader-call.ts";

export class JobSource {
  target: QueueTarget;
  readonly #engine: Engine;
  /** Starts anywhere, so that new processes do not all prefer the same partition. */
  #cursor = Math.floor(Math.random() * 1_000_000);

  constructor(engine: Engine, target: QueueTarget) {
    this.#engine = engine;
    this.target = target;
  }

  /** In a fixed order, in which the partitions of one leader are adjacent. */
  partitions(): SourcePartition[] {
    return partitionsOf(this.#engine, this.target).toSorted((a, b) => a.leader - b.leader);
  }

  /**
   * The order of one receive, as runs of partitions with the same leader. The first leader may have the last run too.
   * The ring advances at once, so that concurrent receives start at different partitions.
   */
  nextOrder(): (readonly [NodeId, SourcePartition[]])[] {
    const all = this.partitions();
    const start = all.length === 0 ? 0 : this.#cursor++ % all.length;
    const runs: (readonly [NodeId, SourcePartition[]])[] = [];
    for (const at of [...all.slice(start), ...all.slice(0, start)]) {
      if (runs.at(-1)?.[0] !== at.leader) runs.push([at.leader, []]);
      runs.at(-1)![1].push(at);
    }
    return runs;
  }

  /** The next receive starts after the first partition that these jobs came from. */
  advancePast(jobs: readonly ReceivedJob[]): void {
    const [job] = jobs;
    if (job !== undefined) this.#cursor = this.#indexOf(job) + 1;
  }

  /** The next receive starts at this job's partition. */
  rewindTo(job: ReceivedJob): void {
    this.#cursor = Math.max(0, this.#indexOf(job));
  }

  #indexOf({ topic, partition }: ReceivedJob): number {
    return this.partitions().findIndex((at) => at.topic === topic && at.partition === partition);
  }

  /** Whether the queue or its topics were deleted. Fails if a retry cannot fix one of the errors. */
  async isDeleted(errors: readonly LeaderError[]): Promise<boolean> {
    const { queue, topics } = this.target;
    for (const error of errors) {
      const failure = permanentFailure(queue, error);
      if (failure !== null) fail(failure);
    }
    const current = await currentTopics(this.#engine, queue, errors);
    return current !== null && !topics.some(({ id }) => current.has(id));
  }
}

import { httpProblem } from "@vitrine/api";
import type { TopicInfo } from "@vitrine/kafka-client/engine";
import type { Placed } from "./place-records.ts";
import {
  BY_HASH,
  needsPlan,
  type PlanOptions,
  planPlacement,
  type PlacementCaller,
  type PlacementPlan,
} from "./placement-plan.ts";

const ALLOWANCE_MS = 30_000;
const OBSTACLE = httpProblem("key-lookup-failed", "this stream has used up its time for key lookups", {
  hint: "send the remaining records in another request",
});

/** Plans a stream chunk by chunk. On Apache Kafka each may cost a scan, so their total time is limited (TB6). */
export class StreamPlacement {
  readonly #startMs = performance.now();
  #spentMs = 0;
  /** The partition count by which the last chunk was hashed, and so were all writes in flight (TB11). */
  #hashedFor: number | null = null;

  /** Must see every chunk. Undefined if this one needs no plan. */
  async plan(
    caller: PlacementCaller,
    topic: TopicInfo,
    chunk: readonly Placed[],
    options: PlanOptions,
  ): Promise<PlacementPlan | undefined> {
    if (chunk.length === 0) return undefined;
    const areEarlierWritesHashed = this.#hashedFor === topic.partitions.length;
    this.#hashedFor = null;
    if (!needsPlan(caller.services, topic, chunk, options.followsKeys)) return undefined;
    let fromMs = performance.now();
    const otherMs = fromMs - this.#startMs - this.#spentMs;
    const plan = await planPlacement(caller, topic, chunk, {
      ...options,
      areEarlierWritesHashed,
      scanObstacle: this.#spentMs > ALLOWANCE_MS + otherMs ? OBSTACLE : undefined,
      earlierWrites: async () => {
        await options.earlierWrites?.();
        fromMs = performance.now();
      },
    });
    this.#spentMs += performance.now() - fromMs;
    if (plan === BY_HASH) this.#hashedFor = topic.partitions.length;
    return plan;
  }
}

import { httpProblem } from "@vitrine/api";
import type { TopicInfo } from "@vitrine/kafka-client/engine";
import type { Placed } from "./place-records.ts";
import { type PlanOptions, planPlacement, type PlacementCaller, type PlacementPlan } from "./placement-plan.ts";

const ALLOWANCE_MS = 30_000;
const OBSTACLE = httpProblem({
  status: 503,
  slug: "key-lookup-failed",
  title: "Key lookup failed",
  detail: "this stream has used up its time for key lookups",
  hint: "send the remaining records in another request",
  retriable: true,
});

/** Plans a stream chunk by chunk. On Apache Kafka each may cost a scan, so their total time is limited (TB6). */
export class StreamPlacement {
  readonly #startMs = performance.now();
  #spentMs = 0;

  async plan(
    caller: PlacementCaller,
    topic: TopicInfo,
    chunk: readonly Placed[],
    options: PlanOptions,
  ): Promise<PlacementPlan> {
    let fromMs = performance.now();
    const otherMs = fromMs - this.#startMs - this.#spentMs;
    const plan = await planPlacement(caller, topic, chunk, {
      ...options,
      scanObstacle: this.#spentMs > ALLOWANCE_MS + otherMs ? OBSTACLE : undefined,
      earlierWrites: async () => {
        await options.earlierWrites?.();
        fromMs = performance.now();
      },
    });
    this.#spentMs += performance.now() - fromMs;
    return plan;
  }
}

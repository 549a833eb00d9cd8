import { httpProblem } from "@vitrine/api";
import type { TopicInfo } from "@vitrine/kafka-client/engine";
import type { Envelope } from "../body/envelope.ts";
import { type PlanOptions, planTombstones, type TombstoneCaller, type TombstonePlan } from "./tombstone-plan.ts";

const ALLOWANCE_MS = 30_000;
const OBSTACLE = httpProblem({
  status: 503,
  slug: "key-lookup-failed",
  title: "Key lookup failed",
  detail: "this stream has used up its time for key lookups",
  hint: "send the remaining records in another request",
  retriable: true,
});

/** Plans a stream's tombstones chunk by chunk. Each chunk may cost a scan, so their total time is limited (TB6). */
export class StreamTombstones {
  readonly #startMs = performance.now();
  #spentMs = 0;

  async plan(
    caller: TombstoneCaller,
    topic: TopicInfo,
    chunk: readonly Pick<Envelope, "record" | "partition">[],
    options: PlanOptions,
  ): Promise<TombstonePlan> {
    let fromMs = performance.now();
    const otherMs = fromMs - this.#startMs - this.#spentMs;
    const plan = await planTombstones(caller, topic, chunk, {
      ...options,
      obstacle: this.#spentMs > ALLOWANCE_MS + otherMs ? OBSTACLE : undefined,
      earlierWrites: async () => {
        await options.earlierWrites?.();
        fromMs = performance.now();
      },
    });
    this.#spentMs += performance.now() - fromMs;
    return plan;
  }
}

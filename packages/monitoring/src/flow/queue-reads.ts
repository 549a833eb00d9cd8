import type { PipelineSnapshot } from "@vitrine/api";
import { RecentRate } from "@vitrine/monitoring/live-state";
import type { FlowInput } from "./build-graph.ts";

/** Beyond this, the samples are discarded, and rates are null until the next request. */
const METERS_MAX = 20_000;

/** Each queue's backlog per topic, and the rate at which it completed jobs between requests. */
export class QueueReads {
  readonly #meters = new Map<string, RecentRate>();

  of({ queues, atMs }: PipelineSnapshot): FlowInput["queueReads"] {
    if (this.#meters.size > METERS_MAX) this.#meters.clear();
    return queues
      .filter(({ isStale }) => !isStale)
      .flatMap(({ detail: { queue, partitions } }) =>
        Array.from(
          Map.groupBy(partitions, ({ topic }) => topic),
          ([topic, rows]) => {
            const meter = this.#meters.get(`${topic}/${queue}`) ?? new RecentRate(-Infinity);
            this.#meters.set(`${topic}/${queue}`, meter);
            const completed = sumIfKnown(rows.flatMap(({ accepted, failed }) => [accepted, failed]));
            const rate = completed === null ? null : meter.sample(completed, atMs);
            return { queue, topic, rate, lag: sumIfKnown(rows.map(({ lag }) => lag)) };
          },
        ),
      );
  }
}

function sumIfKnown(counts: readonly (number | null)[]): number | null {
  return counts.reduce((sum, count) => (sum === null || count === null ? null : sum + count), 0);
}

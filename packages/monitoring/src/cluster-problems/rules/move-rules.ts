/** Reassignments that make no progress (PB71). */
import { countedWithInternal } from "@vitrine/core";
import { clusterViewers, type Finding } from "./finding.ts";
import { broker, faultsOf } from "./broker-rules.ts";

/** A replica that a reassignment is adding, and the offsets that it lacks. */
export type Copy = Readonly<Record<"node" | "lag", number> & { isInternal?: boolean }>;

/** Outlasts the pauses of a throttled replica. */
const WINDOW_MS = 60_000;

export class MoveRules {
  readonly #samples = new Map<number, { atMs: number; count: number; lag: number; isStalled: boolean }>();

  *findings(copies: readonly Copy[], nowMs: number): Generator<Finding> {
    const byBroker = Map.groupBy(copies, ({ node }) => node);
    for (const [id, { count }] of this.#samples) if (byBroker.get(id)?.length !== count) this.#samples.delete(id);
    for (const [id, own] of byBroker) {
      const [last, lag] = [this.#samples.get(id), own.reduce((sum, copy) => sum + copy.lag, 0)];
      if (last === undefined || nowMs - last.atMs >= WINDOW_MS)
        this.#samples.set(id, { atMs: nowMs, count: own.length, lag, isStalled: lag >= (last?.lag ?? Infinity) });
      const internal = own.filter(({ isInternal }) => isInternal).length;
      if (this.#samples.get(id)?.isStalled)
        yield {
          kind: "reassignment-stalled",
          resource: broker(id),
          severity: "warning",
          title: `The reassignment to broker ${id} is not catching up`,
          evidence: [
            `The lag of ${countedWithInternal(own.length, internal, "new replica")} did not fall for a minute`,
          ],
          nextStep: "Raise the throttle above the write rate, check the brokers, or cancel the reassignment.",
          audience: clusterViewers,
          causes: faultsOf(id),
        };
    }
  }
}

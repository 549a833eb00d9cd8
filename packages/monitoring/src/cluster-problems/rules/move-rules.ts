/** Reassignments that make no progress (PB71). */
import { countedWithInternal, diskSpaceText, MOVE_RESERVE_BYTES } from "@vitrine/core";
import { advice, command } from "./advice.ts";
import { clusterViewers, type Finding } from "./finding.ts";
import { broker, faultsOf, type NodeFacts } from "./broker-facts.ts";

/** A replica that a reassignment is adding, and the offsets that it lacks. */
export type Copy = Readonly<Record<"node" | "lag", number> & { isInternal?: boolean }>;

/** Outlasts the pauses of a throttled replica. */
const WINDOW_MS = 60_000;
const CANCEL = command("brokers balance --cancel");

export class MoveRules {
  readonly #samples = new Map<number, { atMs: number; count: number; lag: number; isStalled: boolean }>();

  *findings(copies: readonly Copy[], nowMs: number, nodes: readonly NodeFacts[] = []): Generator<Finding> {
    const byBroker = Map.groupBy(copies, ({ node }) => node);
    for (const [id, { count }] of this.#samples) if (byBroker.get(id)?.length !== count) this.#samples.delete(id);
    for (const [id, own] of byBroker) {
      const [last, lag] = [this.#samples.get(id), own.reduce((sum, copy) => sum + copy.lag, 0)];
      if (last === undefined || nowMs - last.atMs >= WINDOW_MS)
        this.#samples.set(id, { atMs: nowMs, count: own.length, lag, isStalled: lag >= (last?.lag ?? Infinity) });
      const internal = own.filter(({ isInternal }) => isInternal).length;
      const node = nodes.find((one) => one.id === id && one.state === "online");
      if ((node?.disk_free ?? Infinity) < MOVE_RESERVE_BYTES)
        yield {
          kind: "reassignment-stalled",
          resource: broker(id),
          severity: "warning",
          title: `The reassignment to broker ${id} is paused for lack of disk space`,
          evidence: [`Copies wait while less than ${diskSpaceText(MOVE_RESERVE_BYTES)} are free`],
          nextStep: advice`Free space on broker ${id}, or cancel all moves with ${CANCEL}.`,
          audience: clusterViewers,
        };
      else if (this.#samples.get(id)?.isStalled)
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

/** Starting a reassignment or a drain only if it does no more than its dry run showed. */
import type { ReassignmentPlan } from "@vitrine/api";
import type { FastifyRequest } from "fastify";
import { checkIfMatch, tagOf } from "../http/if-match.ts";

/**
 * Covers the partitions that move, the replicas that they have now, and the risks that need `force`. Sizes change with
 * every write, so they are left out. A goal and the plan that it produced have the same tag.
 */
function planTag({ partitions, effect }: ReassignmentPlan): string {
  const moves = partitions.map(({ topic, partition, before }) => `${topic}-${partition} ${before.join()}`);
  const risks = effect.risks.flatMap(({ kind, fix }) => (fix === undefined ? [] : kind));
  return tagOf([moves.toSorted(), risks.toSorted()]);
}

/** The response of a dry run. The tag is part of `effect`, which is ignored when the plan is sent back as a body. */
export function withPlanTag(plan: ReassignmentPlan): ReassignmentPlan {
  return { ...plan, effect: { ...plan.effect, etag: planTag(plan) } };
}

/** Fails with 412 if the request has an If-Match that the current plan does not match. */
export async function checkPlan(request: FastifyRequest, plan: () => Promise<ReassignmentPlan>): Promise<void> {
  if (request.headers["if-match"] !== undefined)
    checkIfMatch(request, planTag(await plan()), "the plan's moves or risks");
}

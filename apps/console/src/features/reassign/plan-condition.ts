import type { ReassignmentPlan } from "@vitrine/api";
import type { Unchanged } from "../../rest/read-tagged.ts";

/** A plan reads the size of every partition, so it is polled less often than other previews. */
export const PLAN_INTERVAL_MS = 3_000;

/** Makes a request fail if it would move other partitions than `plan`, or force other risks. */
export function asPlanned({ effect: { etag } }: ReassignmentPlan): Unchanged {
  return etag === undefined ? {} : { ifMatch: etag };
}

/** What distinguishes the versions of a stored plan (XP33). */
import { collectorOf, withCollectLimits } from "./collect-limits.ts";
import type { PersistentPlan, Step } from "./plan.ts";
import { stepsOf } from "./sources.ts";

const VERSION_1_LIMITS = { list: 1_000, set: 1_000 };

function needsVersion2(step: Step): boolean {
  if (step.key.window?.calendar !== undefined) return true;
  if (step.kind === "aggregate") return step.calls.some((call) => collectorOf(call) !== undefined);
  return step.kind === "join" && step.right.key.columns.length > 1;
}

/** The lowest version that can express the plan, so that older servers run what they can and misread nothing. */
export function versionOf(root: Step): PersistentPlan["version"] {
  return stepsOf(root).some(needsVersion2) ? 2 : 1;
}

/** The plan's steps, as the latest version expresses them. */
export function currentRootOf({ version, root }: PersistentPlan): Step {
  return version === 1 ? withCollectLimits(root, VERSION_1_LIMITS) : root;
}

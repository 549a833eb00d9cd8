/** What distinguishes the versions of a stored plan (XP33). */
import { timesHeadersOf } from "../formats/type-header.ts";
import { collectorOf, withCollectLimits } from "./collect-limits.ts";
import type { PersistentPlan, Step } from "./plan.ts";
import { stepsOf } from "./sources.ts";

const VERSION_1_LIMITS = { list: 1_000, set: 1_000 };

function needsVersion2(step: Step): boolean {
  if (step.key.window?.calendar !== undefined) return true;
  if (step.kind === "aggregate") return step.calls.some((call) => collectorOf(call) !== undefined);
  return step.kind === "join" && step.right.key.columns.length > 1;
}

/** The lowest version that can express the steps. It remains only in a plan that has the rules of a stored one. */
export function versionOf(root: Step): PersistentPlan["version"] {
  return stepsOf(root).some(needsVersion2) ? 2 : 1;
}

const isLookup = (step: Step) => step.kind === "join" && step.left.produces !== step.right.produces;

function isLookupInPlace(step: Step): boolean {
  return isLookup(step) && !stepsOf(step).some((input) => input.kind === "rekey" && input.partitions !== null);
}

/** XT21 and XT22. A plan that replaces another continues with its state, so it has the rules of that one. */
function withTimeRules(plan: PersistentPlan, replaced: PersistentPlan | undefined): PersistentPlan {
  const steps = stepsOf(plan.root);
  const { readsTablesFirst, fallsBackToLatestRows, ignoresTombstoneTimes } = replaced ?? {
    readsTablesFirst: steps.some(isLookupInPlace),
    fallsBackToLatestRows: steps.some(isLookup),
    ignoresTombstoneTimes: steps.some((step) => step.kind === "source" && step.source.timestamp !== null),
  };
  return {
    ...plan,
    ...(readsTablesFirst && { version: 3, readsTablesFirst }),
    ...(fallsBackToLatestRows && { fallsBackToLatestRows }),
    ...(ignoresTombstoneTimes && { ignoresTombstoneTimes }),
  };
}

/** XT30 and XT31. A plan that replaces another writes what that one's readers expect. */
function withHeaderRule(plan: PersistentPlan, replaced: PersistentPlan | undefined): PersistentPlan {
  const { kind, window } = plan.sink;
  const isNeeded = replaced === undefined ? kind === "TABLE" && window !== null : replaced.hasWindowHeader;
  if (isNeeded === true) return { ...plan, version: 3, hasWindowHeader: true };
  const hasTimes = ({ sink }: PersistentPlan) => timesHeadersOf(sink).length > 0;
  const keepsNumbers = replaced !== undefined && hasTimes(replaced) && !replaced.hasTimesHeader;
  return hasTimes(plan) && !keepsNumbers ? { ...plan, hasTimesHeader: true } : plan;
}

/** XV17. A plan that replaces another hides the windows that that one did. */
function withRetentionRule(plan: PersistentPlan, replaced: PersistentPlan | undefined): PersistentPlan {
  const { sink, root } = plan;
  if (sink.window === null || (replaced !== undefined && !replaced.sink.window?.expiresWithTopic)) return plan;
  const isUnstated = stepsOf(root).some((step) => step.kind === "aggregate" && step.window?.retentionMs === null);
  return isUnstated ? { ...plan, sink: { ...sink, window: { ...sink.window, expiresWithTopic: true } } } : plan;
}

/** Adds the rules that only new queries get. */
export function withCurrentRules(plan: PersistentPlan, replaced: PersistentPlan | undefined): PersistentPlan {
  const next = [withTimeRules, withHeaderRule, withRetentionRule].reduce((one, rule) => rule(one, replaced), plan);
  if (plan.isStrict || plan.sourceKeys !== undefined) return { ...next, version: 5 };
  return plan.isStandard ? { ...next, version: 4 } : next;
}

/** The plan's steps, as the latest version expresses them. */
export function currentRootOf({ version, root }: PersistentPlan): Step {
  return version === 1 ? withCollectLimits(root, VERSION_1_LIMITS) : root;
}

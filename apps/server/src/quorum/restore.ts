/** Gives a restored backup a new history, while none of its nodes runs (QV20 to QV22). */
import { partitionList } from "../backup/partition-list.ts";
import { planRebuild, type NodeLocation, type StoppedNode } from "./plans.ts";
import { applyStep, readNode } from "./steps.ts";

export const RESTORED =
  "Restored from a backup: epochs and producer ids have advanced, so that clients notice the missing records. " +
  "Connectors are stopped; resume each with PUT /services/connect/connectors/NAME/resume.";

/** Returns warnings for the user. Throws if a directory cannot be opened or written; it can then be repeated. */
export async function startNewHistory(
  nodes: readonly NodeLocation[],
  voters: readonly number[],
  apply = applyStep,
): Promise<string[]> {
  const stopped: StoppedNode[] = [];
  for (const node of nodes) {
    const hasPeers = voters.some((id) => id !== node.id);
    stopped.push(await readNode(node, hasPeers));
  }
  if (stopped.every(({ metadata }) => metadata === null)) return [];
  const plan = planRebuild(stopped, voters, Date.now(), { isRestore: true });
  if (!plan.ok) throw new Error(plan.message);
  const { steps, losses } = plan.value;
  for (const step of steps) await apply(step);
  const warnings = steps.flatMap((step) =>
    step.type === "set-aside" ? [`${step.dir} belongs to another history, and is kept as ${step.to}.`] : [],
  );
  const incomplete = partitionList(losses.map(({ topic, partition }) => `${topic}-${partition}`));
  if (losses.length > 0) warnings.push(`The backup has no in-sync replica of ${incomplete}; records may be missing.`);
  return warnings;
}

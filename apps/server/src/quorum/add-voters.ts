/** Gives a grown cluster its voters, while `vitrine up` holds the directory and no node runs (QV1 to QV3). */
import { errorMessageOf } from "@vitrine/core";
import { grownVoters } from "../data-directory/cluster-file.ts";
import { type DataDirectory, nodesOf } from "../data-directory/data-directory.ts";
import type { Outcome } from "../outcome.ts";
import type { Progress } from "../up/progress.ts";
import { planGrowth, type StoppedNode } from "./plans.ts";
import { applyStep, readNode } from "./steps.ts";

export async function addVoters(
  directory: DataDirectory,
  progress: Pick<Progress, "line" | "warn">,
  apply = applyStep,
): Promise<Outcome<DataDirectory>> {
  const { path, cluster: before } = directory;
  const voters = grownVoters(before);
  try {
    const nodes: StoppedNode[] = [];
    for (const node of nodesOf(path, before))
      if (voters.includes(node.id)) nodes.push(await readNode(node, !before.voters.includes(node.id)));
    const steps = planGrowth(nodes[0]!, nodes.slice(1));
    if (!steps.ok) throw new Error(steps.message);
    for (const step of steps.value) await apply(step);
  } catch (error) {
    progress.warn(
      `Broker ${before.voters[0]} remains the only voter, so the cluster stops without it: ` +
        `${errorMessageOf(error).replace(/\.$/, "")}. The next start tries again.`,
    );
    return { ok: true, value: directory };
  }
  const cluster = { ...before, voters, raisesReplication: true as const };
  const saved = directory.save(cluster);
  if (!saved.ok) return saved;
  progress.line(`Brokers ${voters.join(", ")} are now the voters of the controller quorum.`);
  return { ok: true, value: { ...directory, cluster } };
}

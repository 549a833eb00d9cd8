/** Connects this folder to `vitrine up`. The rest of it is loaded only for a cluster that was restored or has grown. */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { errorMessageOf } from "@vitrine/core";
import { hasRestoreMark, isEarlierBackup, removeRestoreMark } from "../backup/restore-mark.ts";
import { commandFor } from "../command-name.ts";
import { grownVoters } from "../data-directory/cluster-file.ts";
import { type DataDirectory, nodesOf } from "../data-directory/data-directory.ts";
import { establishedFileOf, hasLostAll, lostDataMessage } from "../data-directory/established.ts";
import { failure, type Outcome } from "../outcome.ts";
import type { Progress } from "../up/progress.ts";
import type { GrownCluster } from "./raise-replication.ts";

/** Returns the directory with the voters to start. */
export async function prepareQuorum(
  directory: DataDirectory,
  progress: Pick<Progress, "line" | "warn">,
): Promise<Outcome<DataDirectory>> {
  const { path, cluster } = directory;
  const nodes = nodesOf(path, cluster);
  if (hasRestoreMark(path) || isEarlierBackup(nodes, cluster.voters)) {
    const restored = await restore(directory, progress);
    if (!restored.ok) return restored;
  }
  const used = nodes.filter(({ dir }) => ["metadata.db", "directory.json"].some((name) => existsSync(join(dir, name))));
  // QV4: the voters would form a new, empty cluster.
  if (used.length > 0 && !used.some(({ id }) => cluster.voters.includes(id))) {
    const { readNode } = await import("./steps.ts");
    for (const node of used) {
      if ((await readNode(node, false).catch(() => null))?.metadata === null) continue;
      return failure(
        `Every voter (node ${cluster.voters.join(", ")}) has lost its directory, but ${node.dir} has data. Put the ` +
          `directory back, restore a backup, or rebuild the cluster from what remains: ${commandFor("recover", path)}`,
      );
    }
  }
  const voterDirs = nodes.filter(({ id }) => cluster.voters.includes(id)).map(({ dir }) => dir);
  const established = establishedFileOf(path);
  if (hasLostAll(established, cluster.clusterId, voterDirs)) return failure(lostDataMessage(established, voterDirs));
  if (grownVoters(cluster) === cluster.voters) return { ok: true, value: directory };
  return (await import("./add-voters.ts")).addVoters(directory, progress);
}

async function restore(
  { path, cluster }: DataDirectory,
  progress: Pick<Progress, "line" | "warn">,
): Promise<Outcome<void>> {
  const { RESTORED, startNewHistory } = await import("./restore.ts");
  try {
    const warnings = await startNewHistory(nodesOf(path, cluster), cluster.voters);
    removeRestoreMark(path);
    progress.line(RESTORED);
    for (const warning of warnings) progress.warn(warning);
    return { ok: true, value: undefined };
  } catch (error) {
    return failure(`Cannot restore the backup in ${path}: ${errorMessageOf(error)}`);
  }
}

export async function finishGrowth(grown: GrownCluster): Promise<void> {
  if (grown.directory.cluster.raisesReplication) await (await import("./raise-replication.ts")).raiseReplication(grown);
}

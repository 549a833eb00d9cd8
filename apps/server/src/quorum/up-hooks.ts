/** Connects this folder to `vitrine up`. The rest of it is loaded only for a cluster that has grown. */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { commandFor } from "../command-name.ts";
import { grownVoters } from "../data-directory/cluster-file.ts";
import { type DataDirectory, nodesOf } from "../data-directory/data-directory.ts";
import { failure, type Outcome } from "../outcome.ts";
import type { Progress } from "../up/progress.ts";
import type { GrownCluster } from "./raise-replication.ts";

/** Returns the directory with the voters to start. */
export async function prepareQuorum(directory: DataDirectory, progress: Progress): Promise<Outcome<DataDirectory>> {
  const { path, cluster } = directory;
  const used = nodesOf(path, cluster).filter(({ dir }) =>
    ["metadata.db", "directory.json"].some((name) => existsSync(join(dir, name))),
  );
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
  if (grownVoters(cluster) === cluster.voters) return { ok: true, value: directory };
  return (await import("./add-voters.ts")).addVoters(directory, progress);
}

export async function finishGrowth(grown: GrownCluster): Promise<void> {
  if (grown.directory.cluster.raisesReplication) await (await import("./raise-replication.ts")).raiseReplication(grown);
}

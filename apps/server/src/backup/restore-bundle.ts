/** Gives the hosts' data in a bundle's backup a new history (BK7). A host cannot, because it has only a part. */
import { existsSync } from "node:fs";
import { join, resolve } from "node:path";
import { readIfExists } from "../data-directory/atomic-file.ts";
import { checkOwners, hasNodeData } from "../data-directory/node-directory.ts";
import { isListening } from "../node/directory-checks.ts";
import { GIT_IGNORE_FILE } from "../node/git-ignore.ts";
import type { NodeLocation } from "../quorum/plans.ts";
import { type Bundle, directoryOf, hostsOf, portsOf } from "../secure/bundle-plan.ts";
import type { SecurityFiles } from "../secure/security-files.ts";
import { hasRestoreMark, removeRestoreMark } from "./restore-mark.ts";

export function hostNodesOf(out: string, bundle: Pick<Bundle, "hosts">): NodeLocation[] {
  return hostsOf(bundle).map(({ id, name }) => ({ id, dir: resolve(out, directoryOf(name), "data") }));
}

/** Call it before the operator's client files are rewritten. Returns lines for the user; none if nothing was done. */
export async function restoreBundle(out: string, bundle: Bundle, operator: SecurityFiles): Promise<string[]> {
  const nodes = hostNodesOf(out, bundle);
  // Every start writes this file. A host that has run here belongs to a live cluster, which must keep its history.
  const hasRunHere = nodes.some(({ dir }) => existsSync(join(dir, GIT_IGNORE_FILE)));
  if (hasRunHere || !nodes.some(({ dir }) => hasNodeData(dir))) return [];
  if (!hasRestoreMark(out) && !wasCopied(operator)) return [];
  const owned = await checkOwners(bundle.clusterId, nodes);
  if (!owned.ok) throw new Error(owned.message);
  const { RESTORED, startNewHistory } = await import("../quorum/restore.ts");
  const warnings = await startNewHistory(nodes, bundle.voters);
  removeRestoreMark(out);
  // The backup has a new secret, so it cannot query the hosts. Only this copy has changed so far.
  const { peer: port } = portsOf(bundle);
  const isUp = await Promise.all(bundle.hosts.map(async (host) => host !== "" && isListening({ host, port })));
  if (isUp.includes(true))
    warnings.push(
      `Nodes are still running on ${bundle.hosts.filter((_, at) => isUp[at]).join(", ")}, and installing this bundle ` +
        "discards their newer records. To keep those, start each lost host from the original bundle, without data.",
    );
  return [RESTORED, ...warnings];
}

/** A backup of an earlier release has no mark, but its client files name the path that it was written to. */
function wasCopied({ librdkafkaProperties, trust }: SecurityFiles): boolean {
  return readIfExists(librdkafkaProperties)?.includes(`=${trust}\n`) === false;
}

/** Finds the nodes in a data directory, a host directory or a container's volume. Throws messages for the user. */
import { existsSync, statSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { readIfExists } from "../data-directory/atomic-file.ts";
import { parseClusterFile } from "../data-directory/cluster-file.ts";
import { nodeDirectories, nodesOf } from "../data-directory/data-directory.ts";
import { ownerOf, redirection } from "../data-directory/directory-advice.ts";
import { recognizeDirectory } from "../data-directory/directory-kind.ts";
import { type NodeConfig, parseNodeConfig } from "../node/config.ts";
import type { NodeLocation } from "./plans.ts";

export interface RecoveryTarget {
  readonly path: string;
  readonly clusterId: string;
  readonly nodes: readonly NodeLocation[];
  readonly voters: readonly number[];
  /** That of the only node within reach; null for a data directory of `vitrine up`. */
  readonly config: NodeConfig | null;
}

export function findRecoveryTarget(path: string): RecoveryTarget {
  if (!existsSync(path)) throw new Error("it does not exist");
  if (statSync(path).isFile()) return separateNode(path, null);
  const directory = recognizeDirectory(path);
  const hasConfig = existsSync(join(path, "broker.json"));
  if (directory.kind === "host" && hasConfig)
    return separateNode(join(path, "broker.json"), existsSync(join(path, "metadata.db")) ? path : null);
  if ((directory.reachesHosts && directory.kind !== "host") || (ownerOf(directory) !== null && !hasConfig))
    throw new Error(redirection("recover", directory).replace(/\.$/, ""));
  const cluster = clusterIn(path);
  if (cluster)
    return { path, clusterId: cluster.clusterId, nodes: nodesOf(path, cluster), voters: cluster.voters, config: null };
  const inner = directory.hasStrayCluster ? [] : nodeDirectories(path);
  const [dir, ...others] = [path, ...inner].filter((one) => existsSync(join(one, "broker.json")));
  if (dir === undefined || others.length > 0)
    throw new Error(
      "it has neither a valid cluster.json nor one node's broker.json; specify a data directory, a host directory, " +
        "a container's volume or a node's configuration file",
    );
  // A volume may be mounted at another path than the one in its configuration.
  return separateNode(join(dir, "broker.json"), dir !== path || existsSync(join(dir, "metadata.db")) ? dir : null);
}

function clusterIn(dir: string) {
  if (recognizeDirectory(dir).kind !== "cluster") return null;
  const file = join(dir, "cluster.json");
  const parsed = parseClusterFile(readIfExists(file) ?? "", file);
  return parsed.ok ? parsed.value : null;
}

function separateNode(file: string, logDir: string | null): RecoveryTarget {
  const parsed = parseNodeConfig(readIfExists(file) ?? "", process.env, file);
  if (!parsed.ok) throw new Error(parsed.message);
  const { config } = parsed;
  const nodes = [{ id: config.nodeId, dir: logDir ?? resolve(config.dataDir) }];
  const voters = config.voters.map(({ nodeId }) => nodeId);
  return { path: logDir ?? file, clusterId: config.clusterId, nodes, voters, config };
}

export function checkRebuildSource({ id, dir }: NodeLocation, { roles }: NodeConfig): void {
  if (clusterIn(dirname(dir))) throw new Error(`it is one node of a data directory; specify ${dirname(dir)}`);
  if (!roles.broker)
    throw new Error(
      `node ${id} stores no partitions, so a rebuild from it would give up all records; instead, start all ` +
        "controllers, and the empty ones copy its metadata",
    );
  if (!roles.controller)
    throw new Error(
      `node ${id} is not a voter, so the other nodes would not copy its metadata; use a voter's directory, or first ` +
        "add this node to controller.quorum.voters on every node, and controller to its process.roles",
    );
}

/** Keeps a node from starting on another node's data, or from replacing a lost cluster with an empty one. */
import { connect } from "node:net";
import { setTimeout as delay } from "node:timers/promises";
import type { HostPort } from "@vitrine/broker";
import { errorMessageOf, type Logger } from "@vitrine/core";
import { adoptDirectory } from "@vitrine/storage/sqlite/identity";
import { hasLostAll, lostDataMessage, recordEstablished } from "../data-directory/established.ts";
import { checkOwners } from "../data-directory/node-directory.ts";
import { failure, type Outcome } from "../outcome.ts";
import type { NodeConfig } from "./config.ts";

const PROBE_TIMEOUT_MS = 3_000;
const PROBE_INTERVAL_MS = 250;

type CheckedNode = Pick<NodeConfig, "clusterId" | "nodeId" | "dataDir" | "voters">;

/** `establishedFile` is undefined without a supervisor. */
export async function checkDirectory(
  { clusterId, nodeId, dataDir: dir, voters }: CheckedNode,
  establishedFile: string | undefined,
  logger: Logger,
): Promise<Outcome<void>> {
  const others = voters.filter((voter) => voter.nodeId !== nodeId);
  const isVoter = others.length < voters.length;
  if (establishedFile !== undefined && isVoter && hasLostAll(establishedFile, clusterId, [dir])) {
    if (others.length === 0) return failure(lostDataMessage(establishedFile, [dir]));
    // ND6: such voters do not listen while they wait, so they cannot form a new cluster with each other.
    logger("warn", `this node has run before, but there is no data in ${dir}; waiting for another voter`);
    const isAnyListening = async () => (await Promise.all(others.map(isListening))).includes(true);
    while (hasLostAll(establishedFile, clusterId, [dir]) && !(await isAnyListening())) await delay(PROBE_INTERVAL_MS);
  }
  return checkOwners(clusterId, [{ id: nodeId, dir }]);
}

/** Call it once the node is ready: only then has the cluster accepted its directory (ND3). */
export function recordMembership(
  { clusterId, nodeId, dataDir }: CheckedNode,
  establishedFile: string | undefined,
  logger: Logger,
): void {
  try {
    adoptDirectory(dataDir, { clusterId, nodeId });
    if (establishedFile !== undefined) recordEstablished(establishedFile, clusterId);
  } catch (error) {
    // A node must start on a full disk.
    logger("warn", `the node's identity was not recorded (${errorMessageOf(error)}); the next start retries`);
  }
}

export function isListening({ host, port }: HostPort): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect({ host, port, timeout: PROBE_TIMEOUT_MS });
    for (const event of ["connect", "error", "timeout"])
      socket.on(event, () => {
        socket.destroy();
        resolve(event === "connect");
      });
  });
}

/** Compares a stopped node with the voters that are running (QV16, QV17). */
import { setTimeout as delay } from "node:timers/promises";
import { type History, lineageOf, lineagesConflict, mayHaveNewerData, probeFrom, votersOf } from "@vitrine/broker";
import { ClientConnection } from "@vitrine/kafka-connections";
import { ApiKey } from "@vitrine/protocol/types";
import { recoverCommand } from "../command-name.ts";
import { readIfExists } from "../data-directory/atomic-file.ts";
import { type NodeConfig, secretFrom } from "../node/config.ts";
import { openNodeSecurity } from "../node/security/node-security.ts";
import type { RecoveryTarget } from "./recovery-target.ts";

const TIMEOUT_MS = 5_000;

/** The voters that respond; null for an empty log. */
export type RunningVoters = ReadonlyMap<number, History | null>;

/** Throws if the node's secret or certificates cannot be read, or the voters reject the secret. */
export async function queryVoters({ nodeId, voters, properties, secretFile }: NodeConfig): Promise<RunningVoters> {
  const text = readIfExists(secretFile) ?? "";
  const secret = secretFrom(text, "securedSecret") ?? secretFrom(text);
  if (secret === null) throw new Error(`cannot read the cluster secret from ${secretFile}`);
  const security = openNodeSecurity(properties, () => {});
  const options = { auth: { user: `node-${nodeId}`, secret }, tls: security.peerTls(), connectTimeoutMs: TIMEOUT_MS };
  security.close();
  const responses = voters.map(async ({ nodeId: id, host, port }) => {
    const connection = await ClientConnection.open({ host, port, ...options });
    void delay(TIMEOUT_MS, null, { ref: false }).then(() => connection.close());
    const response = await connection.request(ApiKey.Vote, 2, probeFrom(nodeId)).finally(() => connection.close());
    return [id, lineageOf(response)] as const;
  });
  const results = await Promise.allSettled(responses);
  const running = new Map(results.flatMap((one) => ("value" in one ? [one.value] : [])));
  if (running.size === 0 && results.some((one) => "reason" in one && String(one.reason).includes(" auth: ")))
    throw new Error(`they are running, but reject ${secretFile}; if that is from a backup, copy theirs over it`);
  return running;
}

export function checkMajorityIsLost(
  { path, nodes, voters }: RecoveryTarget,
  own: History | null,
  running: RunningVoters,
): void {
  for (const history of running.values()) {
    if (history === null || history.isUnused) continue;
    const ids = votersOf(history, new Map([[nodes[0]!.id, own], ...running])).filter((id) => voters.includes(id));
    if (ids.length <= voters.length / 2) continue;
    const next = lineagesConflict(own, history)
      ? `This node has another history. To join them, run \`${recoverCommand(path)} --rejoin\`, and start it`
      : "Start the nodes that are down, with an empty log directory where the data is lost";
    throw new Error(
      `a majority of the voters (${ids.toSorted((a, b) => a - b).join(", ")}) has the cluster's data, so no rebuild ` +
        `is needed, and nothing was changed. ${next}`,
    );
  }
}

export function checkNoneIsNewer(rebuilt: History, running: RunningVoters): void {
  const [id] = [...running].find(([, history]) => history && mayHaveNewerData(history, rebuilt)) ?? [];
  if (id !== undefined)
    throw new Error(
      `node ${id} is running and may have newer data, so the cluster was not rebuilt. Stop that node, and run this ` +
        "command on its directory instead. To give up its data, move its log directory away, and add --accept-loss",
    );
}

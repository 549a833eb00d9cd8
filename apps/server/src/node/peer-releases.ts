/** Asks other nodes for their release, and keeps a node from starting beside one that it cannot work with (RG1). */
import type { HostPort } from "@vitrine/broker";
import {
  BEFORE_RELEASE_REPORTS,
  distinctProcesses,
  isTooOld,
  LEVEL_MAX,
  RELEASE_CHECK_CLIENT_ID,
  type ReleaseReport,
  TOO_OLD_FIX,
  tooOldText,
  VERSION,
  VITRINE_VERSION,
} from "@vitrine/core";
import { type ChannelAuth, ClientConnection, type TlsChoice } from "@vitrine/kafka-connections";
import { ApiKey, jsonTag, newDescribeClusterRequest, RELEASES_TAG, tagJson } from "@vitrine/protocol/types";
import type { NodeConfig } from "./config.ts";

/** Only a frozen node or a silent network takes this long. A node that is down refuses the connection at once. */
const START_TIMEOUT_MS = 2_000;

export interface PeerAccess {
  readonly auth: ChannelAuth;
  readonly tls: () => TlsChoice;
}

type PeerReport = Pick<ReleaseReport, "release" | "level" | "connected">;

/**
 * "unreachable": the node is down or frozen, or rejects the login. "starting": it accepts the login, but gives no
 * response. Up to 0.6.0, a node gives none until it has joined its cluster.
 */
export async function askRelease(
  { host, port }: HostPort,
  { auth, tls }: PeerAccess,
  timeoutMs: number,
): Promise<PeerReport | "unreachable" | "starting"> {
  const deadlineMs = performance.now() + timeoutMs;
  const options = { host, port, auth, tls: tls(), clientId: RELEASE_CHECK_CLIENT_ID, connectTimeoutMs: timeoutMs };
  const connection = await ClientConnection.open(options).catch(() => null);
  if (connection === null) return "unreachable";
  using _timer = setTimeout(() => connection.close(), Math.max(1, deadlineMs - performance.now()));
  const request = newDescribeClusterRequest({ unknownTags: [jsonTag(RELEASES_TAG, true)] });
  const response = await connection.request(ApiKey.DescribeCluster, 0, request).catch(() => null);
  connection.close();
  if (response === null) return "starting";
  const report = tagJson(response, RELEASES_TAG) as ReleaseReport | null;
  return report ?? { release: BEFORE_RELEASE_REPORTS, level: 0, connected: [] };
}

/** Returns why the node must not start, or null. Call it before the data is opened, which upgrades its format. */
export async function checkPeerReleases(
  { nodeId, dataDir, voters }: Pick<NodeConfig, "nodeId" | "dataDir" | "voters">,
  access: PeerAccess,
): Promise<string | null> {
  const others = voters.filter((voter) => voter.nodeId !== nodeId);
  const reports = await Promise.all(others.map((voter) => askRelease(voter, access, START_TIMEOUT_MS)));
  const running = reports.flatMap((report, index) =>
    typeof report === "object" ? { ...report, name: String(others[index]!.nodeId) } : [],
  );
  const rejection = (reason: string, fix: string) =>
    `Node ${nodeId} cannot start: ${reason}. The data in ${dataDir} was left unchanged. ${fix}`;
  const tooOld = [
    ...running.map(({ name, release }) => ({ role: "node", name, release })),
    ...distinctProcesses(running.flatMap(({ connected }) => connected)),
  ].filter(({ release }) => isTooOld(release));
  if (tooOld.length > 0) return rejection(tooOldText(tooOld), TOO_OLD_FIX);
  const newer = running.find(({ level }) => level > LEVEL_MAX);
  if (newer === undefined) return null;
  return rejection(
    `the cluster has ${VITRINE_VERSION} ${newer.level}, and ${VERSION} supports at most ${LEVEL_MAX}`,
    `Install ${newer.release}, which node ${newer.name} runs.`,
  );
}

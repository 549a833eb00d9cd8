/** Opening a directory upgrades its format, so a node first checks that it can work with the running voters. */
import { setTimeout as delay } from "node:timers/promises";
import { LEVEL_MAX, VERSION, VITRINE_VERSION } from "@vitrine/core";
import { ClientConnection, type TlsChoice } from "@vitrine/kafka-connections";
import { ApiKey, JOB_CONTROL, jsonTag, newApiVersionsRequest, QUEUE_TAG, tagJson } from "@vitrine/protocol/types";
import { FORMAT_VERSION, peekDirectoryIdentity } from "@vitrine/storage/sqlite/identity";
import type { NodeConfig } from "./config.ts";

const TIMEOUT_MS = 2_000;

/** Returns why the node must not start, or null. */
export async function checkPeerReleases(
  { nodeId, dataDir, voters }: Pick<NodeConfig, "nodeId" | "dataDir" | "voters">,
  tls: TlsChoice,
): Promise<string | null> {
  if ((peekDirectoryIdentity(dataDir)?.formatVersion ?? FORMAT_VERSION) === FORMAT_VERSION) return null;
  const request = newApiVersionsRequest({ clientSoftwareName: "vitrine", clientSoftwareVersion: VERSION });
  // Releases echo it since 0.3.0.
  request.unknownTags = [jsonTag(QUEUE_TAG, JOB_CONTROL)];
  const conflictWith = async ({ nodeId: id, host, port }: NodeConfig["voters"][number]) => {
    const connection = await ClientConnection.open({ host, port, tls, connectTimeoutMs: TIMEOUT_MS });
    void delay(TIMEOUT_MS, null, { ref: false }).then(() => connection.close());
    const response = await connection.request(ApiKey.ApiVersions, 3, request).finally(() => connection.close());
    if (tagJson(response, QUEUE_TAG) !== JOB_CONTROL)
      return `node ${id} runs a release before 0.3.0. Stop all nodes, and upgrade them together`;
    const level = response.finalizedFeatures.find(({ name }) => name === VITRINE_VERSION)?.maxVersionLevel ?? 0;
    return level > LEVEL_MAX ? `the cluster has ${VITRINE_VERSION} ${level}. Install the release of node ${id}` : null;
  };
  const others = voters.filter((voter) => voter.nodeId !== nodeId);
  const conflict = (await Promise.all(others.map((voter) => conflictWith(voter).catch(() => null)))).find(Boolean);
  return conflict
    ? `Node ${nodeId} cannot run ${VERSION}: ${conflict}. The data in ${dataDir} was left unchanged.`
    : null;
}

/** Lists the APIs that a broker serves. */
import { type NodeId, VERSION } from "@vitrine/core";
import type { Engine } from "@vitrine/kafka-client/engine";
import { apiName } from "@vitrine/protocol";
import { ApiKey, newApiVersionsRequest, CLIENT_ADVERTISED, PEER_ADVERTISED } from "@vitrine/protocol/types";
import { fail, failureOf } from "../failure.ts";
import { check } from "../requests/admin-call.ts";

export async function apiVersions(engine: Engine, node: NodeId, timeoutMs: number) {
  const request = newApiVersionsRequest({ clientSoftwareName: "vitrine", clientSoftwareVersion: VERSION });
  const result = await engine.call(ApiKey.ApiVersions, request, { to: { node }, timeoutMs });
  if (!result.ok) fail(failureOf("BROKER_NOT_AVAILABLE", `broker ${node} is not responding (${result.reason})`));
  check(result.body.errorCode, null, `the API versions of broker ${node} cannot be read`);
  return result.body.apiKeys
    .toSorted((a, b) => a.apiKey - b.apiKey)
    .map(({ apiKey: key, minVersion: min, maxVersion: max }) => {
      const newest = Math.min(max, (CLIENT_ADVERTISED.get(key) ?? PEER_ADVERTISED.get(key))?.max ?? -1);
      return { key, name: apiName(key), min, max, usable: newest < min ? null : newest };
    });
}

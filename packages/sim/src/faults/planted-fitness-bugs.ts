/** Deliberate bugs in the fitness checks; see planted-bugs.ts. */
import type { ApiRequest } from "@vitrine/broker";
import { ApiKey, FITNESS_TAG, jsonTag, newDescribeClusterResponse, tagJson, type UnknownTag } from "@vitrine/protocol";

export const PLANTED_FITNESS_BUGS = [
  {
    bug: "trusts-own-clock",
    is: "nodes answer a probe with its sender's time, so each trusts its own clock and deletes fresh records",
    profile: "unfit-host",
    seeds: 20,
  },
  {
    bug: "faults-not-reported",
    is: "the controller never hears what the probes have found",
    profile: "unfit-host",
    seeds: 20,
    rule: "S120",
  },
] as const;

export function dropFitnessTags(request: ApiRequest, bugs: ReadonlySet<string>): ApiRequest {
  const isDropped =
    (bugs.has("trusts-own-clock") && request.apiKey === ApiKey.DescribeCluster) ||
    (bugs.has("faults-not-reported") && request.apiKey === ApiKey.BrokerHeartbeat);
  if (!isDropped) return request;
  const body = request.body as { readonly unknownTags?: readonly UnknownTag[] };
  return { ...request, body: { ...body, unknownTags: body.unknownTags?.filter(({ tag }) => tag !== FITNESS_TAG) } };
}

/** The response to a probe whose tag was dropped, from a node that agrees with every clock. */
export function echoClock(request: ApiRequest, nodeId: number, bugs: ReadonlySet<string>): object | null {
  if (!bugs.has("trusts-own-clock") || request.apiKey !== ApiKey.DescribeCluster) return null;
  const probe = tagJson(request.body as object, FITNESS_TAG) as object | null;
  const echo = { ...probe, nodeId, incarnationId: `echo-${nodeId}`, atSenderAddress: "this-process" };
  return probe && newDescribeClusterResponse({ unknownTags: [jsonTag(FITNESS_TAG, echo)] });
}

/** Planted share group bugs, injected into the state writes that a group coordinator receives from other brokers. */
import type { ApiRequest } from "@vitrine/broker";
import { ApiKey, STORED_STATE, type WriteShareGroupStateRequest } from "@vitrine/protocol";

export const PLANTED_SHARE_BUGS = [
  {
    bug: "releases-stored-as-complete",
    is: "a released job is stored as complete, so the next leader skips it",
    profile: "shares",
    seeds: 20,
    firstSeed: 3,
    rule: "S70",
  },
  {
    bug: "accepts-not-stored",
    is: "accepts above the start offset are confirmed but not stored",
    profile: "shares",
    seeds: 20,
    firstSeed: 4,
    rule: "S71",
  },
] as const;

type StateBatches = WriteShareGroupStateRequest["topics"][number]["partitions"][number]["stateBatches"];

export function corruptShareWrite(request: ApiRequest, bugs: ReadonlySet<string>): ApiRequest {
  const body = request.body as WriteShareGroupStateRequest;
  if (request.apiKey !== ApiKey.WriteShareGroupState || bugs.size === 0) return request;
  const topics = body.topics.map(({ topicId, partitions }) => ({
    topicId,
    partitions: partitions.map((row) => ({ ...row, stateBatches: corrupt(row.stateBatches, bugs) })),
  }));
  return { ...request, body: { ...body, topics } };
}

function corrupt(batches: StateBatches, bugs: ReadonlySet<string>): StateBatches {
  const { available, complete } = STORED_STATE;
  if (bugs.has("accepts-not-stored")) return batches.filter(({ deliveryState }) => deliveryState !== complete);
  if (!bugs.has("releases-stored-as-complete")) return batches;
  return batches.map((batch) => (batch.deliveryState === available ? { ...batch, deliveryState: complete } : batch));
}

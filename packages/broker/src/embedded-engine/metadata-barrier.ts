/** Waits for metadata to spread: from the controller to this node, and from there to other brokers. */
import type { NodeId } from "@vitrine/core";
import type { Engine } from "@vitrine/kafka-client/engine";
import {
  APPLIED_OFFSET_TAG,
  ApiKey,
  jsonTag,
  newDescribeAclsRequest,
  newDescribeQuorumRequest,
  tagJson,
} from "@vitrine/protocol/types";

/** A frozen node must not hold up a response. */
const PEER_MS = 2_000;
const CATCH_UP_MS = 5_000;
const POLL_MS = 10;

/**
 * Waits until this node has applied everything that was committed before the call. False if it stays behind. If no
 * controller responds, the local metadata is the newest available, and requests that need no quorum must still work.
 */
export async function catchUp(engine: Engine): Promise<boolean> {
  const request = newDescribeQuorumRequest({ topics: [] });
  const quorum = await poll(PEER_MS, async (timeoutMs) => {
    if (!engine.hasQuorum()) return null;
    const to = engine.controllerId() === engine.selfId ? "self" : "controller";
    const result = await engine.call(ApiKey.DescribeQuorum, request, { to, timeoutMs });
    const partition = result.ok ? result.body.topics[0]?.partitions[0] : undefined;
    return partition?.errorCode === 0 ? partition : undefined;
  });
  if (!quorum) return true;
  const isCurrent = await poll(CATCH_UP_MS, () => {
    const { offset, epoch } = engine.metadataPosition();
    // A new leader's high watermark lags until a record of its own epoch is committed.
    return (offset >= quorum.highWatermark && epoch >= quorum.leaderEpoch) || undefined;
  });
  return isCurrent === true;
}

/** Waits until the broker has applied what this node has, unless it is unreachable or too slow. */
export async function awaitBroker(engine: Engine, node: NodeId): Promise<void> {
  const { offset } = engine.metadataPosition();
  const request = newDescribeAclsRequest({ unknownTags: [jsonTag(APPLIED_OFFSET_TAG, true)] });
  await poll(PEER_MS, async (timeoutMs) => {
    const result = await engine.call(ApiKey.DescribeAcls, request, { to: { node }, timeoutMs });
    const applied = result.ok ? (tagJson(result.body, APPLIED_OFFSET_TAG) as number | null) : null;
    return (applied ?? offset) >= offset || undefined;
  });
}

/** Repeats the attempt while it returns undefined. */
async function poll<Result>(
  timeoutMs: number,
  attempt: (leftMs: number) => Promise<Result | undefined> | Result | undefined,
): Promise<Result | undefined> {
  const deadlineMs = performance.now() + timeoutMs;
  for (let leftMs = timeoutMs; leftMs > 0; leftMs = deadlineMs - performance.now()) {
    const result = await attempt(leftMs);
    if (result !== undefined) return result;
    await new Promise((resolve) => setTimeout(resolve, POLL_MS));
  }
  return undefined;
}

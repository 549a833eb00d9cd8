/** Makes a change of users or ACLs take effect on every port before its response is sent. */
import { setTimeout as delay } from "node:timers/promises";
import type { NodeId } from "@vitrine/core";
import type { Engine } from "@vitrine/kafka-client/engine";
import type { Admin } from "@vitrine/kafka-client";
import { APPLIED_OFFSET_TAG, ApiKey, jsonTag, newDescribeAclsRequest, tagJson } from "@vitrine/protocol/types";

/** A frozen broker must not hold up the response. It applies the change when it resumes. */
const WAIT_MS = 2_000;
const POLL_MS = 10;

/** Best effort. Apache Kafka does not report what a broker has applied, so nothing is awaited there. */
export async function awaitPropagation(admin: Admin): Promise<void> {
  const { engine } = admin;
  if (engine.isAttached) return;
  const deadlineMs = performance.now() + WAIT_MS;
  const committed = await appliedOffset(engine, engine.controllerId(), deadlineMs);
  if (committed === null) return;
  const awaitBroker = async (node: NodeId) => {
    while (((await appliedOffset(engine, node, deadlineMs)) ?? committed) < committed) await delay(POLL_MS);
  };
  await Promise.all([
    admin.awaitMetadata(() => engine.metadataPosition().offset >= committed),
    ...engine.brokers().flatMap(({ id, fenced }) => (fenced ? [] : [awaitBroker(id)])),
  ]);
}

/** null if the node did not report it in time. */
async function appliedOffset(engine: Engine, node: NodeId, deadlineMs: number): Promise<number | null> {
  const timeoutMs = deadlineMs - performance.now();
  if (timeoutMs <= 0) return null;
  const request = newDescribeAclsRequest({ unknownTags: [jsonTag(APPLIED_OFFSET_TAG, true)] });
  const result = await engine.call(ApiKey.DescribeAcls, request, { to: { node }, timeoutMs });
  return result.ok ? (tagJson(result.body, APPLIED_OFFSET_TAG) as number | null) : null;
}

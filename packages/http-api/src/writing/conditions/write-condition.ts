/** Reads the condition of a write, and rejects one that cannot be used (GW1 to GW3). */
import { ABSENT_VERSION, parseVersion, type RecordVersion, rejectRequest, throwProblem } from "@vitrine/api";
import { denialOf, type Identity } from "@vitrine/http-server";
import type { Engine, TopicInfo } from "@vitrine/kafka-client/engine";
import { partitionOfKey } from "@vitrine/protocol";
import { requireCapability } from "../../access/attached.ts";
import { allowsKey, keyLimitOf, keyProblem } from "../../access/key-limit.ts";
import type { Envelope } from "../../body/envelope.ts";

/** The version that the key must have. */
export type Condition = RecordVersion | "no-value";

export function rejectCondition(detail: string, hint: string): never {
  rejectRequest("invalid-condition", detail, { hint });
}

/** Undefined for an unconditional write. */
export function readCondition(
  { identity, services }: { readonly identity: Identity; readonly services: { readonly engine: Engine } },
  topic: string,
  ifMatch: string | undefined,
  ifNoneMatch: string | undefined,
): Condition | undefined {
  if (ifMatch === undefined && ifNoneMatch === undefined) return undefined;
  requireCapability(services.engine.extensions.has("conditional-writes"), "a write cannot have a condition");
  const denial = denialOf(identity, "READ", "TOPIC", topic);
  if (denial !== null) throwProblem({ ...denial, detail: `${denial.detail}, which a conditional write requires` });
  const hint = `send If-Match with one version from GET /topics/${topic}/latest?key=KEY, or If-None-Match: * alone`;
  if (ifNoneMatch === "*" && ifMatch === undefined) return "no-value";
  if (ifMatch === undefined || ifNoneMatch !== undefined)
    rejectCondition("the If-None-Match of a write must be *, and cannot be combined with If-Match", hint);
  const version = ifMatch.replace(/^"(.*)"$/, "$1");
  if (version === ABSENT_VERSION) return "no-value";
  return (
    parseVersion(version) ??
    rejectCondition(
      `If-Match must be exactly one version, but is ${ifMatch.slice(0, 100) || "empty"}`,
      ifMatch.startsWith("W/") ? "remove the W/, which a proxy may have added" : hint,
    )
  );
}

/** Returns the write's only record, with the partition that decides. */
export function placeConditional(
  identity: Identity,
  topic: TopicInfo,
  envelopes: readonly Envelope[],
  condition: Condition,
): [Envelope] {
  if (envelopes.length !== 1)
    rejectCondition(`a condition applies to one record, not to ${envelopes.length}`, "send one write per record");
  const envelope = envelopes[0]!;
  const key = envelope.record.key ?? rejectCondition("a condition needs a record key", 'set "key", or use ?key=');
  const limit = keyLimitOf(identity, "READ", topic.name);
  if (!allowsKey(limit, key)) throwProblem(keyProblem(limit!, "read this key, which a conditional write requires"));
  const partition = decidingPartition(topic, key, condition);
  if ((envelope.partition ?? partition) !== partition)
    rejectCondition(
      `this condition is decided in partition ${partition}, not ${envelope.partition}`,
      "omit the partition",
    );
  return [{ ...envelope, partition }];
}

/** GW4: all writers with the same condition must meet at one leader. */
export function decidingPartition(topic: TopicInfo, key: Uint8Array, condition: Condition): number {
  return isVersionOf(topic, condition) ? condition.partition : partitionOfKey(key, topic.partitions.length);
}

export function isVersionOf({ topicId, partitions }: TopicInfo, condition: Condition): condition is RecordVersion {
  return condition !== "no-value" && topicId.startsWith(condition.topicId) && condition.partition < partitions.length;
}

/**
 * The image's record of deleted topics and removed replicas, which a broker needs before it deletes data. It is derived
 * from ordinary records, so logs of earlier releases yield it too. Snapshots carry it in a private tag.
 */
import type { NodeId, Offset, Uuid } from "@vitrine/core";
import { DELETIONS_TAG, jsonTag, tagJson } from "@vitrine/protocol/types";
import type { MetadataImage } from "./image.ts";
import type { PartitionImage } from "./partition-map.ts";
import type { MetadataRecord, RecordOf } from "./records.ts";

interface StoredDeletions {
  readonly since: Offset;
  readonly topics: readonly (readonly [Uuid, string])[];
}

type FormerReplicas = Pick<PartitionImage, "formerReplicas">;

export function deletionsRecord({ deletionsSince, deletedTopics }: MetadataImage): MetadataRecord {
  const stored: StoredDeletions = { since: deletionsSince, topics: [...deletedTopics] };
  return { type: "NoOpRecord", version: 0, unknownTags: [jsonTag(DELETIONS_TAG, stored)] };
}

export function deletionsOf(record: RecordOf<"NoOpRecord">): StoredDeletions | null {
  return tagJson(record, DELETIONS_TAG) as StoredDeletions | null;
}

export function formerReplicasTag({
  formerReplicas,
}: PartitionImage): Pick<RecordOf<"PartitionRecord">, "unknownTags"> {
  return formerReplicas ? { unknownTags: [jsonTag(DELETIONS_TAG, [...formerReplicas])] } : {};
}

export function formerReplicasOf(record: RecordOf<"PartitionRecord">): FormerReplicas | null {
  const stored = tagJson(record, DELETIONS_TAG) as [NodeId, number][] | null;
  return stored && { formerReplicas: new Map(stored) };
}

/** `replicas` is null if they do not change. */
export function formerReplicasAfter(old: PartitionImage, replicas: readonly NodeId[] | null): FormerReplicas | null {
  if (replicas === null) return old.formerReplicas ? { formerReplicas: old.formerReplicas } : null;
  const formerReplicas = new Map(old.formerReplicas);
  for (const id of old.replicas) formerReplicas.set(id, old.leaderEpoch);
  for (const id of replicas) formerReplicas.delete(id);
  return formerReplicas.size > 0 ? { formerReplicas } : null;
}

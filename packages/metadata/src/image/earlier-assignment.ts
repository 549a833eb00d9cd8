/**
 * What a partition returns to after a cancelled reassignment (M72) or a drain (M172), and when it was added to its
 * topic (M44). A private tag carries it.
 */
import { EARLIER_ASSIGNMENT_TAG, jsonTag, tagJson } from "@vitrine/protocol/types";
import { isMoving, type PartitionImage } from "./partition-map.ts";
import type { RecordOf } from "./records.ts";

type Field = "originalReplicas" | "intendedReplication" | "addedMs";
type Earlier = { readonly [Key in Field]?: PartitionImage[Key] | undefined };
type Tagged = RecordOf<"PartitionRecord" | "PartitionChangeRecord">;

export function tagEarlier(record: Tagged, { originalReplicas, intendedReplication, addedMs }: Earlier): Tagged {
  if (!originalReplicas && !intendedReplication && !addedMs) return record;
  const tag = jsonTag(EARLIER_ASSIGNMENT_TAG, { originalReplicas, intendedReplication, addedMs });
  return { ...record, unknownTags: [...(record.unknownTags ?? []), tag] };
}

/** Adds what still applies to the partition that `record` has created, or changed from `old`. */
export function withEarlier(untagged: PartitionImage, record: Tagged, old?: PartitionImage): PartitionImage {
  const tagged = tagJson(record, EARLIER_ASSIGNMENT_TAG) as Earlier | null;
  const addedMs = (old ?? tagged)?.addedMs;
  const partition = addedMs === undefined ? untagged : { ...untagged, addedMs };
  const intendedReplication = tagged?.intendedReplication ?? old?.intendedReplication ?? 0;
  if (!isMoving(partition))
    return intendedReplication > partition.replicas.length ? { ...partition, intendedReplication } : partition;
  const originalReplicas = old && !isMoving(old) ? old.replicas : (old ?? tagged)?.originalReplicas;
  const intended = intendedReplication > 0 && { intendedReplication };
  return { ...partition, ...intended, ...(originalReplicas && { originalReplicas }) };
}

import type { PartitionIndex } from "./ids.ts";

/** Java's `String.hashCode`: a signed 32-bit hash of the UTF-16 code units. */
export function javaStringHash(text: string): number {
  let hash = 0;
  for (let at = 0; at < text.length; at++) hash = (Math.imul(hash, 31) + text.charCodeAt(at)) | 0;
  return hash;
}

/**
 * A group's partition of `__consumer_offsets`, whose leader coordinates the group
 * (`GroupCoordinatorService.partitionFor`). Kafka's `abs` returns 0 for the smallest integer, which has no positive
 * counterpart.
 */
export function groupPartition(groupId: string, partitionCount: number): PartitionIndex {
  const hash = javaStringHash(groupId);
  return (hash === -2_147_483_648 ? 0 : Math.abs(hash)) % partitionCount;
}

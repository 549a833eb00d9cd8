/**
 * Identifies one history of the metadata log (DG30). The cluster ID cannot, because it is configured: voters that have
 * lost their disks start a new log under the same ID, with the same offsets and epochs.
 */
import { javaStringHash } from "@vitrine/core";
import type { MetadataImage, MetadataRecord } from "@vitrine/metadata";
import { jsonTag, LINEAGE_TAG, newVoteRequest, newVoteRequestPartitionData, tagJson } from "@vitrine/protocol/types";
import type { Batch } from "@vitrine/storage/log";
import { metadataTopicWith } from "./metadata-topic.ts";

export interface Lineage {
  /** How often the cluster was rebuilt or restored. */
  readonly generation: number;
  /** The wall-clock time of the log's first batch, or of the last rebuild. */
  readonly createdMs: number;
  readonly cause?: "backup" | "recover" | undefined;
  /** The time of the last restore, which a later rebuild keeps. Snapshots of releases up to 0.6.0 lack it. */
  readonly restoredMs?: number | undefined;
  /** The log that it was built from. Absent if `recover` had all nodes within reach. */
  readonly source?: (Lineage & { readonly endOffset: number; readonly assignmentHash?: number }) | undefined;
}

/** A node's position in its lineage. A lineage that is read from a snapshot has neither field. */
export interface History extends Lineage {
  /** It has not had a leader since it was rebuilt or restored. */
  readonly isUnused?: boolean;
  readonly endOffset?: number;
}

/** Raft rejects a request with this cluster ID without changing its state, and the response carries the history. */
export const OTHER_CLUSTER = { clusterId: "another history" };
export const probeFrom = (replicaId: number) =>
  newVoteRequest({ ...OTHER_CLUSTER, topics: metadataTopicWith(newVoteRequestPartitionData({ replicaId })) });

/** `hasBatches`: the log continues after its snapshot. */
export function historyOf({ lineage, image }: { lineage: Lineage; image: MetadataImage }, hasBatches: boolean) {
  const isUnused = lineage.generation > 0 && !hasBatches && image.brokers.values().every(({ fenced }) => fenced);
  return { ...lineage, isUnused, endOffset: image.offset };
}

/** Identifies which brokers have which partitions, in any order. */
export function assignmentHashOf({ topicsById }: MetadataImage): number {
  const replicas = [...topicsById.values()].flatMap(({ id, partitions }) =>
    [...partitions].flatMap(([index, partition]) => partition.replicas.map((broker) => `${id} ${index} ${broker}`)),
  );
  return javaStringHash(replicas.toSorted().join());
}

/** A snapshot of an earlier release has replaced the first batch. */
const UNKNOWN_MS = -1;

export type Tagged = Parameters<typeof tagJson>[0];

/** null unless this is the log's first batch. */
export function lineageOfBatch({ meta }: Batch): Lineage | null {
  return meta.baseOffset === 0 ? { generation: 0, createdMs: meta.maxTimestampMs } : null;
}

export function lineageOfSnapshot([first]: readonly MetadataRecord[]): Lineage {
  return (first?.type === "NoOpRecord" ? lineageOf(first) : null) ?? { generation: 0, createdMs: UNKNOWN_MS };
}

/** The records that start a snapshot. */
export function lineageRecords(lineage: Lineage | null): MetadataRecord[] {
  return lineage === null ? [] : [{ type: "NoOpRecord", version: 0, unknownTags: [jsonTag(LINEAGE_TAG, lineage)] }];
}

export function lineageOf(message: Tagged): History | null {
  return tagJson(message, LINEAGE_TAG) as History | null;
}

/** null stands for an empty log, which can join any history. */
export function lineagesConflict(a: Lineage | null, b: Lineage | null): boolean {
  if (a === null || b === null) return false;
  if (a.generation !== b.generation) return true;
  return a.createdMs !== b.createdMs && a.createdMs !== UNKNOWN_MS && b.createdMs !== UNKNOWN_MS;
}

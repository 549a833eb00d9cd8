/**
 * Identifies one history of the metadata log (DG30). The cluster ID cannot, because it is configured: voters that have
 * lost their disks start a new log under the same ID, with the same offsets and epochs.
 */
import type { MetadataRecord } from "@vitrine/metadata";
import { jsonTag, LINEAGE_TAG, tagJson } from "@vitrine/protocol/types";
import type { Batch } from "@vitrine/storage/log";

export interface Lineage {
  /** How often `vitrine recover` has rebuilt the cluster. */
  readonly generation: number;
  /** The wall-clock time of the log's first batch, or of the last rebuild. */
  readonly createdMs: number;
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

export function lineageOf(message: Tagged): Lineage | null {
  return tagJson(message, LINEAGE_TAG) as Lineage | null;
}

/** null stands for an empty log, which can join any history. */
export function lineagesConflict(a: Lineage | null, b: Lineage | null): boolean {
  if (a === null || b === null) return false;
  if (a.generation !== b.generation) return true;
  return a.createdMs !== b.createdMs && a.createdMs !== UNKNOWN_MS && b.createdMs !== UNKNOWN_MS;
}

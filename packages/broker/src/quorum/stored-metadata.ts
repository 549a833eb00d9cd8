/** Reads and replaces the metadata of a stopped node, for offline changes of the quorum. */
import { invariant, Offset, ZERO_UUID } from "@vitrine/core";
import { emptyImage, type MetadataImage, MetadataLoader, snapshotRecords } from "@vitrine/metadata";
import type { Batch, LogStore, SnapshotFile } from "@vitrine/storage/log";
import { type Lineage, lineageOfBatch, lineageOfSnapshot, lineageRecords } from "./lineage.ts";
import { buildSnapshot, readMetadataBatch, readSnapshot } from "./metadata-batches.ts";
import { METADATA_DESCRIPTOR } from "./metadata-topic.ts";

export interface StoredMetadata {
  readonly image: MetadataImage;
  readonly lineage: Lineage;
}

/** `batches` follow the snapshot, and may be uncommitted. Returns null if there are neither. */
export function replayMetadata(snapshot: SnapshotFile | null, batches: readonly Batch[]): StoredMetadata | null {
  // The cluster ID is configured, not stored.
  const loader = new MetadataLoader(emptyImage(""));
  let lineage: Lineage | null = null;
  if (snapshot !== null) {
    const records = readSnapshot(snapshot.bytes);
    loader.loadSnapshot(records, { offset: snapshot.endOffset, epoch: snapshot.epoch });
    lineage = lineageOfSnapshot(records);
  }
  for (const batch of batches) {
    const { baseOffset, lastOffset, leaderEpoch: epoch, isControl } = batch.meta;
    lineage ??= lineageOfBatch(batch);
    invariant(lineage, `the metadata log starts at offset ${baseOffset} without a snapshot`);
    const position = { offset: Offset(lastOffset + 1), epoch };
    if (isControl) loader.skipTo(position);
    else loader.apply({ baseOffset, epoch, records: readMetadataBatch(batch.bytes) }, position);
  }
  return lineage && { image: loader.image, lineage };
}

/** Queues the writes that replace the log with a committed snapshot. They belong to one file, so they are atomic. */
export function replaceMetadata(store: LogStore, { image, lineage }: StoredMetadata, wallMs: number): void {
  const { offset: endOffset, epoch } = image;
  const log = store.create(METADATA_DESCRIPTOR);
  const records = [...lineageRecords(lineage), ...snapshotRecords(image)];
  store.saveSnapshot(buildSnapshot(records, { endOffset, epoch }, wallMs));
  log.truncateFullyAndStartAt(endOffset);
  log.assignEpochStart(epoch, endOffset);
  log.setHighWatermark(endOffset);
  const leaderEpoch = Math.max(epoch, store.quorumState?.leaderEpoch ?? 0);
  store.saveQuorumState({ leaderEpoch, leaderId: -1, votedId: -1, votedDirectoryId: ZERO_UUID });
}

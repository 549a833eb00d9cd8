/**
 * Copies one partition batch by batch: record the pending batch in a checkpoint, write it, read it back and compare it.
 */
import { createHash } from "node:crypto";
import { splitBySize } from "@vitrine/kafka-client";
import { type Batch, boundsOf, firstRecords, type Log, nameOf, type Settings } from "./cluster.ts";
import { type CopyCheckpoint, formatCopyCheckpoint } from "./checkpoint-format.ts";
import type { Checkpoints } from "./checkpoints.ts";
import type { OffsetMap } from "./offset-map.ts";
import { addToDigest, fingerprintOf, isSameRecord } from "./record-identity.ts";
import type { RelaxedSettings } from "./relaxed-settings.ts";
import { RECOPY_HINT } from "./resume.ts";
import { batchBytes, isCompacted } from "./topic-settings.ts";

/** As many as fit into the metadata of a committed offset. */
export const CHECKPOINT_PAIRS_MAX = 100;

export interface PartitionCopy {
  readonly from: Log;
  readonly to: Log;
  readonly map: OffsetMap;
  /** The effective settings of the copy, when none are relaxed. */
  readonly settings: Settings;
}

export interface CopyWriter extends PartitionCopy {
  readonly checkpoints: Checkpoints;
  readonly relaxed: RelaxedSettings;
}

/** Copies the source's records before `end`, and returns a digest of them. */
export async function copyRecords(copy: CopyWriter, end: number, onCopied: (count: number) => void): Promise<string> {
  const { from, map } = copy;
  const digest = createHash("sha256");
  for await (const chunk of from.cluster.read(from, map.end.source, end))
    for (const records of splitBySize(chunk.records, batchBytes(copy.settings))) {
      await writeBatch(copy, { records, compression: chunk.compression }, records.at(-1)!.offset + 1);
      for (const record of records) {
        map.add(record.offset);
        addToDigest(digest, record);
      }
      onCopied(records.length);
    }
  map.skipTo(end);
  await writeCheckpoint(copy, { pending: 0 });
  return digest.digest("hex").slice(0, 16);
}

/** Appends tombstones that the source no longer has. */
export async function writeTombstones(copy: CopyWriter, keys: readonly Uint8Array[]): Promise<void> {
  if (keys.length === 0) return;
  const { map } = copy;
  const tombstones = keys.map((key) => ({ key, value: null, headers: [], timestampMs: Date.now() }));
  for (const records of splitBySize(tombstones, batchBytes(copy.settings))) {
    await writeBatch(copy, { records, compression: "none" }, map.end.source);
    map.advanceTo({ source: map.end.source, copy: map.end.copy + records.length });
  }
  await writeCheckpoint(copy, { pending: 0 });
}

async function writeBatch(copy: CopyWriter, batch: Batch, sourceEnd: number): Promise<void> {
  const { to } = copy;
  const { records } = batch;
  const first = copy.map.end.copy;
  await copy.relaxed.allow(records);
  const lastFingerprint = fingerprintOf(records.at(-1)!);
  await writeCheckpoint(copy, { pending: records.length, batch: { sourceEnd, lastFingerprint } });
  await to.cluster.append(to, batch, first);
  const stored = await firstRecords(to, first, first + records.length, records.length);
  const changed = stored.find((record) => !isSameRecord(record, records[record.offset - first]!));
  if (changed !== undefined)
    throw new Error(`offset ${changed.offset} of ${nameOf(to)} at the target differs from the source; ${RECOPY_HINT}`);
  if (stored.length === records.length || isCompacted(copy.settings)) return;
  if ((await boundsOf(to)).start < first + records.length - stored.length)
    throw new Error(`records written to ${nameOf(to)} at offset ${first} are missing at the target; ${RECOPY_HINT}`);
}

function writeCheckpoint(
  { from, to, map, checkpoints }: CopyWriter,
  write: Omit<CopyCheckpoint, "pairs">,
): Promise<void> {
  const text = formatCopyCheckpoint({ pairs: map.summary(CHECKPOINT_PAIRS_MAX), ...write });
  return checkpoints.write("copy", [{ from, to, text, offset: map.end.copy }]);
}

/** What a store has acknowledged, and the check that a directory still has all of it. */
import { mkdirSync } from "node:fs";
import { crc32 } from "node:zlib";
import type { BatchMetadata } from "@vitrine/core";
import { ProducerState } from "@vitrine/storage/log";
import { ReadFiles } from "../../src/sqlite/reading/read-files.ts";
import { readDirectoryIdentity } from "../../src/sqlite/recovery/directory-identity.ts";
import type { OpenedDirectory } from "../../src/sqlite/transfer/messages.ts";
import { openHere } from "./open-here.ts";
import { extentsIn } from "../../src/sqlite/reading/plan-extents.ts";

export interface AcknowledgedBatch {
  readonly key: string;
  readonly meta: BatchMetadata;
  readonly checksum: number;
}

export interface Acknowledged {
  /** The size of the disk trace at the time. */
  readonly instant: number;
  readonly directoryId?: string;
  readonly batches?: readonly AcknowledgedBatch[];
  /** Of a vote and a snapshot. */
  readonly epoch?: number;
  /** Batches that retention or compaction may delete from now on. */
  readonly released?: { readonly key: string; readonly offsets: readonly number[] };
}

/** Recovers the directory, and lists what it has lost. */
export function findLosses(dir: string, history: readonly Acknowledged[]): string[] {
  mkdirSync(dir, { recursive: true });
  const identity = readDirectoryIdentity(dir);
  const opened = openHere(dir);
  const losses: string[] = [];
  const required = new Map<string, AcknowledgedBatch>();
  for (const { directoryId, batches = [], epoch = 0, released } of history) {
    if (directoryId !== undefined && directoryId !== identity.directoryId) losses.push("the directory id has changed");
    if ((opened.quorumState?.leaderEpoch ?? 0) < epoch) losses.push(`the vote of epoch ${epoch} is missing`);
    if ((opened.snapshot?.epoch ?? 0) < epoch) losses.push(`the snapshot of epoch ${epoch} is missing`);
    for (const batch of batches) required.set(`${batch.key}@${batch.meta.baseOffset}`, batch);
    if (released) for (const offset of released.offsets) required.delete(`${released.key}@${offset}`);
  }
  const checksums = readChecksums(opened);
  const producers = new Map(
    opened.logs.map((log) => [
      log.descriptor.key as string,
      new ProducerState(log.producers, () => {}, { blocks: log.producerBlocks ?? [] }),
    ]),
  );
  for (const [name, { key, meta, checksum }] of required) {
    const retry = producers.get(key)?.check(meta);
    if (checksums.get(name) !== checksum) losses.push(`batch ${name} is missing`);
    else if (meta.producerId >= 0 && (retry?.kind !== "duplicate" || retry.baseOffset !== meta.baseOffset))
      losses.push(`a retry of batch ${name} is not a duplicate`);
  }
  // A false alarm takes the replica out of the ISR, and can keep a single node from starting.
  if (!opened.cleanShutdown || opened.lostMetadata || opened.logs.some(({ damaged }) => damaged?.length))
    losses.push("recovery reports a loss or damage");
  return losses;
}

function readChecksums({ layouts, files }: OpenedDirectory): Map<string, number> {
  const paths = new Map(files.map(({ fileNo, path }) => [fileNo, path]));
  const checksums = new Map<string, number>();
  const reader = new ReadFiles();
  try {
    for (const layout of layouts) {
      const { key, partitionId, logStart } = layout;
      const extents = extentsIn(layout, 0, Infinity);
      const located = extents.map((extent) => ({ ...extent, path: paths.get(extent.fileNo) ?? "a missing file" }));
      for (const [row] of reader.batches(partitionId, located, logStart, Infinity))
        checksums.set(`${key}@${row.base_offset}`, crc32(row.bytes));
    }
  } finally {
    reader.forgetAll();
  }
  return checksums;
}

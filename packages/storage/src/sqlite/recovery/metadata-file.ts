/** Verifies all of metadata.db at start-up, and rebuilds a damaged one from its intact parts (DF10). */
import { existsSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { Offset } from "@vitrine/core";
import { EpochCache, type QuorumStateRecord, type SnapshotFile } from "@vitrine/storage/log";
import { CorruptData } from "../disk/disk-errors.ts";
import { METADATA_FILE, METADATA_FILE_NO, METADATA_SHARD, REBUILD_REQUEST_FILE } from "../files/file-names.ts";
import { setAside } from "../files/set-aside.ts";
import { type FileOptions, ShardFile } from "../files/shard-file.ts";
import { prepareStatements } from "../files/statements.ts";
import { DamagedRange, ExtentReader } from "../reading/extent-reader.ts";
import { type BatchRow, prepareReads } from "../reading/read-statements.ts";
import { layoutOf, type LogState } from "../writing/log-state.ts";
import { saveWholeLog } from "../writing/op-writer.ts";
import { copyBatch } from "../writing/replace-batches.ts";
import { type InspectedFile, inspectFile, type Inspection } from "./inspect-file.ts";
import { quorumStateOf, snapshotOf } from "./load-logs.ts";

interface IntactBatches {
  readonly from: number;
  readonly upTo: number;
  readonly rows: readonly BatchRow[];
}

interface IntactParts {
  readonly vote: QuorumStateRecord | null;
  readonly snapshot: SnapshotFile | null;
  readonly batches: IntactBatches | null;
  /** Whether the intact parts include everything that the file held. */
  readonly isComplete: boolean;
}

export type InspectedMetadata = InspectedFile & IntactParts;

export function inspectMetadata(dir: string): InspectedMetadata {
  const entry = { fileNo: METADATA_FILE_NO, shard: METADATA_SHARD, path: join(dir, METADATA_FILE) };
  const { more, ...file } = inspectFile(entry, intactParts);
  const problem = file.problem ?? (existsSync(join(dir, REBUILD_REQUEST_FILE)) ? "a write met a corrupt page" : null);
  return { ...file, problem, ...(more ?? { vote: null, snapshot: null, batches: null, isComplete: false }) };
}

function intactParts(inspection: Inspection, { path, meta, logs, side }: InspectedFile): IntactParts {
  inspection.read([], () => {
    if (inspection.db.pragma("quick_check", { simple: true }) !== "ok") throw new CorruptData("it has a corrupt page");
  });
  const voted = inspection.read(["quorum_state"], () => ({ vote: quorumStateOf(inspection) }));
  const saved = inspection.read(["snapshots"], () => ({ snapshot: snapshotOf(inspection) }));
  const parts = { vote: voted?.vote ?? null, snapshot: saved?.snapshot ?? null };
  const hasState = meta !== null && logs !== null && side !== null && voted !== null;
  const log = logs?.[0];
  if (!log) return { ...parts, batches: null, isComplete: hasState && saved !== null };
  // Without its snapshot, a log is usable only from offset 0.
  if (!saved && log.logStart > 0) return { ...parts, batches: null, isComplete: false };
  let batches = readBatches(inspection, path, log, log.logStart);
  const snapshotEnd = parts.snapshot?.endOffset ?? 0;
  if (batches.upTo < Math.min(snapshotEnd, log.logEnd)) batches = readBatches(inspection, path, log, snapshotEnd);
  return { ...parts, batches, isComplete: hasState && batches.upTo >= log.logEnd };
}

function readBatches(inspection: Inspection, path: string, log: LogState, from: number): IntactBatches {
  const rows: BatchRow[] = [];
  const file = inspection.read([], () => prepareReads(inspection.db));
  if (!file) return { from, upTo: from, rows };
  const extent = { ...layoutOf(log).tail, path, untilOffset: log.logEnd, sizeBytes: log.tailBytes };
  try {
    for (const row of new ExtentReader(() => file, log.id, extent).batches(from, log.logEnd)) rows.push(row);
    return { from, upTo: Math.max(from, log.logEnd), rows };
  } catch (error) {
    if (!(error instanceof DamagedRange)) throw error;
    inspection.problem = `the batch at offset ${error.damage.range.from} is damaged: ${error.message}`;
    return { from, upTo: error.damage.range.from, rows };
  }
}

/** Some damage, such as a wrong count of free pages, passes every check and would fail each start's first write. */
export function requestMetadataRebuild(dir: string): void {
  writeFileSync(join(dir, REBUILD_REQUEST_FILE), "", { mode: 0o600 });
}

/** Replaces the file, and returns the path under which the old one is kept. */
export function rebuildMetadata(old: InspectedMetadata, options: FileOptions): string | null {
  const { path, fileNo, shard, meta, vote, snapshot, batches } = old;
  const log = old.logs?.[0];
  for (const suffix of ["", "-wal", "-shm"]) rmSync(`${path}.new${suffix}`, { force: true });
  const nextPartitionId = meta?.next_partition_id ?? (log?.id ?? 0) + 1;
  const identity = { fileNo, shard, createdMs: Date.now(), nextPartitionId, commits: meta?.commits ?? 1 };
  ShardFile.create(`${path}.new`, options, identity, (db) => {
    const statements = prepareStatements(db);
    if (vote) statements.saveQuorumState.run(1, vote.leaderEpoch, vote.leaderId, vote.votedId, vote.votedDirectoryId);
    if (snapshot && (batches || old.isComplete))
      statements.saveSnapshot.run(snapshot.endOffset, snapshot.epoch, snapshot.bytes);
    if (!log || !batches) return;
    const { from, upTo, rows } = batches;
    const epochs = new EpochCache(old.side?.get(log.id)?.epochs ?? [], () => {});
    let tailBytes = 0;
    for (const row of rows) {
      copyBatch(statements, log.id, row);
      tailBytes += row.size_bytes;
      if (row.leader_epoch! > epochs.latestEpoch) epochs.assign(row.leader_epoch!, Offset(row.base_offset));
    }
    epochs.truncateFromEnd(Offset(upTo));
    epochs.truncateFromStart(Offset(from));
    const highWatermark = Math.max(from, Math.min(log.highWatermark, upTo));
    const state = { ...log, logStart: from, tailFrom: from, logEnd: upTo, highWatermark, tailBytes };
    saveWholeLog({ statements }, state, { epochs: epochs.entries, producers: [] });
  }).close();
  const aside = setAside(path);
  renameSync(`${path}.new`, path);
  rmSync(join(dirname(path), REBUILD_REQUEST_FILE), { force: true });
  return aside;
}

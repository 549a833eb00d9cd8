/** Start-up repairs after an interrupted move between shards, and after damage to a newest file (DF8). */
import { counted, type Logger } from "@vitrine/core";
import { LockWait } from "../disk/foreign-locks.ts";
import { inFile } from "../files/file-maintenance.ts";
import { setAside } from "../files/set-aside.ts";
import { removeFiles, type Shards } from "../files/shards.ts";
import { prepareStatements } from "../files/statements.ts";
import { ReadFiles } from "../reading/read-files.ts";
import { NO_SIDE_TABLES } from "../writing/log-state.ts";
import { saveWholeLog } from "../writing/op-writer.ts";
import type { Storage } from "../writing/storage.ts";
import type { Findings } from "./examine.ts";
import type { ShardHead } from "./inspect-directory.ts";
import type { LoadedStates } from "./load-logs.ts";
import type { LossRecord } from "./loss-record.ts";
import { rebuildMetadata } from "./metadata-file.ts";

/** Ensures that metadata.db and every shard's active file are intact, and opens them. */
export function openFiles(shards: Shards, { found, staged, losses: record }: Findings, logger: Logger): void {
  const { metadata, heads, unfinished, unreadable, losses } = found;
  const logSetAside = (path: string | null) => path !== null && logger("warn", `${path} is kept for inspection.`);
  for (const { path } of unfinished) {
    logger("info", `${path} was never fully created; it held no data and is being removed.`);
    removeFiles(path);
  }
  for (const { path } of unreadable) logSetAside(setAside(path));
  if (metadata.problem !== null && !metadata.isBlank) {
    logger("warn", `${metadata.path} is damaged (${metadata.problem}); rebuilding it from its intact parts.`);
    logSetAside(rebuildMetadata(metadata, shards.fileOptions));
  } else if (metadata.isBlank && losses.length > 0) logSetAside(setAside(metadata.path));
  const lastFileNo = Math.max(found.lastFileNo, ...record.fileNos);
  shards.openAll(
    heads.filter(({ needsSuccessor }) => !needsSuccessor),
    lastFileNo,
    new LockWait(shards.options, (message) => logger("warn", message)),
  );
  for (const head of heads.filter(({ needsSuccessor }) => needsSuccessor)) {
    if (head.problem !== null)
      logger("warn", `${head.path} is damaged (${head.problem}); writing continues in a new file.`);
    createSuccessor(shards, head, staged.lastSequence);
  }
}

function createSuccessor(
  shards: Shards,
  { path, shard, meta, logs, side, isBehind }: ShardHead,
  lastStaged: number,
): void {
  // Staged entries build on the lost state. They must never be applied to this one, not even after another crash.
  const stagedSequence = Math.max(meta?.staged_sequence ?? 0, isBehind ? lastStaged : 0);
  const files = new ReadFiles();
  const source = {
    commits: meta?.commits ?? 0,
    abortedIn: (id: number, from: number, upTo: number) => files.open(path).aborted?.all(id, from, upTo) ?? [],
  };
  try {
    shards.create(shard, { nextPartitionId: meta?.next_partition_id ?? 1, stagedSequence }, (db, fileNo) => {
      const statements = prepareStatements(db);
      for (const log of logs ?? []) {
        // The generation stays: a log that has since moved to another shard must keep its newer state there.
        const state = { ...inFile(log, fileNo, source), generation: log.generation };
        saveWholeLog({ statements }, state, side?.get(log.id) ?? NO_SIDE_TABLES);
      }
    });
  } finally {
    files.forgetAll();
  }
}

/** Removes rows that a newer file supersedes. */
export function removeStaleRows(storage: Storage, stale: LoadedStates["stale"]): void {
  storage.writer.done.clear();
  for (const { file, id } of stale) storage.writer.removeStale(file, id);
  storage.commitOpen();
}

/** Drops the producers whose block has no readable copy, and returns how many (DF24). */
export function dropUnreadableProducers(storage: Storage, logger: Logger): number {
  const { writer, shards } = storage;
  const lost = [];
  writer.done.clear();
  for (const log of writer.logs.values()) {
    const unreadable = log.producerBlocks.filter(({ block }) => !block.bytes);
    if (unreadable.length === 0) continue;
    lost.push(...unreadable);
    writer.markBlocksChanged(log);
    log.producerBlocks = log.producerBlocks.filter(({ block }) => block.bytes);
  }
  if (lost.length === 0) return 0;
  const count = lost.reduce((sum, { size }) => sum + size, 0);
  const paths = new Set(lost.flatMap(({ block }) => block.fileNos.map((fileNo) => shards.pathOf(fileNo))));
  logger(
    "error",
    `Dropping damaged producer state: ${counted(count, "id")} cannot be read from ${[...paths].join(", ")}. ` +
      "If those producers retry a write, this replica cannot detect the duplicate. Check the disk.",
  );
  writer.flush();
  storage.commitOpen();
  return count;
}

/**
 * After a loss, the file that referred to a sealed file may be the lost one. Sealed files without a live batch are
 * therefore renamed instead of deleted, and so is a lost file that comes back too late. Returns their new paths.
 */
export function setOrphansAside({ writer, shards }: Storage, record: LossRecord, isAfterLoss: boolean): string[] {
  const live = writer.liveBytesByFile();
  const orphans = shards.sealedFiles
    .map(({ fileNo }) => fileNo)
    .filter((fileNo) => (live.get(fileNo) ?? 0) === 0 && (isAfterLoss || record.fileNos.includes(fileNo)));
  if (isAfterLoss) record.add("records", orphans);
  return orphans.flatMap((fileNo) => shards.setAside(fileNo) ?? []);
}

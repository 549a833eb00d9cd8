/** Replays staging.db into the data files at start-up, and removes it (L92). */
import { type StagedFile, stagedTail } from "../staging/replay.ts";
import { removeStagingFile } from "../staging/staging-file.ts";
import type { Storage } from "../writing/storage.ts";
import type { MarkedSequences } from "./durable-marker.ts";
import { setAside } from "../files/set-aside.ts";

interface StagingRecovery {
  readonly staged: StagedFile;
  readonly logError: (message: string) => void;
  /** Called before any change that would hide the loss. */
  readonly onLoss: () => void;
  /** Shards that continue from an earlier state, to which no entry is applied. */
  readonly skippedShards: readonly string[];
}

/** Returns true if acknowledged commits were lost. Throws if the data files cannot be written. */
export function recoverStaging(
  storage: Storage,
  marked: MarkedSequences,
  { staged, logError, onLoss, skippedShards }: StagingRecovery,
): boolean {
  const { shards } = storage;
  const { path, damage } = staged;
  const { entries, ...tail } = stagedTail(staged, shards, storage.writer.logs);
  const outdatedShards = [...tail.outdatedShards, ...(entries ? skippedShards : [])];
  const foundSequence = Math.max(entries?.sequence ?? 0, marked.indexed);
  const sequence = Math.max(foundSequence, marked.staged, ...shards.active.map((file) => file.stagedSequence));

  const problems: string[] = [];
  if (damage !== null) problems.push(`${path} is corrupt (${damage}).`);
  if (marked.staged > foundSequence)
    problems.push(
      `${path} has lost acknowledged commits (${marked.staged - foundSequence} of ${marked.staged}; the file or its ` +
        "-wal file is missing, truncated or damaged).",
    );
  if (outdatedShards.length > 0)
    problems.push(
      `The data files of ${outdatedShards.join(", ")} have lost commits, so their part of ${path} cannot be applied.`,
    );

  if (problems.length > 0) onLoss();
  if (entries) storage.replay({ sequence, writeBatch: entries.writeBatch });
  shards.stagedSequence = sequence;
  // Until this is on disk, a missing staging.db would count as a loss.
  if (sequence > marked.indexed) shards.marker.recordIndexed(sequence);
  shards.marker.sync();
  if (problems.length === 0) {
    removeStagingFile(shards.dir);
    return false;
  }
  const aside = setAside(path);
  logError(
    `${problems.join(" ")} The node continues with the remaining data and must fetch the rest from other replicas.` +
      (aside === null ? "" : ` ${aside} is kept for inspection.`),
  );
  return true;
}

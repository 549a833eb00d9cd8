/** Recovery of staging.db: finds the entries that the data files lack (L92). */
import { join } from "node:path";
import type { LogKey } from "@vitrine/storage/log";
import { isDamage } from "../disk/disk-errors.ts";
import { locking } from "../disk/foreign-locks.ts";
import { confirmed, reading, requireReadable } from "../disk/read-errors.ts";
import { STAGING_FILE } from "../files/file-names.ts";
import type { Shards } from "../files/shards.ts";
import { inSharedMemory } from "../transfer/shared-batches.ts";
import type { LogState } from "../writing/log-state.ts";
import type { Baseline } from "./entry-format.ts";
import { EntryReader, type StagedEntries } from "./entry-reader.ts";
import { readStagedRows, type StagedRow } from "./staging-file.ts";

/** The intact rows of staging.db. */
export interface StagedFile {
  readonly path: string;
  /** Their concatenated entries. */
  readonly memory: SharedArrayBuffer;
  /** 0 if there is no row. */
  readonly lastSequence: number;
  /** Why the file could not be read to its end, if it is corrupt. */
  readonly damage: string | null;
}

export interface StagedTail {
  /** Null if staging.db is missing or has no usable row. */
  readonly entries: StagedEntries | null;
  /** Shards whose entries were dropped, because their file has lost the commits that the entries build on. */
  readonly outdatedShards: readonly string[];
}

/** Throws UnreadableFile after an I/O error. */
export function readStagedFile(dir: string): StagedFile {
  const path = join(dir, STAGING_FILE);
  // Closing the connection deletes the WAL, so a failed read must be found before SQLite opens the file.
  requireReadable(path);
  return confirmed(
    () => locking(path, () => reading(path, () => readRows(dir, path))),
    ({ damage }) => new Map(damage === null ? [] : [[path, damage]]),
  );
}

function readRows(dir: string, path: string): StagedFile {
  const rows: StagedRow[] = [];
  let damage: string | null = null;
  try {
    for (const row of readStagedRows(dir)) rows.push(row);
  } catch (error) {
    if (!isDamage(error)) throw error;
    damage = String(error);
  }
  const { memory } = inSharedMemory(rows.map(({ entries }) => entries));
  return { path, memory, lastSequence: rows.at(-1)?.sequence ?? 0, damage };
}

export function stagedTail({ memory }: StagedFile, shards: Shards, logs: ReadonlyMap<string, LogState>): StagedTail {
  const { baseline } = new EntryReader(memory, () => false).read(0, memory.byteLength);
  if (!baseline) return { entries: null, outdatedShards: [] };
  const outdatedShards = baseline.files.filter((file) => !hasReached(shards, file)).map(({ shard }) => shard);
  const isMissing = (key: LogKey, sequence: number) => {
    const log = logs.get(key);
    if (!log || sequence <= baseline.sequence) return false;
    const file = shards.activeFile(log.fileNo);
    return sequence > file.stagedSequence && !outdatedShards.includes(file.shard);
  };
  return { entries: new EntryReader(memory, isMissing).read(0, memory.byteLength).finish(), outdatedShards };
}

/** A later file of the shard starts with a copy of the earlier one's state. */
function hasReached(shards: Shards, { shard, fileNo, commits }: Baseline["files"][number]): boolean {
  const file = shards.active.find((active) => active.shard === shard);
  return file !== undefined && (file.fileNo > fileNo || (file.fileNo === fileNo && file.commits >= commits));
}

/** Directories of stopped nodes, written without threads. */
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Offset } from "@vitrine/core";
import { type EpochEntry, ProducerState } from "@vitrine/storage/log";
import { MARKER_FILE } from "../../src/sqlite/files/file-names.ts";
import { resolveOptions } from "../../src/sqlite/options.ts";
import { recordCleanShutdown } from "../../src/sqlite/recovery/clean-shutdown.ts";
import type { OpenOptions } from "../../src/sqlite/recovery/examine.ts";
import { describeDirectory, openDirectory } from "../../src/sqlite/recovery/open-directory.ts";
import { StagingFile } from "../../src/sqlite/staging/staging-file.ts";
import { makeBatch } from "./batches.ts";
import { editRootPage, imageOf, restore } from "./damaged-directory.ts";
import { batchesAt, LocalStorage, LOG, testDir } from "./local-storage.ts";

/** Each of the data files 1 to 3 has two batches of one record and 200 bytes. */
export function threeFiles(): LocalStorage {
  const local = new LocalStorage({ durability: "fsync" });
  for (const from of [0, 2]) local.append(batchesAt([from, from + 1])).rotate();
  return local.append(batchesAt([4, 5]));
}

/** A new directory with the files that a crash would leave now. */
export function crashedCopy(local: LocalStorage): string {
  const dir = testDir();
  restore(dir, imageOf(local.dir));
  return dir;
}

/** A new directory with the files that a clean shutdown would leave now. */
export function stoppedCopy(local: LocalStorage): string {
  for (const file of local.shards.active) file.checkpoint("TRUNCATE");
  const dir = testDir();
  restore(dir, new Map([...imageOf(local.dir)].filter(([name]) => !/-(?:wal|journal)$/.test(name))));
  recordCleanShutdown(dir, 7);
  return dir;
}

export function zeroPages(path: string, ...tables: readonly string[]): void {
  for (const table of tables) editRootPage(path, table, (page) => page.fill(0));
}

/** Replaces the durable marker's line that starts with `start`. */
export function editMarker(dir: string, start: string, line: string): void {
  const path = join(dir, MARKER_FILE);
  writeFileSync(path, readFileSync(path, "latin1").replace(new RegExp(`^${start}.*`, "m"), line));
}

/** Leaves a staging.db whose last entry has this sequence number. The entry cannot be replayed. */
export function stage(dir: string, sequence: number): void {
  const file = new StagingFile({ dir, durability: "os", ephemeral: true, pagesMax: 0 });
  file.append(sequence, Buffer.alloc(64), sequence - 1);
  file.close();
}

/** Starts a node on the directory and stops it uncleanly. `levels` are those of the messages that it logged. */
export function startOn(dir: string, options: Partial<OpenOptions> = {}) {
  const levels: string[] = [];
  const defaults = resolveOptions({ dir, durability: "fsync", ballastBytes: 0, readRetryMs: 0 });
  const open = openDirectory({ ...defaults, ...options }, (it) => it.type === "log" && levels.push(it.level));
  try {
    const { nextPartitionId } = open.storage.writer;
    const orphans = readdirSync(dir).filter((name) => name.endsWith(".orphan"));
    return { ...describeDirectory(open), levels, nextPartitionId, orphans };
  } finally {
    open.storage.shards.closeAll();
    open.storage.shards.marker.close();
    open.lock.close();
  }
}

/** Each entry is a leader epoch and its start offset. */
export function epochsOf(...entries: readonly (readonly [number, number])[]): EpochEntry[] {
  return entries.map(([epoch, startOffset]) => ({ epoch, startOffset: Offset(startOffset) }));
}

/** Gives `LOG` a block of two idle producers in its active file. */
export function packProducers(local: LocalStorage): LocalStorage {
  const producers = new ProducerState([]);
  for (const id of [0, 1]) producers.append(makeBatch({ baseOffset: id, producerId: id }).meta, Offset(2), null);
  producers.pack(1_000, Offset(2));
  return local.commit({ type: "producer-blocks", key: LOG.key, blocks: producers.blocks });
}

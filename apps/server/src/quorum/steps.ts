/** Reads and changes the directories of stopped nodes. Throws if one is in use or cannot be opened. */
import { copyFileSync, existsSync, mkdtempSync, renameSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { replaceMetadata, replayMetadata, type StoredMetadata } from "@vitrine/broker";
import { Offset, partitionKey } from "@vitrine/core";
import { type Batch, type LogEvent, type LogStore, METADATA_LOG } from "@vitrine/storage/log";
import { openSqliteLogStore, syncDirectory } from "@vitrine/storage/sqlite";
import { isDirectoryLocked } from "@vitrine/storage/sqlite/lock";
import { isLogDirectory } from "@vitrine/storage/sqlite/verify";
import type { NodeLocation, Step, StoppedNode } from "./plans.ts";

const READ_BYTES = 1 << 20;

/** Resolves with the result of the one read or commit in progress. */
type NextResult = () => Promise<LogEvent>;

export const hasLogDirectory = ({ dir }: NodeLocation) => existsSync(dir) && isLogDirectory(dir);

/** Opening recovers the files as a start does. Without `hasPeers`, it fails instead of accepting a loss (DF9). */
export async function readNode(node: NodeLocation, hasPeers: boolean): Promise<StoppedNode> {
  if (!hasLogDirectory(node)) return { ...node, metadata: null, highWatermark: 0, lastChangeMs: null, logs: new Map() };
  return withStore(node.dir, hasPeers, async (store, next) => {
    const batches = await readAfterSnapshot(store, next);
    const logs = store.logs.values().map(({ descriptor, epochs: { latestEpoch }, logEndOffset, highWatermark }) => {
      const key = partitionKey(descriptor.topicId, descriptor.partition);
      return [key, { latestEpoch, logEndOffset, highWatermark }] as const;
    });
    return {
      ...node,
      metadata: replayMetadata(store.latestSnapshot(), batches),
      highWatermark: store.logs.get(METADATA_LOG)?.highWatermark ?? 0,
      lastChangeMs: batches.at(-1)?.meta.maxTimestampMs ?? null,
      logs: new Map(logs),
    };
  });
}

/** Reads a copy, because opening the directory would change it. null if that fails. Staged commits are not included. */
export async function peekMetadata(dir: string): Promise<StoredMetadata | null> {
  let copy: string | undefined;
  try {
    copy = mkdtempSync(join(tmpdir(), "vitrine-metadata-"));
    for (const name of ["metadata.db", "metadata.db-wal", "metadata.db-journal"])
      if (existsSync(join(dir, name))) copyFileSync(join(dir, name), join(copy, name));
    return (await readNode({ id: -1, dir: copy }, true)).metadata;
  } catch {
    return null;
  } finally {
    if (copy !== undefined) rmSync(copy, { recursive: true, force: true, maxRetries: 3 });
  }
}

export async function applyStep(step: Step): Promise<void> {
  const changed = () => new Error(`the node in ${step.dir} was started meanwhile; stop it, and run the command again`);
  if (step.type === "set-aside") {
    if (isDirectoryLocked(step.dir)) throw changed();
    renameSync(step.dir, step.to);
    return syncDirectory(dirname(step.dir));
  }
  if (step.type === "set-metadata-aside") {
    // Closing the store empties the write-ahead log, so that one file has all the metadata.
    const isComplete = await withStore(step.dir, true, async (store) => store.cleanShutdown && !step.isOlderCopy);
    renameSync(join(step.dir, "metadata.db"), step.to);
    // The store takes a missing file as a possible loss of records too.
    return withStore(step.dir, true, async (store) => (isComplete ? store.acknowledgeLoss("records") : undefined));
  }
  await withStore(step.dir, true, async (store, next) => {
    if ((store.logs.get(METADATA_LOG)?.logEndOffset ?? 0) !== step.endOffset) throw changed();
    replaceMetadata(store, step.metadata, Date.now());
    const ticket = store.submitWrites();
    while (store.committedTicket < ticket) await next();
    store.acknowledgeLoss("metadata");
  });
}

async function readAfterSnapshot(store: LogStore, next: NextResult): Promise<Batch[]> {
  const log = store.logs.get(METADATA_LOG);
  const batches: Batch[] = [];
  if (!log) return batches;
  for (let from = store.latestSnapshot()?.endOffset ?? log.logStartOffset; from < log.logEndOffset;) {
    log.readCold(batches.length + 1, { from, upTo: log.logEndOffset, maxBytes: READ_BYTES });
    const read = await next();
    if (read.type !== "read" || read.batches.length === 0) throw new Error(`the metadata log lacks offset ${from}`);
    batches.push(...read.batches);
    from = Offset(batches.at(-1)!.meta.lastOffset + 1);
  }
  return batches;
}

async function withStore<Result>(
  dir: string,
  hasPeers: boolean,
  use: (store: LogStore, next: NextResult) => Promise<Result>,
): Promise<Result> {
  const store = await openSqliteLogStore({ dir, durability: "fsync", hasPeers, scrubBytesPerSecond: 0 });
  let pending: PromiseWithResolvers<LogEvent> | undefined;
  store.onEvent((event) => {
    if (event.type === "failed" || event.type === "read-failed") pending?.reject(new Error(`${dir}: ${event.reason}`));
    else if (event.type === "read" || event.type === "committed") pending?.resolve(event);
  });
  try {
    return await use(store, () => (pending = Promise.withResolvers()).promise);
  } finally {
    await store.close(-1);
  }
}

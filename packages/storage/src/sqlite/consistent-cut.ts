/**
 * Captures the log directories of all nodes at one instant (L85 to L87). The result is the state that killing every
 * node at that instant would leave, and a cluster recovers from that state without losing an acknowledged write.
 */
import { randomUUID } from "node:crypto";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import {
  BACKUP_REPLY_FILE,
  BACKUP_REQUEST_FILE,
  type BackupMessage,
  PAUSE_MS_MAX,
  readBackupMessage,
  writeBackupMessage,
} from "./backup/backup-pause.ts";
import { DirectorySnapshot, type HeldFile, readLogEnds } from "./backup/directory-snapshot.ts";

export { syncDirectory } from "./recovery/synced-files.ts";

const ATTEMPTS = 8;
/** A running node checks for a request every 500 ms. */
const PREPARE_MS = 2_000;
const REPLICATION_MS = 3_000;
const REPLICATION_POLL_MS = 20;

export interface ConsistentCut {
  /** The files of each log directory. The caller releases them. */
  readonly files: ReadonlyMap<string, readonly HeldFile[]>;
  /** The instant, in milliseconds since 1970. */
  readonly timeMs: number;
  /** How long commits were paused, over all attempts. */
  readonly pausedMs: number;
  /** Directories whose node did not respond: it is stopped or frozen. */
  readonly unresponsive: readonly string[];
  /** The paths of database files that are too damaged to be opened. */
  readonly unreadable: readonly string[];
  /** Partitions (`topic-partition`) with a running replica that lacks records written before the call. */
  readonly lagging: readonly string[];
}

export interface CutOptions {
  /** False if no node is expected to be running, so that no response is awaited. */
  readonly isRunning: boolean;
  readonly signal: AbortSignal;
}

/** Rejects if the directories keep changing or cannot be read. */
export async function takeConsistentCut(dirs: readonly string[], options: CutOptions): Promise<ConsistentCut> {
  const snapshots = dirs.map((dir) => new DirectorySnapshot(dir));
  let pausedMs = 0;
  let failure: unknown;
  for (let attempt = 0; attempt < ATTEMPTS && !options.signal.aborted; attempt++) {
    const id = randomUUID();
    let pausedAtMs: number | null = null;
    try {
      const running = await request(dirs, { id, step: "prepare" }, options.isRunning || attempt > 0 ? PREPARE_MS : 0);
      const lagging = await awaitReplication(running);
      for (const snapshot of snapshots) snapshot.holdSealed();
      options.signal.throwIfAborted();
      pausedAtMs = performance.now();
      await request(running, { id, step: "pause" }, PAUSE_MS_MAX);
      for (const snapshot of snapshots) snapshot.capture({ isRunning: running.includes(snapshot.dir) });
      const timeMs = Date.now();
      const changed = snapshots.find((snapshot) => !snapshot.isCurrent());
      if (changed !== undefined) throw new Error(`the node in ${changed.dir} did not pause its writes in time`);
      return {
        files: new Map(snapshots.map(({ dir, files }) => [dir, files])),
        timeMs,
        pausedMs: running.length === 0 ? 0 : pausedMs + performance.now() - pausedAtMs,
        unresponsive: dirs.filter((dir) => !running.includes(dir)),
        unreadable: snapshots.flatMap(({ dir, unreadable }) => Array.from(unreadable, (name) => join(dir, name))),
        lagging,
      };
    } catch (error) {
      // Files also appear, disappear and are locked in normal operation.
      failure = error;
    } finally {
      for (const path of dirs.map((dir) => join(dir, BACKUP_REQUEST_FILE)))
        if (readBackupMessage(path)?.id === id) writeBackupMessage(path, null);
    }
    if (pausedAtMs !== null) pausedMs += performance.now() - pausedAtMs;
    for (const snapshot of snapshots) snapshot.release();
    // Random, so that two concurrent backups stop replacing each other's requests.
    await delay(Math.random() * 100 * (attempt + 1));
  }
  options.signal.throwIfAborted();
  const reason = failure instanceof Error ? failure.message : String(failure);
  throw new Error(`no consistent snapshot after ${ATTEMPTS} attempts: ${reason}`, { cause: failure });
}

/** Returns the directories whose node confirmed the step in time. */
async function request(dirs: readonly string[], message: BackupMessage, withinMs: number): Promise<string[]> {
  const requested = dirs.filter((dir) => writeBackupMessage(join(dir, BACKUP_REQUEST_FILE), message));
  const deadlineMs = performance.now() + withinMs;
  for (;;) {
    const confirmed = requested.filter((dir) => {
      const reply = readBackupMessage(join(dir, BACKUP_REPLY_FILE));
      return reply?.id === message.id && reply.step === message.step;
    });
    if (confirmed.length === requested.length || performance.now() >= deadlineMs) return confirmed;
    await delay(1);
  }
}

/**
 * A record acknowledged with acks=1 may exist only on its leader, and the copy may elect another one. Waits until every
 * replica has reached the log end offsets of this moment, and returns the partitions for which that took too long.
 */
async function awaitReplication(dirs: readonly string[]): Promise<string[]> {
  const deadlineMs = performance.now() + REPLICATION_MS;
  let replicas = dirs.flatMap((dir) => [...readLogEnds(dir)]);
  const targets = new Map<string, number>();
  for (const [key, end] of replicas) targets.set(key, Math.max(end, targets.get(key) ?? 0));
  for (;;) {
    const behind = replicas.filter(([key, end]) => end < (targets.get(key) ?? 0));
    if (behind.length === 0 || performance.now() >= deadlineMs)
      return [...new Set(behind.map(([key]) => key.split(" ")[0]!))];
    await delay(REPLICATION_POLL_MS);
    replicas = dirs.flatMap((dir) => [...readLogEnds(dir)]);
  }
}

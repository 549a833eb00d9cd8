/**
 * Captures the log directories of all nodes at one instant (L85 to L87). The result is the state that killing every
 * node at that instant would leave, and a cluster recovers from that state without losing an acknowledged write.
 */
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { type CutNode, LocalCutNode } from "./backup/cut-node.ts";
import type { HeldFile } from "./backup/directory-snapshot.ts";

export { type CutNode, LocalCutNode };
export { syncDirectory } from "./recovery/synced-files.ts";

const ATTEMPTS = 8;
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
  const nodes = dirs.map((dir) => new LocalCutNode(dir));
  return {
    ...(await cutNodes(nodes, options)),
    files: new Map(nodes.map(({ dir, snapshot }) => [dir, snapshot.files])),
    unreadable: nodes.flatMap(({ dir, snapshot }) => Array.from(snapshot.unreadable, (name) => join(dir, name))),
  };
}

/** On success, the nodes hold their files. */
export async function cutNodes(
  nodes: readonly CutNode[],
  options: CutOptions,
): Promise<Omit<ConsistentCut, "files" | "unreadable">> {
  let pausedMs = 0;
  let failure: unknown;
  for (let attempt = 0; attempt < ATTEMPTS && !options.signal.aborted; attempt++) {
    let pausedAtMs: number | null = null;
    try {
      const responded = await onEach(nodes, (node) => node.prepare(options.isRunning || attempt > 0));
      const running = nodes.filter((_, at) => responded[at]);
      const lagging = await awaitReplication(running);
      await onEach(nodes, (node) => node.holdSealed());
      options.signal.throwIfAborted();
      pausedAtMs = performance.now();
      await onEach(nodes, (node) => node.capture());
      const timeMs = Date.now();
      const changed = nodes[(await onEach(nodes, (node) => node.isCurrent())).indexOf(false)];
      if (changed !== undefined) throw new Error(`the node in ${changed.dir} did not pause its writes in time`);
      return {
        timeMs,
        pausedMs: running.length === 0 ? 0 : pausedMs + performance.now() - pausedAtMs,
        unresponsive: nodes.filter((node) => !running.includes(node)).map(({ dir }) => dir),
        lagging,
      };
    } catch (error) {
      // Files also appear, disappear and are locked in normal operation.
      failure = error;
    } finally {
      await Promise.allSettled(nodes.map((node) => node.resume()));
    }
    if (pausedAtMs !== null) pausedMs += performance.now() - pausedAtMs;
    await Promise.allSettled(nodes.map((node) => node.release()));
    // Random, so that two concurrent backups stop replacing each other's requests.
    await delay(Math.random() * 100 * (attempt + 1));
  }
  options.signal.throwIfAborted();
  const reason = failure instanceof Error ? failure.message : String(failure);
  throw new Error(`no consistent snapshot after ${ATTEMPTS} attempts: ${reason}`, { cause: failure });
}

/** Waits for all nodes even if one fails, so that no step overlaps the next. */
async function onEach<Result>(nodes: readonly CutNode[], step: (node: CutNode) => Promise<Result>): Promise<Result[]> {
  const results = nodes.map(step);
  await Promise.allSettled(results);
  return Promise.all(results);
}

/**
 * A record acknowledged with acks=1 may exist only on its leader, and the copy may elect another one. Waits until every
 * replica has reached the log end offsets of this moment, and returns the partitions for which that took too long.
 */
async function awaitReplication(nodes: readonly CutNode[]): Promise<string[]> {
  const logEnds = async () => (await onEach(nodes, (node) => node.logEnds())).flat();
  const deadlineMs = performance.now() + REPLICATION_MS;
  let replicas = await logEnds();
  const targets = new Map<string, number>();
  for (const [key, end] of replicas) targets.set(key, Math.max(end, targets.get(key) ?? 0));
  for (;;) {
    const behind = replicas.filter(([key, end]) => end < (targets.get(key) ?? 0));
    if (behind.length === 0 || performance.now() >= deadlineMs)
      return [...new Set(behind.map(([key]) => key.split(" ")[0]!))];
    await delay(REPLICATION_POLL_MS);
    replicas = await logEnds();
  }
}

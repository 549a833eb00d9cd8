/**
 * The queue of compactions that callers have requested (CQ1 to CQ8 in SPEC.md). It decides which replica is next and
 * how far it may be compacted, and adds up the results. The log cleaner does the work.
 */
import { type NodeId, Offset } from "@vitrine/core";
import type { MetadataImage } from "@vitrine/metadata";
import {
  type CompactionGoal,
  type CompactionHolds,
  type CompactionState,
  NO_COMPACTION_HOLDS,
  type ReplicaCompaction,
} from "@vitrine/protocol/types";
import type { Partition } from "@vitrine/replication";
import type { CleanStep, CompactionCounts, PartitionLog } from "@vitrine/storage/log";
import type { Partitions } from "../replicas/partitions.ts";
import type { Runtime } from "../runtime/runtime.ts";
import { cleanedOffsetOf, stableEndOf } from "./purge-limits.ts";

const REQUESTS_MAX = 64;
/** A request that is not polled for this long is dropped, because its sender is gone. */
const ABANDONED_AFTER_MS = 30_000;
/**
 * How long a replica waits for its records to become stable. A write with acks=1 returns before the high watermark
 * covers it, and a commit before its markers are written. A test that compacts next expects both to count.
 */
const SETTLE_MS = 2_000;
const SETTLE_CHECK_MS = 10;

/** One run of the cleaner on behalf of a request. */
export interface RequestedRun {
  readonly partition: Partition;
  readonly upTo: Offset;
  /** The brokers that did not respond to an earlier purge query of this request. */
  readonly silentBrokers: Set<NodeId>;
  onStep(step: CleanStep): void;
  /** Called once everything is committed. `failure` is null if the run was completed. */
  onEnd(failure: string | null): void;
}

/** The work on one replica. */
interface Task {
  readonly index: number;
  /** Null until the replica is first examined, unless the request names it. */
  goal: number | null;
  recordsRemoved: number;
  bytesRemoved: number;
}

interface Request {
  readonly key: string;
  readonly topicName: string;
  readonly metadataOffset: number;
  readonly startedMs: number;
  readonly pending: Set<Task>;
  readonly results: ReplicaCompaction[];
  readonly silentBrokers: Set<NodeId>;
  readBytes: number;
  polledMs: number;
}

/** Why a replica cannot be compacted at the moment; null if it can. */
type ObstacleOf = (partition: Partition) => string | null;

export class CompactionRequests {
  readonly #runtime: Runtime;
  readonly #partitions: Partitions;
  readonly #image: () => MetadataImage;
  /** Least recently served first, so that a topic with many partitions does not hold up other requests. */
  readonly #requests = new Map<string, Request>();
  #nextCheckMs = Infinity;
  #cleanerSteps = 0;

  constructor(runtime: Runtime, partitions: Partitions, image: () => MetadataImage) {
    this.#runtime = runtime;
    this.#partitions = partitions;
    this.#image = image;
  }

  /** When `next` may have a run. */
  get nextCheckMs(): number {
    return this.#nextCheckMs;
  }

  /** Returns why the request is rejected, or null. The purgatory's `key` is touched when the request is done. */
  add(key: string, topicName: string, metadataOffset: number, goals: readonly CompactionGoal[]): string | null {
    const { nowMs } = this.#runtime;
    this.#dropAbandoned();
    if (this.#requests.has(key)) return "it already has a request with this id";
    if (this.#requests.size >= REQUESTS_MAX) return `it is busy with ${REQUESTS_MAX} other requests; retry later`;
    const tasks = Array.from(new Map(goals), ([index, goal]) => ({ index, goal, recordsRemoved: 0, bytesRemoved: 0 }));
    const times = { startedMs: nowMs, polledMs: nowMs };
    const work = { pending: new Set(tasks), results: [], silentBrokers: new Set<NodeId>(), readBytes: 0 };
    this.#requests.set(key, { key, topicName, metadataOffset, ...times, ...work });
    this.#nextCheckMs = nowMs;
    return null;
  }

  isRunning(key: string): boolean {
    return (this.#requests.get(key)?.pending.size ?? 0) > 0;
  }

  /** Keeps a running request alive, and forgets a finished one. */
  poll(key: string): CompactionState {
    const request = this.#requests.get(key);
    if (!request) return { type: "rejected", reason: "it no longer has the request, and may have restarted" };
    const { pending, results, readBytes } = request;
    request.polledMs = this.#runtime.nowMs;
    if (pending.size > 0)
      return { type: "running", finished: results.length, readBytes, cleanerSteps: this.#cleanerSteps };
    this.#requests.delete(key);
    return { type: "done", readBytes, replicas: results };
  }

  /** Counts a step of any compaction, requested or not. */
  countCleanerStep(): void {
    this.#cleanerSteps++;
  }

  /** The next run, if a replica is ready. Call it only while no run is in progress. */
  next(obstacleOf: ObstacleOf): RequestedRun | null {
    const { nowMs } = this.#runtime;
    if (nowMs < this.#nextCheckMs) return null;
    this.#dropAbandoned();
    for (const request of this.#requests.values())
      for (const task of request.pending) {
        const run = this.#examine(request, task, obstacleOf);
        if (run === null) continue;
        this.#requests.delete(request.key);
        this.#requests.set(request.key, request);
        return run;
      }
    const isWaiting = this.#requests.values().some(({ pending }) => pending.size > 0);
    this.#nextCheckMs = isWaiting ? nowMs + SETTLE_CHECK_MS : Infinity;
    return null;
  }

  /** Returns null if the task has to wait, or was finished without a run. */
  #examine(request: Request, task: Task, obstacleOf: ObstacleOf): RequestedRun | null {
    const { nowMs, settings } = this.#runtime;
    const image = this.#image();
    const topic = image.topicsByName.get(request.topicName);
    const partition = topic && this.#partitions.current(topic.id, task.index);
    // A follower learns the high watermark only when its waiting fetch returns.
    const settleMs = SETTLE_MS + (partition?.isLeader ? 0 : settings.replicaFetchWaitMaxMs);
    const mayWait = nowMs < request.startedMs + settleMs;
    const fail = (failure: string) => this.#finish(request, task, { failure, compactedTo: null });
    if (image.offset < request.metadataOffset && mayWait) return null;
    if (!partition) return mayWait ? null : fail("it has no such replica at the moment");
    const obstacle = obstacleOf(partition);
    if (obstacle !== null) return fail(obstacle);
    const { log } = partition;
    const [cleaned, stableEnd] = [cleanedOffsetOf(log), stableEndOf(log)];
    task.goal ??= log.logEndOffset;
    // A replica never compacts less than before, because earlier tombstones may have expired.
    const goal = Math.max(task.goal, cleaned);
    if (stableEnd < goal && mayWait) return null;
    const holds = holdsBelow(goal, log);
    const upTo = Offset(Math.min(goal, stableEnd));
    // After a restart, the high watermark can be below the compacted offset.
    if (upTo < cleaned || upTo === log.logStartOffset)
      return this.#finish(request, task, { compactedTo: cleaned, holds });
    return this.#runOf(request, task, { partition, upTo, holds });
  }

  #runOf(
    request: Request,
    task: Task,
    { partition, upTo, holds }: { readonly partition: Partition; upTo: Offset; holds: CompactionHolds },
  ): RequestedRun {
    const removedBefore = task.recordsRemoved;
    let counts: CompactionCounts | null = null;
    const onStep = (step: CleanStep) => {
      request.readBytes += step.readBytes;
      if (step.kind !== "filtered") return;
      counts = step.counts;
      task.recordsRemoved = removedBefore + counts.recordsRemoved;
      task.bytesRemoved += step.readBytes - step.keptBytes;
    };
    const onEnd = (failure: string | null) => {
      const compactedTo = cleanedOffsetOf(partition.log);
      if (failure !== null || counts === null) return void this.#finish(request, task, { failure, compactedTo });
      const { recentAt, unexpiredTombstones, held } = counts;
      // The key map was full. The task stays pending, and its next run continues from here.
      if (compactedTo < upTo && recentAt === null) return;
      const allHolds = { ...holds, recentAt, unexpiredTombstones, isPurgeHeld: held !== null };
      this.#finish(request, task, { compactedTo, holds: allHolds });
    };
    return { partition, upTo, silentBrokers: request.silentBrokers, onStep, onEnd };
  }

  #finish(request: Request, task: Task, result: Partial<ReplicaCompaction> & { compactedTo: number | null }): null {
    const { index: partition, recordsRemoved } = task;
    // Recompression, or the delete horizon of a tombstone, can make a batch slightly larger.
    const removed = { recordsRemoved, bytesRemoved: Math.max(0, task.bytesRemoved) };
    request.results.push({ partition, failure: null, holds: NO_COMPACTION_HOLDS, ...removed, ...result });
    request.pending.delete(task);
    if (request.pending.size === 0) this.#runtime.touch(request.key);
    return null;
  }

  #dropAbandoned(): void {
    const { nowMs, logger } = this.#runtime;
    for (const { key, polledMs, topicName, pending } of this.#requests.values()) {
      if (nowMs - polledMs < ABANDONED_AFTER_MS) continue;
      this.#requests.delete(key);
      if (pending.size > 0)
        logger("warn", `a requested compaction of ${topicName} lost its sender; skipped replicas: ${pending.size}`);
    }
  }
}

function holdsBelow(goal: number, log: PartitionLog): CompactionHolds {
  const committedEnd = Math.min(log.highWatermark, log.durableEndOffset);
  return {
    ...NO_COMPACTION_HOLDS,
    openTransactionAt: log.lastStableOffset < Math.min(goal, committedEnd) ? log.lastStableOffset : null,
    highWatermarkAt: committedEnd < goal ? committedEnd : null,
  };
}

/**
 * Breaks write latency down by stage (W1 to W3). It samples one write at a time on the leader path and one on the
 * follower path, which is enough to distinguish a slow disk from a slow follower at negligible cost.
 */
import { type NodeId, WRITE_PARTS } from "@vitrine/core";
import type { CommitSpan } from "@vitrine/log";
import type { Partition, PlannedFetch } from "@vitrine/replication";
import type { RecordTraces } from "./record-traces.ts";
import { type StageReading, StageTimes } from "./stage-times.ts";

export const WRITE_STAGES = [
  ...WRITE_PARTS,
  /** The same write in a follower: from its arrival until the disk begins. */
  "follower_commit_wait",
  "follower_commit",
  "follower_commit_told",
  /** Until the request leaves that tells the leader. */
  "follower_report",
] as const;
export type WriteStage = (typeof WRITE_STAGES)[number];

/** What is not through by then is given up: it waits for a broker that is gone. */
const FOLLOWED_MS_MAX = 10_000;

/** The write that is followed through its leader. */
export interface FollowedWrite {
  readonly partition: Partition;
  /** Log end behind it. */
  readonly endOffset: number;
  readonly receivedMs: number;
  readonly appendedMs: number;
  /** When it left for a follower. */
  readonly sentMs: Map<NodeId, number>;
  isCommitted: boolean;
  /** When something that it waited for was last heard of. */
  lastMs: number;
}

/** What is followed through this broker as a replica. */
interface FollowedCopy {
  readonly partition: Partition;
  readonly endOffset: number;
  readonly arrivedMs: number;
  /** null: not on disk yet. */
  toldMs: number | null;
}

/** What a request to a leader says of a partition. */
type ToldPartition = Pick<PlannedFetch["partitions"][number], "topicId" | "partitionIndex" | "durableEndOffset">;

export class WriteStages {
  readonly #times: ReadonlyMap<WriteStage, StageTimes> = new Map(
    WRITE_STAGES.map((stage) => [stage, new StageTimes()]),
  );
  readonly #nowMs: () => number;
  readonly #traces: RecordTraces;
  /** When the request came that is being handled. */
  #receivedMs: number | null = null;
  #write: FollowedWrite | null = null;
  #copy: FollowedCopy | null = null;

  /** `nowMs`: monotonic, and running on within a turn. */
  constructor(nowMs: () => number, traces: RecordTraces) {
    this.#nowMs = nowMs;
    this.#traces = traces;
  }

  /** Since the broker began. */
  reading(): ReadonlyMap<WriteStage, StageReading> {
    return new Map(Array.from(this.#times, ([stage, times]) => [stage, times.reading()]));
  }

  /** When the produce request that is being handled was here; null: none is. */
  get receivedMs(): number | null {
    return this.#receivedMs;
  }

  /** Handles a produce request that had arrived at that time. */
  handle(receivedMs: number, handler: () => void): void {
    this.#receivedMs = receivedMs;
    handler();
    this.#receivedMs = null;
  }

  /** A batch is in the leader's log. The write to be told of with `answered`, when it is the one to be followed. */
  appended(partition: Partition, endOffset: number): FollowedWrite | null {
    if (this.#receivedMs === null) return null;
    const now = this.#nowMs();
    if (this.#write !== null && now - this.#write.appendedMs < FOLLOWED_MS_MAX) return null;
    this.#note("queue", now - this.#receivedMs);
    const times = { receivedMs: this.#receivedMs, appendedMs: now, lastMs: now };
    this.#write = { partition, endOffset, ...times, sentMs: new Map(), isCommitted: false };
    return this.#write;
  }

  /** The disk has reported; `span` where it says when it worked. */
  committed(span: CommitSpan | undefined): void {
    this.#traces.stored(span);
    const write = this.#write;
    if (write !== null && !write.isCommitted && isStored(write)) {
      write.isCommitted = true;
      write.lastMs = this.#noteCommit("leader", write.appendedMs, span);
    }
    const copy = this.#copy;
    if (copy !== null && copy.toldMs === null && isStored(copy))
      copy.toldMs = this.#noteCommit("follower", copy.arrivedMs, span);
  }

  /** An answer leaves for a follower, with everything of a partition below an offset. */
  sent(partition: Partition, replicaId: NodeId, belowOffset: number): void {
    this.#traces.sent(partition, replicaId, belowOffset);
    const write = this.#write;
    if (write?.partition !== partition || belowOffset < write.endOffset || write.sentMs.has(replicaId)) return;
    const now = this.#nowMs();
    write.sentMs.set(replicaId, now);
    this.#note("fetch_wait", now - write.appendedMs);
  }

  /** A follower says how far its disk is. */
  reported(partition: Partition, replicaId: NodeId, durableEndOffset: number): void {
    this.#traces.reported(partition, replicaId, durableEndOffset);
    const write = this.#write;
    if (write?.partition !== partition || durableEndOffset < write.endOffset) return;
    const sentMs = write.sentMs.get(replicaId);
    if (sentMs === undefined || sentMs === Infinity) return;
    write.lastMs = this.#nowMs();
    this.#note("replication", write.lastMs - sentMs);
    // Once for each follower.
    write.sentMs.set(replicaId, Infinity);
  }

  answered(write: FollowedWrite): void {
    if (this.#write !== write) return;
    const now = this.#nowMs();
    this.#note("answer", now - write.lastMs);
    this.#note("total", now - write.receivedMs);
    this.#write = null;
  }

  /** Records of a leader are in this follower's log. */
  copied(partition: Partition): void {
    const now = this.#nowMs();
    if (this.#copy !== null && now - this.#copy.arrivedMs < FOLLOWED_MS_MAX) return;
    this.#copy = { partition, endOffset: partition.log.logEndOffset, arrivedMs: now, toldMs: null };
  }

  /** A request leaves that tells a leader how far this disk is. */
  told(partitions: readonly ToldPartition[]): void {
    const copy = this.#copy;
    if (copy === null || copy.toldMs === null) return;
    const { topicId, index } = copy.partition;
    const isIt = (told: ToldPartition) => told.partitionIndex === index && told.topicId === topicId;
    if (!partitions.some((told) => isIt(told) && told.durableEndOffset >= copy.endOffset)) return;
    this.#note("follower_report", this.#nowMs() - copy.toldMs);
    this.#copy = null;
  }

  /** Returns when it was heard of: now. */
  #noteCommit(of: "leader" | "follower", sinceMs: number, span: CommitSpan | undefined): number {
    const now = this.#nowMs();
    if (span === undefined) return now;
    this.#note(`${of}_commit_wait`, span.beganMs - sinceMs);
    this.#note(`${of}_commit`, span.endedMs - span.beganMs);
    this.#note(`${of}_commit_told`, now - span.endedMs);
    return now;
  }

  #note(stage: WriteStage, ms: number): void {
    this.#times.get(stage)!.note(ms);
  }
}

function isStored({ partition, endOffset }: FollowedWrite | FollowedCopy): boolean {
  return partition.log.durableEndOffset >= endOffset;
}

/**
 * Breaks write latency down by stage (W1 to W3). It samples one write at a time on the leader path and one on the
 * follower path, which is enough to distinguish a slow disk from a slow follower at negligible cost.
 */
import { type NodeId, WRITE_PARTS } from "@vitrine/core";
import type { CommitSpan } from "@vitrine/storage/log";
import type { Partition, PlannedFetch } from "@vitrine/replication";
import type { RecordTraces } from "./record-traces.ts";
import { type StageReading, StageTimes } from "./stage-times.ts";

export const WRITE_STAGES = [
  ...WRITE_PARTS,
  /** On a follower: from the arrival of the records to the start of their disk commit. */
  "follower_commit_wait",
  "follower_commit",
  "follower_commit_told",
  /** From the commit notification to the fetch that reports it to the leader. */
  "follower_report",
] as const;
export type WriteStage = (typeof WRITE_STAGES)[number];

/** A sample is abandoned after this time, because it probably waits for a failed broker. */
const SAMPLE_TIMEOUT_MS = 10_000;

/** The sampled write on the leader path. */
export interface SampledWrite {
  readonly partition: Partition;
  /** The log end offset after the append. */
  readonly endOffset: number;
  readonly receivedMs: number;
  readonly appendedMs: number;
  /** When the write was sent to each follower. */
  readonly sentMs: Map<NodeId, number>;
  isCommitted: boolean;
  /** The time of the latest append, disk commit or follower acknowledgement. */
  lastMs: number;
}

/** The sampled write on the follower path. */
interface SampledCopy {
  readonly partition: Partition;
  readonly endOffset: number;
  readonly arrivedMs: number;
  /** When the event loop learned of the disk commit; null before that. */
  notifiedMs: number | null;
}

/** A partition's position in a follower's fetch. */
type PartitionProgress = Pick<PlannedFetch["partitions"][number], "topicId" | "partitionIndex" | "durableEndOffset">;

export class WriteStages {
  readonly #times: ReadonlyMap<WriteStage, StageTimes> = new Map(
    WRITE_STAGES.map((stage) => [stage, new StageTimes()]),
  );
  readonly #nowMs: () => number;
  readonly #traces: RecordTraces;
  #receivedMs: number | null = null;
  #write: SampledWrite | null = null;
  #copy: SampledCopy | null = null;

  /** `nowMs` is a monotonic clock that also advances within a turn. */
  constructor(nowMs: () => number, traces: RecordTraces) {
    this.#nowMs = nowMs;
    this.#traces = traces;
  }

  /** The histograms since the broker started. */
  reading(): ReadonlyMap<WriteStage, StageReading> {
    return new Map(Array.from(this.#times, ([stage, times]) => [stage, times.reading()]));
  }

  /** The arrival time of the produce request that is being handled; null outside `handle`. */
  get receivedMs(): number | null {
    return this.#receivedMs;
  }

  /** Runs the handler of a produce request that arrived at `receivedMs`. */
  handle(receivedMs: number, handler: () => void): void {
    this.#receivedMs = receivedMs;
    handler();
    this.#receivedMs = null;
  }

  /** Called after a leader append. If the write is sampled, returns the sample to pass to `responded`. */
  appended(partition: Partition, endOffset: number): SampledWrite | null {
    if (this.#receivedMs === null) return null;
    const now = this.#nowMs();
    if (this.#write !== null && now - this.#write.appendedMs < SAMPLE_TIMEOUT_MS) return null;
    this.#record("queue", now - this.#receivedMs);
    const times = { receivedMs: this.#receivedMs, appendedMs: now, lastMs: now };
    this.#write = { partition, endOffset, ...times, sentMs: new Map(), isCommitted: false };
    return this.#write;
  }

  /** Called after a disk commit. `span` has its start and end times, if the store reports them. */
  committed(span: CommitSpan | undefined): void {
    this.#traces.stored(span);
    const write = this.#write;
    if (write !== null && !write.isCommitted && isStored(write)) {
      write.isCommitted = true;
      write.lastMs = this.#recordCommit("leader", write.appendedMs, span);
    }
    const copy = this.#copy;
    if (copy !== null && copy.notifiedMs === null && isStored(copy))
      copy.notifiedMs = this.#recordCommit("follower", copy.arrivedMs, span);
  }

  /** Called when the records below an offset are sent to a follower. */
  sent(partition: Partition, replicaId: NodeId, belowOffset: number): void {
    this.#traces.sent(partition, replicaId, belowOffset);
    const write = this.#write;
    if (write?.partition !== partition || belowOffset < write.endOffset || write.sentMs.has(replicaId)) return;
    const now = this.#nowMs();
    write.sentMs.set(replicaId, now);
    this.#record("fetch_wait", now - write.appendedMs);
  }

  /** Called when a follower reports its durable end offset. */
  reported(partition: Partition, replicaId: NodeId, durableEndOffset: number): void {
    this.#traces.reported(partition, replicaId, durableEndOffset);
    const write = this.#write;
    if (write?.partition !== partition || durableEndOffset < write.endOffset) return;
    const sentMs = write.sentMs.get(replicaId);
    if (sentMs === undefined || sentMs === Infinity) return;
    write.lastMs = this.#nowMs();
    this.#record("replication", write.lastMs - sentMs);
    // Measure each follower only once.
    write.sentMs.set(replicaId, Infinity);
  }

  responded(write: SampledWrite): void {
    if (this.#write !== write) return;
    const now = this.#nowMs();
    this.#record("answer", now - write.lastMs);
    this.#record("total", now - write.receivedMs);
    this.#write = null;
  }

  /** Called after a follower append. */
  copied(partition: Partition): void {
    const now = this.#nowMs();
    if (this.#copy !== null && now - this.#copy.arrivedMs < SAMPLE_TIMEOUT_MS) return;
    this.#copy = { partition, endOffset: partition.log.logEndOffset, arrivedMs: now, notifiedMs: null };
  }

  /** Called when this follower sends a fetch, which reports its durable end offsets. */
  progressSent(partitions: readonly PartitionProgress[]): void {
    const copy = this.#copy;
    if (copy === null || copy.notifiedMs === null) return;
    const { topicId, index } = copy.partition;
    const isSampled = (progress: PartitionProgress) =>
      progress.partitionIndex === index && progress.topicId === topicId;
    if (!partitions.some((progress) => isSampled(progress) && progress.durableEndOffset >= copy.endOffset)) return;
    this.#record("follower_report", this.#nowMs() - copy.notifiedMs);
    this.#copy = null;
  }

  /** Returns the current time. */
  #recordCommit(of: "leader" | "follower", sinceMs: number, span: CommitSpan | undefined): number {
    const now = this.#nowMs();
    if (span === undefined) return now;
    this.#record(`${of}_commit_wait`, span.beganMs - sinceMs);
    this.#record(`${of}_commit`, span.endedMs - span.beganMs);
    this.#record(`${of}_commit_told`, now - span.endedMs);
    return now;
  }

  #record(stage: WriteStage, ms: number): void {
    this.#times.get(stage)!.record(ms);
  }
}

function isStored({ partition, endOffset }: SampledWrite | SampledCopy): boolean {
  return partition.log.durableEndOffset >= endOffset;
}

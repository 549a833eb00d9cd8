/**
 * Compares a node's last batch with each new leader's (R68). Raft assumes that an epoch and an offset identify a
 * record. That fails if a majority has run on older copies of its directories, because it elects the same epochs again.
 */
import { type BatchMetadata, invariant, Offset } from "@vitrine/core";
import type { Batch, PartitionLog } from "@vitrine/storage/log";
import type { RaftConfig } from "./config.ts";

/** Either history can win an election, so a node cannot tell whether it is one of the older copies. */
export const CONFLICT_ADVICE =
  "committed records would be lost. Most voters have run on lost or older directories, so the cluster has two " +
  "histories. Nodes of either can report this, and only one history can be kept. Stop all nodes. To keep the " +
  "original history, move the log directories of the restored or emptied voters away, and run `vitrine recover` with " +
  "the host directory or configuration file of a voter that was not restored. To keep what the restored voters have " +
  "written since, move the other nodes' log directories away instead. Then start all nodes. A log directory is the " +
  "one in log.dirs: data/ in a host's directory, not logs/";

export type HistoryStep =
  /** The last batch is being read from the disk. */
  | { readonly kind: "wait"; readonly untilMs: number }
  /** Fetch this batch from the leader, and pass the result to `compare`. */
  | { readonly kind: "refetch"; readonly batch: BatchMetadata }
  | { readonly kind: "proceed" };

const PROCEED: HistoryStep = { kind: "proceed" };

export class HistoryCheck {
  /** Saves a read, so that a stalled disk does not keep a running node from following a new leader. */
  lastBatch: BatchMetadata | null = null;
  readonly #config: RaftConfig;
  readonly #log: PartitionLog;
  #step: HistoryStep = PROCEED;
  /** The log end offset to which `#step` applies. */
  #endOffset = -1;
  #readId: number | null = null;
  #needsComparison = false;
  #isFinished = false;

  constructor(config: RaftConfig, log: PartitionLog) {
    this.#config = config;
    this.#log = log;
  }

  /** Whether a follower's fetches currently request the last batch. */
  get isRefetching(): boolean {
    return this.#step.kind === "refetch";
  }

  /** Whether the check is unfinished, and the last batch is not known to match the leader's. */
  get isUnconfirmed(): boolean {
    return this.#needsComparison && !this.#isFinished;
  }

  /** Call it before each fetch from the leader. After a truncation, it starts again with the new last batch. */
  next(nowMs: number): HistoryStep {
    if (this.#isFinished) return PROCEED;
    if (this.#endOffset !== this.#log.logEndOffset) this.#readLastBatch(nowMs);
    if (this.#step.kind === "wait" && nowMs >= this.#step.untilMs) this.#step = PROCEED;
    return this.#step;
  }

  /** Returns whether this read was awaited. A failed read has no batches, and leaves nothing to compare. */
  onRead(id: number, batches: readonly Batch[]): boolean {
    if (id !== this.#readId || this.#step.kind !== "wait") return false;
    this.#takeLastBatch(batches);
    return true;
  }

  /** Throws if the histories conflict. Without a batch from the leader, only the usual divergence check applies. */
  compare(leaderBatch: Batch | undefined): void {
    const step = this.#step;
    this.#step = PROCEED;
    if (step.kind !== "refetch" || leaderBatch === undefined) return;
    const { baseOffset, leaderEpoch, crc } = step.batch;
    const { meta } = leaderBatch;
    // A later epoch has replaced this batch, so a truncation follows. An earlier one conflicts, because an epoch starts
    // at the same offset on all nodes. Only at offset 0 does a leader serve a fetch whose epoch it does not have.
    if (meta.leaderEpoch > leaderEpoch || (meta.leaderEpoch < leaderEpoch && baseOffset === 0)) return;
    invariant(
      meta.leaderEpoch === leaderEpoch && meta.baseOffset === baseOffset && meta.crc === crc,
      `the leader has other records at offset ${baseOffset} of epoch ${leaderEpoch}: ${CONFLICT_ADVICE}`,
    );
    this.#needsComparison = false;
  }

  /** Call it in each new epoch, whose leader may have another history than the previous one. */
  restart(): void {
    this.#isFinished = false;
    this.#endOffset = -1;
    this.#step = PROCEED;
  }

  /** The leader has accepted this node's log. */
  finish(): void {
    this.#isFinished = true;
  }

  #readLastBatch(nowMs: number): void {
    const log = this.#log;
    this.#endOffset = log.logEndOffset;
    this.#step = PROCEED;
    this.#needsComparison = log.logEndOffset > log.logStartOffset;
    if (!this.#needsComparison) return;
    if (this.lastBatch?.lastOffset === log.logEndOffset - 1) {
      this.#step = { kind: "refetch", batch: this.lastBatch };
      return;
    }
    const spec = { from: Offset(log.logEndOffset - 1), upTo: log.logEndOffset, maxBytes: 1 };
    const read = log.readTail(spec);
    if (read.kind === "batches") this.#takeLastBatch(read.batches);
    if (read.kind !== "cold") return;
    this.#step = { kind: "wait", untilMs: nowMs + this.#config.timings.requestTimeoutMs };
    this.#readId = this.#config.nextReadId();
    log.readCold(this.#readId, spec);
  }

  #takeLastBatch([last]: readonly Batch[]): void {
    this.lastBatch = last?.meta ?? null;
    this.#step = last === undefined ? PROCEED : { kind: "refetch", batch: last.meta };
  }
}

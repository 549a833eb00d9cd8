/**
 * The follower side of a partition: fetches from the leader, truncates where the logs diverge, appends, and tracks the
 * high watermark.
 *
 * It has two positions (F1): it fetches at the log end offset and acknowledges up to the durable end, so it can fetch
 * ahead while its disk is writing. One fetch is in flight at a time. Only the response to that fetch is accepted, and
 * only in the same leader epoch and at the same position (KAFKA-13207).
 */
import { type NodeId, Offset, invariant } from "@vitrine/core";
import { readBatchMetadata } from "@vitrine/protocol/batch";
import type { PartitionEffect } from "./effects.ts";
import { endOfEpoch, latestEpoch } from "./log-epochs.ts";
import type { PartitionContext } from "./partition-context.ts";
import type { FetchedData, FetchOutcome, FollowerFetchPosition } from "./types.ts";

const RETRY_CORRUPT: FetchOutcome = { kind: "retry", error: "CORRUPT_MESSAGE" };

export class Follower {
  readonly role = "follower";
  readonly leader: NodeId;
  readonly leaderEpoch: number;
  /** The leader came from an unclean election, so its log overrides even this replica's committed records. */
  readonly unclean: boolean;
  /** Set if following would lose committed records. Only a new leader epoch clears it. */
  failedReason: string | null = null;
  readonly #context: PartitionContext;
  #inFlight: FollowerFetchPosition | null = null;
  /** The leader's last reported high watermark. The local one follows it, capped at the durable end offset. */
  #leaderHighWatermark = 0;
  #leaderLogStart = 0;
  /** The whole log was copied in this leader epoch (F22), or is as good as such a copy (F23). */
  #isFreshCopy = false;

  constructor(context: PartitionContext, leader: NodeId, leaderEpoch: number, unclean: boolean) {
    this.#context = context;
    this.leader = leader;
    this.leaderEpoch = leaderEpoch;
    this.unclean = unclean;
    if (unclean) context.copy = null;
  }

  /**
   * Returns the next fetch position and makes it the in-flight fetch; the response to an earlier one is then ignored.
   * Null if this partition has failed.
   */
  nextFetch(): FollowerFetchPosition | null {
    this.#inFlight = this.position();
    return this.#inFlight;
  }

  /** The current position; null if this partition has failed. */
  position(): FollowerFetchPosition | null {
    if (this.failedReason !== null) return null;
    const { log } = this.#context;
    return {
      fetchOffset: log.logEndOffset,
      lastFetchedEpoch: latestEpoch(log),
      durableEndOffset: log.diskEndOffset,
      currentLeaderEpoch: this.leaderEpoch,
      logStartOffset: log.logStartOffset,
    };
  }

  onFetchResponse(
    data: FetchedData,
    forFetch: FollowerFetchPosition,
    verifyCrc: (batch: Uint8Array) => boolean,
  ): FetchOutcome {
    if (this.#inFlight !== forFetch || forFetch.fetchOffset !== this.#context.log.logEndOffset)
      return { kind: "stale" };
    this.#inFlight = null;
    if (data.error === "OFFSET_OUT_OF_RANGE") return this.#handleOutOfRange(data);
    if (data.error !== "NONE") return { kind: "retry", error: data.error };
    // Ignore the rest of a diverging response: its high watermark covers records that this replica lacks (KAFKA-14704).
    if (data.divergingEpoch && data.divergingEpoch.epoch >= 0) {
      return this.#truncate(data.divergingEpoch.epoch, data.divergingEpoch.endOffset);
    }
    const { log } = this.#context;
    const { purged } = data;
    const before = log.logEndOffset;
    const isEmpty = before === log.logStartOffset && log.producers.transactions.firstOffset === Infinity;
    this.#isFreshCopy ||= isEmpty;
    const earlier = isEmpty ? { cleanedTo: Infinity, settledTo: before } : this.#context.copy;
    const copy = earlier && purged ? { ...earlier, cleanedTo: Math.min(earlier.cleanedTo, purged.cleanedTo) } : null;
    this.#context.copy = copy;
    // Compaction on the leader has removed tombstones that this log has not reached. Suppose that it has a key's value
    // at offset 3, and the tombstone at offset 8 is gone: by continuing, it would keep the deleted key permanently. So
    // it starts again, unless all that it has was copied from leaders that had already compacted that far.
    if (purged && before < purged.upTo && !this.#isFreshCopy) {
      // Starting again discards this log, which may be the only intact copy of what is damaged on the leader.
      if (purged.isLeaderDamaged) return RETRY_CORRUPT;
      const outdated = { type: "outdated", logEndOffset: before, purgedTo: purged.upTo } as const;
      if (copy === null || purged.upTo > copy.cleanedTo || copy.settledTo <= log.logStartOffset)
        return this.#resetLogTo(Offset(data.logStartOffset), outdated);
      this.#isFreshCopy = true;
      if (copy.settledTo < before) {
        // This leader may have purged the marker of a transaction whose records the previous one still had.
        log.truncateTo(copy.settledTo, { unclean: true });
        return { kind: "truncated" };
      }
    }
    const failure = data.records && data.records.length > 0 ? this.#appendAll(data.records, verifyCrc) : null;
    if (purged && before < purged.upTo) log.markPurged(purged.upTo);
    if (this.failedReason !== null) return { kind: "failed", reason: this.failedReason };
    // Neither offset decreases within a leader epoch, but responses may arrive out of order.
    this.#leaderHighWatermark = Math.max(this.#leaderHighWatermark, data.highWatermark);
    this.#leaderLogStart = Math.max(this.#leaderLogStart, data.logStartOffset);
    this.#followLeaderOffsets();
    return failure ?? { kind: "applied", advanced: log.logEndOffset > before };
  }

  /** The durable end advanced, so the high watermark may advance too. */
  onCommitted(): void {
    this.#followLeaderOffsets();
  }

  /**
   * Truncates to the smaller of the local and the leader's end offset for the epoch. Finding the point of divergence
   * may take several fetches.
   */
  #truncate(epoch: number, leaderEndOffset: number): FetchOutcome {
    const { log } = this.#context;
    const own = endOfEpoch(log, epoch);
    // If the local log lacks that epoch, `own` is the end of the closest earlier epoch.
    const target = Math.max(Math.min(own.endOffset, leaderEndOffset), log.logStartOffset);
    return this.#truncateTo(Offset(target));
  }

  #truncateTo(offset: Offset): FetchOutcome {
    const { log } = this.#context;
    // A leader never truncates its own epoch, so it has lost these records, which it may have acknowledged.
    if (offset < log.logEndOffset && log.epochs.epochAt(log.logEndOffset - 1) === this.leaderEpoch) {
      return this.#fail(offset, `leader ${this.leader} has lost its own records of epoch ${this.leaderEpoch}`);
    }
    if (offset < log.highWatermark && !this.unclean) {
      return this.#fail(
        offset,
        `the log of leader ${this.leader} (epoch ${this.leaderEpoch}) diverges from this replica at offset ` +
          `${offset}, but this replica has committed everything below ${log.highWatermark}`,
      );
    }
    const from = log.logEndOffset;
    if (offset < from) this.#context.copy = null;
    // Truncate even at the log end offset, to remove epoch entries that have no records (KAFKA-10706).
    const discards = this.#context.writes.truncateTo(offset, this.leader, { unclean: this.unclean });
    this.#context.push({ type: "truncated", from, to: offset });
    for (const discard of discards) this.#context.push({ type: "discarded", discard });
    return { kind: "truncated" };
  }

  /** Handles OFFSET_OUT_OF_RANGE by restarting at the leader's log start offset, if that is safe. */
  #handleOutOfRange({ logStartOffset: leaderLogStart, highWatermark }: FetchedData): FetchOutcome {
    const { log } = this.#context;
    const belowLeader = log.logEndOffset < leaderLogStart;
    const empty = log.logStartOffset === log.logEndOffset;
    if (leaderLogStart < 0) return { kind: "retry", error: "OFFSET_OUT_OF_RANGE" };
    if (!belowLeader && !empty && !this.unclean) {
      return this.#fail(
        Offset(Math.max(highWatermark, log.logStartOffset)),
        `the log of leader ${this.leader} (epoch ${this.leaderEpoch}) ends before this replica's log end ` +
          `offset ${log.logEndOffset}`,
      );
    }
    return this.#resetLogTo(Offset(leaderLogStart));
  }

  #resetLogTo(offset: Offset, cause?: PartitionEffect): FetchOutcome {
    const { log } = this.#context;
    // An empty log that restarts at a lower offset loses nothing.
    const from = log.logStartOffset === log.logEndOffset && offset < log.logEndOffset ? offset : log.logEndOffset;
    log.truncateFullyAndStartAt(offset);
    this.#context.push(cause ?? { type: "truncated", from, to: offset });
    this.#context.push({ type: "logStart", logStartOffset: offset });
    return { kind: "truncated" };
  }

  /** Appends complete batches in order, stopping at the first invalid one. Returns the failure, or null. */
  #appendAll(records: Uint8Array, verifyCrc: (batch: Uint8Array) => boolean): FetchOutcome | null {
    const { log, copy } = this.#context;
    let at = 0;
    while (at < records.length) {
      const meta = readBatchMetadata(records, at);
      // A partial batch at the end of a response is fetched again by the next request.
      if ("reason" in meta) return meta.reason === "truncated" ? null : RETRY_CORRUPT;
      const bytes = records.subarray(at, at + meta.sizeBytes);
      at += meta.sizeBytes;
      if (!verifyCrc(bytes)) return RETRY_CORRUPT;
      if (meta.leaderEpoch < latestEpoch(log)) this.#forgetEmptyEpochs();
      if (meta.leaderEpoch > this.leaderEpoch || meta.leaderEpoch < latestEpoch(log)) return RETRY_CORRUPT;
      if (meta.lastOffset < log.logEndOffset) continue;
      if (meta.baseOffset < log.logEndOffset) {
        // After DeleteRecords, the leader's log may start inside a batch. An empty log restarts at that batch's base
        // offset.
        if (log.logStartOffset < log.logEndOffset) return RETRY_CORRUPT;
        this.#resetLogTo(meta.baseOffset);
      }
      log.append({ meta, bytes });
      if (copy && log.producers.transactions.firstUndecidedOffset === Infinity) copy.settledTo = log.logEndOffset;
    }
    return null;
  }

  /** Removes epoch entries at the log end offset, after a batch of an older epoch has shown that they are wrong. */
  #forgetEmptyEpochs(): void {
    this.#context.log.truncateTo(this.#context.log.logEndOffset);
  }

  /** Adopts the leader's high watermark and log start offset, as far as the local log is durable. */
  #followLeaderOffsets(): void {
    const { log } = this.#context;
    const highWatermark = Math.min(this.#leaderHighWatermark, log.durableEndOffset);
    if (highWatermark > log.highWatermark) {
      log.setHighWatermark(Offset(highWatermark));
      this.#context.highWatermarkMoved();
    }
    const start = Math.min(this.#leaderLogStart, log.highWatermark);
    if (start > log.logStartOffset) {
      log.setLogStartOffset(Offset(start));
      this.#context.push({ type: "logStart", logStartOffset: Offset(start) });
    }
    invariant(
      log.highWatermark <= log.logEndOffset,
      `the high watermark of ${this.#context.label} is beyond the log end offset`,
    );
  }

  #fail(fromOffset: Offset, reason: string): FetchOutcome {
    this.failedReason = reason;
    this.#context.push({ type: "failed", reason, fromOffset });
    return { kind: "failed", reason };
  }
}

/**
 * The follower side of a partition: fetches from the leader, truncates where the logs diverge, appends, and tracks the
 * high watermark.
 *
 * It has two positions (F1): it fetches at the log end offset and acknowledges up to the durable end, so it can fetch
 * ahead while its disk is writing. One fetch is in flight at a time. Only the response to that fetch is accepted, and
 * only in the same leader epoch and at the same position (KAFKA-13207).
 */
import { type NodeId, Offset, invariant } from "@vitrine/core";
import { readBatchFacts } from "@vitrine/protocol/batch";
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
  /** The leader's high watermark as last heard; ours follows it as far as our disk goes. */
  #leaderHighWatermark = 0;
  #leaderLogStart = 0;

  constructor(context: PartitionContext, leader: NodeId, leaderEpoch: number, unclean: boolean) {
    this.#context = context;
    this.leader = leader;
    this.leaderEpoch = leaderEpoch;
    this.unclean = unclean;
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
      durableEndOffset: log.durableEndOffset,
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
    if (data.error === "OFFSET_OUT_OF_RANGE") return this.#restartAt(data.logStartOffset);
    if (data.error !== "NONE") return { kind: "retry", error: data.error };
    // Nothing else of a diverging answer counts: its high watermark speaks of records that we do not have (KAFKA-14704).
    if (data.divergingEpoch && data.divergingEpoch.epoch >= 0) {
      return this.#truncate(data.divergingEpoch.epoch, data.divergingEpoch.endOffset);
    }
    const before = this.#context.log.logEndOffset;
    const refused = data.records && data.records.length > 0 ? this.#appendAll(data.records, verifyCrc) : null;
    if (this.failedReason !== null) return { kind: "failed", reason: this.failedReason };
    // Neither goes back within a leader epoch; an answer that was overtaken may come last.
    this.#leaderHighWatermark = Math.max(this.#leaderHighWatermark, data.highWatermark);
    this.#leaderLogStart = Math.max(this.#leaderLogStart, data.logStartOffset);
    this.#followLeaderMarks();
    return refused ?? { kind: "applied", advanced: this.#context.log.logEndOffset > before };
  }

  /** The durable end advanced, so the high watermark may advance too. */
  onCommitted(): void {
    this.#followLeaderMarks();
  }

  /** Truncate to where our history and the leader's part: min(own end of that epoch, leader's end of it); repeated until they agree. */
  #truncate(epoch: number, leaderEndOffset: number): FetchOutcome {
    const { log } = this.#context;
    const own = endOfEpoch(log, epoch);
    // Where we lack that epoch, our nearest older one ends where the histories may part.
    const target = Math.max(Math.min(own.endOffset, leaderEndOffset), log.logStartOffset);
    return this.#truncateTo(Offset(target));
  }

  #truncateTo(offset: Offset): FetchOutcome {
    const { log } = this.#context;
    if (offset < log.highWatermark && !this.unclean) {
      return this.#fail(
        `the log of leader ${this.leader} (epoch ${this.leaderEpoch}) diverges from this replica at offset ` +
          `${offset}, but this replica has committed everything below ${log.highWatermark}`,
      );
    }
    const from = log.logEndOffset;
    // Also when the offset is our log end: epochs noted there without records must go (KAFKA-10706).
    log.truncateTo(offset, { unclean: this.unclean });
    this.#context.push({ type: "truncated", from, to: offset });
    return { kind: "truncated" };
  }

  /** Our position lies outside the leader's log. */
  #restartAt(leaderLogStart: number): FetchOutcome {
    const { log } = this.#context;
    const belowLeader = log.logEndOffset < leaderLogStart;
    const empty = log.logStartOffset === log.logEndOffset;
    if (leaderLogStart < 0) return { kind: "retry", error: "OFFSET_OUT_OF_RANGE" };
    if (!belowLeader && !empty && !this.unclean) {
      return this.#fail(
        `the log of leader ${this.leader} (epoch ${this.leaderEpoch}) ends before this replica's log end ` +
          `offset ${log.logEndOffset}`,
      );
    }
    return this.#startAnewAt(Offset(leaderLogStart));
  }

  #startAnewAt(offset: Offset): FetchOutcome {
    const { log } = this.#context;
    const from = log.logEndOffset;
    log.truncateFullyAndStartAt(offset);
    this.#context.push({ type: "truncated", from, to: offset });
    this.#context.push({ type: "logStart", logStartOffset: offset });
    return { kind: "truncated" };
  }

  /** Takes whole batches in order; stops at the first that is not sound. Returns why it stopped, or null. */
  #appendAll(records: Uint8Array, verifyCrc: (batch: Uint8Array) => boolean): FetchOutcome | null {
    const { log } = this.#context;
    let at = 0;
    while (at < records.length) {
      const facts = readBatchFacts(records, at);
      // A batch that was cut at the end of an answer comes again with the next one.
      if ("reason" in facts) return facts.reason === "truncated" ? null : RETRY_CORRUPT;
      const bytes = records.subarray(at, at + facts.sizeBytes);
      at += facts.sizeBytes;
      if (!verifyCrc(bytes)) return RETRY_CORRUPT;
      if (facts.leaderEpoch < latestEpoch(log)) this.#forgetEmptyEpochs();
      if (facts.leaderEpoch > this.leaderEpoch || facts.leaderEpoch < latestEpoch(log)) return RETRY_CORRUPT;
      if (facts.lastOffset < log.logEndOffset) continue;
      if (facts.baseOffset < log.logEndOffset) {
        // The leader's log starts inside its first batch (DeleteRecords): an empty log takes that batch whole.
        if (log.logStartOffset < log.logEndOffset) return RETRY_CORRUPT;
        this.#startAnewAt(facts.baseOffset);
      }
      log.append({ facts, bytes });
    }
    return null;
  }

  /** An epoch noted at our log end has no records here; the leader's records say that it began later, or never. */
  #forgetEmptyEpochs(): void {
    this.#context.log.truncateTo(this.#context.log.logEndOffset);
  }

  /** High watermark and log start follow the leader's, as far as our own log has come. */
  #followLeaderMarks(): void {
    const { log } = this.#context;
    const mark = Math.min(this.#leaderHighWatermark, log.durableEndOffset);
    if (mark > log.highWatermark) {
      log.setHighWatermark(Offset(mark));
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

  #fail(reason: string): FetchOutcome {
    this.failedReason = reason;
    this.#context.push({ type: "failed", reason });
    return { kind: "failed", reason };
  }
}

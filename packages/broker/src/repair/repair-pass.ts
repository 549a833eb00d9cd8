/** One attempt to repair a log from all its sources (DR1 to DR4). A state machine: the caller does the reads. */
import { type NodeId, Offset } from "@vitrine/core";
import {
  type AbortedTransaction,
  type Batch,
  type EpochEntry,
  type OffsetRange,
  type PartitionLog,
  rangesWithin,
  withoutRange,
  withRange,
} from "@vitrine/storage/log";

export interface CopyRequest extends OffsetRange {
  readonly source: NodeId;
}

/** All of a source's batches from the requested offset to `upTo`. */
interface CopiedRange {
  readonly kind: "copied";
  readonly upTo: Offset;
  readonly batches: readonly Batch[];
  readonly aborted: readonly AbortedTransaction[];
  /** The leader epochs of the source's entire log. */
  readonly epochs: readonly EpochEntry[];
  readonly endOffset: Offset;
  readonly purgedTo: Offset;
}

export type CopyResult =
  | CopiedRange
  /** The source has no copy from the requested offset to `upTo`. */
  | { readonly kind: "absent"; readonly upTo: Offset }
  /** Whether the source has a copy is unknown. */
  | { readonly kind: "unavailable" };

export interface RepairPassOptions {
  readonly log: PartitionLog;
  readonly localId: NodeId;
  /** The other replicas, best first. */
  readonly peers: readonly NodeId[];
  readonly isCompacted: boolean;
}

export class RepairPass {
  /** The damage when the pass began. */
  readonly attempted: readonly OffsetRange[];
  readonly unavailable = new Set<NodeId>();
  readonly usedSources = new Set<NodeId>();
  repaired: readonly OffsetRange[] = [];
  readonly #options: RepairPassOptions;
  /** The offset below which each source has no more data to copy. */
  readonly #absentUpTo = new Map<NodeId, number>();
  #pending: readonly OffsetRange[];
  /** The first two are for compacted logs (DR4). */
  #phase: "probe" | "intact" | "damaged";
  /** The replica from which all of a compacted log is copied. */
  #fullCopySource: NodeId | null = null;
  readonly #highWatermark: Offset;

  constructor(options: RepairPassOptions) {
    this.#options = options;
    this.attempted = options.log.damaged;
    this.#pending = this.attempted;
    this.#highWatermark = options.log.highWatermark;
    this.#phase = options.isCompacted ? "probe" : "damaged";
  }

  /** The next read, whose result goes to `onResult`; null when the pass is complete. */
  next(): CopyRequest | null {
    const { log, peers, localId } = this.#options;
    const pinned = this.#fullCopySource === null ? [] : [this.#fullCopySource];
    // The damage remains, so the next pass copies the whole log again.
    if (pinned.some((source) => this.unavailable.has(source))) return null;
    const sources = this.#phase === "intact" ? pinned : [...pinned, ...peers, localId];
    this.#pending = rangesWithin(this.#pending, log.logStartOffset, log.durableEndOffset);
    for (let range = this.#pending[0]; range; range = this.#pending[0]) {
      let upTo: number = range.upTo;
      for (const source of sources) {
        if (this.unavailable.has(source)) continue;
        const absentUpTo = this.#absentUpTo.get(source) ?? 0;
        if (absentUpTo <= range.from) return { source, from: range.from, upTo: Offset(upTo) };
        upTo = Math.min(upTo, absentUpTo);
      }
      this.#pending = rangesWithin(this.#pending, upTo, Infinity);
    }
    if (this.#phase !== "intact") return null;
    this.#enter("damaged", log.damaged);
    return this.next();
  }

  onResult(request: CopyRequest, result: CopyResult): void {
    if (result.kind === "unavailable") this.unavailable.add(request.source);
    else if (result.kind === "absent") this.#absentUpTo.set(request.source, Math.max(result.upTo, request.from + 1));
    else this.#onCopied(request, result);
  }

  #onCopied({ source, from }: CopyRequest, copy: CopiedRange): void {
    const { log, localId } = this.#options;
    const sharedEnd = Math.min(copy.endOffset, commonEnd(log.epochs.entries, copy.epochs));
    const upTo = Offset(Math.min(copy.upTo, log.durableEndOffset, sharedEnd));
    if (upTo <= from) {
      this.#absentUpTo.set(source, Infinity);
      return;
    }
    if (this.#phase === "probe" && source !== localId && sharedEnd >= this.#highWatermark) {
      this.#fullCopySource = source;
      log.setCleanedTo(log.logStartOffset, true);
      const whole = [{ from: log.logStartOffset, upTo: log.durableEndOffset }];
      this.#enter("intact", log.damaged.reduce(withoutRange, whole));
      return;
    }
    const batches = copy.batches.filter(({ meta }) => meta.lastOffset < upTo);
    const aborted = copy.aborted.filter(({ lastOffset }) => lastOffset >= from && lastOffset < upTo);
    // The source's log may start inside a batch, which restores the offsets before it too.
    const range = { from: Offset(Math.min(from, batches[0]?.meta.baseOffset ?? from)), upTo };
    this.repaired = rangesWithin(log.damaged, range.from, upTo).reduce(withRange, this.repaired);
    this.usedSources.add(source);
    log.repair(range, batches, aborted);
    log.markPurged(Math.min(upTo, copy.purgedTo));
    this.#pending = withoutRange(this.#pending, range);
  }

  #enter(phase: "intact" | "damaged", pending: readonly OffsetRange[]): void {
    this.#phase = phase;
    this.#pending = pending;
    this.#absentUpTo.clear();
  }
}

/** Logs that contain the same leader epoch agree up to the earlier of its two ends (KIP-279). */
function commonEnd(ours: readonly EpochEntry[], theirs: readonly EpochEntry[]): number {
  const theirEnds = new Map(theirs.map(({ epoch }, at) => [epoch, theirs[at + 1]?.startOffset ?? Infinity]));
  const at = ours.findLastIndex(({ epoch }) => theirEnds.has(epoch));
  return at < 0 ? 0 : Math.min(ours[at + 1]?.startOffset ?? Infinity, theirEnds.get(ours[at]!.epoch)!);
}

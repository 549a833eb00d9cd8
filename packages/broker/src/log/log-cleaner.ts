/**
 * Compacts this broker's logs of compacted topics. As in Kafka, every replica compacts its own log, whether leader or
 * follower. The cleaner periodically checks each log for cleanable data and compacts the dirtiest log that is due, one
 * at a time and in steps. The cleaner thread reads and compresses. This class installs each resulting piece and
 * requests the next once that piece is committed. Compactions that a caller has requested run in the same way.
 */
import { type CompactionReport, Offset } from "@vitrine/core";
import {
  cleanableOf,
  type CleanableRules,
  cleanBytesOf,
  type CleanStep,
  type CompactionPlan,
  type ExpiredTombstone,
  FREE_BYTES_TO_COMPACT,
  KEY_SLOT_BYTES,
  type LogKey,
  type PartitionLog,
} from "@vitrine/storage/log";
import type { MetadataDelta, TopicConfig } from "@vitrine/metadata";
import type { Partition } from "@vitrine/replication";
import type { CompactionRequests, RequestedRun } from "./compaction-requests.ts";
import { CompactionStats } from "./compaction-stats.ts";
import { DirtyRanges } from "./dirty-ranges.ts";
import type { HiddenValues } from "./hidden-values.ts";
import { cleanedOffsetOf, type PurgeLimits, stableEndOf } from "./purge-limits.ts";
import { partitionLogKey, type Partitions } from "../replicas/partitions.ts";
import type { CleanResult, Runtime } from "../runtime/runtime.ts";
import type { RetentionHolds } from "../shares/retention-holds.ts";

/** The delay before a new partition is scanned. It is short, so that the cleaner thread starts before it is needed. */
const NEW_PARTITION_DELAY_MS = 1_000;
/** The scan interval while nothing can be compacted, for example because the disk is full. */
const IDLE_MS = 15_000;
/** A change to one of these settings triggers an immediate scan. */
const SETTINGS =
  /cleanup\.policy|cleaner\.|compaction\.lag|dirty\.ratio|delete\.retention\.ms|segment\.(?:bytes|ms)|roll\./;

interface Run {
  readonly number: number;
  readonly partition: Partition;
  readonly log: PartitionLog;
  readonly rewrites: number;
  /** Null if the cleaner chose the log itself. */
  readonly requested: RequestedRun | null;
  plan: CompactionPlan;
  readonly startedMs: number;
  from: Offset;
  changed: boolean;
  keepsTombstones: boolean;
  readBytes: number;
  keptBytes: number;
  /** The monotonic time until which `log.cleaner.io.max.bytes.per.second` pauses the run; null during a step. */
  resumeAtMs: number | null;
}

/** Kafka's cleaner metrics (`kafka.log:type=LogCleaner` and `LogCleanerManager`). */
export interface CleanerReport {
  /** `max-dirty-percent`: the highest dirty ratio in the last scan. */
  readonly maxDirtyPercent: number;
  /** `cleaner-recopy-percent`: the share of bytes that the last compaction retained. */
  readonly recopyPercent: number;
  /** `max-buffer-utilization-percent`: how full the offset map was in the last compaction. */
  readonly bufferUtilizationPercent: number;
  /** `max-clean-time-secs`, of the last compaction, in milliseconds. */
  readonly cleanTimeMs: number;
  /** `uncleanable-partitions-count` */
  readonly uncleanablePartitions: number;
  /** Replicas that keep expired tombstones or markers for another broker (PG5). */
  readonly heldPartitions: number;
  /** `time-since-last-run-ms` */
  readonly sinceLastScanMs: number;
  /** Compactions since the process started. */
  readonly compactions: number;
}

export class LogCleaner {
  readonly #runtime: Runtime;
  readonly #partitions: Partitions;
  readonly #purgeLimits: PurgeLimits;
  readonly #requests: CompactionRequests;
  readonly #holds: Pick<RetentionHolds, "limit">;
  readonly #hiddenValues: Pick<HiddenValues, "mayExistIn" | "check">;
  /** Where a queue last stopped a compaction (SH52). Without this, every scan would choose the same log again. */
  readonly #heldFrom = new WeakMap<Partition, number>();
  readonly #dirty: DirtyRanges;
  /** Logs with a batch that cannot be decoded. They are skipped until the process restarts. */
  readonly #uncleanable = new Set<LogKey>();
  readonly #stats = new CompactionStats();
  #nextMs: number;
  #lastScanMs: number;
  #wasLastRunRequested = false;
  #run: Run | null = null;
  #runs = 0;
  #last = { maxDirtyPercent: 0, recopyPercent: 0, bufferUtilizationPercent: 0, cleanTimeMs: 0, compactions: 0 };

  constructor(
    runtime: Runtime,
    partitions: Partitions,
    purgeLimits: PurgeLimits,
    requests: CompactionRequests,
    holds: Pick<RetentionHolds, "limit">,
    hiddenValues: Pick<HiddenValues, "mayExistIn" | "check">,
  ) {
    this.#hiddenValues = hiddenValues;
    this.#holds = holds;
    this.#requests = requests;
    this.#dirty = new DirtyRanges(runtime);
    this.#purgeLimits = purgeLimits;
    this.#runtime = runtime;
    this.#partitions = partitions;
    this.#nextMs = runtime.nowMs;
    this.#lastScanMs = runtime.nowMs;
  }

  nextDeadlineMs(): number {
    if (this.#run) return this.#run.resumeAtMs ?? Infinity;
    return this.#dirty.isSurveying ? Infinity : Math.min(this.#nextMs, this.#requests.nextCheckMs);
  }

  applyDelta({ configs, partitions }: MetadataDelta): void {
    const { nowMs } = this.#runtime;
    if (configs.some(({ name }) => SETTINGS.test(name))) this.#nextMs = nowMs;
    else if (partitions.length > 0) this.#nextMs = Math.min(this.#nextMs, nowMs + NEW_PARTITION_DELAY_MS);
  }

  tick(): void {
    const { nowMs } = this.#runtime;
    if (this.#run) {
      const { resumeAtMs } = this.#run;
      if (resumeAtMs !== null && resumeAtMs <= nowMs) this.#step(this.#run);
    } else if (!this.#dirty.isSurveying) this.#startNext();
  }

  /** Requested runs and scans take turns while both have work, so that neither starves the other (CQ6). */
  #startNext(): void {
    const isScanDue = this.#nextMs <= this.#runtime.nowMs;
    const isScanFirst = isScanDue && this.#wasLastRunRequested;
    const requested = isScanFirst ? null : this.#requests.next((partition) => this.#obstacleOf(partition));
    this.#wasLastRunRequested = requested !== null;
    if (requested) this.#begin(requested.partition, requested.upTo, requested);
    else if (isScanDue) this.#scan();
  }

  report(nowMs: number): CleanerReport {
    const sinceLastScanMs = Math.max(0, nowMs - this.#lastScanMs);
    const { heldPartitions } = this.#purgeLimits;
    return { ...this.#last, uncleanablePartitions: this.#uncleanable.size, heldPartitions, sinceLastScanMs };
  }

  /** The statistics of compacted topics, over the scanned partitions that this broker leads (B97). */
  byTopic(): readonly CompactionReport[] {
    const topicOf = (key: LogKey) => {
      const partition = this.#partitions.byKey(key);
      return partition?.isLeader && this.#configOf(partition).cleanupPolicy.compact ? partition.topicName : null;
    };
    const heldFor = (key: LogKey) => this.#purgeLimits.heldFor(this.#partitions.byKey(key)!);
    return this.#stats.byTopic(topicOf, this.#uncleanable, heldFor);
  }

  #scan(): void {
    const { nowMs } = this.#runtime;
    this.#nextMs = nowMs + IDLE_MS;
    this.#purgeLimits.checkHolds();
    const compacted = this.#compacted();
    if (compacted.size === 0) return;
    this.#nextMs = nowMs + this.#number("log.cleaner.backoff.ms");
    this.#lastScanMs = nowMs;
    this.#dirty.prune((key) => compacted.has(key));
    this.#stats.prune((key) => this.#partitions.byKey(key) !== undefined);
    for (const [key, partition] of compacted) this.#survey(key, partition);
    if (!this.#dirty.isSurveying) this.#choose();
  }

  /** Partitions that may be compacted, by key. */
  #compacted(): Map<LogKey, Partition> {
    const found = new Map<LogKey, Partition>();
    for (const partition of this.#partitions.withConfig(({ cleanupPolicy }) => cleanupPolicy.compact)) {
      const key = partitionLogKey(partition.topicId, partition.index);
      if (!this.#uncleanable.has(key) && !isDamaged(partition)) found.set(key, partition);
    }
    for (const key of this.#uncleanable) if (!this.#partitions.byKey(key)) this.#uncleanable.delete(key);
    return found.size > 0 && this.#brokerObstacle() === null ? found : new Map<LogKey, Partition>();
  }

  /** Why no log can be compacted; null if they can. The caller of a requested compaction reads it. */
  #brokerObstacle(): string | null {
    const { settings, store } = this.#runtime;
    const { state, nearlyFull, freeBytes } = store.health;
    if (!settings.cleanerEnabled) return "it has log.cleaner.enable=false; set that to true";
    if (!(this.#number("log.cleaner.threads") > 0)) return "it has log.cleaner.threads=0; set that to 1";
    if (state !== "online") return "its disk has failed";
    // Compaction frees space but needs some first, so it runs on a nearly full disk while that minimum remains.
    return nearlyFull && freeBytes < FREE_BYTES_TO_COMPACT ? "its disk is full; free some space" : null;
  }

  #obstacleOf(partition: Partition): string | null {
    if (isDamaged(partition)) return "its log is damaged; compact again after the repair";
    if (this.#uncleanable.has(partition.log.descriptor.key)) return "its log has a batch that cannot be decoded";
    if (!this.#configOf(partition).cleanupPolicy.compact) return "its cleanup.policy does not include compact";
    return this.#brokerObstacle();
  }

  #survey(key: LogKey, partition: Partition): void {
    if (this.#heldFrom.has(partition)) this.#findHold(partition, stableEndOf(partition.log));
    const config = this.#configOf(partition);
    const segmentMs = Math.min(config.segmentMs, numberIn(config, "max.compaction.lag.ms"));
    this.#dirty.survey(key, partition.log, { segmentBytes: config.segmentBytes, segmentMs }, () => this.#choose());
  }

  /** A run passes `onHold`, which gets the reason why the log must not be compacted up to the offset, or null. */
  #findHold(partition: Partition, upTo: Offset, onHold?: (reason: string | null) => void): void {
    const onLimit = (offset: number, reason: string) => {
      if (offset < upTo) this.#heldFrom.set(partition, offset);
      else this.#heldFrom.delete(partition);
      onHold?.(offset < upTo ? reason : null);
    };
    this.#holds.limit(partition, upTo, onLimit, { isFresh: onHold !== undefined });
  }

  /** Starts compacting the log with the highest dirty ratio among those that are due. */
  #choose(): void {
    let best: { readonly partition: Partition; readonly upTo: Offset; readonly ratio: number } | null = null;
    let maxRatio = 0;
    for (const [key, partition] of this.#compacted()) {
      const state = this.#dirty.stateOf(key, partition.log);
      if (!state) continue;
      const rules = this.#rulesOf(partition);
      const cleanable = cleanableOf(state, rules);
      const dirtyBytes = cleanable?.bytes ?? 0;
      // Batches appended after the survey are in no segment. They must not count as clean in a log that was never
      // compacted.
      const cleanBytes = partition.log.cleanedTo > partition.log.logStartOffset ? cleanBytesOf(state) : 0;
      this.#stats.recordScan(key, { cleanBytes, dirtyBytes, dueRatio: rules.minDirtyRatio });
      const ratio = cleanable?.ratio ?? 0;
      maxRatio = Math.max(maxRatio, ratio);
      const upTo = cleanable?.isDue ? cleanable.upTo : this.#purgeLimits.dueUpTo(partition);
      if (upTo === null || upTo > (rules.heldFrom ?? Infinity)) continue;
      if (!best || ratio > best.ratio) best = { partition, upTo, ratio };
    }
    this.#last = { ...this.#last, maxDirtyPercent: Math.floor(100 * maxRatio) };
    if (best) this.#begin(best.partition, best.upTo, null);
  }

  #rulesOf(partition: Partition): CleanableRules {
    const config = this.#configOf(partition);
    return {
      minLagMs: numberIn(config, "min.compaction.lag.ms"),
      maxLagMs: numberIn(config, "max.compaction.lag.ms"),
      minDirtyRatio: numberIn(config, "min.cleanable.dirty.ratio"),
      heldFrom: this.#heldFrom.get(partition),
    };
  }

  #begin(partition: Partition, upTo: Offset, requested: RequestedRun | null): void {
    const { log } = partition;
    // A scan applies the lag to whole segments. A requested run includes the active one, so it checks each batch.
    const minLagMs = requested ? this.#rulesOf(partition).minLagMs : 0;
    const keys = this.#number("log.cleaner.dedupe.buffer.size") / KEY_SLOT_BYTES;
    const { clockGuard } = this.#runtime;
    const expiryMs = clockGuard.expiryMs();
    const plan: CompactionPlan = {
      dirtyFrom: cleanedOffsetOf(log),
      upTo,
      highWatermark: log.highWatermark,
      nowMs: expiryMs,
      // New delete horizons must also be correct if a later clock turns out to be the right one.
      deleteRetentionMs: this.#configOf(partition).deleteRetentionMs + Math.max(0, clockGuard.stampMs() - expiryMs),
      purgeLimit: Offset(0),
      needsApproval: this.#hiddenValues.mayExistIn(partition),
      newestTimestampMs: minLagMs > 0 ? expiryMs - minLagMs : undefined,
      logStartOffset: log.logStartOffset,
      keysMax: Math.max(1, Math.floor(keys * this.#number("log.cleaner.io.buffer.load.factor"))),
      producers: { unpacked: log.producers.unpacked, blocks: log.producers.blocks },
    };
    const run: Run = {
      number: ++this.#runs,
      partition,
      log,
      rewrites: log.rewrites,
      requested,
      plan,
      startedMs: this.#runtime.nowMs,
      from: log.logStartOffset,
      changed: false,
      keepsTombstones: false,
      readBytes: 0,
      keptBytes: 0,
      resumeAtMs: null,
    };
    this.#run = run;
    const onLimit = (purgeLimit: Offset) => {
      const interruption = this.#interruptionOf(run);
      if (interruption !== null) return this.#end(run, interruption);
      run.plan = { ...plan, purgeLimit };
      this.#step(run);
    };
    this.#findHold(partition, upTo, (reason) => {
      if (reason === null) return this.#purgeLimits.find(partition, onLimit, requested?.silentBrokers);
      // Without a backoff, because the next scan knows the hold, and other logs may be due.
      this.#end(run, requested ? `${reason}; compact again when it no longer needs them` : null);
    });
  }

  #step(run: Run, approved?: readonly number[]): void {
    run.resumeAtMs = null;
    const { log, number, plan, from } = run;
    this.#runtime.clean(log, { run: number, plan, from, approved }, (result) => {
      if (this.#run === run) this.#onStep(run, result);
    });
  }

  #onStep(run: Run, result: CleanResult): void {
    const interruption = this.#interruptionOf(run);
    if (interruption !== null) return this.#end(run, interruption);
    if (!result.ok) return this.#failed(run, result);
    const { step } = result;
    this.#requests.countCleanerStep();
    run.requested?.onStep(step);
    if (step.kind === "mapped") return this.#resume(run, step.readBytes);
    if (step.kind === "expired") return this.#approve(run, step.tombstones);
    run.readBytes += step.readBytes;
    run.keptBytes += step.keptBytes;
    run.from = step.upTo;
    if (step.batches) {
      run.changed = true;
      run.log.markPurged(step.counts.purgedTo);
      run.log.replace(step.from, step.upTo, step.batches);
    }
    if (step.upTo >= step.end) return this.#done(run, step);
    const moved = step.readBytes + (step.batches ? step.keptBytes : 0);
    if (!step.batches) return this.#resume(run, moved);
    this.#whenCommitted(run, () => this.#resume(run, moved));
  }

  /** PG6. After one failed check the run keeps its other tombstones too, so that it waits for a frozen leader once. */
  #approve(run: Run, tombstones: readonly ExpiredTombstone[]): void {
    if (run.keepsTombstones) return this.#step(run, []);
    this.#hiddenValues.check(run.partition, tombstones, (approved) => {
      const interruption = this.#interruptionOf(run);
      if (interruption !== null) return this.#end(run, interruption);
      run.keepsTombstones = approved === null;
      this.#step(run, approved ?? []);
    });
  }

  /** Runs the next step, after the delay that `log.cleaner.io.max.bytes.per.second` requires. */
  #resume(run: Run, movedBytes: number): void {
    const waitMs = (movedBytes / this.#number("log.cleaner.io.max.bytes.per.second")) * 1_000;
    if (waitMs < 1) this.#step(run);
    else run.resumeAtMs = this.#runtime.nowMs + waitMs;
  }

  /** Why a run must stop; null if it may continue. A run can safely stop after any step. */
  #interruptionOf({ partition, log, rewrites }: Run): string | null {
    const isSame = this.#partitions.byKey(log.descriptor.key)?.log === log && log.rewrites === rewrites;
    return isSame ? this.#obstacleOf(partition) : "its log was truncated, repaired or removed meanwhile";
  }

  #done(run: Run, { end, counts }: CleanStep & { readonly kind: "filtered" }): void {
    const { partition, log, plan, readBytes, keptBytes, changed } = run;
    log.setCleanedTo(end, changed);
    this.#purgeLimits.setHeld(partition, counts.held);
    const cleanTimeMs = this.#runtime.nowMs - run.startedMs;
    const key = partitionLogKey(partition.topicId, partition.index);
    this.#stats.recordRun(key, run, this.#runtime.clock.wallMs());
    // The log's size has changed.
    this.#runtime.touch(key);
    this.#last = {
      ...this.#last,
      recopyPercent: readBytes === 0 ? 0 : Math.floor((100 * keptBytes) / readBytes),
      bufferUtilizationPercent: Math.floor((100 * counts.keys) / plan.keysMax),
      cleanTimeMs,
      compactions: this.#last.compactions + 1,
    };
    const isNotable = changed && !partition.topicName.startsWith("__");
    this.#runtime.logger(
      isNotable ? "info" : "debug",
      `${partition.label}: compacted up to ${end}: retained ${counts.recordsKept} of ${counts.recordsRead} ` +
        `records and ${keptBytes} of ${readBytes} bytes`,
      { dirtyFrom: plan.dirtyFrom, keys: counts.keys, ms: Math.round(cleanTimeMs) },
    );
    if (counts.recordsWithoutKey > 0)
      this.#runtime.logger(
        "warn",
        `${partition.label}: ${counts.recordsWithoutKey} records without a key were dropped by compaction; they were written before the topic was compacted`,
      );
    // The removed records stay on disk until the commit, and the next compaction must not read them.
    this.#whenCommitted(run, () => this.#end(run, null));
  }

  #whenCommitted(run: Run, resume: () => void): void {
    const runtime = this.#runtime;
    runtime.afterThisTurn(() =>
      runtime.enqueue(() => {
        if (this.#run === run) resume();
      }),
    );
  }

  #failed(run: Run, { error, reason }: CleanResult & { readonly ok: false }): void {
    const { partition } = run;
    this.#end(run, `its log could not be read: ${reason.replace(/\.$/, "")}`);
    if (error === "KAFKA_STORAGE_ERROR" || error === "CORRUPT_MESSAGE") {
      this.#runtime.logger("warn", `${partition.label} could not be compacted: ${reason}; retrying`);
      return;
    }
    this.#uncleanable.add(partitionLogKey(partition.topicId, partition.index));
    this.#runtime.logger(
      "error",
      `${partition.label} cannot be compacted and is skipped until the broker restarts: ${reason} ` +
        "All replicas have the same batch: copy the records that you need to a new topic.",
    );
  }

  /** `failure` is null if the run was completed. */
  #end({ requested }: Run, failure: string | null): void {
    const { nowMs } = this.#runtime;
    this.#run = null;
    requested?.onEnd(failure);
    // A requested run must not postpone the next scan, which also updates the topic's statistics.
    if (requested) this.#nextMs = Math.min(this.#nextMs, nowMs + NEW_PARTITION_DELAY_MS);
    else this.#nextMs = nowMs + (failure === null ? 0 : this.#number("log.cleaner.backoff.ms"));
  }

  #configOf({ topicName }: Partition): TopicConfig {
    return this.#partitions.topicConfig(topicName);
  }

  #number(name: string): number {
    return this.#partitions.brokerNumber(name);
  }
}

function isDamaged({ log, isRepairing }: Partition): boolean {
  return isRepairing || log.damaged.length > 0;
}

function numberIn(config: TopicConfig, name: string): number {
  return Number(config.values.get(name));
}

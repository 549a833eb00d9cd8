/**
 * Compacts this broker's logs of compacted topics. As in Kafka, every replica compacts its own log, whether leader or
 * follower. The cleaner periodically checks each log for cleanable data and compacts the dirtiest log that is due, one
 * at a time and in steps. The cleaner thread reads and compresses. This class installs each resulting piece and
 * requests the next once that piece is committed.
 */
import { type CompactionReport, Offset } from "@vitrine/core";
import {
  cleanableOf,
  type CleanableRules,
  type CleanableState,
  cleanBytesOf,
  type CleanStep,
  type CompactionPlan,
  FREE_BYTES_TO_COMPACT,
  KEY_SLOT_BYTES,
  type LogKey,
  type PartitionLog,
  type SegmentRules,
  type VirtualSegment,
} from "@vitrine/storage/log";
import type { MetadataDelta, TopicConfig } from "@vitrine/metadata";
import type { Partition } from "@vitrine/replication";
import { CompactionStats } from "./compaction-stats.ts";
import { cleanedOffsetOf, type PurgeLimits } from "./purge-limits.ts";
import { partitionLogKey, type Partitions } from "../replicas/partitions.ts";
import type { CleanResult, Runtime } from "../runtime/runtime.ts";

/** Maximum number of dirty segments tracked per log. Later ones are scanned once these are compacted. */
const SEGMENTS_MAX = 5_000;
/** The delay before a new partition is scanned. It is short, so that the cleaner thread starts before it is needed. */
const NEW_PARTITION_DELAY_MS = 1_000;
/** The scan interval while nothing can be compacted, for example because the disk is full. */
const IDLE_MS = 15_000;
/** A change to one of these settings triggers an immediate scan. */
const SETTINGS =
  /cleanup\.policy|cleaner\.|compaction\.lag|dirty\.ratio|delete\.retention\.ms|segment\.(?:bytes|ms)|roll\./;

/** The scanned part of a log's dirty range, so that the next scan reads only newer batches. */
interface Dirty {
  readonly log: PartitionLog;
  readonly rewrites: number;
  readonly rules: SegmentRules;
  readonly from: Offset;
  readonly upTo: Offset;
  /** The last segment may still grow. */
  readonly segments: readonly VirtualSegment[];
}

interface Run {
  readonly number: number;
  readonly partition: Partition;
  readonly log: PartitionLog;
  readonly rewrites: number;
  plan: CompactionPlan;
  readonly startedMs: number;
  from: Offset;
  changed: boolean;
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
  readonly #dirty = new Map<LogKey, Dirty>();
  /** Logs with a batch that cannot be decoded. They are skipped until the process restarts. */
  readonly #uncleanable = new Set<LogKey>();
  readonly #stats = new CompactionStats();
  #nextMs: number;
  #lastScanMs: number;
  #pendingSurveys = 0;
  #run: Run | null = null;
  #runs = 0;
  #last = { maxDirtyPercent: 0, recopyPercent: 0, bufferUtilizationPercent: 0, cleanTimeMs: 0, compactions: 0 };

  constructor(runtime: Runtime, partitions: Partitions, purgeLimits: PurgeLimits) {
    this.#purgeLimits = purgeLimits;
    this.#runtime = runtime;
    this.#partitions = partitions;
    this.#nextMs = runtime.nowMs;
    this.#lastScanMs = runtime.nowMs;
  }

  nextDeadlineMs(): number {
    if (this.#run) return this.#run.resumeAtMs ?? Infinity;
    return this.#pendingSurveys > 0 ? Infinity : this.#nextMs;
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
    } else if (this.#pendingSurveys === 0 && this.#nextMs <= nowMs) this.#scan();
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
    for (const key of this.#dirty.keys()) if (!compacted.has(key)) this.#dirty.delete(key);
    this.#stats.prune((key) => this.#partitions.byKey(key) !== undefined);
    for (const [key, partition] of compacted) this.#survey(key, partition);
    if (this.#pendingSurveys === 0) this.#choose();
  }

  /** Partitions that may be compacted, by key. */
  #compacted(): Map<LogKey, Partition> {
    const found = new Map<LogKey, Partition>();
    for (const partition of this.#partitions.withConfig(({ cleanupPolicy }) => cleanupPolicy.compact)) {
      const key = partitionLogKey(partition.topicId, partition.index);
      if (!this.#uncleanable.has(key) && !isDamaged(partition)) found.set(key, partition);
    }
    for (const key of this.#uncleanable) if (!this.#partitions.byKey(key)) this.#uncleanable.delete(key);
    return found.size > 0 && this.#mayRun() ? found : new Map<LogKey, Partition>();
  }

  /** Compaction frees space but needs some first, so it runs on a nearly full disk while that minimum remains. */
  #mayRun(): boolean {
    const { settings, store } = this.#runtime;
    const { state, nearlyFull, freeBytes } = store.health;
    const hasRoom = !nearlyFull || freeBytes >= FREE_BYTES_TO_COMPACT;
    return settings.cleanerEnabled && this.#number("log.cleaner.threads") > 0 && state === "online" && hasRoom;
  }

  /** Scans the batches that were appended since the last survey. */
  #survey(key: LogKey, { log, topicName }: Partition): void {
    const config = this.#partitions.topicConfig(topicName);
    const rules = {
      segmentBytes: config.segmentBytes,
      segmentMs: Math.min(config.segmentMs, numberIn(config, "max.compaction.lag.ms")),
    };
    const from = cleanedOffsetOf(log);
    const before = this.#dirty.get(key);
    const isContinuation =
      before?.log === log &&
      before.rewrites === log.rewrites &&
      before.from === from &&
      before.rules.segmentBytes === rules.segmentBytes &&
      before.rules.segmentMs === rules.segmentMs;
    const known: Dirty = isContinuation
      ? before
      : { log, rewrites: log.rewrites, rules, from, upTo: from, segments: [] };
    this.#dirty.set(key, known);
    // Records of open transactions cannot be compacted.
    const upTo = log.lastStableOffset < log.durableEndOffset ? log.lastStableOffset : log.durableEndOffset;
    // A new log is surveyed even if it is empty, so that the cleaner thread starts before it is needed.
    if ((isContinuation && known.upTo >= upTo) || known.segments.length >= SEGMENTS_MAX) return;
    this.#pendingSurveys += 1;
    const spec = { from: known.upTo, upTo, rules, last: known.segments.at(-1) ?? null };
    this.#runtime.survey(log, spec, (survey) => {
      this.#pendingSurveys -= 1;
      if (survey && this.#dirty.get(key) === known) {
        const segments = [...known.segments.slice(0, -1), ...survey.segments];
        this.#dirty.set(key, { ...known, upTo: survey.upTo, segments });
      }
      if (this.#pendingSurveys === 0 && !this.#run) this.#choose();
    });
  }

  /** Starts compacting the log with the highest dirty ratio among those that are due. */
  #choose(): void {
    let best: { readonly partition: Partition; readonly upTo: Offset; readonly ratio: number } | null = null;
    let maxRatio = 0;
    for (const [key, partition] of this.#compacted()) {
      const state = this.#stateOf(key, partition);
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
      if (upTo !== null && (!best || ratio > best.ratio)) best = { partition, upTo, ratio };
    }
    this.#last = { ...this.#last, maxDirtyPercent: Math.floor(100 * maxRatio) };
    if (best) this.#begin(best.partition, best.upTo);
  }

  #stateOf(key: LogKey, { log }: Partition): CleanableState | null {
    const dirty = this.#dirty.get(key);
    // The log was truncated or its start offset advanced, so it needs a new survey.
    if (!dirty || dirty.log !== log || dirty.rewrites !== log.rewrites || dirty.from < log.logStartOffset) return null;
    return { segments: dirty.segments, sizeBytes: log.sizeBytes, nowMs: this.#runtime.clockGuard.expiryMs() };
  }

  #rulesOf(partition: Partition): CleanableRules {
    const config = this.#configOf(partition);
    return {
      minLagMs: numberIn(config, "min.compaction.lag.ms"),
      maxLagMs: numberIn(config, "max.compaction.lag.ms"),
      minDirtyRatio: numberIn(config, "min.cleanable.dirty.ratio"),
    };
  }

  #begin(partition: Partition, upTo: Offset): void {
    const { log } = partition;
    const keys = this.#number("log.cleaner.dedupe.buffer.size") / KEY_SLOT_BYTES;
    const { wallMs, clockJumpMs } = this.#runtime.clockGuard.read();
    const plan: CompactionPlan = {
      dirtyFrom: cleanedOffsetOf(log),
      upTo,
      highWatermark: log.highWatermark,
      nowMs: wallMs - clockJumpMs,
      // New delete horizons must also be correct if the clock jump turns out to be real.
      deleteRetentionMs: this.#configOf(partition).deleteRetentionMs + clockJumpMs,
      purgeLimit: Offset(0),
      keysMax: Math.max(1, Math.floor(keys * this.#number("log.cleaner.io.buffer.load.factor"))),
      producers: { unpacked: log.producers.unpacked, blocks: log.producers.blocks },
    };
    const run: Run = {
      number: ++this.#runs,
      partition,
      log,
      rewrites: log.rewrites,
      plan,
      startedMs: this.#runtime.nowMs,
      from: log.logStartOffset,
      changed: false,
      readBytes: 0,
      keptBytes: 0,
      resumeAtMs: null,
    };
    this.#run = run;
    this.#purgeLimits.find(partition, (purgeLimit) => {
      if (!this.#isStillWanted(run)) return this.#end();
      run.plan = { ...plan, purgeLimit };
      this.#step(run);
    });
  }

  #step(run: Run): void {
    run.resumeAtMs = null;
    const { log, number, plan, from } = run;
    this.#runtime.clean(log, { run: number, plan, from }, (result) => {
      if (this.#run === run) this.#onStep(run, result);
    });
  }

  #onStep(run: Run, result: CleanResult): void {
    if (!this.#isStillWanted(run)) return this.#end();
    if (!result.ok) return this.#failed(run, result);
    const { step } = result;
    if (step.kind === "mapped") return this.#resume(run, step.readBytes);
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

  /** Runs the next step, after the delay that `log.cleaner.io.max.bytes.per.second` requires. */
  #resume(run: Run, movedBytes: number): void {
    const waitMs = (movedBytes / this.#number("log.cleaner.io.max.bytes.per.second")) * 1_000;
    if (waitMs < 1) this.#step(run);
    else run.resumeAtMs = this.#runtime.nowMs + waitMs;
  }

  /**
   * False if the log was removed, damaged or truncated, or compaction was disabled. A run can safely stop after any
   * step.
   */
  #isStillWanted({ partition, log, rewrites }: Run): boolean {
    const hosted = this.#partitions.byKey(partitionLogKey(partition.topicId, partition.index));
    if (isDamaged(partition)) return false;
    return (
      hosted?.log === log &&
      log.rewrites === rewrites &&
      this.#configOf(partition).cleanupPolicy.compact &&
      this.#mayRun()
    );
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
    this.#whenCommitted(run, () => {
      this.#end();
      this.#nextMs = this.#runtime.nowMs;
    });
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
    this.#end();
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

  #end(): void {
    this.#run = null;
    this.#nextMs = this.#runtime.nowMs + this.#number("log.cleaner.backoff.ms");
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

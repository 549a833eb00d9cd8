/** The segments of each log's dirty range, the part that is not compacted yet. A scan reads only newer batches. */
import type { Offset } from "@vitrine/core";
import type { CleanableState, LogKey, PartitionLog, SegmentRules, VirtualSegment } from "@vitrine/storage/log";
import type { Runtime } from "../runtime/runtime.ts";
import { cleanedOffsetOf, stableEndOf } from "./purge-limits.ts";

/** Maximum number of dirty segments tracked per log. Later ones are scanned once these are compacted. */
const SEGMENTS_MAX = 5_000;

/** The scanned part of a log's dirty range. */
interface Dirty {
  readonly log: PartitionLog;
  readonly rewrites: number;
  readonly rules: SegmentRules;
  readonly from: Offset;
  readonly upTo: Offset;
  /** The last segment may still grow. */
  readonly segments: readonly VirtualSegment[];
}

export class DirtyRanges {
  readonly #runtime: Runtime;
  readonly #dirty = new Map<LogKey, Dirty>();
  #pendingSurveys = 0;

  constructor(runtime: Runtime) {
    this.#runtime = runtime;
  }

  get isSurveying(): boolean {
    return this.#pendingSurveys > 0;
  }

  prune(isCompacted: (key: LogKey) => boolean): void {
    for (const key of this.#dirty.keys()) if (!isCompacted(key)) this.#dirty.delete(key);
  }

  /** Scans the batches that were appended since the last survey. The last pending survey calls `onAllSurveyed`. */
  survey(key: LogKey, log: PartitionLog, rules: SegmentRules, onAllSurveyed: () => void): void {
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
    const upTo = stableEndOf(log);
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
      if (this.#pendingSurveys === 0) onAllSurveyed();
    });
  }

  /** Null if the log was truncated or its start offset advanced, so that it needs a new survey. */
  stateOf(key: LogKey, log: PartitionLog): CleanableState | null {
    const dirty = this.#dirty.get(key);
    if (!dirty || dirty.log !== log || dirty.rewrites !== log.rewrites || dirty.from < log.logStartOffset) return null;
    return { segments: dirty.segments, sizeBytes: log.sizeBytes, nowMs: this.#runtime.clockGuard.expiryMs() };
  }
}

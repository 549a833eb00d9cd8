/**
 * Plans disk reads and dispatches them to the reader threads. It knows which files hold each log's batches, and retries
 * a read if the batches moved to another file in the meantime.
 */
import { basename } from "node:path";
import { invariant, type MemoryHolds, Offset } from "@vitrine/core";
import type {
  CleanRequest,
  CleanStep,
  DiskReport,
  KeySearch,
  LogKey,
  OffsetRange,
  ReadSpec,
  SurveySpec,
} from "@vitrine/storage/log";
import { batchesIn, batchOf } from "../writing/batch-header.ts";
import type {
  CheckRequest,
  Damage,
  FileRequest,
  FromReader,
  IndexStep,
  LogLayout,
  Extent,
} from "../transfer/messages.ts";
import { fromSharedMemory } from "../transfer/shared-batches.ts";
import { ShortLivedGarbage } from "../transfer/shared-garbage.ts";
import { fromTransferred } from "../transfer/transferred-batches.ts";
import { damageReport } from "../damage/damage-report.ts";
import { missingFileName, parseDataFileName } from "../files/file-names.ts";
import { extentsIn, extentsToCheck, readEnd, timeRetentionEnd } from "./plan-extents.ts";
import { EXITS_MAX, type ReadThread, ReadThreads } from "./read-threads.ts";

/** A query whose log keeps moving between files fails with a retriable error after this many attempts. */
const ATTEMPTS_MAX = 20;

const ENTRIES = {
  reader: new URL("./reader-thread.ts", import.meta.url),
  cleaner: new URL("./cleaner-thread.ts", import.meta.url),
};

interface Pending {
  readonly request: FileRequest;
  readonly thread: ReadThread;
  readonly plan: () => FileRequest | DiskReport;
  /** The layout that the request was planned with. A failed request is retried if the layout has changed since. */
  readonly layout: LogLayout | undefined;
  readonly holds: MemoryHolds | undefined;
  readonly attempt: number;
}

type Checked = Extract<FromReader, { readonly type: "checked" }>;

/** The storage thread's part in reporting damage (DF4). */
export interface DamagePort {
  /** Calls back once the pool has the log's current layout, with the log's end; null if that is unknown. */
  refreshLayout(key: string, fileNo: number, then: (logEnd: number | null) => void): void;
  record(key: string, damage: Damage): void;
}

export class ReadPool {
  /** Receives the numbers of the files that a key search had to read. */
  onUnindexed: (fileNos: Iterable<number>) => void = () => {};
  readonly #threads: ReadThreads;
  readonly #layouts = new Map<string, LogLayout>();
  readonly #paths = new Map<number, string>();
  readonly #newestFileNos = new Map<string | undefined, number>();
  readonly #pending = new Map<number, Pending>();
  #listener: (report: DiskReport) => void = () => {};
  readonly #garbage = new ShortLivedGarbage();
  #damagePort: DamagePort | null = null;
  /** The callers of `check`, by ids that count down from -1, because other queries never have those. */
  readonly #checks = new Map<number, (result: Checked | string) => void>();
  #lastCheckId = 0;
  readonly #kind: "reader" | "cleaner";
  #onIndexed: ((step: IndexStep | null) => void) | null = null;
  /** The compaction run whose plan the thread already has. */
  #plannedRun = -1;

  constructor(
    readers: number,
    fileAccess: SharedArrayBuffer,
    kind: "reader" | "cleaner" = "reader",
    entry: URL = ENTRIES[kind],
  ) {
    this.#kind = kind;
    this.#threads = new ReadThreads({
      count: Math.max(1, readers),
      entry,
      name: `vitrine ${kind}`,
      fileAccess,
      onResponse: (message) => this.#onResponse(message),
      onExit: (thread, reason) => this.#onExit(thread, reason),
    });
  }

  onReport(listener: (report: DiskReport) => void): void {
    this.#listener = listener;
  }

  onDamage(port: DamagePort): void {
    this.#damagePort = port;
  }

  get logKeys(): string[] {
    return [...this.#layouts.keys()];
  }

  /** Runs one scrub step, and returns its result or an error message. */
  check(key: string, range: Pick<CheckRequest, "from" | "upTo" | "maxBytes">): Promise<Checked | string> {
    return new Promise((resolve) => {
      const id = --this.#lastCheckId;
      this.#checks.set(id, resolve);
      this.#dispatch(id, key, () => {
        const layout = this.#layouts.get(key);
        if (!layout) return removed(id, key);
        const { extents, stopAt } = extentsToCheck(layout, range.from);
        const { partitionId } = layout;
        return { type: "check", id, key, partitionId, extents: this.#withPaths(extents), stopAt, ...range };
      });
    });
  }

  update(layouts: readonly LogLayout[], files: readonly { readonly fileNo: number; readonly path: string }[]): void {
    for (const { fileNo, path } of files) {
      this.#paths.set(fileNo, path);
      const shard = parseDataFileName(basename(path))?.shard;
      this.#newestFileNos.set(shard, Math.max(fileNo, this.#newestFileNos.get(shard) ?? 0));
    }
    for (const { keptSegments = 0, ...layout } of layouts) {
      const kept = this.#layouts.get(layout.key)?.segments.slice(0, keptSegments) ?? [];
      invariant(kept.length === keptSegments, `the previous layout of ${layout.key} is missing`);
      this.#layouts.set(layout.key, { ...layout, segments: kept.concat(layout.segments) });
    }
  }

  forgetLogs(keys: readonly string[]): void {
    for (const key of keys) this.#layouts.delete(key);
  }

  forgetFiles(fileNos: readonly number[]): void {
    for (const fileNo of fileNos) {
      const path = this.#paths.get(fileNo);
      if (path === undefined) continue;
      this.#paths.delete(fileNo);
      this.#threads.forgetFile(path);
    }
  }

  read(id: number, key: LogKey, spec: ReadSpec): void {
    const { from, maxBytes, includesAborted = false, isForRepair = false, joinsBatches = false, holds } = spec;
    const transfers = holds !== undefined;
    const plan = (): FileRequest | DiskReport => {
      const layout = this.#layouts.get(key);
      if (!layout) return removed(id, key);
      if (from < layout.logStart)
        return {
          type: "read-failed",
          id,
          error: "OFFSET_OUT_OF_RANGE",
          reason: `offset ${from} of ${key} was deleted`,
        };
      const upTo = Math.min(spec.upTo, readEnd(layout, from, maxBytes));
      const extents = this.#extents(layout, from, upTo, includesAborted && !isForRepair);
      const { partitionId } = layout;
      return {
        type: "read",
        id,
        key,
        partitionId,
        extents,
        from,
        upTo,
        maxBytes,
        includesAborted,
        isForRepair,
        transfers,
        joinsBatches,
      };
    };
    this.#dispatch(id, key, plan, holds);
  }

  findTimestamp(id: number, key: LogKey, timestampMs: number, range: OffsetRange): void {
    this.#dispatch(id, key, () => {
      const layout = this.#layouts.get(key);
      if (!layout) return { type: "found", id, batch: null };
      const from = Math.max(range.from, layout.logStart);
      const extents = this.#extents(layout, from, range.upTo);
      return {
        type: "find",
        id,
        key,
        partitionId: layout.partitionId,
        extents,
        from,
        upTo: range.upTo,
        timestampMs,
      };
    });
  }

  findSizeRetentionOffset(id: number, key: LogKey, bytes: number): void {
    this.#dispatch(id, key, () => {
      const layout = this.#layouts.get(key);
      if (!layout) return { type: "kept", id, offset: null };
      const { partitionId, logStart: from } = layout;
      const extents = this.#extents(layout, from, Infinity);
      return { type: "size-retention", id, key, partitionId, extents, from, bytes };
    });
  }

  findTimeRetentionOffset(id: number, key: LogKey, sinceMs: number): void {
    this.#dispatch(id, key, () => {
      const layout = this.#layouts.get(key);
      if (!layout) return { type: "kept", id, offset: null };
      const { partitionId, logStart: from } = layout;
      const extents = this.#extents(layout, from, timeRetentionEnd(layout, sinceMs));
      return { type: "time-retention", id, key, partitionId, extents, from, sinceMs };
    });
  }

  survey(id: number, key: LogKey, spec: SurveySpec): void {
    this.#dispatch(id, key, () => {
      const layout = this.#layouts.get(key);
      if (!layout) return { type: "surveyed", id, survey: { segments: [], upTo: spec.upTo } };
      const extents = this.#extents(layout, spec.from, spec.upTo);
      return { type: "survey", id, key, partitionId: layout.partitionId, extents, spec };
    });
  }

  clean(id: number, key: LogKey, { run, plan, from, approved }: CleanRequest): void {
    const isFirst = run !== this.#plannedRun;
    this.#plannedRun = run;
    this.#dispatch(id, key, () => {
      const layout = this.#layouts.get(key);
      if (!layout) return removed(id, key);
      const extents = this.#extents(layout, from, plan.upTo, true);
      const { partitionId } = layout;
      return { type: "clean", id, key, partitionId, extents, run, plan: isFirst ? plan : null, from, approved };
    });
  }

  findKey(id: number, key: LogKey, search: KeySearch): void {
    this.#dispatch(id, key, () => {
      const layout = this.#layouts.get(key);
      if (!layout) return removed(id, key);
      const extents = this.#extents(layout, search.from, search.upTo, search.read?.isCommitted);
      return { type: "find-key", id, key, partitionId: layout.partitionId, extents, search };
    });
  }

  /**
   * Runs the next step of a file's key index, omitting the logs in `without`. Steps must not overlap. `onStep` gets
   * null if the thread has exited.
   */
  indexKeys(path: string, without: Iterable<string>, onStep: (step: IndexStep | null) => void): void {
    this.#onIndexed = onStep;
    const omitted = Array.from(without, (key) => this.#layouts.get(key)?.partitionId ?? -1);
    if (!this.#threads.send({ type: "index-keys", path, omitted })) this.#notifyIndexed(null);
  }

  /** Fails a query without running it. */
  reject(id: number, reason: string): void {
    setImmediate(() => this.#report(storageError(id, reason)));
  }

  close(): Promise<void> {
    return this.#threads.close();
  }

  stopIdleThreads(): void {
    this.#threads.stopIdle();
  }

  #dispatch(id: number, key: string, plan: () => FileRequest | DiskReport, holds?: MemoryHolds, attempt = 1): void {
    const planned = plan();
    if (!isRequest(planned)) {
      // Report asynchronously, so that callers always get results the same way.
      setImmediate(() => this.#report(planned));
      return;
    }
    const thread = this.#threads.send(planned);
    if (!thread) {
      const detail = `${EXITS_MAX} ${this.#kind} threads exited in a row; another will be started after a delay`;
      return this.reject(id, detail);
    }
    this.#pending.set(id, { request: planned, thread, plan, layout: this.#layouts.get(key), holds, attempt });
  }

  #notifyIndexed(step: IndexStep | null): void {
    const callback = this.#onIndexed;
    this.#onIndexed = null;
    callback?.(step);
  }

  #extents(layout: LogLayout, from: number, upTo: number, withMarkers = false): (Extent & { path: string })[] {
    return this.#withPaths(extentsIn(layout, from, upTo, withMarkers));
  }

  #withPaths(extents: readonly Extent[]): (Extent & { path: string })[] {
    const pathOf = (fileNo: number) => this.#paths.get(fileNo) ?? missingFileName(fileNo);
    const active = [...this.#newestFileNos.values()];
    return extents.map((extent) => ({
      ...extent,
      path: pathOf(extent.fileNo),
      isSealed: !active.includes(extent.fileNo),
    }));
  }

  #onResponse(message: FromReader): void {
    if (message.type === "closed") return;
    if (message.type === "keys-indexed") return this.#notifyIndexed(message);
    const pending = this.#pending.get(message.id);
    if (!pending) return;
    const { id } = message;
    this.#pending.delete(id);
    if (message.type === "corrupt") this.#onDamage(pending, message.damage, null);
    else if ("damage" in message && message.damage)
      this.#onDamage(pending, message.damage, () => this.#deliver(pending, message));
    else this.#deliver(pending, message);
  }

  /** `deliver` is null if the damage made the query fail. */
  #onDamage(pending: Pending, damage: Damage, deliver: (() => void) | null): void {
    const { id, key } = pending.request;
    const port = this.#damagePort;
    invariant(port, "onDamage must be called before the first query");
    port.refreshLayout(key, damage.fileNo, (logEnd) => {
      if (logEnd === null || this.#layouts.get(key) !== pending.layout) return this.#retry(pending, damage.cause);
      const report = damageReport(key, damage, logEnd);
      const hasRecords = report.range.from < report.range.upTo;
      port.record(key, { ...damage, range: report.range });
      if (hasRecords) this.#listener(report);
      if (deliver) deliver();
      else if (hasRecords)
        this.#report({ type: "read-failed", id, error: "CORRUPT_MESSAGE", range: report.range, reason: report.reason });
      else this.#retry(pending, damage.cause);
    });
  }

  /** Repeats a query if its log has moved, and fails it otherwise. */
  #retry({ request: { id, key }, layout, plan, holds, attempt }: Pending, reason: string): void {
    if (this.#layouts.get(key) !== layout && attempt < ATTEMPTS_MAX) this.#dispatch(id, key, plan, holds, attempt + 1);
    else this.#report(storageError(id, `${key} could not be read: ${reason}`));
  }

  #deliver(
    pending: Pending,
    message: Exclude<FromReader, { readonly type: "closed" | "keys-indexed" | "corrupt" }>,
  ): void {
    const { id } = message;
    switch (message.type) {
      case "batches": {
        if ("memory" in message) this.#garbage.record(message.memory.byteLength);
        const views = "memory" in message ? fromSharedMemory(message) : fromTransferred(message, pending.holds);
        const joinsBatches = pending.request.type === "read" && pending.request.joinsBatches === true;
        const batches = views.flatMap((piece) => batchesIn(piece, joinsBatches));
        const { aborted } = message;
        if (pending.request.type === "read") this.#listener({ type: "read", id, batches, ...(aborted && { aborted }) });
        else this.#listener({ type: "found", id, batch: batches[0] ?? null });
        return;
      }
      case "kept":
        this.#listener({ type: "kept", id, offset: message.offset === null ? null : Offset(message.offset) });
        return;
      case "key-found":
        this.onUnindexed(message.unindexed);
        this.#listener({ type: "key-found", id, matches: message.matches });
        return;
      case "surveyed":
        this.#listener({ type: "surveyed", id, survey: message.survey });
        return;
      case "cleaned":
        this.#listener({ type: "cleaned", id, step: this.#withSurvivors(message) });
        return;
      case "checked":
        this.#finishCheck(id, message);
        return;
      case "undecodable":
        this.#listener({ type: "clean-failed", id, error: "INVALID_RECORD", reason: message.reason });
        return;
      case "unreadable":
        this.#retry(pending, message.reason);
        return;
    }
  }

  #report(report: DiskReport): void {
    if (report.type === "read-failed" && this.#checks.has(report.id)) this.#finishCheck(report.id, report.reason);
    else this.#listener(this.#kind === "cleaner" ? asCleaner(report) : report);
  }

  #finishCheck(id: number, result: Checked | string): void {
    this.#checks.get(id)?.(result);
    this.#checks.delete(id);
  }

  #withSurvivors({ step, survivors }: FromReader & { readonly type: "cleaned" }): CleanStep {
    if (step.kind !== "filtered" || survivors === null) return step;
    this.#garbage.record(survivors.memory.byteLength);
    const batches = fromSharedMemory(survivors).map((bytes, at) => {
      const batch = batchOf(bytes);
      return { ...batch, meta: { ...batch.meta, maxTimestampMs: survivors.timesMs[at]! } };
    });
    return { ...step, batches };
  }

  #onExit(thread: ReadThread, reason: string): void {
    this.#notifyIndexed(null);
    for (const [id, pending] of this.#pending) {
      if (pending.thread !== thread) continue;
      this.#pending.delete(id);
      this.#report(storageError(id, `a ${this.#kind} thread exited: ${reason}`));
    }
  }
}

function removed(id: number, key: string): DiskReport {
  return storageError(id, `the log ${key} was removed`);
}

function storageError(id: number, reason: string): DiskReport {
  return { type: "read-failed", id, error: "KAFKA_STORAGE_ERROR", reason };
}

/** Converts a read failure to the cleaner's failure report. */
function asCleaner(report: DiskReport): DiskReport {
  if (report.type !== "read-failed") return report;
  const error = report.error === "CORRUPT_MESSAGE" ? "CORRUPT_MESSAGE" : "KAFKA_STORAGE_ERROR";
  return { type: "clean-failed", id: report.id, error, reason: report.reason };
}

function isRequest(planned: FileRequest | DiskReport): planned is FileRequest {
  return "extents" in planned;
}

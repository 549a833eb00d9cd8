/**
 * The ordered queue of records for one partition. It selects the records of the next batch, and what to resend when the
 * leader rejects a batch for its content. Nothing from a rejected batch is appended, so its valid records are resent
 * without the invalid ones, exactly once and in their original order.
 */
import {
  type Failed,
  isRecordFailure,
  type OutcomeListener,
  type ProduceOutcome,
  type InvalidRecord,
} from "../delivery.ts";
import { type AnyNewRecord, sizeOf, splitBySize } from "../new-record.ts";

/** The records of one call for one partition, or a part of them. */
export interface Job {
  /** Increases with every call. */
  readonly id: number;
  readonly records: readonly AnyNewRecord[];
  readonly bytes: number;
  /** The index of the first record among those of the call. */
  readonly from: number;
  readonly deadlineMs: number;
  /** All records are written in one batch, or none is. Otherwise each record has its own outcome. */
  readonly isAtomic: boolean;
  readonly onOutcome: OutcomeListener;
  readonly writerName?: string | undefined;
  readonly shouldWithdraw?: (() => boolean) | undefined;
}

export interface CompletedJob {
  readonly job: Job;
  readonly outcome: ProduceOutcome;
}

const BATCH_RECORDS_MAX = 20_000;
const TOO_LARGE = new Set(["MESSAGE_TOO_LARGE", "RECORD_LIST_TOO_LARGE"]);

export class RecordQueue {
  #jobs: Job[] = [];
  /** Jobs of a rejected batch whose invalid records the leader did not identify. Each is sent alone. */
  readonly #suspects = new WeakSet<Job>();
  /** New conditional records would get a resent batch rejected again and again, so it ends with this job (PR22). */
  readonly #batchEnds = new WeakSet<Job>();
  /** Learned from rejections, because the broker's limit may be below the one that the topic's config shows. */
  #capacityMax = Infinity;

  get isEmpty(): boolean {
    return this.#jobs.length === 0;
  }

  add(job: Job): void {
    this.#jobs.push(job);
  }

  /** Removes the expired jobs and the next batch, which exceeds `capacity` only for one atomic job or one record. */
  take(nowMs: number, capacity: number): { readonly batch: Job[]; readonly expired: Job[] } {
    const bytesMax = Math.min(capacity, this.#capacityMax);
    const batch: Job[] = [];
    const expired: Job[] = [];
    let bytes = 0;
    let records = 0;
    let taken = 0;
    for (; taken < this.#jobs.length; taken++) {
      let job = this.#jobs[taken]!;
      if (job.deadlineMs <= nowMs) {
        expired.push(job);
        continue;
      }
      if (batch.length === 0 && !job.isAtomic && (job.bytes > bytesMax || job.records.length > BATCH_RECORDS_MAX)) {
        this.#jobs = [...this.#jobs.slice(0, taken), ...split(job, bytesMax), ...this.#jobs.slice(taken + 1)];
        job = this.#jobs[taken]!;
      }
      const fits = bytes + job.bytes <= bytesMax && records + job.records.length <= BATCH_RECORDS_MAX;
      if (batch.length > 0 && (!fits || this.#suspects.has(job) || this.#suspects.has(batch[0]!))) break;
      if (job.records[0]!.condition && this.#batchEnds.has(batch.at(-1)!)) break;
      batch.push(job);
      bytes += job.bytes;
      records += job.records.length;
    }
    this.#jobs.splice(0, taken);
    return { batch, expired };
  }

  /** Puts `unsent` back at the head, and removes the jobs whose callers have given up. */
  takeWithdrawn(unsent: readonly Job[]): Job[] {
    const jobs = Map.groupBy(unsent.concat(this.#jobs), isWithdrawn);
    this.#jobs = jobs.get(false) ?? [];
    return jobs.get(true) ?? [];
  }

  /** Removes the jobs that were submitted after `job`. */
  takeAfter(job: Job): Job[] {
    const isLater = ({ id, from }: Job) => id > job.id || (id === job.id && from > job.from);
    const first = this.#jobs.findIndex(isLater);
    return first < 0 ? [] : this.#jobs.splice(first);
  }

  /** Returns the jobs that fail with a batch, and puts the others back at the head of the queue (PR9). */
  onBatchFailed(batch: readonly Job[], outcome: Failed): CompletedJob[] {
    const { failure, invalidRecords = [] } = outcome;
    const failAll = () => batch.map((job) => ({ job, outcome }));
    // Records that an earlier attempt may have written must not be sent again in a different batch.
    if (failure.sideEffects !== "none") return failAll();
    const count = batch.reduce((sum, job) => sum + job.records.length, 0);
    const identified = invalidRecords.filter(({ index }) => index >= 0 && index < count);
    if (identified.length > 0) return this.#requeueValid(batch, identified);
    const isIndivisible = batch.length === 1 && (batch[0]!.isAtomic || count === 1);
    if (isIndivisible || !isRecordFailure(failure)) return failAll();
    let again = batch;
    if (TOO_LARGE.has(failure.error)) {
      this.#capacityMax = Math.floor(batch.reduce((sum, job) => sum + job.bytes, 0) / 2);
    } else {
      if (batch.length === 1) again = [slice(batch[0]!, 0, count >> 1), slice(batch[0]!, count >> 1, count)];
      for (const job of again) this.#suspects.add(job);
    }
    this.#jobs.unshift(...again);
    return [];
  }

  #requeueValid(batch: readonly Job[], invalidRecords: readonly InvalidRecord[]): CompletedJob[] {
    const failed: CompletedJob[] = [];
    const again: Job[] = [];
    let start = 0;
    let next = 0;
    for (const job of batch) {
      const end = start + job.records.length;
      const own: InvalidRecord[] = [];
      for (; next < invalidRecords.length && invalidRecords[next]!.index < end; next++)
        own.push({ ...invalidRecords[next]!, index: invalidRecords[next]!.index - start });
      if (own.length === 0) again.push(job);
      else if (job.isAtomic)
        failed.push({ job, outcome: { ok: false, failure: own[0]!.failure, invalidRecords: own } });
      else {
        let valid = 0;
        for (const { index, failure } of own) {
          if (index < valid) continue;
          if (index > valid) again.push(slice(job, valid, index));
          failed.push({ job: slice(job, index, index + 1), outcome: { ok: false, failure } });
          valid = index + 1;
        }
        if (valid < job.records.length) again.push(slice(job, valid, job.records.length));
      }
      start = end;
    }
    if (again.length > 0) this.#batchEnds.add(again.at(-1)!);
    this.#jobs.unshift(...again);
    return failed;
  }
}

export function isWithdrawn(job: Job): boolean {
  return job.shouldWithdraw?.() === true;
}

function slice(job: Job, start: number, end: number): Job {
  const records = job.records.slice(start, end);
  return { ...job, records, bytes: sizeOf(records), from: job.from + start };
}

function split(job: Job, bytesMax: number): Job[] {
  let end = 0;
  return Array.from(splitBySize(job.records, bytesMax, BATCH_RECORDS_MAX), ({ length }) => {
    end += length;
    return slice(job, end - length, end);
  });
}

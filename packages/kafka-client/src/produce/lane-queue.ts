/**
 * The ordered queue of records for one partition. It selects the records of the next batch, and what to resend when the
 * leader rejects a batch for its content. Nothing from a rejected batch is appended, so its valid records are resent
 * without the invalid ones, exactly once and in their original order.
 */
import type { NewRecord } from "./new-record.ts";
import { recordBytesMax } from "./new-record.ts";
import type { ProduceOutcome, RecordFault } from "./producer.ts";

/** Records that came together, or what is left of them. */
export interface Job {
  readonly records: readonly NewRecord[];
  readonly bytes: number;
  /** Index of the first of them among those that the caller gave. */
  readonly from: number;
  /** Milliseconds of performance.now(). */
  readonly deadline: number;
  /** All of them are written, next to each other, or none; else each stands for itself. */
  readonly whole: boolean;
  readonly tell: (index: number, count: number, outcome: ProduceOutcome) => void;
}

export interface Ended {
  readonly job: Job;
  readonly outcome: ProduceOutcome;
}

type Refusal = ProduceOutcome & { readonly ok: false };

const BATCH_RECORDS_MAX = 20_000;
const TOO_LARGE = new Set(["MESSAGE_TOO_LARGE", "RECORD_LIST_TOO_LARGE"]);
/** Other refusals that may be the fault of some records among many that shared the batch. */
const FAULTS_OF_CONTENT = new Set(["INVALID_RECORD", "INVALID_TIMESTAMP", "CORRUPT_MESSAGE"]);

export class LaneQueue {
  #jobs: Job[] = [];
  /** They shared a batch that was refused, and the leader named nobody: each goes alone. */
  readonly #alone = new WeakSet<Job>();
  /** Learned from refusals: the leader may take less than the topic's own settings say. */
  #roomMax = Infinity;

  get isEmpty(): boolean {
    return this.#jobs.length === 0;
  }

  /** Jobs that wait. */
  get length(): number {
    return this.#jobs.length;
  }

  get bytes(): number {
    return bytesOf(this.#jobs);
  }

  add(job: Job): void {
    this.#jobs.push(job);
  }

  /** The next batch, of at most `room` bytes unless one job or record has more; apart from it the jobs whose time is over. */
  take(now: number, room: number): { readonly batch: Job[]; readonly late: Job[] } {
    const bytesMax = Math.min(room, this.#roomMax);
    const batch: Job[] = [];
    const late: Job[] = [];
    let bytes = 0;
    let records = 0;
    let taken = 0;
    for (; taken < this.#jobs.length; taken++) {
      let job = this.#jobs[taken]!;
      if (job.deadline <= now) {
        late.push(job);
        continue;
      }
      if (batch.length === 0 && !job.whole && (job.bytes > bytesMax || job.records.length > BATCH_RECORDS_MAX)) {
        const pieces = piecesOf(job, bytesMax);
        this.#jobs.splice(taken, 1, ...pieces);
        job = pieces[0]!;
      }
      const fits = bytes + job.bytes <= bytesMax && records + job.records.length <= BATCH_RECORDS_MAX;
      if (batch.length > 0 && (!fits || this.#alone.has(job) || this.#alone.has(batch[0]!))) break;
      batch.push(job);
      bytes += job.bytes;
      records += job.records.length;
    }
    this.#jobs.splice(0, taken);
    return { batch, late };
  }

  /** The leader refused the batch and appended nothing of it. Gives what that is the end of; the rest is the first to go again. */
  refused(batch: readonly Job[], refusal: Refusal): Ended[] {
    const { error, sideEffects } = refusal.failure;
    // Records that an earlier attempt may have written must not be sent again in a different batch.
    if (sideEffects !== "none") return batch.map((job) => ({ job, outcome: refusal }));
    const count = batch.reduce((sum, job) => sum + job.records.length, 0);
    const named = (refusal.faults ?? []).filter(({ index }) => index >= 0 && index < count);
    if (named.length > 0) return this.#withoutFaults(batch, named);
    const isOne = batch.length === 1 && (batch[0]!.whole || count === 1);
    if (TOO_LARGE.has(error) && !isOne) this.#roomMax = Math.floor(bytesOf(batch) / 2);
    else if (FAULTS_OF_CONTENT.has(error) && batch.length > 1) for (const job of batch) this.#alone.add(job);
    else return batch.map((job) => ({ job, outcome: refusal }));
    this.#jobs.unshift(...batch);
    return [];
  }

  #withoutFaults(batch: readonly Job[], faults: readonly RecordFault[]): Ended[] {
    const ended: Ended[] = [];
    const again: Job[] = [];
    let start = 0;
    let next = 0;
    for (const job of batch) {
      const end = start + job.records.length;
      const mine: RecordFault[] = [];
      for (; next < faults.length && faults[next]!.index < end; next++)
        mine.push({ ...faults[next]!, index: faults[next]!.index - start });
      if (mine.length === 0) again.push(job);
      else if (job.whole) ended.push({ job, outcome: { ok: false, failure: mine[0]!.failure, faults: mine } });
      else {
        let good = 0;
        for (const { index, failure } of mine) {
          if (index < good) continue;
          if (index > good) again.push(part(job, good, index));
          ended.push({ job: part(job, index, index + 1), outcome: { ok: false, failure } });
          good = index + 1;
        }
        if (good < job.records.length) again.push(part(job, good, job.records.length));
      }
      start = end;
    }
    this.#jobs.unshift(...again);
    return ended;
  }
}

function bytesOf(jobs: readonly Job[]): number {
  return jobs.reduce((sum, job) => sum + job.bytes, 0);
}

function part(job: Job, start: number, end: number): Job {
  const records = job.records.slice(start, end);
  const bytes = records.reduce((sum, record) => sum + recordBytesMax(record), 0);
  return { ...job, records, bytes, from: job.from + start };
}

/** Parts that fit a batch each; a record that does not is one by itself. */
function piecesOf(job: Job, bytesMax: number): Job[] {
  const pieces: Job[] = [];
  let start = 0;
  let bytes = 0;
  for (let index = 0; index < job.records.length; index++) {
    const more = recordBytesMax(job.records[index]!);
    if (index > start && (bytes + more > bytesMax || index - start === BATCH_RECORDS_MAX)) {
      pieces.push(part(job, start, index));
      start = index;
      bytes = 0;
    }
    bytes += more;
  }
  pieces.push(part(job, start, job.records.length));
  return pieces;
}

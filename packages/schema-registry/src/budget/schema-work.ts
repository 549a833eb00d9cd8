/**
 * Runs schema tasks without blocking the event loop (SR60, SR61). Ordinary work takes microseconds and runs here in
 * short slices, so it needs no thread. A step that overruns its slice is interrupted and moves to a worker thread.
 */
import { setImmediate as nextTurn } from "node:timers/promises";
import { ownValue } from "@vitrine/core";
import { BUSY, type Unfinished } from "@vitrine/formats/budget";
import { runSteps, SLICE_MS, type Step } from "./run-steps.ts";
import { SlowThread } from "./slow-thread.ts";
import type { TaskInput, TaskName, TaskOutput, Work } from "./tasks.ts";

/** The longest that schema work holds the event loop. */
export const INLINE_MS = 50;
/** `JSON.parse` cannot be interrupted, so larger inputs and schemas go straight to a thread. */
const INLINE_MAX_BYTES = 2 * 1024 * 1024;
/** Interruptions that a busy machine caused, before a job moves to a thread anyway. */
const INLINE_RETRIES = 2;
/** After an overrun, the owner's work stays off the event loop for this long. */
const SLOW_FOR_MS = 10_000;
const THREADS_MAX = 2;
/** For all steps of a job that moved to a thread, waiting included. */
const SLOW_JOB_WITHIN_MS = 20_000;
const SLOW_JOBS_PER_OWNER_MAX = 1_000;
const BATCH_MAX_STEPS = 4_000;
const BATCH_MAX_BYTES = 1024 * 1024;

export type Outcome<Name extends TaskName> = TaskOutput<Name> | Unfinished;

interface Job {
  readonly steps: readonly Step[];
  readonly outputs: object[];
  readonly resolve: (outputs: readonly object[]) => void;
  retries: number;
  deadlineMs: number;
}

/** Jobs by owner; the owner that has waited longest comes first. */
type Queue = Map<string, Job[]>;

class SchemaWork {
  readonly #inline: Queue = new Map();
  readonly #slow: Queue = new Map();
  /** By owner, the earliest first. */
  readonly #slowUntilMs = new Map<string, number>();
  readonly #idleThreads = Array.from({ length: THREADS_MAX }, () => new SlowThread());
  /** Owners that hold a thread; none gets two. */
  readonly #running = new Set<string>();
  #isDraining = false;
  /** When work last resumed after giving the event loop a turn. */
  #resumedMs = -Infinity;

  /** One outcome for each input, in order. Rejects only for a bug in a task. */
  async run<Name extends TaskName>(work: Work<Name>, inputs: readonly TaskInput<Name>[]): Promise<Outcome<Name>[]> {
    if (inputs.length === 0) return [];
    const { owner, task, schema, other } = work;
    const steps = inputs.map((input) => ({ task, schema, other, input }));
    const outputs = await new Promise<readonly object[]>((resolve) => {
      enqueue(this.#inline, owner, [{ steps, outputs: [], resolve, retries: 0, deadlineMs: Infinity }]);
      if (!this.#isDraining) void this.#drainInline(inputs.length > 1);
    });
    return outputs.map((output) => outcomeOf<Name>(output));
  }

  /** Synchronously; null if the task needs `run`. */
  runNow<Name extends TaskName>(work: Work<Name>, input: TaskInput<Name>): Outcome<Name> | null {
    const step = { task: work.task, schema: work.schema, other: work.other, input };
    if (this.#isSlow(work.owner) || isLarge(step)) return null;
    const { outputs, interruptedAfterMs } = runSteps([step], INLINE_MS);
    if (isOverrun(interruptedAfterMs)) this.#markSlow(work.owner);
    return outputs[0] === undefined ? null : outcomeOf<Name>(outputs[0]);
  }

  /**
   * Requests that arrive in the same turn wait for its end, and share a slice and its timer. A batch does not wait
   * until a slice has passed since the last wait. Each chunk of an upload would otherwise take a turn, and the producer
   * would send it in a request of its own.
   */
  async #drainInline(isBatch: boolean): Promise<void> {
    this.#isDraining = true;
    while (this.#inline.size > 0) {
      if (!isBatch || performance.now() - this.#resumedMs >= SLICE_MS) {
        await nextTurn();
        this.#resumedMs = performance.now();
      }
      const [owner, jobs] = this.#inline.entries().next().value!;
      this.#inline.delete(owner);
      this.#runInline(owner, jobs);
    }
    this.#isDraining = false;
  }

  #runInline(owner: string, jobs: Job[]): void {
    const steps = nextSteps(jobs);
    if (this.#isSlow(owner) || steps.some(isLarge)) return this.#moveToThreads(owner, jobs);
    const { outputs, interruptedAfterMs } = runSteps(steps, INLINE_MS - SLICE_MS);
    const left = deliver(jobs, outputs);
    if (isOverrun(interruptedAfterMs)) this.#markSlow(owner);
    else if (interruptedAfterMs !== null && ++left[0]!.retries > INLINE_RETRIES)
      this.#moveToThreads(owner, [left.shift()!]);
    enqueue(this.#inline, owner, rotated(left));
  }

  #moveToThreads(owner: string, jobs: readonly Job[]): void {
    const room = Math.max(0, SLOW_JOBS_PER_OWNER_MAX - (this.#slow.get(owner)?.length ?? 0));
    for (const job of jobs) job.deadlineMs = performance.now() + SLOW_JOB_WITHIN_MS;
    for (const job of jobs.slice(room)) giveUp(job);
    enqueue(this.#slow, owner, jobs.slice(0, room));
    this.#dispatch();
  }

  #dispatch(): void {
    const nowMs = performance.now();
    for (const [owner, queued] of this.#slow) {
      for (const job of queued) if (job.deadlineMs < nowMs) giveUp(job);
      const jobs = queued.filter((job) => job.deadlineMs >= nowMs);
      const thread = jobs.length === 0 || this.#running.has(owner) ? undefined : this.#idleThreads.pop();
      if (thread === undefined && jobs.length > 0) this.#slow.set(owner, jobs);
      else this.#slow.delete(owner);
      if (thread !== undefined) void this.#runInThread(thread, owner, jobs);
    }
  }

  async #runInThread(thread: SlowThread, owner: string, jobs: Job[]): Promise<void> {
    this.#running.add(owner);
    const outputs = await thread.run(nextSteps(jobs));
    if (outputs.some((output) => "unfinished" in output)) this.#markSlow(owner);
    const arrived = this.#slow.get(owner) ?? [];
    this.#slow.delete(owner);
    enqueue(this.#slow, owner, rotated([...deliver(jobs, outputs), ...arrived]));
    this.#running.delete(owner);
    this.#idleThreads.push(thread);
    this.#dispatch();
  }

  #isSlow(owner: string): boolean {
    for (const [oldest, untilMs] of this.#slowUntilMs) {
      if (untilMs > performance.now()) break;
      this.#slowUntilMs.delete(oldest);
    }
    return this.#slowUntilMs.has(owner);
  }

  #markSlow(owner: string): void {
    this.#slowUntilMs.delete(owner);
    this.#slowUntilMs.set(owner, performance.now() + SLOW_FOR_MS);
  }
}

/** One for the process, because it guards the process's event loop. */
export const schemaWork = new SchemaWork();

function outcomeOf<Name extends TaskName>(output: object): Outcome<Name> {
  if (output instanceof Error) throw output;
  return output as Outcome<Name>;
}

/** Whether the step itself was slow, and not the machine. */
function isOverrun(interruptedAfterMs: number | null): boolean {
  return interruptedAfterMs !== null && interruptedAfterMs >= INLINE_MS / 2;
}

function enqueue(queue: Queue, owner: string, jobs: readonly Job[]): void {
  const queued = queue.get(owner) ?? [];
  for (const job of jobs) queued.push(job);
  if (queued.length > 0) queue.set(owner, queued);
}

/** A long job does not hold up the owner's short ones. */
function rotated(jobs: readonly Job[]): readonly Job[] {
  return [...jobs.slice(1), ...jobs.slice(0, 1)];
}

function nextSteps(jobs: readonly Job[]): Step[] {
  const batch: Step[] = [];
  let bytes = 0;
  for (const { steps, outputs } of jobs)
    for (let at = outputs.length; at < steps.length; at++) {
      if (batch.length === BATCH_MAX_STEPS || bytes > BATCH_MAX_BYTES) return batch;
      batch.push(steps[at]!);
      bytes += sizeOf(steps[at]!.input);
    }
  return batch;
}

/** Hands out the outputs of `nextSteps(jobs)`, and returns the jobs that have steps left. */
function deliver(jobs: readonly Job[], outputs: readonly object[]): Job[] {
  let done = 0;
  for (const output of outputs) {
    const job = jobs[done]!;
    if (job.outputs.push(output) < job.steps.length) continue;
    job.resolve(job.outputs);
    done++;
  }
  return jobs.slice(done);
}

function giveUp({ steps, outputs, resolve }: Job): void {
  resolve(steps.map((_, at) => outputs[at] ?? BUSY));
}

function isLarge({ schema, other, input }: Step): boolean {
  return Math.max(schema.text.length, other?.text.length ?? 0, sizeOf(input)) > INLINE_MAX_BYTES;
}

function sizeOf(input: unknown): number {
  if (typeof input === "string" || input instanceof Uint8Array) return input.length;
  if (typeof input !== "object" || input === null) return 0;
  if (Array.isArray(input)) return input.reduce((sum: number, member) => sum + sizeOf(member), 0);
  // `Object.values` takes several times as long, and each row of a file is measured.
  let size = 0;
  for (const name in input) size += sizeOf(ownValue(input as Record<string, unknown>, name));
  return size;
}

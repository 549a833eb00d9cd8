/** A worker's slots, its receive loop and its stop (WK1, WK5 to WK8, WK10, WK13, WK15). */
import { isProblem } from "@vitrine/api";
import { Backoff } from "../backoff.ts";
import { ProblemError } from "../problem-error.ts";
import { notifyAll } from "../notify-listeners.ts";
import { HungHandlers } from "./hung-handlers.ts";
import { jobKey, parseReceived, type Received } from "./job-json.ts";
import { type JobHost, JobRun } from "./job-run.ts";
import { checkInteger, receiveRequest, TIMER_MS_MAX } from "./options.ts";
import type { QueueCalls, ReceiveRequest } from "./queue-calls.ts";
import type { Job, JobHandler, QueueWorker, WorkerOptions } from "./queue-types.ts";
import { isTransient, pause } from "./retry.ts";
import { checkOptions } from "../known-options.ts";

/** Below the idle timeouts of common proxies. */
const WAIT_MS = 20_000;
const RELEASE_MS = 2_000;
/** A job that has run this long no longer keeps others waiting, because it may never end (WK10). */
const ISOLATION_MS = 300_000;
/** Beyond the slots (WK15). */
const UNCONFIRMED_ACCEPTS_MAX = 200;

type Options<Value> = Omit<WorkerOptions<Value>, "url">;

/** Closes `calls` when it has stopped. */
export function startWorker<Value>(
  calls: QueueCalls,
  handler: JobHandler<Value>,
  options: Options<Value>,
): QueueWorker {
  const worker = new Worker(calls, handler, options);
  const ended = worker.run();
  return {
    // A promise of its own, so that calling `stop` does not mark a fatal error as handled.
    done: ended.then(() => {}),
    async stop(given = {}) {
      checkOptions("stop", given, { timeoutMs: 1 });
      const { timeoutMs } = given;
      checkInteger("timeoutMs", timeoutMs, 0, TIMER_MS_MAX);
      worker.stop(timeoutMs);
      await ended.catch(() => {});
    },
  };
}

class Worker<Value> {
  readonly #host: JobHost<Value>;
  readonly #options: Options<Value>;
  readonly #runs = new Set<JobRun<Value>>();
  /** The latest run of each job, which ends after the earlier ones. */
  readonly #slots = new Map<string, { readonly run: JobRun<Value>; readonly ended: Promise<void> }>();
  /** Runs that only wait for the confirmation of their accept. Each still has a slot, which a new job can claim. */
  readonly #accepting = new Map<JobRun<Value>, Promise<void>>();
  readonly #stopping = new AbortController();
  readonly #ended = new AbortController();
  #hasTimedOut = false;
  #wake = () => {};

  constructor(calls: QueueCalls, handler: JobHandler<Value>, options: Options<Value>) {
    const { lockMs, jobTimeoutMs, onAccepted, onError = (error, job) => logError(calls.queue, error, job) } = options;
    this.#options = options;
    this.#host = {
      calls,
      handler,
      lockMs,
      jobTimeoutMs,
      hung: new HungHandlers(),
      onHandled: (job, run) => this.#onHandled(jobKey(job), run),
      onAccepted: (job) => notifyAll([onAccepted], (listener) => listener?.(job)),
      onError: (error, job) => notifyAll([onError], (listener) => listener(error, job)),
    };
  }

  async run(): Promise<void> {
    const { concurrency = 1 } = this.#options;
    try {
      while (!this.#stopping.signal.aborted) {
        this.#host.hung.throwIfTooMany(concurrency);
        if (this.#slots.size >= concurrency) await this.#runEnded();
        else await this.#fill(concurrency - this.#slots.size);
      }
    } finally {
      while (this.#runs.size > 0) await this.#runEnded();
      this.#close();
    }
  }

  stop(timeoutMs: number | undefined): void {
    this.#stopping.abort();
    if (timeoutMs !== undefined) void this.#abandonAfter(timeoutMs);
  }

  async #abandonAfter(timeoutMs: number): Promise<void> {
    if (!(await pause(timeoutMs, this.#ended.signal))) return;
    this.#hasTimedOut = true;
    for (const run of this.#runs) run.abandon();
    if (await pause(RELEASE_MS, this.#ended.signal)) this.#close();
  }

  #close(): void {
    this.#ended.abort();
    for (const run of this.#runs) run.close();
    this.#host.calls.close();
  }

  async #fill(freeSlots: number): Promise<void> {
    const received = await this.#receive(freeSlots);
    for (const job of received?.jobs ?? []) this.#start(job, received?.isReserved === true);
    if (received !== null && !received.jobs.some(({ runsAlone }) => runsAlone)) return;
    for (let runs = this.#recentRuns(); runs.length > 0; runs = this.#recentRuns()) {
      const timer = setTimeout(() => this.#wake(), runs[0]!.startMs + ISOLATION_MS - performance.now());
      await this.#runEnded();
      clearTimeout(timer);
    }
  }

  /** Oldest first. */
  #recentRuns(): JobRun<Value>[] {
    const sinceMs = performance.now() - ISOLATION_MS;
    return [...this.#runs].filter((run) => run.startMs > sinceMs && !this.#accepting.has(run));
  }

  /** Null if the next job must run alone. */
  async #receive(max: number): Promise<Received<Value> | null> {
    const { signal } = this.#stopping;
    const request = receiveRequest({ ...this.#options, max, waitMs: WAIT_MS });
    const backoff = new Backoff(Math.random);
    let reportedType: string | undefined;
    do
      try {
        return parseReceived(await this.#request(request, signal));
      } catch (error) {
        if (signal.aborted) break;
        if (error instanceof ProblemError && isProblem(error.problem, "worker-busy")) return null;
        if (!isTransient(error)) throw error;
        if (error.problem.type !== reportedType) this.#host.onError(error);
        reportedType = error.problem.type;
      }
    while (await pause(backoff.nextMs(), signal));
    return { jobs: [] };
  }

  #request(request: ReceiveRequest, signal: AbortSignal): Promise<string> {
    const running = (this.#options.concurrency ?? 1) > 1 && { running: this.#recentRuns().length };
    return this.#host.calls.receive({ ...request, ...running }, signal);
  }

  #start(job: Job<Value>, isReserved: boolean): void {
    const key = jobKey(job);
    const previous = this.#slots.get(key);
    if (previous?.run.adopt(job) === true) return;
    const run = new JobRun(this.#host, job);
    this.#runs.add(run);
    if (this.#hasTimedOut) run.abandon();
    const ended = run.run(previous?.ended ?? this.#claimSlot(job, isReserved)).finally(() => {
      this.#accepting.delete(run);
      this.#runs.delete(run);
      if (this.#slots.get(key)?.run === run) this.#slots.delete(key);
      this.#wake();
    });
    this.#slots.set(key, { run, ended });
  }

  /** Wakes the receive loop before the accept is queued, so that both are sent in one message. */
  #onHandled(key: string, run: JobRun<Value>): void {
    const slot = this.#slots.get(key);
    if (!this.#host.calls.isOrdered || slot?.run !== run) return;
    this.#slots.delete(key);
    this.#accepting.set(run, slot.ended);
    this.#wake();
  }

  /**
   * If no slot is free, returns the promise that a new job must wait for. The server has read the accepts that preceded
   * the job's receive, and stores them even if this worker crashes. A reserved job therefore need not wait for them.
   */
  #claimSlot({ runsAlone }: Job<Value>, isReserved: boolean): Promise<unknown> | undefined {
    if (runsAlone) return Promise.all(this.#accepting.values());
    const [oldest] = this.#accepting;
    const limit = (this.#options.concurrency ?? 1) + (isReserved ? UNCONFIRMED_ACCEPTS_MAX : 0);
    if (!oldest || this.#slots.size + this.#accepting.size < limit) return undefined;
    this.#accepting.delete(oldest[0]);
    return oldest[1];
  }

  #runEnded(): Promise<void> {
    return new Promise((resolve) => (this.#wake = resolve));
  }
}

function logError(queue: string, error: Error, job: Job | undefined): void {
  if (job === undefined) console.warn(`Vitrine: the worker of queue ${queue} is retrying: ${error.message}`);
  else console.error(`Vitrine: the job at offset ${job.offset} of ${job.topic}-${job.partition} failed:`, error);
}

/**
 * One delivery in a worker: runs the handler, extends the lock meanwhile, and acknowledges the outcome (WK2 to WK5).
 */
import { type Acknowledgement, type AcknowledgementResult, clientProblem, isProblem, type Problem } from "@vitrine/api";
import { runningMs, setRunningTimeout } from "@vitrine/core/running-time";
import { Backoff } from "../backoff.ts";
import { definedFields } from "../defined-fields.ts";
import { ProblemError } from "../problem-error.ts";
import type { HungHandlers } from "./hung-handlers.ts";
import { RejectError, RetryError } from "./job-errors.ts";
import type { QueueCalls } from "./queue-calls.ts";
import type { Job, JobHandler } from "./queue-types.ts";
import { isTransient, pause } from "./retry.ts";

const ACKNOWLEDGE_MS = 60_000;
/** How long a handler has to react to `jobTimeoutMs` before it counts as hung. */
const HUNG_AFTER_MS = 10_000;
const REASON_LENGTH_MAX = 1_000;
const STOPPED = "the worker stopped before the job ended";
const STILL_RUNNING = "the handler of an earlier delivery exceeded jobTimeoutMs and is still running in this worker";
const HUNG =
  `the handler is still running ${HUNG_AFTER_MS} ms after jobTimeoutMs, and no longer counts towards concurrency; ` +
  "make it end when job.signal fires";

type Action = Omit<Acknowledgement, "receipt">;

/** The listeners do not throw. */
export interface JobHost<Value> {
  readonly calls: QueueCalls;
  readonly handler: JobHandler<Value>;
  readonly hung: HungHandlers;
  readonly lockMs: number | undefined;
  readonly jobTimeoutMs: number | undefined;
  /** The handler has returned, and its accept is about to be sent. */
  onHandled(job: Job<Value>, run: JobRun<Value>): void;
  onAccepted(job: Job<Value>): void;
  onError(error: Error, job?: Job<Value>): void;
}

export class JobRun<Value> {
  readonly startMs = performance.now();
  readonly #host: JobHost<Value>;
  #job: Job<Value>;
  /** The handler's signal. */
  readonly #aborted = new AbortController();
  /** Set when the handler ends, the lock is lost, or a timeout passes. The first of these decides the outcome. */
  #isDecided = false;
  /** Ends the retries of an extension. Signals are expensive and most jobs need none, so each is created on use. */
  #extending: AbortController | undefined;
  readonly #closed = new AbortController();
  /** Ends the wait for the handler. */
  #stopWaiting = () => {};
  #lockTimer: ReturnType<typeof setTimeout> | undefined;
  #extendTimer: ReturnType<typeof setTimeout> | undefined;
  #acknowledged: Promise<void> | undefined;

  constructor(host: JobHost<Value>, job: Job<Value>) {
    this.#host = host;
    this.#job = job;
  }

  /**
   * Starts the handler after `previous`, the runs that it replaces (WK11, WK13), unless its job is hung. Resolves
   * when this delivery needs no slot any more.
   */
  async run(previous: Promise<unknown> | undefined): Promise<void> {
    const { jobTimeoutMs, hung } = this.#host;
    this.#watchLock(this.#job.lockMs);
    const abandoned = new Promise<void>((resolve) => (this.#stopWaiting = resolve));
    if (previous !== undefined) await previous;
    if (hung.has(this.#job)) this.#fail(new Error(STILL_RUNNING));
    if (!this.#isDecided) {
      const handled = this.#handle();
      const giveUp = () => {
        hung.add(this.#job, handled);
        this.#host.onError(new Error(HUNG), this.#job);
        this.#stopWaiting();
      };
      const timeOut = () => {
        cancelTimer = setRunningTimeout(giveUp, HUNG_AFTER_MS);
        const error = new DOMException(`the job did not end within jobTimeoutMs (${jobTimeoutMs})`, "TimeoutError");
        this.#interrupt(error, actionFor(error));
      };
      let cancelTimer = jobTimeoutMs === undefined ? undefined : setRunningTimeout(timeOut, jobTimeoutMs);
      await Promise.race([handled, abandoned]);
      cancelTimer?.();
    }
    await this.#acknowledged;
  }

  /** Continues under the receipt of a later delivery of the same job. False if the outcome is decided (WK11). */
  adopt(job: Job<Value>): boolean {
    if (this.#isDecided || job.text !== this.#job.text) return false;
    this.#job = job;
    this.#watchLock(job.lockMs);
    return true;
  }

  /** Returns the job unless its outcome is decided. `run` then no longer waits for the handler (WK8). */
  abandon(): void {
    if (this.#decide({ action: "return" })) this.#aborted.abort(new DOMException(STOPPED, "AbortError"));
    this.#stopWaiting();
  }

  /** Ends the retries of the final acknowledgement. */
  close(): void {
    this.#closed.abort();
  }

  async #handle(): Promise<void> {
    try {
      if (this.#job.schemaError !== undefined) throw new Error(this.#job.schemaError);
      const aborted = this.#aborted;
      await this.#host.handler({
        ...this.#job,
        get signal() {
          return aborted.signal;
        },
      });
      if (!this.#isDecided) this.#host.onHandled(this.#job, this);
      this.#decide({ action: "accept" });
    } catch (thrown) {
      this.#fail(errorOf(thrown));
    }
  }

  #fail(error: Error): void {
    if (this.#decide(actionFor(error))) this.#host.onError(error, this.#job);
  }

  /** Returns false if the outcome was already decided. */
  #decide(action: Action | null): boolean {
    if (this.#isDecided) return false;
    this.#isDecided = true;
    this.#extending?.abort();
    clearTimeout(this.#extendTimer);
    clearTimeout(this.#lockTimer);
    if (action !== null)
      this.#acknowledged = this.#acknowledge(action).then(
        () => {
          if (action.action === "accept") this.#host.onAccepted(this.#job);
        },
        (error: unknown) => this.#host.onError(errorOf(error), this.#job),
      );
    return true;
  }

  async #acknowledge(action: Action): Promise<void> {
    try {
      await this.#send(action, this.#closed, ACKNOWLEDGE_MS);
    } catch (error) {
      // Apache Kafka cannot take a delivery back.
      if (action.action !== "return" || !(error instanceof ProblemError) || error.problem.status !== 501) throw error;
      await this.#acknowledge({ action: "release", reason: STOPPED });
    }
  }

  /** A pause of this process counts here, because the lock expires on the server meanwhile. */
  #watchLock(lockMs: number): void {
    clearTimeout(this.#lockTimer);
    clearTimeout(this.#extendTimer);
    if (this.#isDecided) return;
    this.#lockTimer = setTimeout(() => this.#interrupt(lockExpired(lockMs), null), lockMs);
    this.#extendTimer = setTimeout(() => void this.#extendLock(lockMs), lockMs / 3);
  }

  async #extendLock(lockMs: number): Promise<void> {
    const extension: Action = { action: "extend", ...definedFields({ lock_ms: this.#host.lockMs }) };
    const job = this.#job;
    const isCurrent = () => !this.#isDecided && this.#job === job;
    try {
      const result = await this.#send(extension, (this.#extending ??= new AbortController()));
      if (isCurrent()) this.#watchLock(result.lock_ms ?? lockMs);
    } catch (error) {
      if (!isCurrent()) return;
      if (endsDelivery(error)) this.#interrupt(error, null);
      else this.#host.onError(errorOf(error), job);
    }
  }

  #interrupt(error: Error, action: Action | null): void {
    if (!this.#decide(action)) return;
    this.#aborted.abort(error);
    this.#host.onError(error, this.#job);
  }

  async #send(action: Action, ended: AbortController, retryMs = Infinity): Promise<AcknowledgementResult> {
    // The pauses between attempts keep the clock going. `RetryPeriod` would leave a timer after a stop (WK7).
    const endMs = runningMs() + retryMs;
    const backoff = new Backoff(Math.random);
    for (;;)
      try {
        const result = (await this.#host.calls.acknowledge([{ receipt: this.#job.receipt, ...action }]))[0]!;
        if (result.ok) return result;
        throw new ProblemError(result.problem as Problem);
      } catch (error) {
        const mayRetry = isTransient(error) && runningMs() < endMs;
        if (!mayRetry || !(await pause(backoff.nextMs(), ended.signal))) throw error;
      }
  }
}

function actionFor(error: Error): Action {
  // The cut must not leave half of a surrogate pair.
  const reason = (error.message || error.name).slice(0, REASON_LENGTH_MAX).replace(/[\ud800-\udbff]$/, "");
  if (error instanceof RejectError) return { action: "reject", reason };
  return { action: "release", reason, ...(error instanceof RetryError && { delay_ms: error.delayMs }) };
}

/** A handler can throw any value. */
function errorOf(cause: unknown): Error {
  const message =
    typeof cause === "object" && cause !== null ? (cause as { message?: unknown }).message : String(cause);
  if (typeof message !== "string") return new Error("the handler threw an object without a message", { cause });
  return cause instanceof Error ? cause : new Error(message, { cause });
}

function endsDelivery(error: unknown): error is ProblemError {
  if (!(error instanceof ProblemError)) return false;
  const { status } = error.problem;
  return (status === 409 || status === 410) && !isProblem(error.problem, "renewal-disabled");
}

function lockExpired(lockMs: number): ProblemError {
  const detail =
    `the job's lock of ${lockMs} ms expired before it could be extended; ` +
    "if the handler blocks the event loop, use a longer lock";
  return new ProblemError(clientProblem("lock-expired", detail));
}

/** What a task's status shows about its connection and its problems, and the retries that affect that (CN44, CN65). */
import { type CallPort, serializeError } from "./call-port.ts";
import { withRetries } from "./retry.ts";
import type { WorkerCalls } from "./thread-calls.ts";

/** The status is written to a topic and returned by every status request. */
const PROBLEM_LENGTH_MAX = 1_000;
const PROBLEMS_MAX = 20;
/** Room for several long names and a statement. */
const LISTED_LENGTH_MAX = 2_000;

export class TaskHealth {
  readonly #worker: Pick<CallPort<WorkerCalls>, "call">;
  readonly #delayMaxMs: number;
  #problem: string | null = null;
  /** The problem is an error that was thrown, so a call that succeeds clears it. A task clears its own reports. */
  #isThrown = false;
  #listed: string | null = null;

  constructor(worker: Pick<CallPort<WorkerCalls>, "call">, delayMaxMs: number) {
    this.#worker = worker;
    this.#delayMaxMs = delayMaxMs;
  }

  /** `TaskContext.reportConnection` */
  readonly report = (problem: string | null): void => {
    const text = problem === null ? null : String(problem).slice(0, PROBLEM_LENGTH_MAX);
    this.#isThrown = false;
    if (text === this.#problem) return;
    this.#problem = text;
    void this.#worker.call("connection", [text]);
  };

  /** `reportProblems` of a source's or a sink's context */
  readonly reportProblems = (problems: readonly string[]): void => {
    const lines = problems.slice(0, PROBLEMS_MAX).map((problem) => String(problem).slice(0, LISTED_LENGTH_MAX));
    const hidden = problems.length - lines.length;
    if (hidden > 0) lines.push(`further problems (${hidden}) are listed once these are fixed`);
    const listed = JSON.stringify(lines);
    if (listed === this.#listed) return;
    this.#listed = listed;
    void this.#worker.call("problems", [lines]);
  };

  /** Retries `operation` after retriable errors until it succeeds, the signal aborts or the timeout expires. */
  async retrying<Result>(
    operation: () => Promise<Result> | Result,
    signal: AbortSignal,
    forMs = Infinity,
  ): Promise<Result> {
    const result = await withRetries(operation, {
      delayMaxMs: this.#delayMaxMs,
      forMs,
      signal,
      onRetry: (error) => {
        const { message } = serializeError(error);
        void this.#worker.call("count", [{ retries: 1, lastError: message }]);
        this.report(message);
        this.#isThrown = true;
      },
    });
    if (this.#isThrown) this.report(null);
    return result;
  }
}

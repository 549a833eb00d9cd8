/**
 * An error boundary for code that only reports a node's state. An error there must never stop the node: it loses one
 * response, view or metric, and is logged and counted. Code that changes state does not run inside this boundary. If it
 * fails, the state is unknown and the node must stop (fail-stop).
 */

/**
 * What the error lost: a response, a view, a metric, an event for one listener, or the work of a timer or socket
 * callback.
 */
export type ContainedKind = "answer" | "view" | "metric" | "news" | "callback";

export interface ContainedErrorsOptions {
  /** Monotonic milliseconds. */
  readonly nowMs: () => number;
  /** Receives a log message and the error's stack. */
  readonly logger?: (level: "error", message: string, fields: Record<string, unknown>) => void;
}

/** Maximum log lines per span. Each distinct error is logged once per span. */
const LINES_MAX = 20;
const SPAN_MS = 60_000;
const TEXT_MAX = 500;

export class ContainedErrors {
  readonly #options: ContainedErrorsOptions;
  readonly #counts = new Map<ContainedKind, number>();
  readonly #logged = new Set<string>();
  #spanEndMs = -Infinity;
  #suppressed = 0;

  constructor(options: ContainedErrorsOptions) {
    this.#options = options;
  }

  /** The number of errors by kind since the process started. */
  get counts(): ReadonlyMap<ContainedKind, number> {
    return this.#counts;
  }

  /**
   * Runs code that only reports state. Returns undefined if it throws. `context` completes the message "unexpected
   * error in ...".
   */
  run<Result>(kind: ContainedKind, context: string, fn: () => Result): Result | undefined {
    try {
      return fn();
    } catch (error) {
      this.take(kind, context, error);
      return undefined;
    }
  }

  /**
   * Counts an error that was caught elsewhere, and logs it with the extra fields, subject to the rate limit
   * (LINES_MAX).
   */
  take(kind: ContainedKind, context: string, error: unknown, more: Readonly<Record<string, unknown>> = {}): void {
    this.#counts.set(kind, (this.#counts.get(kind) ?? 0) + 1);
    const nowMs = this.#options.nowMs();
    if (nowMs >= this.#spanEndMs) {
      this.#logged.clear();
      this.#spanEndMs = nowMs + SPAN_MS;
    }
    const text = `${context.slice(0, TEXT_MAX)}: ${textOf(error).slice(0, TEXT_MAX)}`;
    if (this.#logged.has(text) || this.#logged.size >= LINES_MAX) {
      this.#suppressed += 1;
      return;
    }
    this.#logged.add(text);
    const fields = { ...more, kind, untold: this.#suppressed, stack: error instanceof Error ? error.stack : undefined };
    this.#suppressed = 0;
    this.#options.logger?.("error", `unexpected error in ${text}`, fields);
  }
}

/** Converting a thrown value to a string can itself throw. */
function textOf(error: unknown): string {
  try {
    return String(error);
  } catch {
    return "a value that cannot be converted to a string was thrown";
  }
}

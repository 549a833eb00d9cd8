import { StreamsError } from "../../api/errors.ts";
import type { Operator } from "../../core/operator.ts";

/** The event time of one operator, which survives restarts and follows the idle timeout (SW1). */
export class OperatorTime {
  timeMs: number;
  readonly #operator: Operator;
  readonly #storeName: string;
  readonly #onAdvance: ((previousMs: number) => void) | null;
  readonly #limit: (timestampMs: number) => number;

  constructor(operator: Operator, storeName: string, onAdvance: ((previousMs: number) => void) | null) {
    this.timeMs = operator.task.metadata.get(storeName) ?? -1;
    operator.task.metadata.set(storeName, this.timeMs);
    this.#storeName = storeName;
    this.#operator = operator;
    this.#onAdvance = onAdvance;
    this.#limit = operator.holdBackTime(storeName, onAdvance !== null, (timeMs) => this.advance(timeMs));
    operator.onIdle((timeMs) => this.advance(timeMs));
  }

  advance(timestampMs: number): void {
    const timeMs = this.#limit(timestampMs);
    const previousMs = this.timeMs;
    if (timeMs <= previousMs) return;
    this.timeMs = timeMs;
    this.#operator.task.metadata.set(this.#storeName, timeMs);
    this.#onAdvance?.(previousMs);
  }
}

/** Skipping the current record instead would silently lose the results that are due (SW11). */
export function emissionError(operator: Operator, cause: unknown): StreamsError {
  if (cause instanceof StreamsError) return cause;
  return new StreamsError(
    `operator ${operator.name} (task ${operator.taskId}) cannot read a stored result: ${String(cause)}; ` +
      "if its serdes have changed, restore them or reset the application",
    { cause },
  );
}

/**
 * Restarts a task from its committed state, because the last step's outcome is unknown or another worker performed it.
 */
import type { Failure } from "@vitrine/kafka-client";

export class TaskRestart extends Error {
  override readonly name = "TaskRestart";
  /** The delay before the restart, during which the task may turn out to be reassigned. */
  readonly afterMs: number;

  constructor(message: string, afterMs: number) {
    super(message);
    this.afterMs = afterMs;
  }
}

const GONE: ReadonlySet<string> = new Set(["UNKNOWN_TOPIC_OR_PARTITION", "UNKNOWN_TOPIC_ID"]);
const GONE_MS = 1_000;

/** Restarts the task if its topic was deleted, because a recreated topic may have other partitions. */
export function restartIfTopicDeleted({ error, message }: Failure): void {
  if (GONE.has(error)) throw new TaskRestart(message, GONE_MS);
}

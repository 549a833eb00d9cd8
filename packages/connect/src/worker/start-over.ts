/**
 * Restarts a task from its committed state, because the last step's outcome is unknown or another worker performed it.
 */
import type { Failure } from "@vitrine/kafka-client";

export class StartOver extends Error {
  override readonly name = "StartOver";
  /** So long it waits whether it is to end: another worker may have it by now. */
  readonly afterMs: number;

  constructor(message: string, afterMs: number) {
    super(message);
    this.afterMs = afterMs;
  }
}

const GONE: ReadonlySet<string> = new Set(["UNKNOWN_TOPIC_OR_PARTITION", "UNKNOWN_TOPIC_ID"]);
const GONE_MS = 1_000;

/** Records were dealt out for the partitions of a topic that is no more; the next of its name may have others. */
export function checkTopicIsThere({ error, message }: Failure): void {
  if (GONE.has(error)) throw new StartOver(message, GONE_MS);
}

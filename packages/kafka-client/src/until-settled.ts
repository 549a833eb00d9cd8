/**
 * Waits for a transaction's writes to become visible. Its markers reach the partitions a few milliseconds after the
 * coordinator responds.
 */
import type { Engine } from "@vitrine/engine";
import { nextMetadata } from "./metadata-wait.ts";

const PAUSE_MS_MIN = 2;
const PAUSE_MS_MAX = 100;

/** Asks until there is an answer; null: it was not wanted any longer. Once at least. */
export async function untilSettled<Answer>(
  engine: Engine,
  ask: () => Promise<Answer | null>,
  isWanted: () => boolean,
): Promise<Answer | null> {
  for (let pauseMs = PAUSE_MS_MIN; ; pauseMs = Math.min(PAUSE_MS_MAX, 2 * pauseMs)) {
    const answer = await ask();
    if (answer !== null || !isWanted()) return answer;
    await nextMetadata(engine, pauseMs);
  }
}

/** For a wait that is bounded by time alone. */
export function within(waitMs: number): () => boolean {
  const deadline = performance.now() + waitMs;
  return () => performance.now() < deadline;
}

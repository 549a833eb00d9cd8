/** Pages reload together. Their searches take turns, so that they leave processor time for writes (TL19). */
import type { SearchStep, TopicSearch } from "@vitrine/operations";
import { takeTurn } from "../../http/take-turn.ts";

/** A step that takes longer is waiting for a disk or a leader, so the next one starts beside it. */
const EXCLUSIVE_MS = 20;

/** The chain has at most one step for each open request and reader. */
let lastTurn = Promise.resolve();

/** `tookMs` excludes the wait, so that a search's time limit does not depend on the others. */
export async function pacedStep(
  search: TopicSearch,
  signal: AbortSignal,
): Promise<{ step: SearchStep; tookMs: number }> {
  const previous = lastTurn;
  const { promise, resolve: endTurn } = Promise.withResolvers<void>();
  lastTurn = promise;
  await previous.then(takeTurn);
  const timer = setTimeout(endTurn, EXCLUSIVE_MS);
  const startMs = performance.now();
  try {
    return { step: await search.step(signal), tookMs: performance.now() - startMs };
  } finally {
    clearTimeout(timer);
    endTurn();
  }
}

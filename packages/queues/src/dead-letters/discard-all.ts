/** A deleted queue's dead jobs must not become those of the next queue with its name (QD10). */
import { expectedProblem } from "@vitrine/api";
import type { Engine } from "@vitrine/kafka-client/engine";
import { advance } from "./handled.ts";
import { withRedriveLock } from "./lock.ts";
import { existingTopic, pendingRanges, storeProgress } from "./progress.ts";
import { RETRY_MS } from "./read.ts";

/** The dead letters stay in their topic. */
export async function discardAllDeadJobs(engine: Engine, queue: string, deadLetterTopic: string): Promise<void> {
  try {
    const topic = await existingTopic(engine, deadLetterTopic);
    const ranges = topic === null ? [] : await pendingRanges(engine, queue, topic, RETRY_MS);
    if (topic === null || ranges.length === 0) return;
    await withRedriveLock(engine, queue, async () => {
      for (const range of ranges) await storeProgress(engine, queue, topic, { ...range, ...advance(range, range.to) });
    });
  } catch (error) {
    // Deleting a queue has never needed the permission to discard its dead jobs.
    if (expectedProblem(error)?.status !== 403) throw error;
  }
}

/** Finds the topic that a queue reads, for `add` (WK14). */
import { RetryPeriod } from "@vitrine/core/running-time";
import { Backoff } from "../backoff.ts";
import { ProblemError } from "../problem-error.ts";
import type { HttpQueue } from "./http-queue.ts";
import { RESPONSE_MS } from "./queue-calls.ts";
import { isTransient, pause } from "./retry.ts";

/** A queue can be deleted, and created again for another topic. */
const FRESH_MS = 5_000;

/** Concurrent calls share a lookup, so they resume in their order. */
export function topicLookup(http: HttpQueue): () => Promise<string> {
  let latest: Promise<string> | undefined;
  let staleAtMs = 0;
  return () => {
    if (latest !== undefined && performance.now() < staleAtMs) return latest;
    staleAtMs = Infinity;
    latest = withRetries(() => lookUp(http));
    latest.then(
      () => (staleAtMs = performance.now() + FRESH_MS),
      () => (staleAtMs = 0),
    );
    return latest;
  };
}

async function lookUp(http: HttpQueue): Promise<string> {
  try {
    return await http.topic();
  } catch (error) {
    // A producer may have no permission on the queue, and an earlier release lacks the route. It can still write to
    // the topic of the queue's name, but must not create that: the queue would then be one that reads another topic.
    const { status, type } = error instanceof ProblemError ? error.problem : { status: 0, type: "" };
    if ((status === 403 || type === "/problems/unknown-path") && (await http.hasOwnTopic())) return http.queue;
    throw error;
  }
}

async function withRetries(attempt: () => Promise<string>): Promise<string> {
  const backoff = new Backoff(Math.random);
  const period = new RetryPeriod(RESPONSE_MS);
  for (;;)
    try {
      return await attempt();
    } catch (error) {
      if (!isTransient(error) || error.problem.status === 404 || !period.allowsRetry()) throw error;
      await pause(backoff.nextMs(), new AbortController().signal);
    }
}

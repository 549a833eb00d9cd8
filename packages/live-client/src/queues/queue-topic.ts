/** Finds the topic that a queue reads, for `add` (WK14). */
import { isProblem } from "@vitrine/api";
import { RetryPeriod } from "@vitrine/core/running-time";
import { Backoff } from "../backoff.ts";
import { ProblemError } from "../problem-error.ts";
import type { HttpQueue } from "./http-queue.ts";
import { RESPONSE_MS } from "./queue-calls.ts";
import { isTransient, pause } from "./retry.ts";

/** A queue can be deleted, and created again for another topic. */
const FRESH_MS = 5_000;

/** Concurrent calls share a lookup, so they resume in their order. */
export function topicLookup(http: HttpQueue, requested: string | undefined): () => Promise<string> {
  let latest: Promise<string> | undefined;
  let staleAtMs = 0;
  return () => {
    if (latest !== undefined && performance.now() < staleAtMs) return latest;
    staleAtMs = Infinity;
    latest = withRetries(() => lookUp(http, requested));
    latest.then(
      () => (staleAtMs = performance.now() + FRESH_MS),
      () => (staleAtMs = 0),
    );
    return latest;
  };
}

async function lookUp(http: HttpQueue, requested: string | undefined): Promise<string> {
  try {
    return await http.topic(requested);
  } catch (error) {
    // A producer may have no permission on the queue, and a 0.6.0 server lacks the route. It can still write to
    // the topic that it expects, but must not create that: the queue would then be one that reads another topic.
    const topic = requested ?? http.queue;
    const problem = error instanceof ProblemError ? error.problem : null;
    if ((problem?.status === 403 || isProblem(problem, "unknown-path")) && (await http.hasTopic(topic))) return topic;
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

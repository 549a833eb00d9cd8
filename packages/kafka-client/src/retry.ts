/** The two retry loops: one for operations that throw, and one for those that return null until they succeed. */
import { Backoff, type RetryOptions } from "./backoff.ts";
import { KafkaError } from "./failure.ts";

/** Whether the request may succeed later. A retry is safe only if it is idempotent or had no side effects. */
export function isRetriable(error: unknown): boolean {
  return error instanceof KafkaError && error.failure.retriable;
}

/** Repeats an idempotent operation while it throws a retriable error. Rejects with the last error. */
export async function retry<Result>(
  attempt: () => Promise<Result>,
  options: RetryOptions & { readonly isRetriable?: (error: unknown) => boolean },
): Promise<Result> {
  const backoff = new Backoff(options);
  for (;;) {
    try {
      return await attempt();
    } catch (error) {
      if (!(options.isRetriable ?? isRetriable)(error) || !(await backoff.wait())) throw error;
    }
  }
}

/** Repeats `attempt` while it returns null, and calls it at least once. Returns null if it never had a result. */
export async function pollUntil<Result>(
  attempt: () => Promise<Result | null>,
  options: RetryOptions,
): Promise<Result | null> {
  const backoff = new Backoff(options);
  for (;;) {
    const result = await attempt();
    if (result !== null || !(await backoff.wait())) return result;
  }
}

/** Sends admin requests to partition leaders. */
import { errorFromCode, type ErrorName, type NodeId, type TopicPartition } from "@vitrine/core";
import type { Engine } from "@vitrine/kafka-client/engine";
import type { ApiKeyNumber, RequestOf, ResponseOf } from "@vitrine/protocol/types";
import { adminBackoff } from "./admin-call.ts";
import type { Attempts } from "./attempts.ts";
import { fail } from "../failure.ts";
import { unreadable } from "../read/read-failures.ts";

/** -1 if the partition has no leader or does not exist. */
export function leaderOf(engine: Engine, { topic, partition }: TopicPartition): NodeId {
  return engine.topic(topic)?.partitions[partition]?.leader ?? -1;
}

interface LeaderRequest<K extends ApiKeyNumber> {
  readonly apiKey: K;
  readonly body: RequestOf<K>;
  readonly errorOf: (body: ResponseOf<K>) => number;
  /** Errors to retry. A request without a response is always retried. */
  readonly retriable: readonly ErrorName[];
  readonly attempts: Attempts;
  /** Runs before each attempt, and throws to end the retries. */
  readonly beforeAttempt?: (() => void) | undefined;
}

/** Sends an idempotent change to the current leader. Returns the first response without a retriable error. */
export async function leaderCall<K extends ApiKeyNumber>(
  engine: Engine,
  at: TopicPartition,
  { apiKey, body, errorOf, retriable, attempts, beforeAttempt }: LeaderRequest<K>,
): Promise<ResponseOf<K>> {
  const backoff = adminBackoff(engine);
  for (;;) {
    beforeAttempt?.();
    const node = leaderOf(engine, at);
    // Without a request there is no error response that would make the engine refresh.
    if (node === -1) engine.refreshMetadata([at.topic], "retry");
    const result =
      node === -1
        ? ({ ok: false, reason: "not-sent" } as const)
        : await engine.call(apiKey, body, { to: { node }, timeoutMs: Math.max(100, backoff.remainingMs) });
    const error = result.ok ? errorFromCode(errorOf(result.body)).name : result.reason;
    attempts.record(error);
    if (result.ok && !retriable.some((name) => name === error)) return result.body;
    if (!(await backoff.wait())) fail(attempts.failure(unreadable(engine, at.topic, at.partition, error)));
  }
}

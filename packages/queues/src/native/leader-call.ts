/** Sends queue requests to partition leaders, and classifies their errors. */
import { errorFromCode, type ErrorName, type NodeId, type Uuid } from "@vitrine/core";
import type { CallFailure, CallResult, Engine } from "@vitrine/kafka-client/engine";
import { Admin, type Failure, failureOf } from "@vitrine/kafka-client";
import type { ApiKeyNumber, RequestOf, ResponseOf } from "@vitrine/protocol/types";
import type { QueueTarget } from "../backend.ts";

export interface SourcePartition {
  readonly topic: string;
  readonly topicId: Uuid;
  readonly partition: number;
  /** -1: none. */
  readonly leader: NodeId;
}

export interface LeaderError {
  readonly error: ErrorName | CallFailure;
  readonly message: string | null;
}

/** The partitions of the target's topics that still exist, in order. */
export function partitionsOf(engine: Engine, { topics }: QueueTarget): SourcePartition[] {
  return topics.flatMap(({ name: topic, id: topicId }) =>
    (engine.topicById(topicId)?.partitions ?? []).map(({ partition, leader }) => ({
      topic,
      topicId,
      partition,
      leader,
    })),
  );
}

export function keyOf(topicId: Uuid, partition: number): string {
  return `${topicId}/${partition}`;
}

/**
 * Each request has a connection to itself: it may wait for the group coordinator, and responses on a shared connection
 * arrive in order. The timer is needed because a request to this process's own broker has no timeout.
 */
export async function callLeader<K extends ApiKeyNumber>(
  engine: Engine,
  apiKey: K,
  body: RequestOf<K>,
  { node, timeoutMs, signal }: { readonly node: NodeId; readonly timeoutMs: number; readonly signal?: AbortSignal },
): Promise<CallResult<ResponseOf<K>>> {
  if (node === -1) return { ok: false, reason: "not-sent" };
  const ended = new AbortController();
  const end = () => ended.abort();
  const timer = setTimeout(end, timeoutMs).unref();
  signal?.addEventListener("abort", end);
  try {
    return await engine.call(apiKey, body, { to: { node }, timeoutMs, longPoll: true, signal: ended.signal });
  } finally {
    clearTimeout(timer);
    signal?.removeEventListener("abort", end);
  }
}

export function errorIn(row: { readonly errorCode: number; readonly errorMessage: string | null }): LeaderError | null {
  return row.errorCode === 0 ? null : { error: errorFromCode(row.errorCode).name, message: row.errorMessage };
}

const PERMANENT = ["GROUP_AUTHORIZATION_FAILED", "TOPIC_AUTHORIZATION_FAILED", "UNSUPPORTED_VERSION"] as const;

/** Null if a retry may succeed. */
export function permanentFailure(queue: string, { error, message }: LeaderError): Failure | null {
  const name = error === "unserved" ? "UNSUPPORTED_VERSION" : PERMANENT.find((known) => known === error);
  if (name === undefined) return null;
  const fallback = {
    GROUP_AUTHORIZATION_FAILED: "the caller has no READ permission on its group",
    TOPIC_AUTHORIZATION_FAILED: "the caller has no READ permission on its topic",
    UNSUPPORTED_VERSION: "the brokers do not support share groups; upgrade them and the feature share.version",
  }[name];
  const reason = name === "UNSUPPORTED_VERSION" ? (message ?? fallback) : fallback;
  return failureOf(name, `queue ${queue} cannot be used: ${reason}`, { group: queue });
}

export function unavailable(queue: string, { topic, partition, leader }: SourcePartition, cause: LeaderError): Failure {
  const reason =
    leader === -1
      ? "it has no leader"
      : `its leader, broker ${leader}, did not serve the request (${cause.message ?? cause.error})`;
  const details = { group: queue, topic, partition, leader };
  return failureOf(
    "LEADER_NOT_AVAILABLE",
    `${topic}-${partition} of queue ${queue} is unavailable: ${reason}`,
    details,
  );
}

/** Failover errors, which do not indicate a deleted queue. */
const FAILOVER: ReadonlySet<ErrorName | CallFailure> = new Set<ErrorName | CallFailure>([
  "refused",
  "disconnected",
  "timeout",
  "not-sent",
  "NOT_LEADER_OR_FOLLOWER",
  "LEADER_NOT_AVAILABLE",
  "REQUEST_TIMED_OUT",
  "COORDINATOR_NOT_AVAILABLE",
  "COORDINATOR_LOAD_IN_PROGRESS",
  "NOT_COORDINATOR",
]);

/**
 * A leader reports a deleted queue like a new partition that has no state yet, so only the coordinator can distinguish
 * them. Returns the queue's current topics; null if the errors do not suggest a deletion or the coordinator did not
 * respond.
 */
export async function currentTopics(
  engine: Engine,
  queue: string,
  errors: readonly LeaderError[],
): Promise<ReadonlySet<Uuid> | null> {
  if (errors.every((cause) => FAILOVER.has(cause.error) || permanentFailure(queue, cause) !== null)) return null;
  const offsets = await new Admin(engine).shareOffsets(queue, { skipLag: true }).catch(() => null);
  return offsets && new Set(offsets.map(({ topicId }) => topicId));
}

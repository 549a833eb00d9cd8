/** Sends requests to the coordinator of a group or a transactional id. Errors become `Failure` values. */
import { errorFromCode, errorInfo, type ErrorName, type NodeId } from "@vitrine/core";
import type { CallFailure, Engine } from "@vitrine/kafka-client/engine";
import {
  ApiKey,
  newFindCoordinatorRequest,
  type ApiKeyNumber,
  type RequestOf,
  type ResponseOf,
} from "@vitrine/protocol/types";
import { ADMIN_MS } from "./admin-call.ts";
import { Attempts } from "./attempts.ts";
import { cacheCoordinator, cachedCoordinator } from "./coordinator-cache.ts";
import { fail, type Failure, type FailureDetails, type FailureContext, failureOf, unserved } from "../failure.ts";
import { Backoff } from "../backoff.ts";

const REQUEST_MS = 5_000;
const BACKOFF_MS = 5;

/** The coordinator is moving or loading, its log lacks replicas, or the previous transaction is still ending. */
const RETRIABLE: ReadonlySet<ErrorName> = new Set<ErrorName>([
  "COORDINATOR_LOAD_IN_PROGRESS",
  "COORDINATOR_NOT_AVAILABLE",
  "NOT_COORDINATOR",
  "LEADER_NOT_AVAILABLE",
  "NOT_LEADER_OR_FOLLOWER",
  "REQUEST_TIMED_OUT",
  "NETWORK_EXCEPTION",
  "CONCURRENT_TRANSACTIONS",
]);

/** The retriable errors after which the broker is still the coordinator. */
const BUSY: ReadonlySet<ErrorName | CallFailure> = new Set(["COORDINATOR_LOAD_IN_PROGRESS", "CONCURRENT_TRANSACTIONS"]);

/** Requests with visible side effects. Those that only prepare a transaction have none. */
const CHANGES: ReadonlySet<number> = new Set([
  ApiKey.OffsetCommit,
  ApiKey.OffsetDelete,
  ApiKey.DeleteGroups,
  ApiKey.EndTxn,
]);

export function isRetriableCoordinatorError(error: ErrorName): boolean {
  return RETRIABLE.has(error);
}

export interface CoordinatorResponse<Body> {
  readonly body: Body;
  readonly coordinator: NodeId;
}

/** A group or a transactional id. */
interface Subject {
  /** The key type in FindCoordinator. */
  readonly keyType: number;
  readonly key: string;
  /** For messages: `group billing`. */
  readonly label: string;
  /** Details for failures. */
  readonly context: FailureContext;
  failureOf(error: ErrorName): Failure;
}

interface CoordinatorRequest<K extends ApiKeyNumber> {
  readonly apiKey: K;
  readonly body: RequestOf<K>;
  readonly errorOf: (body: ResponseOf<K>) => number;
  /** Default: the newest API version. */
  readonly version?: number;
  /** Looks up the coordinator even if it is cached. */
  readonly bypassesCache?: boolean;
  /**
   * If absent, a change fails if its response reports an error after an attempt with an unknown outcome. If present,
   * the caller receives that response, and reports failures through `attempts.failure`.
   */
  readonly attempts?: Attempts;
}

/**
 * Sends an idempotent request to a group's coordinator, and retries for up to ten seconds while there is no response or
 * `errorOf` returns a retriable error code.
 */
export function coordinatorCall<K extends ApiKeyNumber>(
  engine: Engine,
  groupId: string,
  request: CoordinatorRequest<K>,
): Promise<CoordinatorResponse<ResponseOf<K>>> {
  const subject = {
    keyType: 0,
    key: groupId,
    label: `group ${groupId}`,
    context: { group: groupId },
    failureOf: (error: ErrorName) => groupFailure(error, groupId),
  };
  return call(engine, subject, request);
}

/** The same for the coordinator of a transactional id. */
export function transactionCall<K extends ApiKeyNumber>(
  engine: Engine,
  transactionalId: string,
  request: CoordinatorRequest<K>,
): Promise<CoordinatorResponse<ResponseOf<K>>> {
  const subject = {
    keyType: 1,
    key: transactionalId,
    label: `transaction ${transactionalId}`,
    context: { transactionalId },
    failureOf: (error: ErrorName) => failureOf(error, `transaction ${transactionalId}: ${errorInfo(error).message}`),
  };
  return call(engine, subject, request);
}

async function call<K extends ApiKeyNumber>(
  engine: Engine,
  subject: Subject,
  request: CoordinatorRequest<K>,
): Promise<CoordinatorResponse<ResponseOf<K>>> {
  const backoff = new Backoff({ timeoutMs: ADMIN_MS, backoffMs: BACKOFF_MS, wakeOn: engine });
  const attempts = request.attempts ?? new Attempts();
  const isChange = request.attempts !== undefined || CHANGES.has(request.apiKey);
  const cacheKey = `${subject.keyType}:${subject.key}`;
  for (;;) {
    const cached = request.bypassesCache === true ? null : cachedCoordinator(engine, cacheKey);
    const found: Lookup =
      cached === null ? await findCoordinator(engine, subject, backoff) : { error: "NONE", coordinator: cached };
    if (found.isFinal) fail(attempts.failure(subject.failureOf(found.error)));
    let failure: ErrorName | CallFailure = found.error;
    if (found.error === "NONE") {
      const leftMs = Math.max(100, Math.min(REQUEST_MS, backoff.remainingMs));
      const to = { node: found.coordinator };
      const options = { to, timeoutMs: leftMs, ...(request.version !== undefined && { version: request.version }) };
      const result = await engine.call(request.apiKey, request.body, options);
      if (!result.ok && result.reason === "unserved") fail(attempts.failure(unserved(request.apiKey)));
      failure = result.ok ? errorFromCode(request.errorOf(result.body)).name : result.reason;
      cacheCoordinator(engine, cacheKey, failure === "NONE" || BUSY.has(failure) ? found.coordinator : null);
      if (result.ok && !isRetriableCoordinatorError(failure as ErrorName)) {
        if (request.attempts === undefined) attempts.checkResponse(result.body, subject.label);
        return { body: result.body, coordinator: found.coordinator };
      }
      if (isChange) attempts.record(failure);
    }
    if (!(await backoff.wait())) fail(attempts.failure(noCoordinator(subject, found.coordinator, failure)));
  }
}

type Lookup =
  | { readonly isFinal?: false; readonly error: ErrorName | CallFailure; readonly coordinator: NodeId }
  /** An error that is not retriable. */
  | { readonly isFinal: true; readonly error: ErrorName };

/** Queries the unfenced brokers in turn, until one responds. */
async function findCoordinator(engine: Engine, subject: Subject, backoff: Backoff): Promise<Lookup> {
  const body = newFindCoordinatorRequest({ keyType: subject.keyType, coordinatorKeys: [subject.key] });
  let failure: ErrorName | CallFailure = "COORDINATOR_NOT_AVAILABLE";
  for (const broker of engine.brokers()) {
    if (broker.fenced) continue;
    const timeoutMs = Math.max(100, Math.min(2_000, backoff.remainingMs));
    const result = await engine.call(ApiKey.FindCoordinator, body, {
      to: { node: broker.id },
      timeoutMs,
    });
    if (!result.ok) {
      failure = result.reason;
      continue;
    }
    const found = result.body.coordinators[0] ?? result.body;
    const error = errorFromCode(found.errorCode).name;
    if (error !== "NONE" && !isRetriableCoordinatorError(error)) return { isFinal: true, error };
    return { error, coordinator: error === "NONE" ? found.nodeId : -1 };
  }
  return { error: failure, coordinator: -1 };
}

function noCoordinator({ label, context }: Subject, coordinator: NodeId, failure: ErrorName | CallFailure) {
  const message =
    coordinator < 0
      ? `cannot find the coordinator of ${label} (${failure})`
      : `broker ${coordinator}, the coordinator of ${label}, did not serve the request (${failure})`;
  return failureOf("COORDINATOR_NOT_AVAILABLE", message, {
    ...context,
    coordinator,
  });
}

/** The failure for a coordinator's error about a group. */
export function groupFailure(error: ErrorName, groupId: string, message?: string, details?: FailureDetails): Failure {
  return failureOf(error, message ?? `group ${groupId}: ${errorInfo(error).message}`, {
    ...details,
    group: groupId,
    // Kafka does not mark it retriable, but the same request succeeds after the rebalance.
    ...(error === "REBALANCE_IN_PROGRESS" ? { retriable: true } : {}),
  });
}

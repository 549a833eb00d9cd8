/**
 * Problem documents (RFC 9457) with Kafka error codes: the error format of HTTP, SSE and WebSocket. This module
 * determines titles, statuses and `side_effects`. The `detail` text states what failed, the value, and the fix.
 */
import { errorInfo, type ErrorName, type SideEffects, sideEffectsOf, upperFirst } from "@vitrine/core";
import { CLIENT_PROBLEM_TYPES, type ClientProblemSlug, PROBLEM_TYPES, type ProblemSlug } from "./problem-types.ts";

/** A validation error in a request body or query string. */
export interface FieldError {
  /** JSON Pointer into the body, or `?name` for a query parameter. */
  readonly pointer: string;
  readonly detail: string;
  readonly hint?: string;
}

export interface Problem {
  readonly type: string;
  readonly title: string;
  readonly status: number;
  readonly detail: string;
  /** `/v1/requests/<id>`, with the request's id in the server log. */
  readonly instance?: string;
  readonly kafka_code?: number;
  readonly kafka_error?: ErrorName;
  /** The same request may succeed later. */
  readonly retriable: boolean;
  readonly side_effects: SideEffects;
  readonly hint?: string;
  readonly errors?: readonly FieldError[];
  /** In the 412 of a conditional write: the key's version, or null if it has no value. */
  readonly current_version?: string | null;
  /** Extension members, such as partition, leader, isr and log_start. */
  readonly [extra: string]: unknown;
}

export type ProblemExtra = Readonly<Record<string, unknown>>;

/** Overrides of the HTTP statuses in core's error table. */
const STATUS: Partial<Record<ErrorName, number>> = {
  NETWORK_EXCEPTION: 503,
  BROKER_NOT_AVAILABLE: 503,
  REPLICA_NOT_AVAILABLE: 503,
  OFFSET_NOT_AVAILABLE: 503,
  FENCED_LEADER_EPOCH: 503,
  UNKNOWN_LEADER_EPOCH: 503,
  INVALID_REQUIRED_ACKS: 422,
  INVALID_REQUEST: 422,
  INVALID_TIMESTAMP: 422,
  CORRUPT_MESSAGE: 422,
  BROKER_ID_NOT_REGISTERED: 404,
  UNSUPPORTED_VERSION: 501,
};

const TITLES: Partial<Record<ErrorName, string>> = {
  NOT_ENOUGH_REPLICAS: "Not enough in-sync replicas",
  NOT_ENOUGH_REPLICAS_AFTER_APPEND: "Not enough in-sync replicas after the append",
  UNKNOWN_TOPIC_OR_PARTITION: "Unknown topic or partition",
  INVALID_TOPIC_EXCEPTION: "Invalid topic",
  NETWORK_EXCEPTION: "Response lost",
  REQUEST_TIMED_OUT: "Timed out",
};

/** Slug of a Kafka error in `type`: NOT_ENOUGH_REPLICAS is /problems/not-enough-replicas. */
export function problemSlug(error: ErrorName): string {
  return error.toLowerCase().replaceAll("_", "-");
}

/** NOT_CONTROLLER is "Not controller". */
function titleOf(error: ErrorName): string {
  return upperFirst(error.toLowerCase().replaceAll("_", " "));
}

/** A problem with a Kafka error code. `extra` may override `status`, `retriable`, `side_effects` and `title`. */
export function kafkaProblem(error: ErrorName, detail: string, extra: ProblemExtra = {}): Problem {
  const info = errorInfo(error);
  return {
    type: `/problems/${problemSlug(error)}`,
    title: TITLES[error] ?? titleOf(error),
    status: STATUS[error] ?? info.httpStatus,
    detail,
    kafka_code: info.code,
    kafka_error: error,
    retriable: info.retriable,
    side_effects: sideEffectsOf(error),
    ...extra,
  };
}

/** What is particular to one case. `status`, `title` and `retriable` override the row of the slug. */
export interface ProblemOptions {
  readonly hint?: string | undefined;
  readonly errors?: readonly FieldError[];
  readonly extra?: ProblemExtra;
  /** The default is "none". */
  readonly sideEffects?: SideEffects;
  readonly status?: number;
  readonly title?: string;
  readonly retriable?: boolean;
}

/** A problem without a Kafka error code. */
export function httpProblem(slug: ProblemSlug, detail: string, options?: ProblemOptions): Problem {
  const [status, title, , retriable = false] = PROBLEM_TYPES[slug];
  return problemOfType(slug, detail, { status, title, retriable, ...options });
}

/** A problem that a client detects itself. Its status is 0 if it stands for no response. */
export function clientProblem(slug: ClientProblemSlug, detail: string, options?: ProblemOptions): Problem {
  const [status, title, retriable = false] = CLIENT_PROBLEM_TYPES[slug];
  return problemOfType(slug, detail, { status, title, retriable, ...options });
}

function problemOfType(
  slug: string,
  detail: string,
  options: ProblemOptions & Pick<Problem, "status" | "title" | "retriable">,
): Problem {
  return {
    type: `/problems/${slug}`,
    title: options.title,
    status: options.status,
    detail,
    retriable: options.retriable,
    side_effects: options.sideEffects ?? "none",
    ...(options.hint === undefined ? {} : { hint: options.hint }),
    ...(options.errors === undefined ? {} : { errors: options.errors }),
    ...options.extra,
  };
}

/** Whether the problem has one of the slugs. */
export function isProblem(
  problem: Pick<Problem, "type"> | null | undefined,
  ...slugs: readonly (ProblemSlug | ClientProblemSlug)[]
): boolean {
  return slugs.some((slug) => problem?.type === `/problems/${slug}`);
}

export interface OffsetBounds {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
  /** First offset that can still be read. */
  readonly logStart: number;
  /** First offset that cannot be read yet. */
  readonly end: number;
  /** With read_committed, an open transaction can hold `end` below this. */
  readonly highWatermark?: number;
}

/** OFFSET_OUT_OF_RANGE, with status 410 before the start of the log and 416 after its end. */
export function offsetOutOfRange(bounds: OffsetBounds): Problem {
  const { topic, partition, offset, logStart, end, highWatermark = end } = bounds;
  const below = offset < logStart;
  const subject = `offset ${offset} of ${topic}-${partition}`;
  if (!below && offset < highWatermark)
    return kafkaProblem(
      "OFFSET_OUT_OF_RANGE",
      `${subject} is blocked by an open transaction: the last stable offset is ${end}`,
      {
        status: 416,
        hint: "read with isolation=uncommitted, or wait for the transaction to end; GET /transactions?open=1 lists it",
        partition,
        log_start: logStart,
        end,
      },
    );
  const detail = below
    ? `${subject} is no longer available: the log starts at ${logStart}`
    : `${subject} does not exist yet: the log ends at ${end}`;
  return kafkaProblem("OFFSET_OUT_OF_RANGE", detail, {
    status: below ? 410 : 416,
    hint: below
      ? `read from offset=${logStart}, or offset=earliest`
      : `read from offset=${end} with wait=30s to wait for it, or add clamp=1`,
    partition,
    log_start: logStart,
    end,
  });
}

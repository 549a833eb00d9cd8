/**
 * Sends admin requests, which change or describe metadata, to the controller or a broker. Errors become `Failure`
 * values.
 */
import { errorFromCode } from "@vitrine/core";
import { runningDeadline, runningMs } from "@vitrine/core/running-time";
import type { ErrorName } from "@vitrine/core";
import type { CallFailure, Engine, Target } from "@vitrine/kafka-client/engine";
import { apiName } from "@vitrine/protocol";
import type { ApiKeyNumber, RequestOf, ResponseOf } from "@vitrine/protocol/types";
import { Attempts } from "./attempts.ts";
import { fail, type Failure, type FailureDetails, failureOf, unserved } from "../failure.ts";
import { untilMetadata } from "../metadata/metadata-wait.ts";
import { informativeMessage } from "../metadata/authorization.ts";
import { Backoff } from "../backoff.ts";

/** How long an admin request may take, retries included. */
export const ADMIN_MS = 10_000;
/** How long this process's own metadata may take to show what the controller confirmed. */
const METADATA_MS = 5_000;

export interface ChangeOptions {
  /** Checks the change without applying it. */
  readonly validateOnly?: boolean;
  /** Starts the error message if the broker supplies none. */
  readonly errorPrefix?: string;
}

export function adminBackoff(engine: Engine): Backoff {
  return new Backoff({ timeoutMs: ADMIN_MS, backoffMs: 100, wakeOn: engine });
}

/**
 * Sends a request to the active controller, and retries while it was not sent or `resultOf` has a retriable error.
 * Fails if the response reports an error after an attempt with an unknown outcome. A caller that passes its own
 * `attempts` receives that response instead, and reports failures through them.
 */
export async function controllerCall<K extends ApiKeyNumber>(
  engine: Engine,
  apiKey: K,
  body: RequestOf<K>,
  resultOf: (body: ResponseOf<K>) => { readonly errorCode: number } | undefined,
  attempts?: Attempts,
): Promise<ResponseOf<K>> {
  const backoff = adminBackoff(engine);
  const sent = attempts ?? new Attempts();
  for (;;) {
    const result = await engine.call(apiKey, body, { to: "controller", timeoutMs: Math.max(100, backoff.remainingMs) });
    if (!result.ok && result.reason === "unserved") fail(sent.failure(unserved(apiKey)));
    const error = result.ok ? errorFromCode(resultOf(result.body)?.errorCode ?? 0).name : result.reason;
    if (result.ok && !isRetriableControllerError(error)) {
      if (attempts === undefined) sent.checkResponse(result.body, `${apiName(apiKey)} failed`);
      return result.body;
    }
    if (isChange(apiKey, body)) sent.record(error);
    const isLost = !result.ok && !isUnsent(result.reason);
    if (isLost || !(await backoff.wait())) fail(sent.failure(noController(engine, isLost)));
  }
}

function isChange(apiKey: number, body: object): boolean {
  return !/^(List|Describe)/.test(apiName(apiKey)) && !("validateOnly" in body && body.validateOnly === true);
}

function isUnsent(reason: CallFailure): boolean {
  return reason === "refused" || reason === "not-sent" || reason === "no-controller";
}

function noController(engine: Engine, isResponseLost: boolean): Failure {
  const cause =
    engine.outage()?.reason ??
    (!engine.hasQuorum()
      ? "the controller quorum is lost; metadata cannot be changed until a majority of the controllers is available"
      : engine.controllerId() === -1
        ? "no active controller has responded; check that a majority of the controllers is available"
        : `the active controller ${engine.controllerId()} is not responding`);
  return failureOf(isResponseLost ? "REQUEST_TIMED_OUT" : "NOT_CONTROLLER", cause, {
    controller: engine.controllerId(),
    quorum: engine.hasQuorum(),
    sideEffects: "none",
  });
}

export function isRetriableControllerError(error: ErrorName | CallFailure): boolean {
  return error === "NOT_CONTROLLER" || error === "REQUEST_TIMED_OUT" || error === "LEADER_NOT_AVAILABLE";
}

/** Fails unless the code is NONE. */
export function check(code: number, message: string | null, errorPrefix: string, details: FailureDetails = {}): void {
  if (code === 0) return;
  const { name, message: standard } = errorFromCode(code);
  fail(
    failureOf(name, informativeMessage(name, message) ?? `${errorPrefix}: ${standard}`, {
      ...details,
      ...(name === "UNKNOWN_TOPIC_OR_PARTITION" ? { retriable: false } : {}),
    }),
  );
}

/** Waits until this process sees what the controller confirmed, so that the caller reads its own write. */
export function awaitMetadata(
  engine: Engine,
  isVisible: () => boolean,
  topics: readonly string[] | null,
): Promise<boolean> {
  return untilMetadata(engine, isVisible, performance.now() + METADATA_MS, topics);
}

/** The preferred target of a request that any broker can serve: this process, the controller, or an unfenced broker. */
export function anyBroker(engine: Engine): { node: number } | "self" | null {
  if (engine.selfId !== null) return "self";
  const alive = engine.brokers().filter((broker) => !broker.fenced);
  const choice = alive.find((broker) => broker.id === engine.controllerId()) ?? alive[0] ?? engine.brokers()[0];
  return choice === undefined ? null : { node: choice.id };
}

function unreachable(engine: Engine, node: number) {
  const ids = engine.brokers().map(({ id }) => id);
  const message = `broker ${node} is down or unreachable; retry when it is online`;
  if (ids.length === 0 || ids.includes(node)) return failureOf("BROKER_NOT_AVAILABLE", message, { retriable: true });
  // Apache Kafka's metadata omits brokers that are down.
  const known = `known brokers: ${ids.join(", ")}`;
  return failureOf("BROKER_ID_NOT_REGISTERED", `broker ${node} is down or does not exist; ${known}`);
}

/** Sends a request to `to` and then, unless `isOnlyTarget`, to each unfenced broker until one responds. */
export async function brokerCall<K extends ApiKeyNumber>(
  engine: Engine,
  apiKey: K,
  body: RequestOf<K>,
  to: Target | null,
  { isOnlyTarget = false } = {},
): Promise<ResponseOf<K>> {
  const deadline = runningDeadline(ADMIN_MS);
  const tried = new Set<number>();
  const untried = () => engine.brokers().find((broker) => !broker.fenced && !tried.has(broker.id));
  for (let target = to; runningMs() < deadline;) {
    if (target !== null) {
      if (typeof target === "object") tried.add(target.node);
      // The short timeout only serves to try another broker, so the last one gets all the remaining time.
      const remainingMs = untried() === undefined ? Math.ceil(deadline - runningMs()) : 0;
      const result = await engine.call(apiKey, body, { to: target, timeoutMs: Math.max(3_000, remainingMs) });
      if (result.ok) return result.body;
      if (result.reason === "unserved") fail(unserved(apiKey));
      if (isOnlyTarget && typeof target === "object") fail(unreachable(engine, target.node));
    }
    const next = untried();
    if (next === undefined) break;
    target = { node: next.id };
  }
  return fail(
    failureOf("BROKER_NOT_AVAILABLE", engine.outage()?.reason ?? "no broker is responding", { retriable: true }),
  );
}

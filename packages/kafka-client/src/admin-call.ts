/**
 * Sends admin requests, which change or describe metadata, to the controller or a broker. Errors become `Failure`
 * values.
 */
import { errorFromCode } from "@vitrine/core";
import type { ErrorName } from "@vitrine/core";
import type { CallFailure, Engine, Target } from "@vitrine/engine";
import { apiName } from "@vitrine/protocol";
import type { ApiKeyNumber, RequestOf, ResponseOf } from "@vitrine/protocol/types";
import { Attempts } from "./attempts.ts";
import { fail, type Failure, type FailureDetails, failureOf, unserved } from "./failure.ts";
import { nextMetadata, untilMetadata } from "./metadata-wait.ts";
import { informativeMessage } from "./rights.ts";

/** How long an admin request may take, retries included. */
export const ADMIN_MS = 10_000;
/** How long this process's own metadata may take to show what the controller confirmed. */
const ECHO_MS = 5_000;

/**
 * Sends a request to the active controller, and retries while it was not sent or `retry` names an error. Fails with a
 * KafkaError, also if the response reports an error after an attempt with an unknown outcome. A caller that passes its
 * own `attempts` receives that response instead, and reports failures through them.
 */
export async function controllerCall<K extends ApiKeyNumber>(
  engine: Engine,
  apiKey: K,
  body: RequestOf<K>,
  retry: (body: ResponseOf<K>) => ErrorName | null,
  attempts?: Attempts,
): Promise<ResponseOf<K>> {
  const deadline = performance.now() + ADMIN_MS;
  const sent = attempts ?? new Attempts();
  for (;;) {
    const leftMs = Math.max(100, deadline - performance.now());
    const result = await engine.call(apiKey, body, { to: "controller", timeoutMs: leftMs });
    if (!result.ok && result.reason === "unserved") fail(sent.failure(unserved(apiKey)));
    const again = result.ok ? retry(result.body) : isHarmless(result.reason) ? "LEADER_NOT_AVAILABLE" : null;
    if (result.ok && again === null) {
      if (attempts === undefined) sent.checkResponse(result.body, `${apiName(apiKey)} failed`);
      return result.body;
    }
    if (isChange(apiKey, body)) sent.record(result.ok ? again! : result.reason);
    if (again === null || performance.now() >= deadline)
      fail(sent.failure(noController(engine, result.ok ? null : result.reason)));
    await nextMetadata(engine, Math.min(100, deadline - performance.now()));
  }
}

function isChange(apiKey: number, body: object): boolean {
  return !/^(List|Describe)/.test(apiName(apiKey)) && !("validateOnly" in body && body.validateOnly === true);
}

function isHarmless(reason: CallFailure): boolean {
  return reason === "refused" || reason === "not-sent" || reason === "no-controller";
}

function noController(engine: Engine, reason: CallFailure | null): Failure {
  const lost = !engine.hasQuorum();
  const why =
    engine.outage?.()?.reason ??
    (lost
      ? "the controller quorum is lost; metadata cannot be changed until a majority of the controllers is available"
      : engine.controllerId() === -1
        ? "no controller is active yet"
        : `the active controller ${engine.controllerId()} is not responding`);
  const harmless = reason === null || isHarmless(reason);
  return failureOf(harmless ? "NOT_CONTROLLER" : "REQUEST_TIMED_OUT", why, {
    controller: engine.controllerId(),
    quorum: engine.hasQuorum(),
    sideEffects: "none",
  });
}

/** Errors of the controller that pass by themselves. */
export function passing(code: number): ErrorName | null {
  const { name } = errorFromCode(code);
  return name === "NOT_CONTROLLER" || name === "REQUEST_TIMED_OUT" || name === "LEADER_NOT_AVAILABLE" ? name : null;
}

/** Fails unless the code is NONE. */
export function check(code: number, message: string | null, about: string, details: FailureDetails = {}): void {
  if (code === 0) return;
  const { name, message: sentence } = errorFromCode(code);
  fail(
    failureOf(name, informativeMessage(name, message) ?? `${about}: ${sentence}`, {
      ...details,
      ...(name === "UNKNOWN_TOPIC_OR_PARTITION" ? { retriable: false } : {}),
    }),
  );
}

/** Waits until this process sees what the controller confirmed, so that the caller reads its own write. */
export function echo(engine: Engine, seen: () => boolean): Promise<boolean> {
  return untilMetadata(engine, seen, performance.now() + ECHO_MS);
}

/** The first living broker that answers, for requests that any broker can serve. */
export async function brokerCall<K extends ApiKeyNumber>(
  engine: Engine,
  apiKey: K,
  body: RequestOf<K>,
  to: Target | null,
): Promise<ResponseOf<K>> {
  const deadline = performance.now() + ADMIN_MS;
  const tried = new Set<number>();
  for (let target = to; performance.now() < deadline;) {
    if (target !== null) {
      const result = await engine.call(apiKey, body, { to: target, timeoutMs: 3_000 });
      if (result.ok) return result.body;
      if (result.reason === "unserved") fail(unserved(apiKey));
      if (typeof target === "object") tried.add(target.node);
    }
    const next = engine.brokers().find((broker) => !broker.fenced && !tried.has(broker.id));
    if (next === undefined) break;
    target = { node: next.id };
  }
  return fail(
    failureOf("BROKER_NOT_AVAILABLE", engine.outage?.()?.reason ?? "no broker is responding", { retriable: true }),
  );
}

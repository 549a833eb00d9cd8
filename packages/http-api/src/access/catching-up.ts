/**
 * A process that has not caught up with the cluster metadata waits or returns a retriable error: it never reports that
 * something does not exist.
 */
import { kafkaProblem, throwProblem, type ViewSpec } from "@vitrine/api";
import type { Engine } from "@vitrine/kafka-client/engine";
import { untilMetadata } from "@vitrine/kafka-client";
import type { FastifyReply, FastifyRequest, HookHandlerDoneFunction } from "fastify";
import { sendProblem } from "../errors/error-reply.ts";

/** Covers a normal start; without a controller quorum the process cannot catch up at all. */
const WAIT_MS = 2_000;

/** Views that show processes and the quorum. An operator needs them to bring a quorum back. */
const PROCESS_VIEWS: ReadonlySet<ViewSpec["kind"]> = new Set([
  "clusters",
  "cluster",
  "metrics",
  "events",
  "problems",
  "quorum",
  "clients",
  "client-errors",
  "client-metrics",
  "node",
]);

export function isCatchingUp(engine: Engine): boolean {
  return !engine.hasCaughtUp();
}

export function needsMetadata(view: ViewSpec | null): boolean {
  return view !== null && !PROCESS_VIEWS.has(view.kind);
}

/** An `onRequest` hook for routes that respond from metadata. `applies` exempts single requests. */
export function afterCatchingUp(applies: (request: FastifyRequest) => boolean = () => true) {
  return (request: FastifyRequest, reply: FastifyReply, next: HookHandlerDoneFunction): void => {
    const { engine } = request;
    if (!isCatchingUp(engine) || !applies(request)) return next();
    void untilMetadata(engine, () => !isCatchingUp(engine), performance.now() + WAIT_MS).then((hasCaughtUp) =>
      hasCaughtUp ? next() : void sendProblem(reply, startingProblem(engine)),
    );
  };
}

/** The same wait for a request that arrives in a WebSocket frame. */
export async function requireCaughtUp(engine: Engine): Promise<void> {
  const hasCaughtUp = () => !isCatchingUp(engine);
  if (!hasCaughtUp() && !(await untilMetadata(engine, hasCaughtUp, performance.now() + WAIT_MS)))
    throwProblem(startingProblem(engine));
}

function startingProblem(engine: Engine) {
  const server = engine.selfId === null ? "the gateway" : `broker ${engine.selfId}`;
  const quorum = engine.hasQuorum();
  return kafkaProblem("BROKER_NOT_AVAILABLE", `${server} is starting and has not caught up with the cluster metadata`, {
    retriable: true,
    quorum,
    hint: quorum ? "retry in a moment" : "a majority of the controllers is required; start them and retry",
  });
}

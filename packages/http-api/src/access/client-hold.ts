/** While the cluster starts or is reset, requests wait for its declared state, so that they cannot preempt it. */
import { INIT_HEADER, kafkaProblem, type Problem, throwProblem } from "@vitrine/api";
import type { FastifyReply, FastifyRequest, HookHandlerDoneFunction } from "fastify";
import { sendProblem } from "../errors/error-reply.ts";

export interface ClientHold {
  /** Completes "waiting for"; null if nothing is held. */
  readonly waitingFor: string | null;
  /** Whether a request must wait. `topic` is null if it names none. */
  blocks(topic: string | null, isWrite: boolean): boolean;
  /** Resolves with true once `isBlocked` returns false, or with false after a limited time. */
  wait(isBlocked: () => boolean, withinMs?: number): Promise<boolean>;
}

declare module "fastify" {
  interface FastifyContextConfig {
    /** The route describes the cluster itself, which an operator needs to see during a slow start. */
    readonly describesCluster?: true;
  }
}

/** An `onRequest` hook. */
export function afterHold(hold: ClientHold) {
  return (request: FastifyRequest, reply: FastifyReply, next: HookHandlerDoneFunction): void => {
    if (hold.waitingFor === null || INIT_HEADER in request.headers) return next();
    const isWrite = request.method !== "GET" && request.method !== "HEAD";
    const { topic = null } = request.params as { topic?: string };
    const isBlocked = () => hold.blocks(topic, isWrite);
    if (!isBlocked() || request.routeOptions.config.describesCluster) return next();
    void hold.wait(isBlocked).then((isReleased) => (isReleased ? next() : void sendProblem(reply, heldProblem(hold))));
  };
}

/** The same wait for a write whose topic is not in the URL. */
export async function requireWritable(hold: ClientHold, topic: string, withinMs: number): Promise<void> {
  if (!(await hold.wait(() => hold.blocks(topic, true), withinMs))) throwProblem(heldProblem(hold));
}

function heldProblem({ waitingFor }: ClientHold): Problem {
  return kafkaProblem("BROKER_NOT_AVAILABLE", `the cluster is not ready: it is waiting for ${waitingFor}`, {
    retriable: true,
    hint: "retry when /readyz responds with 200",
  });
}

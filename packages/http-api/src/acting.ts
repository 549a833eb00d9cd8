/**
 * Identifies the caller of a request for the audit log, and wraps the engine to pass that identity to the controller.
 */
import { ANONYMOUS, principalText } from "@vitrine/core";
import type { ActionChange, ActionType, Actor } from "@vitrine/core";
import type { CallOptions, Engine } from "@vitrine/engine";
import type { FastifyRequest } from "fastify";
import { isFromOwnPage } from "./guard.ts";

const SOFTWARE_CHARACTERS_MAX = 200;

function actorOf({ headers, socket }: FastifyRequest): Actor {
  return {
    principal: principalText(ANONYMOUS),
    via: isFromOwnPage(headers) ? "console" : "http",
    address: socket.remoteAddress?.replace(/^::ffff:(?=\d+\.)/, "") ?? null,
    software: headers["user-agent"]?.slice(0, SOFTWARE_CHARACTERS_MAX) ?? null,
  };
}

/** The engine for a mutating request. The audit log attributes the controller's changes to the request's caller. */
export function acting(engine: Engine, request: FastifyRequest): Engine {
  const actor = actorOf(request);
  return new Proxy(engine, {
    get(target, name) {
      if (name === "call")
        return (apiKey: number, body: unknown, options: CallOptions) =>
          target.call(apiKey, body, { ...options, actor });
      const member: unknown = Reflect.get(target, name);
      return typeof member === "function" ? (member.bind(target) as unknown) : member;
    },
  });
}

/** Records a change in the audit log when the controller is not involved in it. */
export function noteAction(
  engine: Engine,
  request: FastifyRequest,
  action: ActionType,
  changes: readonly ActionChange[],
): void {
  if (changes.length > 0) engine.noteAction(actorOf(request), action, changes);
}

/** Gives every route that can change something an audit log entry, unless its server exempts it (HS4, HS5). */
import type { ActionChange, ActionType, Actor } from "@vitrine/core";
import type { FastifyInstance, FastifyReply, FastifyRequest } from "fastify";
import { actorOf } from "./actor.ts";
import { READ_METHODS, routeName } from "./route-name.ts";

declare module "fastify" {
  interface FastifyContextConfig {
    /** Set by `auditRoutes`, for the test that enumerates routes. */
    hasDefaultAudit?: true;
  }
}

/** Returns where an actor's entries go: an engine that is bound to it. */
export type AuditLog = (actor: Actor) => { noteAction(action: ActionType, changes: readonly ActionChange[]): void };

const PATH_CHARACTERS_MAX = 300;

const audited = new WeakMap<FastifyRequest, { readonly log: ReturnType<AuditLog>; isRecorded: boolean }>();

/** Call it before adding routes. Exempt routes get no hooks, so they cost nothing. */
export function auditRoutes(app: FastifyInstance, logOf: AuditLog, exempt: ReadonlySet<string> = new Set()): void {
  const isAudited = (method: string, url = "") => !READ_METHODS.has(method) && !exempt.has(routeName(method, url));
  // The socket no longer has an address once the client has disconnected.
  const begin = async (request: FastifyRequest) => {
    if (isAudited(request.method, request.routeOptions.url))
      audited.set(request, { log: logOf(actorOf(request)), isRecorded: false });
  };
  app.addHook("onRoute", (route) => {
    if (![route.method].flat().some((method) => isAudited(method, route.url))) return;
    (route.config ??= {}).hasDefaultAudit = true;
    route.onRequest = [route.onRequest ?? [], begin].flat();
    // Only `onSend` runs if the client has disconnected, and only `onResponse` for a hijacked reply.
    route.onSend = [route.onSend ?? [], onSend].flat();
    route.onResponse = [route.onResponse ?? [], onResponse].flat();
  });
}

/** Replaces the request's default entry. Without changes, nothing is recorded. */
export function recordChanges(request: FastifyRequest, action: ActionType, changes: readonly ActionChange[]): void {
  const state = audited.get(request);
  if (state === undefined) return;
  state.isRecorded = true;
  if (changes.length > 0) state.log.noteAction(action, changes);
}

function onSend(request: FastifyRequest, reply: FastifyReply, _payload: unknown, done: () => void): void {
  onResponse(request, reply, done);
}

/** The query and the body may contain secrets. */
function onResponse(request: FastifyRequest, { statusCode }: FastifyReply, done: () => void): void {
  if (statusCode < 400 && audited.get(request)?.isRecorded === false) {
    const name = `${request.method} ${request.originalUrl.split("?")[0]!.slice(0, PATH_CHARACTERS_MAX)}`;
    recordChanges(request, "http-request", [
      { of: "request", name, field: "status", before: null, after: String(statusCode) },
    ]);
  }
  done();
}

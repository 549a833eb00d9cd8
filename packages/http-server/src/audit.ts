/** Gives every route that can change something an audit log entry, unless it opts out (HS4, HS5). */
import type { ActionChange, ActionType, Actor } from "@vitrine/core";
import type { FastifyInstance, FastifyReply, FastifyRequest } from "fastify";
import { actorOf } from "./actor.ts";
import { READ_METHODS } from "./route-name.ts";

declare module "fastify" {
  interface FastifyContextConfig {
    /**
     * By default, a successful change gets an entry with its method and path. `detailed`: the controller, a handler or
     * a service records the values that changed instead. `none`: the route is not administrative, because it handles
     * records, jobs or sessions, or changes nothing.
     */
    readonly audit?: "detailed" | "none";
    /** Set by `auditRoutes`, for the test that enumerates routes. */
    hasDefaultAudit?: true;
  }
}

/** Returns where an actor's entries go: an engine that is bound to it. */
export type AuditLog = (actor: Actor) => { noteAction(action: ActionType, changes: readonly ActionChange[]): void };

const PATH_CHARACTERS_MAX = 300;

const audited = new WeakMap<FastifyRequest, { readonly log: ReturnType<AuditLog>; isRecorded: boolean }>();

/** Call it before adding routes. Exempt routes get no hooks, so they cost nothing. */
export function auditRoutes(app: FastifyInstance, logOf: AuditLog): void {
  // The socket no longer has an address once the client has disconnected.
  const begin = async (request: FastifyRequest) => {
    if (!READ_METHODS.has(request.method)) audited.set(request, { log: logOf(actorOf(request)), isRecorded: false });
  };
  app.addHook("onRoute", (route) => {
    if (route.config?.audit !== undefined || [route.method].flat().every((method) => READ_METHODS.has(method))) return;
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

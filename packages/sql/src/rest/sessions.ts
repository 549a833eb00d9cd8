/** Opens the session of a request, and aborts it when its client disconnects or its credentials become invalid. */
import type { EventEmitter } from "node:events";
import { setMaxListeners } from "node:events";
import { isNode, type Principal } from "@vitrine/core";
import { actorOf, clusterOptionsFor, type HttpSecurity } from "@vitrine/http-server";
import type { Permissions } from "@vitrine/security";
import type { FastifyRequest } from "fastify";
import { SqlError } from "../language/errors.ts";
import type { Session } from "../server/caller.ts";

export interface SessionSecurity extends Pick<HttpSecurity, "authenticate"> {
  /** Null if the user no longer exists. */
  readonly permissionsOf: (principal: Principal) => Promise<Permissions | null>;
}

interface Watched {
  readonly request: FastifyRequest;
  readonly caller: { readonly principal: Principal; permissions: Permissions };
  readonly controller: AbortController;
  isChecking: boolean;
}

/** The results are cached for 2 s, so a revocation takes effect within about 3 s. */
const CHECK_MS = 1_000;
const CLOSED = new SqlError("the client disconnected", undefined, "badRequest");

export class Sessions {
  readonly #security: SessionSecurity | undefined;
  /** Bounded by the limits on connections and streams. */
  readonly #watched = new Set<Watched>();
  /** One timer, so that all streams with the same credentials share a lookup. */
  readonly #timer: NodeJS.Timeout | undefined;

  constructor(security: SessionSecurity | undefined) {
    this.#security = security;
    if (security !== undefined)
      this.#timer = setInterval(
        () => this.#watched.forEach((entry) => void this.#check(entry, security)),
        CHECK_MS,
      ).unref();
  }

  /** The session ends when `response` emits "close". Its signal's reason is always a `SqlError`. */
  open(request: FastifyRequest, response: EventEmitter): Session {
    const { principal, permissions } = request.identity;
    const caller = { principal, permissions };
    const controller = new AbortController();
    setMaxListeners(0, controller.signal);
    const entry: Watched = { request, caller, controller, isChecking: false };
    if (request.socket.destroyed) controller.abort(CLOSED);
    else if (this.#security !== undefined && !isNode(principal)) this.#watched.add(entry);
    response.once("close", () => {
      this.#watched.delete(entry);
      controller.abort(CLOSED);
    });
    const sender = { caller, actor: actorOf(request), clusterOptions: clusterOptionsFor(request) };
    return { ...sender, properties: new Map(), variables: new Map(), signal: controller.signal };
  }

  close(): void {
    clearInterval(this.#timer);
  }

  async #check(entry: Watched, security: SessionSecurity): Promise<void> {
    if (entry.isChecking) return;
    entry.isChecking = true;
    try {
      const permissions = await currentPermissions(entry.request, security);
      if (permissions !== null) entry.caller.permissions = permissions;
      else {
        this.#watched.delete(entry);
        const reason = "the credentials have expired or were revoked; reconnect with valid ones";
        entry.controller.abort(new SqlError(reason, undefined, "unauthorized"));
      }
    } catch {
      // An outage of the cluster's API revokes nothing.
    } finally {
      entry.isChecking = false;
    }
  }
}

/** Null if the credentials are no longer valid. Rejects if that is unknown. */
async function currentPermissions(request: FastifyRequest, security: SessionSecurity): Promise<Permissions | null> {
  const { identity } = request;
  if (!identity.isValid()) return null;
  // The gateway's assertion expires after minutes, and the gateway itself watches the credentials behind it.
  if (identity.method === "node") return security.permissionsOf(identity.principal);
  const result = await security.authenticate(request);
  if (!("problem" in result)) return result.permissions;
  if (result.problem.status === 503) throw new Error(result.problem.detail);
  return null;
}

import type { Actor, Principal } from "@vitrine/core";
import type { Permissions } from "@vitrine/security";

/** The sender of a statement. The service uses its own Kafka connections, so it authorizes each access itself. */
export interface Caller {
  readonly principal: Principal;
  readonly permissions: Permissions;
}

/** The settings and variables of one request. SET and DEFINE change them for the statements that follow. */
export interface Session {
  readonly caller: Caller;
  /** The caller as the audit log names it. */
  readonly actor?: Actor;
  /** The options with which a `vitrine` command reaches this server as this caller. They hold no secret. */
  readonly clusterOptions?: string;
  /** A push query that reads only tables starts with their rows, unless `auto.offset.reset` is set. */
  readonly startsWithRows?: boolean;
  readonly properties: Map<string, string>;
  readonly variables: Map<string, string>;
  /** Aborted when the client disconnects. */
  readonly signal: AbortSignal;
}

/** For work that has no request, and so no settings. */
export function sessionOf(caller: Caller, signal: AbortSignal): Session {
  return { caller, properties: new Map(), variables: new Map(), signal };
}

/** A login ends with the request's session, and a query outlives it. */
export function creatorOf({ principal: { loginId: _loginId, ...creator } }: Caller): Principal {
  return creator;
}

/** How an HTTP server authenticates its callers, and how a route declares who may call it. */
import type { Problem, SignInMethod } from "@vitrine/api";
import type { TlsSource } from "@vitrine/security/certificates";
import { type AclOperation, type AclResourceType, ANONYMOUS, type Principal } from "@vitrine/core";
import { type Permissions, UNRESTRICTED } from "@vitrine/security";
import type { FastifyRequest } from "fastify";

export interface KeyLimit {
  readonly keys: readonly string[];
  readonly prefixes: readonly string[];
}

export interface RecordGrant {
  /** Names, or prefixes that end in `*`. */
  readonly topics: readonly string[];
  readonly operations: readonly string[];
  /** Absent: every key. */
  readonly keyLimit?: KeyLimit;
}

/** It narrows the token's scope, and never widens it. */
export interface RecordLimit {
  readonly grants: readonly RecordGrant[];
  /** The visitor, as the backend names it. It is added to each record that the token writes. */
  readonly subject?: string;
}

/** The authenticated caller of a request. */
export interface Identity {
  /** With the caller's address, and with the scope of a limited token. */
  readonly principal: Principal;
  readonly method: SignInMethod;
  readonly permissions: Permissions;
  /** Set by a page token with keys or a subject. Brokers do not know it, so the route must apply it (HS9). */
  readonly recordLimit?: RecordLimit;
  /** The caller is a page whose origin is limited to records, whatever its credentials allow (HS11). */
  readonly isRecordsOnly?: boolean;
  /** Set by a token in the URL. Charges all records of a buffered body to its rate limit, or none and throws. */
  readonly chargeBatch?: (count: number) => void;
  /** Likewise for the next record of a stream, which must wait if this returns false. */
  readonly admitRecord?: () => boolean;
  /** Throws if `chargeBatch` could never accept this many records. It charges nothing, and is called before parsing. */
  readonly checkBatch?: (count: number) => void;
  /** Wall clock; null if the credential does not expire. */
  readonly expiresMs: number | null;
  /**
   * False once the credential has expired or was revoked, its password changed or its user was deleted. Responses that
   * stay open call it every second.
   */
  isValid(): boolean;
}

/** Missing or invalid credentials (401), too many failures (429), or no way to check them now (503). */
export interface Unauthenticated {
  readonly problem: Problem;
  /** Such as `www-authenticate` and `retry-after`. */
  readonly headers?: Readonly<Record<string, string>>;
}

export type Authentication = Identity | Unauthenticated;

export interface HttpSecurity {
  /** Absent: plain HTTP. */
  readonly tls?: TlsSource | undefined;
  /** The node certificate, for clients that request `INTERNAL_SERVER_NAME`. Needed if `tls` is a different one. */
  readonly nodeTls?: TlsSource | undefined;
  /** Called for every request, so known credentials must be accepted without a promise. */
  authenticate(request: FastifyRequest): Authentication | Promise<Authentication>;
}

/** An ACL check on a resource that a path parameter names, or on the cluster. */
export type RequiredOperation =
  | { readonly operation: AclOperation; readonly on: "CLUSTER" }
  | { readonly operation: AclOperation; readonly on: Exclude<AclResourceType, "CLUSTER">; readonly param: string };

/**
 * - "public": no credentials are needed. Only for health checks, sign-in and static files.
 * - A list of operations: the guard checks all of them before the handler runs.
 * - `checkedBy`: any authenticated caller reaches the handler, because the resources are not in the path. The text
 *   states what filters the response or authorizes the change.
 */
export type RoutePermission = "public" | readonly RequiredOperation[] | { readonly checkedBy: string };

export const ADMINISTRATOR_ONLY: RoutePermission = [{ operation: "ALTER", on: "CLUSTER" }];
/** Like `ADMINISTRATOR_ONLY`, but the start-up token is accepted too. The guard compares it by identity. */
export const PROCESS_CONTROL: RoutePermission = [{ operation: "ALTER", on: "CLUSTER" }];

/** Every caller of a server without security. */
export const UNSECURED: Identity = {
  principal: ANONYMOUS,
  method: "none",
  permissions: UNRESTRICTED,
  expiresMs: null,
  isValid: () => true,
};

/** What the HTTP API needs from a secured server, besides authentication. */
import type { SecureContextOptions } from "node:tls";
import type { Principal } from "@vitrine/core";
import type { Authentication, HttpSecurity } from "@vitrine/http-server";
import type { Authorizer, Denial, DeniedOperation } from "@vitrine/security";
import type { UserStore } from "./accounts.ts";
import type { AuthenticatedRequest, Authenticator } from "./authenticator.ts";

/** The authorizer of the node in this process. */
export interface LocalAuthorizer {
  readonly isEnabled: boolean;
  /** Has the ACLs of this process's metadata. */
  readonly authorizer: Authorizer;
  /** Includes the denials of HTTP requests. */
  readonly denials: { list(): readonly Denial[] };
  recordDenial(denied: DeniedOperation, request: string): void;
}

/** How this process calls the HTTP ports of the cluster's other processes. */
export interface NodeCalls {
  /** Whether the brokers' HTTP ports use TLS. All of them are assumed to be configured like this one. */
  readonly isHttps: boolean;
  /** An `Authorization` value that asserts the principal; by default, the node itself. */
  authorization(principal?: Principal): string;
  tlsOptions(): { readonly ca: SecureContextOptions["ca"]; readonly servername?: string };
}

export interface ApiSecurity extends HttpSecurity {
  /** `Broker.access`. Absent on an attached cluster. */
  readonly local?: LocalAuthorizer;
  /** Absent on an attached cluster, and without both authentication and an authorizer. */
  readonly users?: UserStore;
  /** Absent if callers are not authenticated. */
  readonly authenticator?: Authenticator;
  /** Absent: forwarded requests carry no credentials. */
  readonly nodeCalls?: NodeCalls;
  /** Authenticates a bearer token that arrives on an open connection. `request` is the one that opened it. */
  authenticateToken?(token: string, request: AuthenticatedRequest): Authentication | Promise<Authentication>;
}

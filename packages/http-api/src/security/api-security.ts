/** What the HTTP API needs from a secured server, besides authentication. */
import type { HttpSecurity } from "@vitrine/http-server";
import type { Authorizer, Denial, DeniedOperation } from "@vitrine/security";

/** The authorizer of the node in this process. */
export interface LocalAuthorizer {
  readonly isEnabled: boolean;
  /** Has the ACLs of this process's metadata. */
  readonly authorizer: Authorizer;
  /** Includes the denials of HTTP requests. */
  readonly denials: { list(): readonly Denial[] };
  recordDenial(denied: DeniedOperation, request: string): void;
}

export interface ApiSecurity extends HttpSecurity {
  /** `Broker.access`. Absent on an attached cluster. */
  readonly local?: LocalAuthorizer;
}

/** What the session and token routes require of the server and of the caller's credentials. */
import { ProblemError, rejectRequest } from "@vitrine/api";
import type { Identity, Unauthenticated } from "@vitrine/http-server";
import type { HttpContext } from "../options.ts";
import { type Login, passwordLoginOf } from "./accounts.ts";
import type { Authenticator } from "./authenticator.ts";
import { CREDENTIALS_ENDED } from "./rejections.ts";

export function authenticatorOf({ security }: HttpContext): Authenticator {
  return security?.authenticator ?? unsupported("this server does not authenticate callers; start it with --secure");
}

/** Brokers enforce a token's scope as part of authorization, so without an authorizer it would limit nothing. */
export function requireScopes({ security }: HttpContext): void {
  if (security?.local === undefined)
    unsupported("an attached cluster cannot enforce the limits of a token; use your Kafka credentials");
  if (!security.local.isEnabled) unsupported("limited tokens require ACLs; set authorizer.class.name");
}

export function unsupported(detail: string): never {
  rejectRequest("not-enabled", detail);
}

/** Call it after reading the body, because a caller can delay that until its credentials have been revoked. */
export function requirePasswordLogin(identity: Identity, action: string): Login {
  if (!identity.isValid()) rejectUnauthenticated(CREDENTIALS_ENDED);
  const login = passwordLoginOf(identity);
  return login ?? rejectMethod(`a token or an OIDC sign-in cannot ${action}; authenticate with a password`);
}

export function rejectMethod(detail: string): never {
  rejectRequest("credential-not-allowed", detail);
}

export function rejectUnauthenticated({ problem, headers }: Unauthenticated): never {
  throw new ProblemError(problem, headers);
}

/** The responses to callers who could not be authenticated. None reveals whether a user exists. */
import { httpProblem, type ProblemSlug } from "@vitrine/api";
import type { Unauthenticated } from "@vitrine/http-server";

function unauthenticated(slug: ProblemSlug, detail: string, hint: string): Unauthenticated {
  return { problem: httpProblem(slug, detail, { hint }) };
}

const HOW = "send a password (curl -u USER:PASSWORD) or a token (Authorization: Bearer TOKEN), or sign in";

export const NO_CREDENTIALS = unauthenticated("authentication-required", "this server requires credentials", HOW);

export const NODES_ONLY = unauthenticated(
  "authentication-required",
  "this port serves only the cluster's own processes",
  "send the request to a gateway",
);

export const MALFORMED_CREDENTIALS = unauthenticated(
  "authentication-failed",
  "the credentials are malformed or use an unsupported scheme",
  HOW,
);

export const WRONG_PASSWORD = unauthenticated(
  "authentication-failed",
  "the user name or password is wrong",
  "an administrator can set a new password in the console or with vitrine users",
);

export const INVALID_TOKEN = unauthenticated(
  "invalid-token",
  "the token is invalid, has expired or was revoked",
  "request a new token; the start-up token is accepted only for process control",
);

export const NOT_FOR_URLS = unauthenticated(
  "misplaced-token",
  "?access_token= takes a URL token to write records, or a page token without WRITE and groups to read them",
  "create one with vitrine tokens url or vitrine tokens page; send any other token as Authorization: Bearer TOKEN",
);

export const NOT_A_URL_TOKEN_ROUTE = unauthenticated(
  "misplaced-token",
  "this method and path do not accept ?access_token=",
  "read with GET /topics/TOPIC/records, or write with POST (curl -T needs -X POST) to /topics/TOPIC/values or " +
    "/records, without a trailing slash",
);

export const SESSION_ENDED = unauthenticated("session-ended", "the session has expired or was ended", "sign in again");

export const CREDENTIALS_ENDED = unauthenticated(
  "credentials-ended",
  "the credentials expired or were revoked during the request",
  "authenticate again",
);

export function unavailable(detail: string): Unauthenticated {
  return { problem: httpProblem("authentication-unavailable", detail), headers: { "retry-after": "1" } };
}

export const NOT_LOADED = unavailable(
  "this process has not loaded the cluster's users and ACLs yet, which requires a majority of the controllers; retry",
);

export function tooManyFailures(waitMs: number): Unauthenticated {
  const seconds = Math.ceil(waitMs / 1_000);
  const detail = `too many failed logins for this user or from this address; retry in ${seconds} s`;
  return {
    problem: httpProblem("too-many-logins", detail),
    headers: { "retry-after": String(seconds) },
  };
}

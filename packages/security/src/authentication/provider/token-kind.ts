/** Recognizes what a verified JWT is for, and whether it belongs to a program (ID7, ID8). No I/O. */
import { ownValue } from "@vitrine/core";

export type Claims = Readonly<Record<string, unknown>>;

export type TokenKind = "access" | "ID" | "logout" | "refresh" | "security event";

/** The `typ` header, in lower case and without `application/`. Most providers send `JWT` or nothing for every kind. */
const HEADER_TYPES: ReadonlyMap<string, TokenKind> = new Map([
  ["at+jwt", "access"],
  ["id+jwt", "ID"],
  ["id_token+jwt", "ID"],
  ["logout+jwt", "logout"],
  ["rt+jwt", "refresh"],
  ["secevent+jwt", "security event"],
]);

/** Keycloak's, Cognito's and PingAM's claims for the kind, and their values in lower case. */
const KIND_CLAIMS = ["typ", "token_use", "tokenName"];
const CLAIMED_KINDS: ReadonlyMap<string, TokenKind> = new Map([
  ["id", "ID"],
  ["id_token", "ID"],
  ["logout", "logout"],
  ["refresh", "refresh"],
  ["refresh_token", "refresh"],
  ["offline", "refresh"],
]);

const LOGOUT_EVENT = "http://schemas.openid.net/event/backchannel-logout";

/** The claims that name the client to which a token was issued. */
const CLIENT_CLAIMS = ["client_id", "azp", "cid", "appid"];

/**
 * A token without a mark counts as an access token. `nonce` and `at_hash` are not marks: Keycloak has copied the first
 * into access tokens, and Dex copies both.
 */
export function tokenKindOf(headerType: unknown, claims: Claims): TokenKind {
  const events = ownValue(claims, "events");
  if (typeof events === "object" && events !== null && Object.hasOwn(events, LOGOUT_EVENT)) return "logout";
  const declared = [
    typeof headerType === "string" ? HEADER_TYPES.get(headerType.toLowerCase().replace(/^application\//, "")) : null,
    ...KIND_CLAIMS.map((name) => CLAIMED_KINDS.get(textAt(claims, name)?.toLowerCase() ?? "")),
  ].find((kind) => typeof kind === "string");
  if (declared !== undefined) return declared;
  const has = (name: string) => textAt(claims, name) !== undefined;
  const isOktaIdToken = textAt(claims, "jti")?.startsWith("ID.") === true;
  // Entra ID gives both kinds the same audience if one application serves both, but only access tokens name a client.
  const isEntraIdToken = has("tid") && has("uti") && !CLIENT_CLAIMS.some(has);
  const accompaniesCode = has("c_hash") && !has("scope");
  return isOktaIdToken || isEntraIdToken || accompaniesCode ? "ID" : "access";
}

/**
 * Whether the provider issued the token to a client for itself. A person must not be able to obtain any of these marks,
 * so Keycloak's `service-account-` user name, which a person may be able to choose, is not one of them.
 */
export function isServiceToken(claims: Claims): boolean {
  const text = (name: string) => textAt(claims, name);
  const subject = text("sub");
  const clients = CLIENT_CLAIMS.flatMap((name) => text(name) ?? []);
  if (subject === undefined || clients.length === 0) return false;
  // RFC 9068, Okta and Cognito use the client id as the subject, and Auth0 adds a suffix.
  if (clients.some((client) => subject === client || subject === `${client}@clients`)) return true;
  // Entra ID's `idtyp` is optional. A person's token has `scp`, and a subject that differs from its object id.
  if (text("tid") !== undefined && ownValue(claims, "scp") === undefined)
    if (text("idtyp") === undefined ? text("oid") === subject : text("idtyp") === "app") return true;
  // Keycloak adds the client's id and address only in the client credentials grant.
  const hasAddress = (text("clientHost") ?? text("clientAddress")) !== undefined;
  return hasAddress && clients.includes(text("client_id") ?? text("clientId") ?? "");
}

function textAt(claims: Claims, name: string): string | undefined {
  const value = ownValue(claims, name);
  return typeof value === "string" && value !== "" ? value : undefined;
}

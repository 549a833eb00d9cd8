/** The tokens have the claims that each provider issues by default, without times, the issuer and the audience. */
import { expect, test } from "vitest";
import { checkClaims } from "./claims.ts";
import { type Claims, type TokenKind, tokenKindOf } from "./token-kind.ts";

const ADDRESS = { clientHost: "10.0.0.7", clientAddress: "10.0.0.7" };
const KEYCLOAK = { sub: "2d0b", typ: "Bearer", azp: "billing", scope: "profile", email_verified: false };
const SERVICE_ACCOUNT = { ...KEYCLOAK, preferred_username: "service-account-billing" };
const ENTRA = { tid: "f8cd", uti: "qlQf", oid: "44a1", ver: "2.0" };
const OKTA = { ver: 1, jti: "AT.x7Qm", cid: "0oa4", scp: ["kafka"] };
const LOGOUT = { sub: "2d0b", sid: "s1", events: { "http://schemas.openid.net/event/backchannel-logout": {} } };

const SERVICES: Record<string, Claims> = {
  "RFC 9068": { sub: "billing", client_id: "billing" },
  Keycloak: { ...SERVICE_ACCOUNT, ...ADDRESS, client_id: "billing" },
  "Keycloak with clientId": { ...SERVICE_ACCOUNT, ...ADDRESS, clientId: "billing" },
  "Entra ID v2": { ...ENTRA, sub: "44a1", azp: "b76d", azpacr: "1", roles: ["Write"] },
  "Entra ID v1": { ...ENTRA, sub: "44a1", appid: "b76d", appidacr: "1", ver: "1.0" },
  "Entra ID with idtyp": { ...ENTRA, sub: "44a1", azp: "b76d", idtyp: "app" },
  Auth0: { sub: "R477@clients", azp: "R477", gty: "client-credentials" },
  "Auth0 with RFC 9068": { sub: "R477@clients", client_id: "R477" },
  Okta: { ...OKTA, sub: "0oa4" },
  "Keycloak with only a host": { ...KEYCLOAK, clientHost: "h", client_id: "billing" },
  "Keycloak with only an address": { ...KEYCLOAK, clientAddress: "h", client_id: "billing" },
  "two client claims": { sub: "billing", client_id: "billing", azp: "other" },
  Cognito: { sub: "1h57", client_id: "1h57", token_use: "access" },
};

const PEOPLE: Record<string, Claims> = {
  "no client": { sub: "7f3a" },
  "RFC 9068": { sub: "7f3a", client_id: "cli" },
  Keycloak: { ...KEYCLOAK, preferred_username: "dana", sid: "s1", nonce: "n" },
  "Keycloak, named like a service account": SERVICE_ACCOUNT,
  "Entra ID": { ...ENTRA, sub: "AAkz", azp: "b76d", scp: "kafka" },
  "Entra ID with idtyp": { ...ENTRA, sub: "44a1", azp: "b76d", idtyp: "user" },
  "Azure AD B2C": { tid: "f8cd", oid: "44a1", sub: "44a1", azp: "b76d", scp: "kafka", nonce: "n" },
  Auth0: { sub: "auth0|645e", azp: "R477", scope: "openid", gty: "password" },
  "Auth0, named like a client": { sub: "samlp|idp|R477@clients", azp: "R477" },
  Okta: { ...OKTA, sub: "dana", uid: "00u4" },
  "Entra ID without scopes": { ...ENTRA, sub: "AAkz", azp: "b76d" },
  "Entra ID without a client": { tid: "f8cd", oid: "44a1", sub: "44a1" },
  "an object id without a tenant": { uti: "qlQf", oid: "44a1", sub: "44a1", azp: "b76d" },
  "Keycloak with an address but no client id": { ...KEYCLOAK, ...ADDRESS, client_id: "" },
  Dex: { sub: "CgRkYW5h", nonce: "n", at_hash: "w6BL" },
};

const byEmail = (claims: Claims) =>
  checkClaims(
    { ...claims, groups: ["ops"] },
    { usernameClaim: "email", fallbackClaim: "sub", groupsClaim: "groups", allowedGroups: [], knownGroups: ["ops"] },
  );

test.each(Object.entries(SERVICES))("ID7 ID8 a service token has its groups: %s", (_name, claims) => {
  expect(tokenKindOf("JWT", claims)).toBe("access");
  expect(byEmail(claims)).toEqual({ ok: true, subject: claims["sub"], sso: { groups: ["ops"] } });
});

test.each(Object.entries(PEOPLE))("ID7 ID8 a person's access token needs the username claim: %s", (_name, claims) => {
  expect(tokenKindOf(undefined, claims)).toBe("access");
  expect(byEmail(claims)).toEqual({ ok: false, reason: expect.stringContaining('no "email" claim') });
  expect(byEmail({ ...claims, email: "dana@example.org", email_verified: true })).toMatchObject({ ok: true });
});

test.each<[string, TokenKind, unknown, Claims]>([
  ["Keycloak", "ID", "JWT", { ...KEYCLOAK, typ: "ID", at_hash: "w6BL" }],
  ["Keycloak", "refresh", "JWT", { ...KEYCLOAK, typ: "Refresh" }],
  ["Keycloak offline", "refresh", "JWT", { ...KEYCLOAK, typ: "Offline" }],
  ["Keycloak", "logout", "JWT", { ...LOGOUT, typ: "Logout" }],
  ["Entra ID", "ID", "JWT", { ...ENTRA, sub: "AAkz", nonce: "n" }],
  ["Okta", "ID", undefined, { ver: 1, sub: "00u4", jti: "ID.dz6i", amr: ["pwd"], at_hash: "w6BL" }],
  ["Cognito", "ID", undefined, { sub: "7f3a", token_use: "id" }],
  ["PingAM", "ID", "JWT", { sub: "dana", tokenName: "id_token" }],
  ["a hybrid flow", "ID", "JWT", { sub: "7f3a", c_hash: "LDkt" }],
  ["a hybrid flow with a scope", "access", "JWT", { c_hash: "LDkt", scope: "kafka" }],
  ["PingAM", "refresh", "JWT", { tokenName: "refresh_token" }],
  ["only the claim", "logout", "JWT", { typ: "Logout" }],
  ["only the header", "ID", "id+jwt", {}],
  ["only the long header", "ID", "id_token+jwt", {}],
  ["only the header", "refresh", "rt+jwt", {}],
  ["only the event", "logout", undefined, LOGOUT],
  ["only the header", "logout", "application/Logout+JWT", { sub: "7f3a" }],
  ["RFC 8417", "security event", "secevent+jwt", { sub: "7f3a" }],
  ["RFC 9068", "access", "application/at+jwt", { sub: "7f3a", jti: "ID.1" }],
  ["a header with a misplaced prefix", "ID", "at+application/jwt", { typ: "ID" }],
  ["an unknown header", "access", "JOSE", { sub: "7f3a", events: ["created"] }],
  ["marks that are not strings", "access", 1, { sub: "7f3a", typ: 1, jti: 1, events: null }],
])("ID8 %s: %s token", (_name, kind, headerType, claims) => {
  expect(tokenKindOf(headerType, claims)).toBe(kind);
});

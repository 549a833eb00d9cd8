import { generateKeyPairSync, randomUUID, sign } from "node:crypto";
import { once } from "node:events";
import { rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:https";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { pathToFileURL } from "node:url";
import { createAuthority, issueCertificate } from "@vitrine/security/certificates/issue";
import { afterAll, afterEach, expect, onTestFinished, test, vi } from "vitest";
import { checkVariableNames } from "../config.ts";
import { IdentityProvider } from "./identity-provider.ts";

const newKey = () => ({ kid: randomUUID(), ...generateKeyPairSync("ed25519") });
const state = { key: newKey(), outage: null as readonly [number, string] | null, keyRequests: 0 };
const authority = await createAuthority("Company root");
const leaf = await issueCertificate(authority, { commonName: "sso", hosts: ["127.0.0.1"] });
const server = createServer({ key: leaf.key, cert: leaf.certificate }, ({ url }, response) => {
  if (url !== "/keys") return void response.end(JSON.stringify({ issuer, jwks_uri: `${issuer}/keys` }));
  state.keyRequests++;
  const keys = [{ ...state.key.publicKey.export({ format: "jwk" }), kid: state.key.kid }];
  const [status, body] = state.outage ?? [200, JSON.stringify({ keys })];
  response.writeHead(status).end(body);
}).listen(0, "127.0.0.1");
await once(server, "listening");
const issuer = `https://127.0.0.1:${(server.address() as AddressInfo).port}`;
afterAll(() => void server.close());
afterEach(() => {
  vi.useRealTimers();
  state.outage = null;
});

const TRUST = "vitrine.oidc.ssl.truststore.certificates";
const BY_EMAIL = { "vitrine.oidc.username.claim": "email" };
const STAFF = { "vitrine.oidc.allowed.groups": "staff", "vitrine.oidc.admin.groups": "ops" };
const OTHER = { "sasl.oauthbearer.expected.issuer": "other", "sasl.oauthbearer.jwks.endpoint.url": `${issuer}/keys` };
const STAFF_BY_EMAIL = { ...STAFF, ...BY_EMAIL };
const SERVICES = "vitrine.oidc.service.subjects";
const ID_TOKENS = { "vitrine.oidc.accept.id.tokens": "true" };
const groups = ["staff", "ops"];
const email = "dana@example.org";

function open(settings: Record<string, string> = {}) {
  const base = { "vitrine.oidc.issuer.url": issuer, "sasl.oauthbearer.expected.audience": "kafka" };
  const log: string[] = [];
  const properties = new Map(Object.entries({ ...base, [TRUST]: authority.certificate, ...settings }));
  const provider = new IdentityProvider(properties, (_level, message) => void log.push(message));
  onTestFinished(() => provider.close());
  return { provider, log };
}

function jwt(claims: object = {}, { kid, privateKey } = state.key, typ?: string): string {
  const payload = { iss: issuer, aud: "kafka", sub: "7f3a", iat: 1, exp: 2 ** 33, ...claims };
  const text = [{ alg: "EdDSA", kid, typ }, payload].map((part) =>
    Buffer.from(JSON.stringify(part)).toString("base64url"),
  );
  return [...text, sign(null, Buffer.from(text.join(".")), privateKey).toString("base64url")].join(".");
}

test.each<[string, Record<string, string>, object, object | string]>([
  ["ID1 sub by default", {}, { email, email_verified: false }, { subject: "7f3a" }],
  ["ID1, ID4 a person", BY_EMAIL, { email }, { subject: email, sso: { formerName: "7f3a" } }],
  ["ID1 a program", BY_EMAIL, { client_id: "7f3a" }, { subject: "7f3a" }],
  ["ID1 a blank name", BY_EMAIL, { email: " " }, 'no "email" claim'],
  ["ID1 Kafka's setting", { ...BY_EMAIL, "sasl.oauthbearer.sub.claim.name": "sub" }, { email }, { subject: "7f3a" }],
  ["ID1 no fallback for it", { "sasl.oauthbearer.sub.claim.name": "azp" }, {}, 'no "azp" claim'],
  ["ID1 another issuer", { ...BY_EMAIL, ...OTHER }, { email, iss: "other" }, { subject: "7f3a" }],
  ["ID2 unverified", BY_EMAIL, { email, email_verified: false }, "not verified"],
  ["ID2 as a string", { "sasl.oauthbearer.sub.claim.name": "email" }, { email, email_verified: "false" }, "verified"],
  ["ID3 known groups", STAFF, { groups: ["chess", "ops", 1, "staff"] }, { sso: { groups: ["staff", "ops"] } }],
  ["ID3 a path", { ...STAFF, "vitrine.oidc.groups.claim": "a.b" }, { a: { b: "staff" } }, { ok: true }],
  ["ID3 a name with dots", { ...STAFF, "vitrine.oidc.groups.claim": "a.b" }, { "a.b": ["staff"] }, { ok: true }],
  ["ID3 outside the groups", STAFF, { groups: ["ops", "staff2"] }, "none of vitrine.oidc.allowed.groups"],
  ["ID3 no claim", STAFF, {}, 'sent no "groups" claim'],
  ["ID7 a person", STAFF_BY_EMAIL, { groups, email }, { sso: { groups } }],
  ["ID7 a person without a name", STAFF_BY_EMAIL, { groups, client_id: "cli" }, 'no "email" claim'],
  ["ID7 a program", STAFF_BY_EMAIL, { groups, client_id: "7f3a" }, { sso: { groups } }],
  ["ID7 a listed program", { ...STAFF_BY_EMAIL, [SERVICES]: "a, 7f3a" }, { groups }, { sso: { groups } }],
  ["ID7 an unlisted program", { ...BY_EMAIL, [SERVICES]: "7f3" }, {}, `list 7f3a in ${SERVICES}`],
  ["ID8 an ID token", {}, { typ: "ID" }, "it is an ID token; send an access token"],
  ["ID8 an accepted ID token", ID_TOKENS, { token_use: "id" }, { subject: "7f3a" }],
  ["ID8 a logout token", ID_TOKENS, { typ: "Logout" }, "it is a logout token"],
])("%s, for HTTP and Kafka", async (_name, settings, claims, expected) => {
  const { provider } = open(settings);
  const result = typeof expected === "string" ? { ok: false, reason: expect.stringContaining(expected) } : expected;
  for (const listener of [undefined, "CLIENT"])
    expect(await provider.jwtOf(listener)!(jwt(claims))).toMatchObject(result);
});

test("ID8 the typ header marks a token too", async () => {
  const validate = open().provider.jwtOf()!;
  expect(await validate(jwt({}, state.key, "at+jwt"))).toMatchObject({ ok: true });
  expect(await validate(jwt({}, state.key, "logout+jwt"))).toMatchObject({ ok: false });
});

test.each([
  [503, "{}"],
  [200, "<html>"],
  [200, '{"keys":[null]}'],
])("ID5 the keys outlast the response %i %s, and are withdrawn after the outage", async (...outage) => {
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
  const { provider, log } = open();
  const [validate, old] = [provider.jwtOf()!, jwt()];
  expect(await validate(old)).toMatchObject({ ok: true });
  state.outage = outage;
  vi.advanceTimersByTime(3_600_000);
  await vi.waitFor(() => expect(log).toEqual([expect.stringContaining("the last known keys stay in use")]), 20_000);
  expect(await validate(old)).toMatchObject({ ok: true });
  [state.outage, state.key] = [null, newKey()];
  vi.advanceTimersByTime(10_000);
  expect([(await validate(jwt())).ok, (await validate(old)).ok]).toEqual([true, false]);
});

test("ID5 unknown key ids share one reload per cooldown", async () => {
  vi.useFakeTimers({ toFake: ["performance", "setTimeout", "clearTimeout"] });
  const validate = open().provider.jwtOf()!;
  await validate(jwt());
  vi.advanceTimersByTime(5_000);
  [state.key, state.keyRequests] = [newKey(), 0];
  expect(await Promise.all([jwt(), jwt()].map(validate))).toMatchObject([{ ok: true }, { ok: true }]);
  expect([(await validate(jwt({}, newKey()))).ok, state.keyRequests]).toEqual([false, 1]);
});

test.each([
  [{ [TRUST]: "" }, "for a private CA, set vitrine.oidc.ssl.truststore.location"],
  [{ "vitrine.oidc.issuer.url": `${issuer}/` }, "set exactly that as the issuer"],
])("ID6 without keys, the failure is retriable and the log has the fix (%#)", async (settings, fix) => {
  const { provider, log } = open(settings);
  expect(await provider.jwtOf()!(jwt())).toMatchObject({ ok: false, isRetriable: true });
  expect(log).toEqual([expect.stringContaining(fix)]);
});

test("the keys may be in a file", async () => {
  const { kid, publicKey } = state.key;
  const file = pathToFileURL(`${tmpdir()}/vitrine-keys-${kid}.json`);
  writeFileSync(file, JSON.stringify({ keys: [{ ...publicKey.export({ format: "jwk" }), kid }] }));
  onTestFinished(() => rmSync(file));
  const { provider } = open({ "sasl.oauthbearer.jwks.endpoint.url": file.href });
  expect(await provider.jwtOf()!(jwt())).toMatchObject({ ok: true });
});

test("a listener's JAAS trust store verifies the provider for HTTP too", async () => {
  const jaas = `OAuthBearerLoginModule required ssl.truststore.certificates="${authority.certificate}";`;
  const { provider } = open({ [TRUST]: "", "listener.name.client.oauthbearer.sasl.jaas.config": jaas });
  expect(await provider.jwtOf()!(jwt())).toMatchObject({ ok: true });
});

test.each([
  [{ "vitrine.oidc.issuer.url": "http://login.test" }, "must be an https URL"],
  [{ "vitrine.oidc.client.id": "", "sasl.oauthbearer.expected.audience": "" }, "vitrine.oidc.client.id"],
  [{ "vitrine.oidc.accept.id.tokens": "yes" }, "must be true or false, not yes"],
  [{ "vitrine.oidc.api.token.max.days": "1.5" }, "from 0 to 3650, not 1.5"],
  [{ [TRUST]: "", "vitrine.oidc.ssl.truststore.location": "missing.pem" }, "oidc.ssl.truststore.location missing.pem"],
])("the settings %j are rejected", (settings, message) => {
  expect(() => open({ "vitrine.oidc.client.id": "console", ...settings }).provider.signIn()).toThrow(message);
});

test("a misspelled setting is rejected", () => {
  const env = { VITRINE_SET_VITRINE_OIDC_ALLOWED_GROUPS: "a", VITRINE_SET_VITRINE_OIDC_ALLOW_GROUPS: "a" };
  expect(checkVariableNames(env)).toMatchObject({
    message: expect.stringMatching(/_ALLOW_GROUPS is .*_ALLOWED_GROUPS/),
  });
});

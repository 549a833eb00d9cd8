/** The rules of src/accounts/SPEC.md, on a server with accounts in memory. */
import { createServer, type IncomingHttpHeaders } from "node:http";
import type { AddressInfo } from "node:net";
import { text } from "node:stream/consumers";
import { aclOfRow, type SessionReply } from "@vitrine/api";
import { nodeAuthorization, principalOfNodeAuthorization } from "@vitrine/security/authentication";
import * as fc from "fast-check";
import { afterEach, expect, test, vi } from "vitest";
import { Cookie } from "../src/accounts/cookies.ts";
import { administratorsOnly } from "../src/access/create-security.ts";
import { localPath } from "../src/routes/security/oidc.ts";
import { ENTRIES_PER_USER_MAX, SESSION_IDLE_MS, SESSION_MS } from "../src/accounts/sessions.ts";
import { serve, TOKEN } from "./harness.ts";
import { memoryAccounts, memorySecurity, SECRET } from "./memory-accounts.ts";

type Headers = Record<string, string>;

const PAGE = "http://localhost:5173";
const OWN_PAGE = { "sec-fetch-site": "same-origin" };
const READ_ORDERS = { resource_type: "TOPIC", resource_name: "orders", operation: "READ" } as const;
const { accounts, passwords, state, local } = memoryAccounts([
  aclOfRow({ ...READ_ORDERS, principal: "User:alice" }),
  aclOfRow({ ...READ_ORDERS, principal: "User:alice", resource_name: "shop-eu-", pattern_type: "PREFIXED" }),
]);
const security = memorySecurity(accounts, {
  local,
  startupTicket: { ticket: "printed", user: "admin" },
  jwt: async (token) =>
    token.startsWith("jwt.")
      ? { ok: true, subject: token.slice(4), expiresMs: Date.now() + 10_000 }
      : { ok: false, reason: "invalid" },
});
let serviceUrl = "";
const { send, app } = await serve({
  security,
  guard: { clusterId: "C1", token: TOKEN, tickets: ["printed"], allowedOrigins: [PAGE] },
  services: () => ({ connect: serviceUrl }),
});

afterEach(() => void vi.useRealTimers());

const basic = (user: string, password = passwords.get(user)) => ({
  authorization: `Basic ${btoa(`${user}:${password}`)}`,
});
const bearer = (token: unknown) => ({ authorization: `Bearer ${String(token)}` });
const cookieOf = ({ headers }: { headers: Record<string, unknown> }) => ({
  cookie: String(headers["set-cookie"]).split(";")[0]!,
});
const signIn = async (username: string) =>
  cookieOf(await send("POST", "/session", { username, password: passwords.get(username) }));
const status = async (headers: Headers) => (await send("GET", "/topics", undefined, headers)).status;
const userOf = async (headers: Headers) =>
  ((await send("GET", "/session", undefined, headers)).json as unknown as SessionReply).security?.user;
const issue = async (path: string, body: object, headers: Headers) => {
  const response = await send("POST", path, body, headers);
  expect(response.status, response.text).toBe(201);
  return { id: String(response.json["id"]), headers: bearer(response.json["token"]) };
};
const redeem = (ticket: unknown) =>
  app.inject({ url: `/?ticket=${String(ticket)}`, headers: { host: "localhost:8080" } });

test("HA1, HA3: invalid credentials get 401, or 503 before the metadata is loaded", async () => {
  const [wrong, unknown] = [
    await send("GET", "/session", undefined, basic("bob", "guess")),
    await send("GET", "/session", undefined, basic("mallory", "guess")),
  ];
  expect([wrong.status, wrong.headers["www-authenticate"]]).toEqual([401, 'Basic realm="vitrine", charset="UTF-8"']);
  expect({ ...unknown.json, instance: "" }).toEqual({ ...wrong.json, instance: "" });
  expect(await userOf({})).toBeNull();
  expect(await status({ ...(await signIn("bob")), ...bearer("wrong") })).toBe(401);
  const { authorization } = (await issue("/tokens", { name: "query" }, basic("admin"))).headers;
  expect((await send("GET", `/tokens?access_token=${authorization.slice(7)}`)).status).toBe(401);
  state.isLoaded = false;
  const statuses = [await status(basic("alice")), await status({ authorization })];
  state.isLoaded = true;
  expect(statuses).toEqual([503, 503]);
});

test("HA1: a page from an allowed origin may send Authorization", async () => {
  const request = { "access-control-request-method": "GET", "access-control-request-headers": "authorization" };
  const { headers } = await app.inject({ method: "OPTIONS", url: "/topics", headers: { origin: PAGE, ...request } });
  expect(headers).toMatchObject({
    "access-control-allow-origin": PAGE,
    "access-control-allow-headers": "authorization",
  });
  expect(headers).not.toHaveProperty("access-control-allow-credentials");
});

test("HA2: only one of the cluster's processes can name the caller's address", async () => {
  const hostWith = async (node: string) => {
    const claims = { "vitrine-node": node, "vitrine-client-address": "10.0.0.7", "x-forwarded-for": "10.0.0.8" };
    return (await userOf({ ...basic("alice"), ...claims }))?.host;
  };
  expect(await hostWith(nodeAuthorization(SECRET))).toBe("10.0.0.7");
  expect(await hostWith(nodeAuthorization("another secret"))).toBe("127.0.0.1");
  expect(await hostWith(nodeAuthorization(SECRET, { type: "User", name: "alice" }))).toBe("127.0.0.1");
  expect(await status({ authorization: nodeAuthorization("another secret") })).toBe(401);
});

test("HA2: a request whose address is unknown cannot escape the ACLs that deny a host", async () => {
  const request = { method: "GET", headers: basic("alice"), socket: {} };
  const result = await security.authenticate(request as Parameters<typeof security.authenticate>[0]);
  expect(result).toMatchObject({ problem: { status: 503 } });
});

test("HA6: a session ends when idle, when old, at sign-out and when displaced by its own user", async () => {
  vi.useFakeTimers({ toFake: ["Date"] });
  const [idle, busy] = [await signIn("bob"), await signIn("bob")];
  for (let hour = 1; hour < 12; hour++) {
    vi.advanceTimersByTime(3_600_000);
    expect(await status(busy)).toBe(200);
    if (hour * 3_600_000 === SESSION_IDLE_MS) expect(await status(idle)).toBe(401);
  }
  vi.advanceTimersByTime(3_600_000);
  expect(await status(busy)).toBe(401);
  const [other, first, ended] = [await signIn("alice"), await signIn("bob"), await signIn("bob")];
  expect((await send("DELETE", "/session", undefined, { ...ended, ...OWN_PAGE })).status).toBe(204);
  expect([await status(first), await status(ended)]).toEqual([200, 401]);
  for (let count = 0; count < ENTRIES_PER_USER_MAX; count++) await signIn("bob");
  expect([await status(other), await status(first)]).toEqual([200, 401]);
});

test("a password change ends sessions and page tokens, but not API tokens (HA6 HA10 HA11)", async () => {
  const [own, other] = [{ ...(await signIn("alice")), ...OWN_PAGE }, await signIn("alice")];
  const api = await issue("/tokens", { name: "backend" }, own);
  const page = await issue("/page-tokens", { topics: ["orders"] }, api.headers);
  const old = basic("alice");
  const change = (current: string, headers: Headers) =>
    send("PUT", "/session/password", { current_password: current, password: "a new password" }, headers);
  for (const headers of [api.headers, page.headers]) expect((await change("alice-password", headers)).status).toBe(403);
  expect((await change("guess", own)).status).toBe(403);
  const renewed = cookieOf(await change("alice-password", own));
  const statuses = await Promise.all([own, other, old, page.headers, renewed, api.headers].map(status));
  expect(statuses).toEqual([401, 401, 401, 401, 200, 200]);
});

test("HA7: the cookie's name differs by cluster, port and path prefix", () => {
  const set = (site: object, host = "a:1") =>
    new Cookie("s", "Strict", { clusterId: "C1", pathPrefix: "", isHttps: true, ...site }).set({ host }, "v", 1_000);
  expect(set({})).toMatch(/^__Host-s_\w+=v; Path=\/; HttpOnly; SameSite=Strict; Secure; Max-Age=1$/);
  expect(set({ pathPrefix: "/kafka" })).toMatch(/^__Secure-s_\w+=v; Path=\/kafka; .*Secure/);
  expect(set({ isHttps: false })).toMatch(/^s_(?!.*Secure)/);
  const all = [set({}), set({}, "a:2"), set({ clusterId: "C2" }), set({ pathPrefix: "/a" }), set({ pathPrefix: "/b" })];
  expect(new Set(all.map((cookie) => cookie.split("=")[0])).size).toBe(5);
});

test("HA8: other pages cannot use the cookie, or sign in or out", async () => {
  const session = await signIn("bob");
  const post = async (headers: Headers) =>
    (await send("POST", "/tickets", undefined, { ...session, ...headers })).status;
  const foreign = { origin: PAGE, "sec-fetch-site": "same-site" };
  expect([await post(OWN_PAGE), await post({ origin: "http://localhost:8080" })]).toEqual([201, 201]);
  expect([await post({}), await post({ origin: PAGE }), await post(foreign)]).toEqual([401, 401, 401]);
  expect(await status({ ...session, "sec-fetch-site": "same-site", "sec-fetch-mode": "navigate" })).toBe(401);
  expect((await send("DELETE", "/session", undefined, { ...session, ...foreign })).status).toBe(403);
  expect((await send("POST", "/session", { username: "bob", password: "bob-password" }, foreign)).status).toBe(403);
  expect(await status({ ...session, "sec-fetch-site": "none" })).toBe(200);
});

test("HA9: a ticket opens one session, which does not outlast the one that requested it", async () => {
  vi.useFakeTimers({ toFake: ["Date"] });
  const ticket = async (headers: Headers) => (await send("POST", "/tickets", undefined, headers)).json["ticket"];
  const late = await ticket(basic("bob"));
  const session = { ...(await signIn("bob")), ...OWN_PAGE };
  const endMs = Date.now() + SESSION_MS;
  vi.advanceTimersByTime(30_000);
  const next = await ticket(session);
  vi.advanceTimersByTime(4 * 60_000);
  expect(await userOf(cookieOf(await redeem(next)))).toMatchObject({ principal: "User:bob", expires_ms: endMs });
  vi.advanceTimersByTime(10 * 60_000);
  for (const used of [late, next, "printed"]) expect((await redeem(used)).headers.location).toBe("/#link-rejected");
  vi.useRealTimers();
  expect(await userOf(cookieOf(await redeem("printed")))).toMatchObject({ principal: "User:admin" });
  expect((await redeem("printed")).headers["set-cookie"]).toBeUndefined();
});

test("HA10: tokens are managed by their owners and administrators, and create no lasting credentials", async () => {
  vi.useFakeTimers({ toFake: ["Date"] });
  const full = await issue("/tokens", { name: "full", expires_in_days: 1 }, basic("bob"));
  const limited = await issue("/tokens", { name: "limited", scope: [READ_ORDERS] }, basic("bob"));
  const names = async (headers: Headers) =>
    (await send("GET", "/tokens?owner=bob", undefined, headers)).text.match(/(?<="name":")\w+/g)?.toSorted() ?? [];
  for (const headers of [basic("admin"), basic("bob"), full.headers])
    expect(await names(headers)).toEqual(["full", "limited"]);
  expect([await names(limited.headers), await names(basic("alice"))]).toEqual([["limited"], []]);
  for (const headers of [limited.headers, basic("alice")])
    expect((await send("DELETE", `/tokens/${full.id}`, undefined, headers)).status).toBe(404);
  expect((await send("POST", "/tokens", { name: "child" }, full.headers)).status).toBe(403);
  expect((await send("POST", "/tickets", undefined, full.headers)).status).toBe(403);
  vi.advanceTimersByTime(86_400_000);
  expect([await status(full.headers), await status(limited.headers)]).toEqual([401, 200]);
  expect((await send("DELETE", `/tokens/${limited.id}`, undefined, basic("admin"))).status).toBe(204);
  expect(await status(limited.headers)).toBe(401);
});

test("HA11: a page token has at most its creator's permissions, scope and lifetime", async () => {
  vi.useFakeTimers({ toFake: ["Date"] });
  const create = (body: object, headers: Headers) => send("POST", "/page-tokens", body, headers);
  const denied = await create({ topics: ["orders"], operations: ["READ", "WRITE"] }, basic("alice"));
  expect([denied.status, denied.json["detail"]]).toEqual([403, "User:alice is not authorized to WRITE topic orders"]);
  for (const body of [{ topics: ["billing-*"] }, { topics: ["orders"], groups: ["g"] }])
    expect((await create(body, basic("alice"))).status).toBe(403);
  const shop = await issue("/page-tokens", { topics: ["shop-*"], expires_in_s: 5 }, basic("alice"));
  expect((await userOf(shop.headers))?.acls).toMatchObject([{ resource_name: "shop-eu-" }]);
  expect((await create({ topics: ["shop-eu-1"] }, shop.headers)).status).toBe(403);

  const parent = await issue("/tokens", { name: "p", scope: [READ_ORDERS], expires_in_days: 1 }, basic("admin"));
  expect((await create({ topics: ["billing"] }, parent.headers)).status).toBe(403);
  vi.advanceTimersByTime(86_400_000 - 1_000);
  const child = await issue("/page-tokens", { topics: ["*"] }, parent.headers);
  expect(await userOf(child.headers)).toMatchObject({ scope: [READ_ORDERS], expires_ms: Date.now() + 1_000 });
  await send("DELETE", `/tokens/${parent.id}`, undefined, parent.headers);
  expect([await status(child.headers), await status(shop.headers)]).toEqual([401, 401]);
  const topics = Array.from({ length: 50 }, (_, index) => `${index}`.padEnd(200, "x"));
  expect((await create({ topics }, basic("admin"))).status).toBe(422);
});

test("HA12: a provider's user shares a local user's ACLs but not its password, and is never the administrator", async () => {
  expect(await userOf(bearer("jwt.carol"))).toMatchObject({ principal: "User:carol", has_password: false });
  const alice = bearer("jwt.alice");
  expect(await userOf(alice)).toMatchObject({ principal: "User:alice", has_password: false });
  expect((await send("POST", "/tokens", { name: "t" }, alice)).status).toBe(403);
  expect(await status((await issue("/page-tokens", { topics: ["orders"] }, alice)).headers)).toBe(200);
  for (const name of ["admin", "ANONYMOUS"]) expect(await status(bearer(`jwt.${name}`))).toBe(401);
  const password = passwords.get("admin")!;
  passwords.delete("admin");
  const page = await issue("/page-tokens", { topics: ["orders"] }, bearer("jwt.admin"));
  passwords.set("admin", password);
  expect(await status(page.headers)).toBe(401);
});

test("HA13: sign-in returns only to this server", async () => {
  const paths = fc.array(fc.constantFrom("/", "\\", "\t", "\n", " ", ".", "@", ":", "https:", "other.test", "%2f"));
  await fc.assert(
    fc.property(paths, (parts) => new URL(localPath(parts.join("")), "https://own.test").host === "own.test"),
    { numRuns: 2_000 },
  );
  expect(localPath("/c/topics?q=a")).toBe("/c/topics?q=a");
});

test("HA14: a forwarded request asserts the principal, and ends with the caller's token", async () => {
  let received: IncomingHttpHeaders = {};
  const service = createServer((request, response) => {
    received = request.headers;
    response.write("the response never ends");
  });
  await new Promise<void>((resolve) => service.listen(0, "127.0.0.1", resolve));
  serviceUrl = `http://127.0.0.1:${(service.address() as AddressInfo).port}`;
  const token = await issue("/tokens", { name: "forwarded", scope: [READ_ORDERS] }, basic("bob"));
  const base = await app.listen({ port: 0, host: "127.0.0.1" });
  const { body } = await fetch(`${base}/services/connect/`, { headers: { ...token.headers, cookie: "a=b" } });
  expect(received.cookie).toBeUndefined();
  expect(principalOfNodeAuthorization(SECRET, received.authorization!)).toEqual({
    type: "User",
    name: "bob",
    host: "127.0.0.1",
    scope: [{ resourceType: "TOPIC", resourceName: "orders", patternType: "LITERAL", operation: "READ" }],
    tokenId: token.id,
  });
  await send("DELETE", `/tokens/${token.id}`, undefined, basic("bob"));
  await expect(text(body!)).rejects.toThrow("terminated");
  service.close();
});

test("HA15: a cluster attached beside this one admits only administrators", async () => {
  const attached = await serve({ security: administratorsOnly(security) });
  const topics = async (headers: Headers) => (await attached.send("GET", "/topics", undefined, headers)).status;
  expect([await topics({}), await topics(basic("alice")), await topics(await signIn("admin"))]).toEqual([
    401, 403, 200,
  ]);
});

test("HA16: the start-up token authorizes process control and nothing else", async () => {
  // 501: the caller was admitted, but this server has no lab.
  const stopLab = async (headers: Headers) => (await send("DELETE", "/lab", undefined, headers)).status;
  expect(await Promise.all([bearer(TOKEN), basic("admin"), basic("bob"), {}].map(stopLab))).toEqual([
    501, 501, 403, 401,
  ]);
  expect([await status(bearer(TOKEN)), await userOf(bearer(TOKEN))]).toEqual([401, null]);
  expect((await send("POST", "/tickets", undefined, bearer(TOKEN))).status).toBe(401);
});

test("without authentication, callers are User:ANONYMOUS with its ACLs, and process control needs the token", async () => {
  const alter = aclOfRow({ principal: "User:ANONYMOUS", resource_type: "CLUSTER", operation: "ALTER" });
  const open = await serve({
    security: memorySecurity(memoryAccounts([alter]).accounts, { requiresAuthentication: false }),
  });
  expect((await open.send("GET", "/topics/orders", undefined, basic("admin"))).json["detail"]).toMatch(
    /^User:ANONYMOUS /,
  );
  expect((await open.send("DELETE", "/lab")).status).toBe(401);
  expect((await open.send("DELETE", "/lab", undefined, bearer(TOKEN))).status).toBe(501);
  expect((await open.send("POST", "/page-tokens", { topics: ["orders"] })).status).toBe(501);
});

test("fuzzing: damaged credentials never throw, and never give another identity", async () => {
  const { cookie } = await signIn("alice");
  const api = (await issue("/tokens", { name: "fuzz" }, basic("alice"))).headers.authorization;
  const page = (await issue("/page-tokens", { topics: ["orders"] }, basic("alice"))).headers.authorization;
  const valid: (readonly [string, string])[] = [
    ["cookie", cookie],
    ["sec-websocket-protocol", `vitrine.v1, vitrine.bearer.${page.slice(7)}`],
    ...[api, page, basic("alice").authorization, nodeAuthorization(SECRET, { type: "User", name: "alice" })].map(
      (value) => ["authorization", value] as const,
    ),
  ];
  const inserted = fc.oneof(
    fc.string({ unit: "binary-ascii", maxLength: 4 }),
    fc
      .constantFrom("=", ";", ",", ".", " ", "\u00ff")
      .chain((character) => fc.constantFrom(character, character.repeat(16_000))),
  );
  await fc.assert(
    fc.property(fc.constantFrom(...valid), fc.nat(400), fc.nat(40), inserted, async ([name, value], at, cut, added) => {
      const start = at % value.length;
      const damaged = value.slice(0, start) + added + value.slice(start + cut);
      const headers = { host: "localhost:8080", upgrade: "websocket", [name]: damaged };
      const request = { method: "GET", headers, socket: { remoteAddress: "10.9.9.9" } };
      const result = await security.authenticate(request as Parameters<typeof security.authenticate>[0]);
      if ("problem" in result) return [401, 429].includes(result.problem.status);
      return result.principal.name === "alice" && (name === "authorization" || damaged.includes(value.slice(-43)));
    }),
    { numRuns: 3_000 },
  );
});

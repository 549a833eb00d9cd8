import { setImmediate } from "node:timers/promises";
import { aclRow, type SessionReply, type SessionUser } from "@vitrine/api";
import { nodeAuthorization, principalOfNodeAuthorization } from "@vitrine/security/authentication";
import { canonicalAddress, NODE_PRINCIPAL } from "@vitrine/core";
import { aclsOfRole } from "@vitrine/security";
import type { FastifyRequest } from "fastify";
import { expect, test } from "vitest";
import { delegatedAuthentication, delegatedPermissions } from "./delegated-security.ts";
import { ADMINISTRATOR_ONLY, type Identity } from "./security.ts";
import { createServiceServer } from "./service-server.ts";

const SECRET = "cluster secret";
const VIEWER: SessionUser = {
  principal: "User:vera",
  host: "127.0.0.1",
  method: "password",
  expires_ms: null,
  has_password: true,
  role: "viewer",
  super_user: false,
  allow_if_no_acl: false,
  acls: aclsOfRole("viewer", "User:vera").map(aclRow),
  scope: null,
};

const sessionOf = (user: SessionUser | null) =>
  Response.json({ control: false, security: { sign_in: [], user } } satisfies SessionReply);

function serve(respond: (request: Request) => Response | Promise<Response>, secret: string | null = SECRET) {
  const requests: Request[] = [];
  const clock = { nowMs: 0 };
  const authenticate = delegatedAuthentication({
    service: "Test",
    apiUrls: ["https://gateway", "https://broker"],
    secret,
    nowMs: () => clock.nowMs,
    async fetch(url, init) {
      requests.push(new Request(url, init));
      return respond(requests.at(-1)!);
    },
  });
  const app = createServiceServer({
    access: {},
    security: { authenticate },
    bodyBytesMax: 100,
    contentType: "application/json",
    serialize: JSON.stringify,
    routedPath: (path) => path,
  });
  app.get("/who", { config: { permission: [] } }, ({ principal }) => principal);
  app.get("/health", { config: { permission: "public" } }, () => ({}));
  app.get("/admin", { config: { permission: ADMINISTRATOR_ONLY } }, () => ({}));
  const get = (authorization?: string, url = "/who", remoteAddress = "127.0.0.1") =>
    app.inject({ url, remoteAddress, headers: authorization === undefined ? {} : { authorization } });
  const identify = async (authorization: string, socket: object = { remoteAddress: "127.0.0.1" }) =>
    (await authenticate({
      headers: { authorization },
      socket,
      routeOptions: { config: {} },
    } as FastifyRequest)) as Identity;
  return { app, get, identify, requests, clock };
}

test("one lookup serves a credential at one address for two seconds", async () => {
  const { get, requests, clock } = serve(() => sessionOf(VIEWER));
  const responses = await Promise.all([get("Basic a"), get("Basic a"), get("Basic a")]);
  expect(responses.map((response) => response.json<{ name: string }>().name)).toEqual(["vera", "vera", "vera"]);
  await get("Basic a");
  expect(requests).toHaveLength(1);
  const { headers } = requests[0]!;
  expect([headers.get("authorization"), headers.get("vitrine-client-address")]).toEqual(["Basic a", "127.0.0.1"]);
  expect(principalOfNodeAuthorization(SECRET, headers.get("vitrine-node")!)).toEqual(NODE_PRINCIPAL);
  await get("Basic b");
  await get("Basic a", "/who", "127.0.0.2");
  clock.nowMs = 2_000;
  await get("Basic a");
  expect(requests).toHaveLength(4);
});

test("a caller over the login limit cannot test guesses against the cache", async () => {
  let isLimited = false;
  const { get } = serve(() => (isLimited ? new Response("", { status: 429 }) : sessionOf(VIEWER)));
  const status = async (password: string) => (await get(`Basic ${btoa(`vera:${password}`)}`)).statusCode;
  expect(await status("correct")).toBe(200);
  isLimited = true;
  expect([await status("correct"), await status("guess"), await status("correct")]).toEqual([200, 429, 429]);
});

test("a browser gets no Basic challenge, because it would then add the password to other pages' requests", async () => {
  const { headers } = await serve(() => sessionOf(null)).app.inject({ url: "/who", headers: { accept: "text/html" } });
  expect(headers["www-authenticate"]).toBe('Bearer realm="Test"');
});

test("an expired token is not served from the cache", async () => {
  const { get, requests } = serve(() => sessionOf({ ...VIEWER, expires_ms: 1 }));
  await get("Bearer a");
  await get("Bearer a");
  expect(requests).toHaveLength(2);
});

test("a caller without credentials is never looked up as the node", async () => {
  const { get, requests } = serve(() => sessionOf(null));
  const { statusCode, headers } = await get();
  expect([statusCode, headers["www-authenticate"]]).toEqual([401, 'Basic realm="Test", charset="UTF-8"']);
  expect(requests[0]!.headers.has("authorization")).toBe(false);
});

test("only an assertion with the cluster's secret acts as the node", async () => {
  const { get } = serve(() => sessionOf(null));
  expect((await get(nodeAuthorization(SECRET), "/admin")).statusCode).toBe(200);
  expect((await get(nodeAuthorization("other"), "/admin")).statusCode).toBe(401);
});

test("an endpoint that is down is skipped, and then tried last", async () => {
  const { get, requests } = serve(({ url }) =>
    url.includes("gateway") ? Promise.reject(new Error("down")) : sessionOf(VIEWER),
  );
  expect([(await get("Basic a")).statusCode, (await get("Basic b")).statusCode]).toEqual([200, 200]);
  expect(requests.map(({ url }) => new URL(url).host)).toEqual(["gateway", "broker", "broker"]);
});

test.each([
  [429, () => new Response("", { status: 429, headers: { "retry-after": "1" } })],
  [503, () => new Response("", { status: 500 })],
  [503, () => new Response("<html>")],
  [503, () => Response.json({})],
])("a failed lookup (%#) admits no caller", async (status, respond) => {
  const { statusCode, headers } = await serve(respond).get("Basic a");
  expect([statusCode, headers["retry-after"]]).toEqual([status, "1"]);
});

test("a cluster without authentication admits callers only to its own services", async () => {
  for (const respond of [() => Response.json({ control: false }), () => sessionOf({ ...VIEWER, method: "none" })]) {
    expect((await serve(respond).get()).statusCode).toBe(200);
    expect((await serve(respond, null).get()).statusCode).toBe(503);
  }
});

test("pending lookups of one address block neither other addresses nor a health check", async () => {
  const released = Promise.withResolvers<void>();
  const { get } = serve(async ({ headers }) => {
    if (headers.get("vitrine-client-address") === "127.0.0.1") await released.promise;
    return sessionOf(VIEWER);
  });
  const pending = Array.from({ length: 129 }, async (_, index) => get(`Basic ${index}`));
  expect((await Promise.race(pending)).statusCode).toBe(503);
  expect((await get("Basic a", "/who", "127.0.0.2")).statusCode).toBe(200);
  expect((await get("Basic 0", "/health")).statusCode).toBe(200);
  released.resolve();
  await Promise.all(pending);
});

test("a denial is reported to the cluster", async () => {
  const { get, requests } = serve(() => sessionOf(VIEWER));
  expect((await get("Basic a", "/admin")).json()).toMatchObject({ error_code: 403 });
  expect(await requests[1]!.json()).toEqual({
    principal: { type: "User", name: "vera", host: "127.0.0.1" },
    operation: "ALTER",
    resource_type: "CLUSTER",
    resource_name: "kafka-cluster",
    request: "Test",
  });
});

const READ_ORDERS = {
  resourceType: "TOPIC",
  resourceName: "orders",
  patternType: "LITERAL",
  operation: "READ",
} as const;
const readable = ({ permissions }: Identity) =>
  ["orders", "other"].filter((name) => permissions.allows("READ", "TOPIC", name));

test.each<[object, object, string[]]>([
  [{}, {}, ["orders", "other"]],
  [
    { scope: [{ resource_type: "TOPIC", resource_name: "orders", operation: "READ" }] },
    { scope: [READ_ORDERS] },
    ["orders"],
  ],
  [{ reserved: [{ resource_type: "TOPIC", resource_name: "orders" }] }, {}, ["other"]],
  [{ sso: { groups: ["g"] }, acls: [] }, { sso: { groups: ["g"] } }, []],
  [{ sso: { groups: [], former_name: "v" }, acls: [] }, { sso: { groups: [], formerName: "v" } }, []],
])("a session with %j has the same principal and permissions here", async (session, principal, topics) => {
  const identity = await serve(() => sessionOf({ ...VIEWER, host: null, ...session })).identify("Bearer a");
  expect([identity.principal, readable(identity), identity.recordLimit]).toStrictEqual([
    { type: "User", name: "vera", ...principal },
    topics,
    undefined,
  ]);
});

test("a page token retains its key limit, and is valid until it expires", async () => {
  const token: object = { method: "page-token", key_limit: {}, expires_ms: Date.now() + 3_600_000 };
  const identity = await serve(() => sessionOf({ ...VIEWER, ...token })).identify("Bearer a");
  expect([identity, identity.isValid()]).toMatchObject([{ method: "page-token", recordLimit: { grants: [] } }, true]);
});

test("a node needs no lookup, and is limited by the scope that it asserts", async () => {
  const { identify } = serve(() => expect.unreachable());
  const identity = await identify(nodeAuthorization(SECRET, { ...NODE_PRINCIPAL, scope: [READ_ORDERS] }));
  expect([identity.method, readable(identity), identity.isValid()]).toEqual(["node", ["orders"], true]);
});

test.each([
  [401, { problem: { type: "/problems/unauthenticated", detail: expect.stringContaining("invalid") } }],
  [429, { problem: { type: "/problems/too-many-logins" }, headers: { "retry-after": "7" } }],
  [302, { problem: { type: "/problems/authentication-unavailable", retriable: true } }],
])("a lookup with status %d is a rejection whatever its body, and is not cached", async (status, rejection) => {
  const { identify, requests } = serve(
    () => new Response(sessionOf(VIEWER).body, { status, headers: { "retry-after": "7" } }),
  );
  expect([await identify("Bearer a"), await identify("Bearer a")]).toMatchObject([rejection, rejection]);
  expect(requests[0]).toMatchObject({ url: "https://gateway/v1/session", redirect: "manual" });
});

test("an invalid principal or a closed connection is not admitted, and an address loses its zone", async () => {
  const { identify, requests } = serve(() => sessionOf({ ...VIEWER, principal: "vera" }));
  for (const socket of [{}, { remoteAddress: "::1%lo" }])
    expect(await identify("Bearer a", socket)).toMatchObject({ problem: { status: 503 } });
  expect(requests.map(({ headers }) => headers.get("vitrine-client-address"))).toEqual(
    Array(2).fill(canonicalAddress("::1")),
  );
});

test("users and tokens at one address are cached side by side", async () => {
  const { identify, requests } = serve(() => sessionOf(VIEWER));
  const callers = [`Basic ${btoa("ann:a")}`, `Basic ${btoa("bob:b")}`, "Bearer a", "Bearer b"];
  for (const caller of [...callers, ...callers]) await identify(caller);
  expect(requests).toHaveLength(4);
});

test("at most 1,024 lookups are in progress", async () => {
  const { identify, requests } = serve(() => new Promise(() => {}), null);
  for (let at = 0; at <= 1_024; at++) void identify(`Bearer ${at}`, { remoteAddress: `127.0.0.${at % 16}` });
  expect(requests).toHaveLength(1_024);
});

test.each([
  [SECRET, 16],
  [null, 0],
])("with the secret %s, %d denials are reported at a time", async (secret, limit) => {
  const { identify, requests } = serve(
    ({ method }) => (method === "GET" ? sessionOf(VIEWER) : Promise.reject(new Error("down"))),
    secret,
  );
  const { permissions } = await identify("Bearer a");
  expect(requests.pop()!.headers.has("vitrine-node")).toBe(secret !== null);
  for (const round of [1, 2]) {
    for (let at = 0; at < 17; at++) permissions.authorize("DELETE", "TOPIC", "x".repeat(1_001));
    await setImmediate();
    expect(requests).toHaveLength(round * limit);
  }
  for (const report of requests.slice(0, 1)) {
    expect([report.url, report.headers.get("content-type")]).toEqual([
      "https://gateway/v1/denials",
      "application/json",
    ]);
    expect(await report.json()).toMatchObject({ resource_name: "x".repeat(1_000) });
  }
});

test("the permissions of an earlier caller are null once it is deleted, and a failed lookup rejects", async () => {
  const responses = [sessionOf(VIEWER), sessionOf(null), new Response("", { status: 500 })];
  const addresses: unknown[] = [];
  const lookUp = delegatedPermissions({
    service: "Test",
    apiUrls: ["https://gateway"],
    secret: SECRET,
    nowMs: () => 0,
    async fetch(_url, init) {
      addresses.push(new Headers(init!.headers).get("vitrine-client-address"));
      return responses.shift()!;
    },
  });
  for (let count = 0; count < 2; count++)
    expect((await lookUp({ type: "User", name: "vera", host: "127.0.0.2" }))!.allows("READ", "TOPIC", "t")).toBe(true);
  expect(await lookUp({ type: "User", name: "gone" })).toBeNull();
  await expect(lookUp({ type: "User", name: "gone" })).rejects.toThrow("did not respond");
  expect(addresses).toEqual(["127.0.0.2", "127.0.0.1", "127.0.0.1"]);
});

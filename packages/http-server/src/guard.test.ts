import { once } from "node:events";
import { setImmediate } from "node:timers/promises";
import { httpProblem } from "@vitrine/api";
import { authorizerOfRules, permissionsOf } from "@vitrine/security";
import type { InjectOptions } from "fastify";
import { expect, onTestFinished, test, vi } from "vitest";
import { type GuardOptions, guardRequests } from "./guard.ts";
import { PAGES } from "./page-tokens.ts";
import { ADMINISTRATOR_ONLY, PROCESS_CONTROL, UNSECURED } from "./security.ts";
import { createServer } from "./server.ts";

const PAGE = "http://localhost:5173";

function serve(options: Partial<GuardOptions> = {}) {
  const app = createServer({});
  guardRequests(app, {
    access: { allowedOrigins: [PAGE] },
    reject: (reply, { status, type }) => void reply.code(status).send(type),
    ...options,
  });
  const config = { permission: { checkedBy: "nothing" } };
  app.route({ method: ["GET", "PUT"], url: "/name", config, handler: ({ principal }) => principal.name });
  app.post("/search", { config: { allowedWhenReadOnly: true } }, () => "found");
  return app;
}

test("the principal is anonymous, unless `authenticate` returns another", async () => {
  expect((await serve().inject("/name")).body).toBe("ANONYMOUS");
  const app = serve({
    security: {
      authenticate: ({ headers }) => ({ ...UNSECURED, principal: { type: "User", name: String(headers["from"]) } }),
    },
  });
  expect((await app.inject({ url: "/name", headers: { from: "alice" } })).body).toBe("alice");
});

test("a request whose connection closes during authentication reaches no handler", async () => {
  const closed = Promise.withResolvers<void>();
  const app = serve({
    security: {
      async authenticate({ socket }) {
        await once(socket.destroy(), "close");
        closed.resolve();
        return UNSECURED;
      },
    },
  });
  const handler = vi.fn<() => string>(() => "");
  app.get("/stream", { config: { permission: [] } }, handler);
  onTestFinished(() => app.close());
  await expect(fetch(`${await app.listen({ host: "127.0.0.1", port: 0 })}/stream`)).rejects.toThrow("fetch failed");
  await closed.promise;
  await setImmediate();
  expect(handler).not.toHaveBeenCalled();
});

test.each<[string, InjectOptions, number]>([
  ["an unknown host", { url: "/name", headers: { host: "other.test" } }, 421],
  ["a foreign origin at an unknown path", { url: "/none", headers: { origin: "http://other.test" } }, 403],
  [
    "a preflight request",
    { method: "OPTIONS", url: "/name", headers: { origin: PAGE, "access-control-request-method": "PUT" } },
    204,
  ],
])("%s is handled before authentication, with the security headers", async (_name, request, status) => {
  const app = serve({ security: { authenticate: () => expect.unreachable() } });
  const { statusCode, headers } = await app.inject(request);
  expect([statusCode, headers["x-frame-options"], headers.vary]).toEqual([status, "DENY", "Origin"]);
  expect(headers["access-control-allow-origin"]).toBe(status === 204 ? PAGE : undefined);
});

test.each([
  [
    "http://127.0.0.1:5173",
    "http://127.0.0.1:5173",
    "Vitrine rejects this origin; add --allow-origin http://127.0.0.1:5173 to its options",
  ],
  ["null", "Mozilla/5.0", undefined],
  ["http://a.test $(id)", "Mozilla/5.0", undefined],
])("a browser at %s is rejected, and only a valid origin is repeated (HS14)", async (origin, client, advice) => {
  const app = serve().get("/topics/:topic", () => expect.unreachable());
  for (const url of ["/topics/a", "/topics/b"]) {
    const { statusCode, headers } = await app.inject({ url, headers: { origin, "user-agent": "Mozilla/5.0" } });
    expect([statusCode, headers["access-control-allow-origin"]]).toEqual([403, advice]);
  }
  expect(app.errorCounts.report(Date.now())).toMatchObject([
    { client_id: client, error: "foreign-origin", resource: "", count: 2 },
  ]);
});

test.each([
  ["GET", "/name", 200],
  ["HEAD", "/name", 200],
  ["POST", "/search", 200],
  ["PUT", "/name", 403],
  ["PUT", "/none", 404],
] as const)("a read-only server responds to %s %s with %d", async (method, url, status) => {
  const app = serve({ rejectWrite: (_request, reply) => void reply.code(403).send() });
  expect((await app.inject({ method, url })).statusCode).toBe(status);
});

test("every response has the security headers, except that a program's POST has only nosniff", async () => {
  const app = serve({ access: {} });
  const headersOf = async (method: "GET" | "POST", headers = {}) =>
    (await app.inject({ method, url: "/search", headers })).headers;
  for (const headers of [await headersOf("GET"), await headersOf("POST", { origin: "http://localhost" })])
    expect(headers).toMatchObject({
      "content-security-policy": expect.stringContaining("script-src 'self';"),
      "x-content-type-options": "nosniff",
      "referrer-policy": "no-referrer",
      "cross-origin-resource-policy": "same-origin",
      "cross-origin-opener-policy": "same-origin",
    });
  const plain = await headersOf("POST", { "sec-fetch-site": "none" });
  expect([plain["x-content-type-options"], plain["x-frame-options"], plain.vary]).toEqual([
    "nosniff",
    undefined,
    undefined,
  ]);
});

test("a secured server does not serve a route that declares no permission", async () => {
  const app = serve({ security: { authenticate: () => UNSECURED } });
  expect((await app.inject({ method: "POST", url: "/search" })).body).toBe("/problems/no-permission-declared");
  expect((await app.inject({ url: "/none", headers: { "sec-fetch-site": "none" } })).statusCode).toBe(404);
});

test("a signed-out caller has no permissions, and the start-up token only controls processes", async () => {
  const failure = { problem: httpProblem("invalid-token", "") };
  const app = serve({ security: { authenticate: () => failure }, hasStartupToken: ({ from }) => from === "owner" });
  for (const [url, permission] of [
    ["/public", "public"],
    ["/control", PROCESS_CONTROL],
    ["/admin", ADMINISTRATOR_ONLY],
  ] as const)
    app.get(url, { config: { permission } }, ({ principal, identity, authenticationFailure }) => [
      principal,
      identity.method,
      identity.permissions.allows("READ", "TOPIC", "t"),
      authenticationFailure,
    ]);
  const get = (url: string, from = "owner") => app.inject({ url, headers: { from } });
  expect((await get("/public")).json()).toMatchObject([{ scope: [] }, "none", false, failure]);
  expect((await get("/control")).json()).toMatchObject([{ name: "start-up-token" }, "node", true, null]);
  expect([(await get("/control", "other")).statusCode, (await get("/admin")).statusCode]).toEqual([401, 401]);
});

test("a records-only origin is limited on a server without security (HS11)", async () => {
  const app = serve({ access: { allowedOrigins: [PAGE] } });
  const permission = [{ operation: "READ", on: "TOPIC", param: "topic" }] as const;
  app.get("/topics/:topic", { config: { permission, openTo: PAGES } }, () => "");
  for (const [url, status] of [
    ["/topics/a", 200],
    ["/topics/_schemas", 403],
    ["/name", 403],
  ] as const)
    expect((await app.inject({ url, headers: { origin: PAGE } })).statusCode).toBe(status);
});

test.each([
  ["GET", "/name", "if-none-match", 200],
  ["GET", "/name", "if-unmodified-since", 412],
  ["PUT", "/name", "if-match", 412],
  ["PUT", "/versioned", "if-match", 200],
  ["PUT", "/versioned", "if-none-match", 412],
  ["PUT", "/none", "if-match", 404],
] as const)("%s %s with %s gets %d", async (method, url, name, status) => {
  const app = serve().put("/versioned", { schema: { headers: { properties: { "if-match": {} } } } }, () => "");
  const { statusCode, body } = await app.inject({ method, url, headers: { [name]: "*" } });
  expect([statusCode, body === "/problems/unsupported-precondition"]).toEqual([status, status === 412]);
});

test("without the start-up token, process control requires ALTER on the cluster", async () => {
  const authorizer = authorizerOfRules(UNSECURED.principal, { isSuperUser: false, allowIfNoAcl: false, acls: [] });
  const app = serve({
    security: {
      authenticate: () => ({ ...UNSECURED, permissions: permissionsOf(UNSECURED.principal, () => authorizer) }),
    },
    reject: (reply, problem) => void reply.send(problem),
  });
  app.get("/control", { config: { permission: PROCESS_CONTROL } }, () => ({}));
  expect((await app.inject("/control")).json()).toMatchObject({
    status: 403,
    required: { operation: "ALTER", resource_type: "CLUSTER" },
  });
});

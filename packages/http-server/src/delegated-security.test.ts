import { aclRow, type SessionReply, type SessionUser } from "@vitrine/api";
import { nodeAuthorization, principalOfNodeAuthorization } from "@vitrine/security/authentication";
import { NODE_PRINCIPAL } from "@vitrine/core";
import { aclsOfRole } from "@vitrine/security";
import { expect, test } from "vitest";
import { delegatedAuthentication } from "./delegated-security.ts";
import { ADMINISTRATOR_ONLY } from "./security.ts";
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
  return { app, get, requests, clock };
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

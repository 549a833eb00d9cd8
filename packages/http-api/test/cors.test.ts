import { once } from "node:events";
import type { AddressInfo } from "node:net";
import { WS_SUBPROTOCOL } from "@vitrine/api";
import { expect, test } from "vitest";
import { WebSocket } from "ws";
import { liveEndpoints } from "../src/index.ts";
import { LiveCluster } from "@vitrine/monitoring/live-state";
import { type Harness, serve } from "./harness.ts";
import { MemoryEngine } from "./memory-engine.ts";

const SHOP = "http://localhost:5173";
const page = { origin: SHOP, "sec-fetch-site": "same-site" };
const shop = () => serve({ guard: { clusterId: "C1", token: "t", allowedOrigins: [`admin:${SHOP}`] } });

const preflight = ({ app }: Harness, origin: string) =>
  app.inject({
    method: "OPTIONS",
    url: "/v1/topics/orders/records",
    headers: {
      host: "localhost:8080",
      origin,
      "access-control-request-method": "POST",
      "access-control-request-headers": "content-type,idempotency-key",
    },
  });

test("a preflight from an allowed origin permits any method and header, and is cacheable", async () => {
  const { statusCode, headers } = await preflight(await shop(), SHOP);
  expect(statusCode).toBe(204);
  expect(headers).toMatchObject({
    "access-control-allow-origin": SHOP,
    "access-control-allow-methods": "POST",
    "access-control-allow-headers": "content-type,idempotency-key",
    "access-control-max-age": "7200",
    vary: "Origin",
  });
  expect(headers).not.toHaveProperty("access-control-allow-credentials");
});

test("a preflight from another origin gets no CORS headers", async () => {
  const { statusCode, headers } = await preflight(await shop(), "http://evil.test");
  expect(statusCode).toBe(403);
  expect(headers).not.toHaveProperty("access-control-allow-origin");
});

test("an allowed page can read responses, their headers and errors", async () => {
  const { send } = await shop();
  const readable = { "access-control-allow-origin": SHOP, "access-control-expose-headers": "*" };
  expect(await send("PUT", "/v1/topics/orders", undefined, page)).toMatchObject({ status: 201, headers: readable });
  expect(await send("GET", "/v1/topics/none", undefined, page)).toMatchObject({ status: 404, headers: readable });
  expect(await send("DELETE", "/v1/livez", undefined, page)).toMatchObject({ status: 405, headers: readable });
  const own = await send("GET", "/v1/topics/orders");
  expect(own.headers).toMatchObject({ vary: "Origin" });
  expect(own.headers).not.toHaveProperty("access-control-allow-origin");
});

test("a cacheable range varies by origin", async () => {
  const { send } = await shop();
  await send("POST", "/topics/orders/records", { value: 1 }, page);
  const { headers } = await send("GET", "/topics/orders/records?offset=0&until=1", undefined, page);
  expect(headers).toMatchObject({ etag: expect.any(String), vary: "Accept, Accept-Encoding, Origin" });
});

test("event streams and sockets are open to the same pages", async () => {
  const engine = new MemoryEngine();
  const live = liveEndpoints(new LiveCluster({ engine, version: "1.2.3", run: "r" }));
  const { app } = await serve({ engine, live, guard: { clusterId: "C1", token: "t", allowedOrigins: [SHOP] } });
  await app.listen({ port: 0, host: "127.0.0.1" });
  const { port } = app.server.address() as AddressInfo;
  const gone = new AbortController();
  const stream = await fetch(`http://127.0.0.1:${port}/v1/live?view=clusters`, {
    headers: { origin: SHOP, accept: "text/event-stream" },
    signal: gone.signal,
  });
  expect([stream.status, stream.headers.get("access-control-allow-origin")]).toEqual([200, SHOP]);
  gone.abort();
  const upgrade = async (origin: string) => {
    const socket = new WebSocket(`ws://127.0.0.1:${port}/v1/ws`, [WS_SUBPROTOCOL], { origin });
    const output = await Promise.race([once(socket, "open").then(() => "open"), once(socket, "unexpected-response")]);
    socket.terminate();
    return output;
  };
  expect(await upgrade(SHOP)).toBe("open");
  expect(await upgrade("http://evil.test")).toMatchObject([{}, { statusCode: 403 }]);
});

test("every route is behind the guard", async () => {
  const { app } = await serve();
  const routes = await app.allRoutes();
  expect(routes).toContainEqual(expect.objectContaining({ method: "PUT", url: "/topics/:topic" }));
  for (const { method, url } of routes) {
    const { statusCode } = await app.inject({ method: method as "GET", url, headers: { host: "other.test" } });
    expect([method, url, statusCode]).toEqual([method, url, 421]);
  }
});

test("a page can read the response of a stopping server, and its EventSource is told to reconnect", async () => {
  const { app } = await shop();
  const [isStopping, mayStop] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  app.addHook("preClose", async () => {
    isStopping.resolve();
    await mayStop.promise;
  });
  const base = await app.listen({ port: 0, host: "127.0.0.1" });
  const closed = app.close();
  await isStopping.promise;
  const [write, stream] = await Promise.all([
    fetch(`${base}/topics/t/values`, { method: "POST", body: "1", headers: { origin: SHOP } }),
    fetch(`${base}/topics/t/records`, {
      headers: { origin: SHOP, accept: "text/event-stream", "last-event-id": "0:1" },
    }),
  ]).finally(mayStop.resolve);
  expect([write.status, stream.status]).toEqual([503, 200]);
  for (const { headers } of [write, stream]) expect(headers.get("access-control-allow-origin")).toBe(SHOP);
  expect(await write.json()).toMatchObject({ retriable: true, side_effects: "none" });
  expect(await stream.text()).toMatch(/^retry: 2000\nevent: error\ndata: .*this server is stopping/);
  await closed;
});

test("HS11: without security, a records-only origin reaches only the listed routes, and no internal topic", async () => {
  const { app, send } = await serve({
    guard: { clusterId: "C1", token: "t", allowedOrigins: [SHOP] },
    services: () => ({}),
  });
  expect((await send("POST", "/topics/orders/records", { value: "first" }, page)).status).toBe(201);
  expect((await send("GET", "/topics/orders/values", undefined, page)).text).toContain("first");
  const denied = (await app.allRoutes())
    .filter(({ method, config }) => config.permission !== "public" || !["GET", "HEAD"].includes(method))
    .filter(({ method, config }) => method !== "HEAD" && !config.openTo?.includes("page-token"))
    .map(({ method, url }) => `${method} ${url}`);
  expect(denied).toContain("DELETE /topics/:topic");
  for (const route of [
    ...denied,
    "POST /sql",
    "POST /sql/ksql",
    "POST /topics/_schemas/records",
    "GET /topics/connect-configs/records",
    "POST /queues/connect-configs/receive",
    "POST /groups/connect-sink/members",
  ]) {
    const [method, url] = route.replaceAll("::", ":").split(" ") as ["GET", string];
    const { payload } = await app.inject({
      method,
      url,
      headers: { host: "localhost", authorization: "Bearer t", ...page },
    });
    expect(payload, route).toContain("/problems/records-only-origin");
  }
});

test.each([
  ["/topics/100%/records", 400],
  [`/topics/${"a".repeat(3_000)}/records`, 414],
])("a page can read the error for a path that the router rejects: %.30s", async (url, status) => {
  const { app } = await shop();
  const headers = { host: "localhost:8080", ...page };
  const responses = await Promise.all([
    app.inject({ url, headers }),
    app.inject({ method: "OPTIONS", url, headers: { ...headers, "access-control-request-method": "PUT" } }),
    app.inject({ url, headers: { ...headers, origin: "http://other.test" } }),
  ]);
  expect(responses.map((one) => [one.statusCode, one.headers["access-control-allow-origin"]])).toEqual([
    [status, SHOP],
    [204, SHOP],
    [403, undefined],
  ]);
});

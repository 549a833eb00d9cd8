/**
 * Security of the HTTP, WebSocket and SSE endpoint: access checks, authorization of process control, and rejected
 * bodies, paths and names.
 */
import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { startCluster, type RunningCluster } from "../../fixtures/cluster/cluster.ts";
import { listeningSockets } from "../../fixtures/system/listening-sockets.ts";
import { upgradeStatus } from "../../fixtures/http/live-client.ts";
import { expectProblem, headerOf } from "../../fixtures/http/problems.ts";
import { call, RawSocket, type RawCall } from "../../fixtures/http/raw-http.ts";
import { createTopic, valuesOf } from "../../fixtures/cluster/topics.ts";

let cluster: RunningCluster;
/** The gateway and every broker: all of them have the same endpoint. */
let endpoints: string[];
let host: string;

beforeAll(async () => {
  cluster = await startCluster();
  endpoints = [cluster.url, ...cluster.ready.brokers.map((broker) => broker.http)];
  host = new URL(cluster.url).host;
  await createTopic(cluster, "kept");
});
afterAll(() => cluster?.stop());

const nothingWritten = async () => expect(await valuesOf(cluster, "kept")).toEqual([]);

const pidOf = async (id: number) =>
  (await cluster.json<{ data: { id: number; process: { pid: number | null } }[] }>("/brokers")).data.find(
    (broker) => broker.id === id,
  )?.process.pid;

describe("cross-origin requests", () => {
  test.each([
    ["a foreign Origin", { origin: "http://evil.test" }],
    ["Origin null", { origin: "null" }],
    ["the same name on another port", { origin: "http://127.0.0.1:1" }],
    ["a browser without Origin", { "sec-fetch-site": "cross-site", "sec-fetch-mode": "websocket" }],
  ])("a WebSocket from %s gets 403 and no frame", async (_what, headers) => {
    for (const endpoint of endpoints) expect(await upgradeStatus(endpoint, { headers })).toBe(403);
  });

  test("the console's Origin and requests without one are accepted", async () => {
    expect(
      await upgradeStatus(cluster.url, { headers: { origin: cluster.url, "sec-fetch-site": "same-origin" } }),
    ).toBe(101);
    expect(await upgradeStatus(cluster.url, {})).toBe(101);
  });

  test("a rebound Host gets 421 or 403 over HTTP, SSE and WebSocket", async () => {
    for (const endpoint of endpoints) {
      for (const name of [
        "evil.test",
        `evil.test:${new URL(endpoint).port}`,
        "127.0.0.1.evil.test",
        "localhost.evil.test:80",
      ]) {
        await expectProblem(await call(endpoint, "/topics", { headers: { host: name } }), { status: [403, 421] });
        const tail = { host: name, accept: "text/event-stream" };
        await expectProblem(await call(endpoint, "/topics/kept/records", { headers: tail }), { status: [403, 421] });
      }
      expect([403, 421]).toContain(await upgradeStatus(endpoint, { headers: { host: "evil.test" } }));
    }
    for (const name of ["localhost:1", "127.0.0.1", "[::1]:99"])
      expect((await call(cluster.url, "/topics", { headers: { host: name } })).status).toBe(200);
  });

  test.each([
    ["text/plain, a type that needs no preflight", { "content-type": "text/plain" }],
    ["a form", { "content-type": "application/x-www-form-urlencoded" }],
  ])(
    "a cross-site POST of %s is 403 and writes nothing; the same request from curl is accepted",
    async (_what, type) => {
      for (const foreign of [
        { origin: "http://evil.test" },
        { "sec-fetch-site": "cross-site" },
        { "sec-fetch-site": "same-site" },
      ]) {
        const post: RawCall = { method: "POST", headers: { ...type, ...foreign }, body: '{"id":1}' };
        for (const endpoint of endpoints)
          await expectProblem(await call(endpoint, "/topics/kept/values", post), { status: 403 });
      }
      await nothingWritten();
      expect(
        (await call(cluster.url, "/topics/by-curl/values", { method: "POST", headers: type, body: '{"id":1}' })).status,
      ).toBe(201);
    },
  );

  test("a cross-site SSE is 403; a link from another site still opens the console", async () => {
    const tail = { accept: "text/event-stream", "sec-fetch-site": "cross-site" };
    await expectProblem(await call(cluster.url, "/topics/kept/records", { headers: tail }), { status: 403 });
    await expectProblem(await call(cluster.url, "/cluster/events", { headers: tail }), { status: 403 });
    const link = {
      accept: "text/html",
      "sec-fetch-site": "cross-site",
      "sec-fetch-mode": "navigate",
      "sec-fetch-dest": "document",
    };
    expect((await call(cluster.url, "/", { headers: link })).status).toBe(200);
  });

  test("a preflight from another origin gets no CORS headers", async () => {
    const headers = {
      origin: "http://evil.test",
      "access-control-request-method": "POST",
      "access-control-request-headers": "content-type",
    };
    const response = await call(cluster.url, "/topics/kept/values", { method: "OPTIONS", headers });
    expect(headerOf(response, "access-control-allow-origin")).toBe("");
    expect(response.status).toBeGreaterThanOrEqual(400);
    expect(
      headerOf(await call(cluster.url, "/topics", { headers: { origin: cluster.url } }), "access-control-allow-origin"),
    ).not.toBe("*");
  });

  test("forwarding headers are not trusted", async () => {
    const headers = {
      host: "evil.test",
      "x-forwarded-host": host,
      "x-forwarded-for": "127.0.0.1",
      forwarded: `host=${host}`,
    };
    await expectProblem(await call(cluster.url, "/topics", { headers }), { status: [403, 421] });
  });
});

describe("process control", () => {
  test("GET on a process action is 405 and does nothing", async () => {
    const before = await pidOf(1);
    await expectProblem(await call(cluster.url, "/brokers/1/kill"), { status: 405 });
    expect(await pidOf(1)).toBe(before);
  });

  test.each([
    ["no token", {}],
    ["a wrong token", { authorization: "Bearer wrong" }],
    ["a token of another length", { authorization: `Bearer ${"x".repeat(10_000)}` }],
    ["an invented cookie", { cookie: "vitrine=1; vitrine_x=2" }],
    ["Basic", { authorization: "Basic YTpi" }],
  ])("%s is 401 with WWW-Authenticate, and does nothing", async (_what, headers) => {
    const before = await pidOf(1);
    for (const path of ["/brokers/1/kill", "/brokers/1/freeze", "/brokers/1/restart"]) {
      const response = await call(cluster.url, path, { method: "POST", headers });
      await expectProblem(response, { status: 401 });
      expect(headerOf(response, "www-authenticate")).toMatch(/^Bearer/);
    }
    expect(await pidOf(1)).toBe(before);
  });

  test("a token in the query string is rejected and never logged", async () => {
    for (const query of [`token=${cluster.ready.token}`, `access_token=${cluster.ready.token}`]) {
      const response = await call(cluster.url, `/brokers/1/kill?${query}`, { method: "POST" });
      expect([401, 422]).toContain(response.status);
      expect(response.text()).not.toContain(cluster.ready.token);
    }
    for (const file of filesBelow(join(cluster.dataDir, "logs")))
      expect(readFileSync(file, "utf8"), file).not.toContain(cluster.ready.token);
  });

  test("a cross-origin request is rejected even with a valid token", async () => {
    const headers = { authorization: `Bearer ${cluster.ready.token}`, origin: "http://evil.test" };
    await expectProblem(await call(cluster.url, "/brokers/1/kill", { method: "POST", headers }), { status: 403 });
  });

  test("brokers control no processes", async () => {
    const headers = { authorization: `Bearer ${cluster.ready.token}` };
    const response = await call(endpoints[1]!, "/brokers/2/kill", { method: "POST", headers });
    expect([401, 403, 404, 405, 501]).toContain(response.status);
  });

  test("an unknown broker, an unknown action and an inapplicable action get different errors", async () => {
    const headers = { authorization: `Bearer ${cluster.ready.token}` };
    await expectProblem(await call(cluster.url, "/brokers/9/kill", { method: "POST", headers }), {
      status: 404,
      detail: /9/,
    });
    await expectProblem(await call(cluster.url, "/brokers/1/explode", { method: "POST", headers }), {
      status: [404, 422],
    });
    await expectProblem(await call(cluster.url, "/brokers/1/unfreeze", { method: "POST", headers }), { status: 409 });
  });
});

describe("tickets and cookies", () => {
  const printedTicket = () => /\?ticket=([\w-]+)/.exec(cluster.output)![1]!;
  const open = (ticket: string) =>
    call(cluster.url, `/?ticket=${ticket}`, {
      headers: { accept: "text/html", "sec-fetch-mode": "navigate", "sec-fetch-site": "none" },
    });

  test("the start-up ticket is exchanged once for a strict cookie, which allows process control until logout", async () => {
    const first = await open(printedTicket());
    const [cookie = ""] = [first.headers["set-cookie"]].flat();
    expect(cookie).toMatch(/HttpOnly/i);
    expect(cookie).toMatch(/SameSite=Strict/i);
    expect(cookie).toMatch(/Path=\//i);
    const name = cookie.split(";")[0]!;
    // The redirect removes the ticket from the URL.
    expect([302, 303]).toContain(first.status);
    expect(headerOf(first, "location")).not.toContain("ticket");
    // An inapplicable action gets 409 if the caller is authorized, and 401 otherwise.
    const unfreeze = (headers: Record<string, string>) =>
      call(cluster.url, "/brokers/1/unfreeze", { method: "POST", headers });
    expect((await unfreeze({ cookie: name, origin: cluster.url })).status).toBe(409);
    await expectProblem(await unfreeze({ cookie: name, origin: "http://evil.test" }), { status: 403 });
    const second = await open(printedTicket());
    expect(second.headers["set-cookie"]).toBeUndefined();
    expect((await call(cluster.url, "/session", { method: "DELETE", headers: { cookie: name } })).status).toBe(204);
    expect((await unfreeze({ cookie: name })).status).toBe(401);
  });

  test("a new ticket requires the token, works once, and differs from the token", async () => {
    await expectProblem(await call(cluster.url, "/v1/tickets", { method: "POST" }), { status: 401 });
    const created = await call(cluster.url, "/v1/tickets", {
      method: "POST",
      headers: { authorization: `Bearer ${cluster.ready.token}` },
    });
    expect(created.status).toBe(201);
    const { ticket } = JSON.parse(created.text()) as { ticket: string };
    expect(ticket).not.toBe(cluster.ready.token);
    expect(headerOf(created, "cache-control")).toContain("no-store");
    expect((await open(ticket)).headers["set-cookie"]).toBeDefined();
    expect((await open(ticket)).headers["set-cookie"]).toBeUndefined();
    expect((await open("made-up")).headers["set-cookie"]).toBeUndefined();
  });

  test("only the owner can read files with secrets", () => {
    for (const file of filesBelow(cluster.dataDir)) {
      if (readFileSync(file).includes(cluster.ready.token)) expect(statSync(file).mode & 0o077, file).toBe(0);
    }
    expect(statSync(join(cluster.dataDir, "cluster.json")).mode & 0o077).toBe(0);
  });
});

test("the token is invalid after a restart", async () => {
  const dataDir = mkdtempSync(join(tmpdir(), "vitrine-token-"));
  try {
    const first = await startCluster({ dataDir, args: ["--brokers", "1"] });
    const { token } = first.ready;
    await first.stop();
    await using second = await startCluster({ dataDir });
    expect(second.ready.token).not.toBe(token);
    const headers = { authorization: `Bearer ${token}` };
    await expectProblem(await call(second.url, "/brokers/1/unfreeze", { method: "POST", headers }), { status: 401 });
    expect((await second.control("/brokers/1/unfreeze")).status).toBe(409);
  } finally {
    rmSync(dataDir, { recursive: true, force: true, maxRetries: 20, retryDelay: 100 });
  }
});

describe("responses", () => {
  test("every response has the browser security headers", async () => {
    for (const endpoint of endpoints) {
      for (const path of ["/", "/topics", "/nowhere", "/topics/kept/records", "/metrics", "/openapi.json"]) {
        const response = await call(endpoint, path, { headers: { accept: path === "/" ? "text/html" : "*/*" } });
        const csp = headerOf(response, "content-security-policy");
        for (const part of ["default-src 'self'", "object-src 'none'", "base-uri 'none'", "frame-ancestors 'none'"])
          expect(csp, path).toContain(part);
        expect(/script-src ([^;]*)/.exec(csp)?.[1] ?? "'self'").not.toMatch(/unsafe|\*|http/);
        expect(headerOf(response, "x-content-type-options")).toBe("nosniff");
        expect(headerOf(response, "cross-origin-resource-policy")).toBe("same-origin");
        expect(headerOf(response, "x-powered-by")).toBe("");
      }
    }
  });

  test("a raw value is a download regardless of its content type, and record headers cannot split the response", async () => {
    const post = { method: "POST", headers: { "content-type": "text/html" }, body: "<script>alert(1)</script>" };
    expect((await call(cluster.url, "/topics/xss/values?partition=0", post)).status).toBe(201);
    const hostile = { partition: 0, headers: { "content-type": "text/html\r\nSet-Cookie: evil=1" }, value: 1 };
    const sent = await call(cluster.url, "/topics/xss/records", {
      method: "POST",
      headers: { "content-type": "application/json" },
      body: JSON.stringify(hostile),
    });
    expect([201, 422]).toContain(sent.status);
    for (const offset of sent.status === 201 ? [0, 1] : [0]) {
      const response = await call(cluster.url, `/topics/xss/partitions/0/records/${offset}/value`);
      expect(response.status).toBe(200);
      expect(headerOf(response, "content-disposition")).toMatch(/^attachment/);
      expect(response.headers["set-cookie"]).toBeUndefined();
    }
  });

  test.each([
    "/..%2f..%2fpackage.json",
    "/assets/..%2f..%2fpackage.json",
    "/../package.json",
    "/docs/..%2f..%2fREADME.md",
    "/docs/../../package.json",
    "//etc/passwd",
    "/assets/%2e%2e/%2e%2e/package.json",
  ])("%s cannot escape the served directory", async (path) => {
    const response = await call(cluster.url, path);
    expect(response.text()).not.toMatch(/"dependencies"|"packageManager"|root:x:/);
    expect([200, 301, 302, 400, 403, 404]).toContain(response.status);
  });

  test("no response contains the cluster secret or the token", async () => {
    const { secret } = JSON.parse(readFileSync(join(cluster.dataDir, "cluster.json"), "utf8")) as { secret: string };
    expect(secret).toMatch(/^.{16,}$/);
    for (const path of [
      "/",
      "/cluster",
      "/brokers",
      "/metrics",
      "/openapi.json",
      "/asyncapi.json",
      "/topics?internal=1",
      "/brokers/1/config",
      "/v1/live?view=cluster",
    ]) {
      const text = (await call(cluster.url, path, { headers: { accept: "application/json" } })).text();
      expect(text, path).not.toContain(cluster.ready.token);
      expect(text, path).not.toContain(secret);
    }
  });
});

describe("slow and idle connections", () => {
  test("an unfinished request line and 200 idle sockets do not block other clients", async () => {
    const sockets = await Promise.all(Array.from({ length: 200 }, () => RawSocket.open(cluster.url)));
    for (const socket of sockets.slice(0, 100)) socket.write("GET /topics HTTP/1.1\r\nHost: 127.0.0.1\r\nX-Slow: ");
    for (let i = 0; i < 5; i++) {
      const other = await RawSocket.open(cluster.url);
      other.write(`GET /topics HTTP/1.1\r\nHost: ${host}\r\n\r\n`);
      await other.until((received) => received.toString().startsWith("HTTP/1.1 200 "), "200");
      other.destroy();
    }
    // No slow connection had to time out to make room.
    expect(sockets.filter((socket) => socket.isClosed)).toHaveLength(0);
    for (const socket of sockets) socket.destroy();
  });

  test("a request with both Content-Length and chunked encoding cannot smuggle a second request", async () => {
    const socket = await RawSocket.open(cluster.url);
    const smuggled = `POST /topics/smuggled/values HTTP/1.1\r\nHost: ${host}\r\nContent-Length: 1\r\n\r\nx`;
    socket.write(
      `POST /topics/kept/values HTTP/1.1\r\nHost: ${host}\r\nContent-Length: 5\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n${smuggled}`,
    );
    await socket.until((received) => received.toString().startsWith("HTTP/1.1 400 "), "400");
    socket.destroy();
    await expectProblem(await cluster.fetch("/topics/smuggled"), { status: 404 });
    await nothingWritten();
  });

  test("nothing listens beyond loopback", () => {
    const ports = [
      cluster.url,
      ...cluster.ready.brokers.flatMap((broker) => [
        broker.http,
        `tcp://${broker.kafka}`,
        `tcp://${broker.controller}`,
      ]),
    ].map((url) => Number(new URL(url).port));
    const open = listeningSockets().filter(({ port }) => ports.includes(port));
    expect(new Set(open.map(({ port }) => port))).toEqual(new Set(ports));
    expect(open.filter(({ isLoopback }) => !isLoopback)).toEqual([]);
  });
});

function filesBelow(dir: string): string[] {
  return readdirSync(dir, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => join(entry.parentPath, entry.name));
}

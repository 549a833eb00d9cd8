/**
 * A process that has not caught up with the metadata waits or returns 503; health checks and process control keep
 * working.
 */
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { DEFERRED_FRAMES_MAX } from "../src/reading/subscriptions/deferred-frames.ts";
import { TestSocket, liveServer, type LiveServer, until } from "./live-server.ts";
import { MemoryEngine } from "./memory-engine.ts";

class StartingEngine extends MemoryEngine {
  checkCount = 0;
  #hasCaughtUp = false;

  override hasCaughtUp(): boolean {
    this.checkCount += 1;
    return this.#hasCaughtUp;
  }

  catchUp(): void {
    this.create("orders");
    this.#hasCaughtUp = true;
    this.changed();
  }
}

const servers: LiveServer[] = [];
afterAll(() => Promise.all(servers.map((server) => server.close())));

async function start(): Promise<{ engine: StartingEngine; server: LiveServer }> {
  const engine = new StartingEngine();
  servers.push(await liveServer(engine));
  return { engine, server: servers.at(-1)! };
}

describe("a process that cannot catch up", () => {
  let server: LiveServer;
  beforeAll(async () => {
    ({ server } = await start());
  });
  const isStarting = async (method: string, path: string): Promise<boolean> => {
    const response = await fetch(server.url + path, { method, headers: { accept: "application/json" } });
    const text = await response.text();
    if (!text.includes("has not caught up")) return false;
    expect([response.status, response.headers.get("retry-after")]).toEqual([503, "1"]);
    expect(JSON.parse(text)).toMatchObject({ retriable: true, side_effects: "none" });
    return true;
  };

  test("tells an EventSource to reconnect", async () => {
    const headers = { accept: "text/event-stream", "last-event-id": "0:1" };
    const response = await fetch(`${server.url}/topics/orders/records`, { headers });
    expect(response.status).toBe(200);
    expect(await response.text()).toMatch(/^retry: 2000\nevent: error\ndata: .*has not caught up/);
  });

  test("returns a retriable 503 on every route but those that need no metadata", async () => {
    const { paths } = (await (await fetch(`${server.url}/openapi.json`)).json()) as { paths: Record<string, object> };
    const routes = Object.entries(paths).flatMap(([path, methods]) =>
      Object.keys(methods).map((method) => [method.toUpperCase(), path] as const),
    );
    const waits = await Promise.all(routes.map(([method, path]) => isStarting(method, path.replace(/{\w+}/g, "1"))));
    expect(routes.length).toBeGreaterThan(50);
    expect(routes.flatMap((route, at) => (waits[at] ? [] : [route.join(" ")])).toSorted()).toMatchInlineSnapshot(`
      [
        "DELETE /v1/cluster/problems/{id}",
        "DELETE /v1/session",
        "DELETE /v1/tokens/{id}",
        "GET /v1/cluster/events",
        "GET /v1/cluster/metrics",
        "GET /v1/cluster/problems",
        "GET /v1/clusters",
        "GET /v1/groups/{group}/metrics",
        "GET /v1/healthy",
        "GET /v1/live",
        "GET /v1/livez",
        "GET /v1/metrics",
        "GET /v1/ready",
        "GET /v1/readyz",
        "GET /v1/session",
        "GET /v1/status/ready",
        "GET /v1/tokens",
        "GET /v1/topics/{topic}/metrics",
        "POST /v1/brokers",
        "POST /v1/brokers/{id}/{verb}",
        "POST /v1/controllers/{id}/{verb}",
        "POST /v1/frames",
        "POST /v1/page-tokens",
        "POST /v1/session",
        "POST /v1/tickets",
        "POST /v1/tokens",
        "PUT /v1/session/password",
      ]
    `);
  });

  test("serves views of processes and the preflight of a restart, but no view or preflight about partitions", async () => {
    const waits = await Promise.all([
      isStarting("GET", "/v1/live?view=cluster&view=quorum"),
      isStarting("POST", "/v1/brokers/1/restart?dry_run=1"),
      isStarting("GET", "/v1/live?view=cluster&view=topic:orders"),
      isStarting("GET", "/v1/live?view=cluster&at=1"),
      isStarting("POST", "/v1/brokers/1/kill?dry_run=1"),
    ]);
    expect(waits).toEqual([false, false, true, true, true]);
  });

  test("is not ready, and reports no number of topics", async () => {
    expect((await fetch(`${server.url}/readyz`)).status).toBe(503);
    expect(await (await fetch(`${server.url}/metrics`)).text()).toMatch(/^vitrine_topics Nan$/im);
  });

  test("closes a WebSocket that exceeds the limit on deferred frames", async () => {
    const client = await TestSocket.ready(server.port);
    client.send({ t: "sub", id: 1, topics: ["orders"] });
    client.send(Array.from({ length: DEFERRED_FRAMES_MAX }, () => ({ t: "credit", id: 1, records: 1 })));
    expect((await client.closed()).reason).toContain("waiting for this process to start");
  });
});

test("a request that arrives during the start is served after it", async () => {
  const { engine, server } = await start();
  const { checkCount } = engine;
  const response = fetch(`${server.url}/topics/orders`);
  await until(() => engine.checkCount > checkCount);
  engine.catchUp();
  expect((await response).status).toBe(200);
});

test("WebSocket subscriptions made during the start begin after it, in order and without an error", async () => {
  const { engine, server } = await start();
  const client = await TestSocket.ready(server.port);
  client.send([
    { t: "sub", id: "ended", view: "topic:orders" },
    { t: "unsub", id: "ended" },
    { t: "sub", id: "ended", view: "topics" },
    { t: "sub", id: "records", topics: ["orders"] },
    { t: "sub", id: "quorum", view: "quorum" },
  ]);
  await client.next("snap", ({ id }) => id === "quorum");
  expect(client.all.filter(({ id }) => id !== undefined && id !== "quorum")).toEqual([]);
  engine.catchUp();
  await client.next("subbed", ({ id }) => id === "records");
  const snaps = client.all.filter(({ t, id }) => t === "snap" && id === "ended");
  expect(snaps.map(({ rows }) => (rows as unknown[]).length)).toEqual([1, 1]);
  expect(client.all.filter(({ t }) => t === "error")).toEqual([]);
  client.close();
});

/** Several clusters on one server, each under its own path. */
import { once } from "node:events";
import { WS_SUBPROTOCOL } from "@vitrine/api";
import { type Outage, sharedCluster } from "@vitrine/kafka-client/engine";
import { afterAll, expect, test } from "vitest";
import { WebSocket } from "ws";
import { createHttpServer, servedCluster, type HttpApiOptions, type ServedClusters } from "../src/index.ts";
import { readClusterPath } from "../src/clusters/cluster-path.ts";
import { serve } from "./harness.ts";
import { MemoryEngine } from "./memory-engine.ts";

test.each([
  ["/clusters/prod/topics?a=1", "prod", "/topics?a=1"],
  ["/v1/clusters/prod/topics", "prod", "/v1/topics"],
  ["/clusters/prod", "prod", "/"],
  ["/clusters/prod?ticket=1", "prod", "/?ticket=1"],
  ["/v1/clusters/prod", "prod", "/v1/"],
])("%s selects cluster %s and path %s", (url, name, rest) => expect(readClusterPath(url)).toEqual({ name, rest }));

test.each(["/clusters", "/clusters?limit=1", "/clustersx/prod", "/topics/clusters/prod"])(
  "%s names no cluster",
  (url) => expect(readClusterPath(url)).toBeNull(),
);

const closing: (() => Promise<unknown>)[] = [];
afterAll(async () => {
  for (const close of closing) await close();
});

/** Serves the first cluster at the root, and `prod` under its name. */
async function sideBySide(prod: MemoryEngine, options: Partial<HttpApiOptions> = {}) {
  const clusters: ServedClusters = {
    rows: () => [
      servedCluster(first.engine, { name: "local", path: "/" }),
      servedCluster(prod, { name: "prod", path: "/clusters/prod/" }),
    ],
    instanceOf: (name) => (name === "local" ? first.app : name === "prod" ? second : null),
  };
  const second = await createHttpServer({
    cluster: sharedCluster(prod),
    role: "gateway",
    guard: { clusterId: "prod", token: null },
    pathPrefix: "/clusters/prod",
    clusters,
    ...options,
  });
  await second.ready();
  closing.push(() => second.close());
  const first = await serve({ clusters });
  return first;
}

test("each cluster is served under its name, and other paths go to the first", async () => {
  const prod = new MemoryEngine();
  const { engine, send } = await sideBySide(prod);
  engine.create("mine");
  prod.create("theirs");
  const topicsAt = async (path: string) =>
    (await send("GET", path)).json["data"] as unknown as readonly { readonly name: string }[];
  for (const path of ["/topics", "/v1/topics", "/clusters/local/topics", "/v1/clusters/local/topics"])
    expect((await topicsAt(path)).map(({ name }) => name)).toEqual(["mine"]);
  for (const path of ["/clusters/prod/topics", "/v1/clusters/prod/topics", "/clusters/prod/v1/topics"])
    expect((await topicsAt(path)).map(({ name }) => name)).toEqual(["theirs"]);
  const written = await send("POST", "/clusters/prod/topics/theirs/values", "x");
  expect(written.headers["location"]).toMatch(/^\/clusters\/prod\/(?:v1\/)?topics\/theirs\//);
  expect((await send("GET", "/clusters/prod/clusters")).json).toMatchObject({
    data: [
      { name: "local", path: "/", state: "up", attached: false, reason: null },
      { name: "prod", path: "/clusters/prod/" },
    ],
  });
  expect((await send("GET", "/clusters/staging/topics")).json).toMatchObject({
    status: 404,
    detail: expect.stringContaining('"staging"') as string,
  });
  // The first cluster's console is served from the root.
  const page = await send("GET", "/clusters/local/c/x", undefined, { accept: "text/html" });
  expect(page).toMatchObject({ status: 307, headers: { location: "/c/x" } });
  const elsewhere = await send("GET", "/clusters/local//evil.example/", undefined, { accept: "text/html" });
  expect(elsewhere.headers["location"]).toBe("/evil.example/");
});

test("each cluster applies its own guard, and counts its own requests", async () => {
  const { send } = await sideBySide(new MemoryEngine());
  const foreign = await send("GET", "/clusters/prod/topics", undefined, { origin: "http://evil.example" });
  expect(foreign.status).toBe(403);
  await send("GET", "/clusters/prod/topics");
  const counted = async (path: string) =>
    (await send("GET", path)).text.split("\n").filter((line) => /^vitrine_http_requests.*topics/.test(line));
  expect(await counted("/metrics")).toEqual([]);
  expect(await counted("/clusters/prod/metrics")).toHaveLength(2);
});

test("WebSockets go to the cluster that their path names", async () => {
  const { app } = await sideBySide(new MemoryEngine(), {
    live: () => ({
      decorate() {},
      routes: async () => async (scope) =>
        void scope.route({
          method: "GET",
          url: "/ws",
          config: { permission: "public" },
          wsHandler: (socket) => socket.send("prod"),
          handler: () => "",
        }),
    }),
  });
  const base = await app.listen({ port: 0, host: "127.0.0.1" });
  const socket = new WebSocket(`${base.replace("http", "ws")}/clusters/prod/v1/ws`, WS_SUBPROTOCOL);
  const [message] = (await once(socket, "message")) as [Buffer];
  expect(message.toString()).toBe("prod");
  socket.terminate();
});

test("a cluster that has never responded reports its outage instead of appearing empty", async () => {
  const sinceMs = Date.UTC(2026, 0, 2);
  const prod = new (class extends MemoryEngine {
    override readonly clusterId: string = "";
    override outage(): Outage {
      return { sinceMs, reason: "no broker answers at kafka:9092" };
    }
  })();
  const { send } = await sideBySide(prod);
  expect((await send("GET", "/clusters/prod/topics")).json).toMatchObject({
    status: 503,
    detail: "no broker answers at kafka:9092 (since 2026-01-02T00:00:00.000Z)",
    retriable: true,
    side_effects: "none",
  });
  expect((await send("GET", "/clusters")).json).toMatchObject({
    data: [{}, { state: "down", cluster_id: null, down_since_ms: sinceMs, reason: "no broker answers at kafka:9092" }],
  });
  expect((await send("GET", "/clusters/prod/livez")).status).toBe(200);
});

test("the request that a rejected delete suggests goes to the same cluster", async () => {
  const { send } = await sideBySide(new MemoryEngine());
  const { json } = await send("DELETE", "/clusters/prod/topics/orders", { partition: 0 });
  expect(json["hint"]).toContain("Send: DELETE /clusters/prod/topics/orders/partitions/0/records?before=latest");
});

/** A gateway in front of three real brokers. All of them run in the test's thread, under virtual time. */
import { once } from "node:events";
import { type IncomingMessage, request as httpRequest } from "node:http";
import type { ProcessRow } from "@vitrine/api";
import { sharedCluster } from "@vitrine/kafka-client/engine";
import { LiveCluster } from "@vitrine/monitoring/live-state";
import type { ProcessControl } from "@vitrine/operations";
import type { InjectOptions } from "fastify";
import { onTestFinished, vi } from "vitest";
import { embeddedEngine } from "../../broker/src/embedded-engine/embedded.ts";
import { SmallCluster } from "../../broker/test/small-cluster.ts";
import { createHttpServer, type HttpApiOptions, liveEndpoints } from "../src/index.ts";
import { Description, type OpenApi } from "./description.ts";
import { TOKEN } from "./harness.ts";
import { stopClock } from "./stopped-clock.ts";

export const GATEWAY_ID = 1_000;
export const WITH_TOKEN = { authorization: `Bearer ${TOKEN}` };
export const QUICK_COORDINATORS = {
  "group.initial.rebalance.delay.ms": "0",
  "offsets.topic.num.partitions": "3",
  "transaction.state.log.num.partitions": "3",
  "share.coordinator.state.topic.num.partitions": "1",
};

type Method = InjectOptions["method"] & string;
type Headers = Readonly<Record<string, string>>;
export type Gateway = Awaited<ReturnType<typeof startGateway>>;

/** Compiling the document costs more than most tests. */
let description: Description | undefined;

/** With the `nodeId` of a broker, the server is that broker's own instead. */
export async function startGateway(
  cluster = new SmallCluster(QUICK_COORDINATORS),
  optionsOf: (cluster: SmallCluster) => Partial<HttpApiOptions> = () => ({}),
  nodeId = GATEWAY_ID,
) {
  stopClock();
  if (nodeId === GATEWAY_ID) cluster.addObserver(nodeId);
  const { broker, network } = cluster.nodes.get(nodeId)!;
  cluster.until(() => broker.hasCaughtUp && broker.hasQuorum(), "the gateway to catch up");
  vi.setSystemTime(cluster.wallMs);
  const engine = embeddedEngine({ broker, peers: network, nowMs: () => performance.now() });
  const shared = sharedCluster(engine);
  const live = new LiveCluster({ engine: shared.internal, version: "1.2.3", run: "run" });
  live.start({ ticks: false });
  const app = await createHttpServer({
    cluster: shared,
    role: nodeId === GATEWAY_ID ? "gateway" : "broker",
    guard: { clusterId: engine.clusterId, token: TOKEN },
    processControl: processesOf(cluster),
    faults: broker.faults,
    live: liveEndpoints(live),
    ...optionsOf(cluster),
  });
  // Virtual time must not run during an import. The document loads every route.
  await import("typebox/compile");
  description ??= new Description((await app.inject({ url: "/openapi.json", headers: WITH_HOST })).json<OpenApi>());

  const step = async (ms: number) => {
    cluster.pass(ms);
    // A test may also have moved the cluster's clock directly.
    vi.advanceTimersByTime(cluster.wallMs - Date.now());
    await new Promise(setImmediate);
  };
  /** Moves the clocks until the work is done. The steps grow, so that a long wait is cheap. */
  const finish = async <Result>(work: Promise<Result>): Promise<Result> => {
    const state = { isDone: false };
    void Promise.allSettled([work]).then(() => (state.isDone = true));
    for (let steps = 0; !state.isDone; steps++) await step(steps < 50 ? 1 : steps < 100 ? 10 : 50);
    return work;
  };
  onTestFinished(() => {
    live.stop();
    app.server.closeAllConnections();
    return finish(app.close());
  });

  /** Throws if the response does not match /openapi.json. */
  const send = async <Body = unknown>(method: Method, url: string, body?: object, headers: Headers = {}) => {
    await step(0);
    const request = { method: method as "GET", url, headers: { ...WITH_HOST, ...headers }, ...(body && { body }) };
    const response = await finish(app.inject(request));
    const { statusCode: status, payload: text } = response;
    const contentType = String(response.headers["content-type"]);
    const violation = description!.fault({ method, url, status, contentType, text });
    if (violation !== null) throw new Error(`${method} ${url}, /openapi.json: ${violation}`);
    const json = (/[/+]json/.test(contentType) ? response.json() : null) as Body;
    return { status, headers: response.headers, text, json };
  };
  /** The body of a successful response. */
  const call = async <Body = unknown>(method: Method, url: string, body?: object, headers?: Headers) => {
    const { status, text, json } = await send<Body>(method, url, body, headers);
    if (status >= 300) throw new Error(`${method} ${url}: ${text}`);
    return json;
  };
  let listening: Promise<string> | undefined;
  const listen = async () => new URL(await (listening ??= app.listen({ port: 0, host: "127.0.0.1" })));
  /** A streamed response, which needs a socket. */
  const open = async (method: Method, url: string, headers: Headers = {}) => {
    const request = httpRequest(new URL(url, await listen()), { method, headers, agent: false }).end();
    const [response] = (await finish(once(request, "response"))) as [IncomingMessage];
    return response;
  };
  return {
    listen,
    open,
    cluster,
    app,
    engine,
    live,
    finish,
    send,
    call,
    get: <Body = unknown>(url: string, headers?: Headers) => call<Body>("GET", url, undefined, headers),
    status: async (...request: Parameters<typeof send>) => (await send(...request)).status,
    pass: async (ms: number) => {
      for (let leftMs = ms; leftMs > 0; leftMs -= 50) await step(Math.min(50, leftMs));
    },
    /** Each record's value is its position, such as `orders-1@3`, and its key is then `k3`. */
    createTopic: async (name: string, counts: readonly number[], body: object = { partitions: counts.length }) => {
      await call("PUT", `/topics/${name}`, body);
      const records = counts.flatMap((length, partition) =>
        Array.from({ length }, (_, offset) => ({
          partition,
          key: `k${offset}`,
          value: `${name}-${partition}@${offset}`,
        })),
      );
      if (records.length > 0) await call("POST", `/topics/${name}/records`, records);
    },
  };
}

const WITH_HOST = { host: "localhost" };

/** Kills and restarts the cluster's brokers, as the supervisor does with processes. */
function processesOf(cluster: SmallCluster): ProcessControl {
  const rowOf = (id: number): ProcessRow => {
    const { alive, broker } = cluster.nodes.get(id)!;
    return {
      kind: "broker",
      id,
      roles: broker.config.roles.controller ? ["broker", "controller"] : ["broker"],
      pid: alive ? 100 + id : null,
      state: alive ? "running" : "exited",
      since_ms: 0,
      exit: null,
      verbs: alive ? ["kill", "restart"] : ["restart"],
      unsupported: { freeze: "these brokers are not processes" },
    };
  };
  const removed = new Set<number>();
  const ids = () => [...cluster.nodes.keys()].filter((id) => id !== GATEWAY_ID && !removed.has(id));
  return {
    rows: () => ids().map(rowOf),
    async run({ verb, id }) {
      if (!rowOf(id).verbs.includes(verb)) return { ok: false, reason: "conflict", detail: `cannot ${verb} ${id}` };
      if (cluster.nodes.get(id)!.alive) cluster.kill(id);
      if (verb === "restart") cluster.restart(id);
      return { ok: true, reply: { verb, process: rowOf(id) } };
    },
    async resize({ remove, dryRun }) {
      const id = remove ?? Math.max(...ids()) + 1;
      if (dryRun !== true && remove === null) cluster.addBroker(id);
      else if (dryRun !== true) {
        cluster.kill(id);
        removed.add(id);
      }
      return { ok: true, id };
    },
    onChange: () => () => undefined,
  };
}

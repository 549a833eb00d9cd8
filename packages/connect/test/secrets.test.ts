import { UNSECURED } from "@vitrine/http-server";
import type { FastifyInstance } from "fastify";
import { afterAll, beforeAll, expect, test, vi } from "vitest";
import { connectorReports, type ConnectWorker, openConnectWorker } from "../src/index.ts";
import { createConnectServer, LogLevels } from "../src/rest/index.ts";
import { SETTINGS, until } from "./harness.ts";
import { type OneBroker, startBroker } from "./one-broker.ts";

const CONFIG = { "connector.class": "Leaking", url: "https://ann:s3cr3t-url@a.test/", pin: "s3cr3t-pin" };
const SHOWN = { ...CONFIG, name: "a", url: "https://ann:[hidden]@a.test/", pin: "[hidden]" };

let broker: OneBroker;
let worker: ConnectWorker;
let app: FastifyInstance;
const logged: string[] = [];

async function send(request: string, body?: object | string) {
  const [method, url] = request.split(" ") as ["GET", string];
  const response = await app.inject({ method, url, ...(body !== undefined && { body }) });
  expect(response.body).not.toContain("s3cr3t");
  return response;
}

const stored = (name: string) => worker.state.connectors.row("a")?.config.get(name);

beforeAll(async () => {
  vi.stubEnv("LEAKING_PIN", "s3cr3t-env");
  broker = await startBroker();
  worker = await openConnectWorker({
    engine: broker.engine,
    workerId: "one:1",
    settings: new Map(Object.entries({ ...SETTINGS, "config.providers": "env" })),
    modules: [new URL("./plugins/leaking.js", import.meta.url).href],
    log: (_level, message) => void logged.push(message),
    masksSecrets: true,
  });
  const security = { authenticate: () => UNSECURED };
  app = createConnectServer({ worker, levels: new LogLevels(), access: {}, security, onError: () => {} });
  await send("POST /connectors", { name: "a", config: CONFIG });
  await send("POST /connectors", { name: "b", config: { ...CONFIG, pin: "${env:LEAKING_PIN}" } });
});
afterAll(async () => {
  await worker.close();
  await broker.stop();
  vi.unstubAllEnvs();
});

test("CN64: a report has one masked line of the error, and no configuration", async () => {
  const failed = { tasks: [{ state: "FAILED", error: "the server rejected [hidden]" }] };
  await expect.poll(() => connectorReports(worker, new Map()), { timeout: 30_000 }).toMatchObject([failed, failed]);
  expect(JSON.stringify(connectorReports(worker, new Map()))).not.toMatch(/s3cr3t|a\.test/);
});

test("CN63: every route but the health check is for administrators", () => {
  const others = app.routes.filter(
    ({ config }) => JSON.stringify(config.permission) !== '[{"operation":"ALTER","on":"CLUSTER"}]',
  );
  expect(others.map(({ method, url }) => `${method} ${url}`)).toEqual(["GET /health", "HEAD /health"]);
});

test.each(["a", "b"])("CN62: no response, status record or log line has a secret of connector %s", async (name) => {
  const status = () => worker.state.statuses.of({ connector: name, task: 0 });
  await until(() => status()?.state === "FAILED");
  expect(status()!.trace).toContain("the server rejected [hidden]");
  for (const { method, url } of app.routes.filter((route) => route.method === "GET"))
    await send(
      `${method} ${url.replace(":name", name).replace(":task", "0")}?expand=info&expand=status&expand=progress`,
    );
  expect(logged).toContain(`${name}-0: connecting with [hidden]`);
  expect(JSON.stringify([logged, status()])).not.toContain("s3cr3t");
});

test("CN62: errors do not repeat a secret of the request", async () => {
  const config = { ...CONFIG, pin: `bad-s3cr3t-${"x".repeat(300)}`, "other.token": "s3cr3t-other" };
  expect((await send("PUT /connectors/c/config", config)).body).toContain("is invalid");
  expect((await send("PUT /connector-plugins/Leaking/config/validate", config)).body).toContain("is invalid");
  expect((await send("PUT /connectors/c/config", '{"pin": s3cr3t}')).statusCode).toBe(400);
});

test("CN61: masked values keep their secrets, unless the destination changes", async () => {
  expect((await send("GET /connectors/a/config")).json()).toEqual(SHOWN);
  expect((await send("PUT /connector-plugins/Leaking/config/validate", SHOWN)).json()).toMatchObject({
    error_count: 0,
  });
  expect((await send("PUT /connectors/a/config", { ...SHOWN, note: "one" })).statusCode).toBe(200);
  expect((await send("PATCH /connectors/a/config", { note: "two" })).statusCode).toBe(200);
  for (const [request, body] of [
    ["PUT /connectors/a/config", { ...SHOWN, url: "https://b.test/" }],
    ["PUT /connectors/a/config", { ...SHOWN, url: "https://ann:[hidden]@b.test/", pin: "new pin" }],
    ["PUT /connectors/a/config", { ...SHOWN, "proxy.host": "b.test" }],
    ["PATCH /connectors/a/config", { url: "https://b.test/" }],
    ["PUT /connectors/copy/config", { ...SHOWN, name: "copy" }],
  ] as const)
    expect((await send(request, body)).json()).toEqual({
      error_code: 400,
      message: expect.stringContaining("enter the secret"),
    });
  expect(["url", "pin", "note"].map(stored)).toEqual([CONFIG.url, CONFIG.pin, "two"]);
});

test("CN62: offsets are masked, and can be altered and reset in that form", async () => {
  await send("PUT /connectors/a/stop");
  await until(() => worker.state.statuses.of({ connector: "a", task: 0 }) === undefined);
  await worker.state.writeOffsets("a", [[{ url: CONFIG.url }, { page: 1 }]]);
  const offsets = [{ partition: { url: SHOWN.url }, offset: { page: 2 } }];
  await send("PATCH /connectors/a/offsets", { offsets });
  expect((await send("GET /connectors/a/offsets")).json()).toEqual({ offsets });
  expect(worker.state.offsets.offset("a", { url: CONFIG.url })).toEqual({ page: 2 });
  await send("DELETE /connectors/a/offsets");
  expect(worker.state.offsets.of("a")).toEqual([]);
});

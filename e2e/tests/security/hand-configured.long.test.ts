/** Brokers and gateways that only Kafka's settings secure, without `--secure`. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, onTestFinished, test } from "vitest";
import { startCluster, waitFor } from "../../fixtures/cluster/cluster.ts";
import { commandLine } from "../../fixtures/cluster/command-line.ts";
import { freePorts } from "../../fixtures/system/free-ports.ts";

const dir = mkdtempSync(join(tmpdir(), "vitrine-hand-configured-"));
afterAll(() => rmSync(dir, { recursive: true, force: true }));
const { run, start } = await commandLine(() => ({ cwd: dir }));
const SASL = {
  VITRINE_SET_LISTENER_SECURITY_PROTOCOL_MAP: "CLIENT:SASL_PLAINTEXT",
  VITRINE_SET_SASL_ENABLED_MECHANISMS: "SCRAM-SHA-256",
};
const BYPASS = { code: 1, stderr: expect.stringContaining("would serve the same topics without credentials") };

/** Returns the function that stops it. */
async function serve(command: string, port: number, env: Readonly<Record<string, string>>, ...args: string[]) {
  const { child, finished, stderr } = start([command, "--config", `${command}.json`, ...args], { env });
  const stop = () => (child.kill("SIGTERM"), finished);
  onTestFinished(async () => {
    await stop();
  });
  await waitFor(async () => (await fetch(`http://127.0.0.1:${port}/readyz`)).ok, { what: stderr, timeoutMs: 120_000 });
  return stop;
}

test("a broker with SASL closes its HTTP port, keeps its variables, and needs those for security again", async () => {
  const [client, peer, http, gateway] = (await freePorts(4)) as [number, number, number, number];
  const common = {
    "cluster.id": "5L6g3nShT-eMCtK--x86sw",
    "controller.quorum.voters": `1@127.0.0.1:${peer}`,
    "vitrine.cluster.secret.file": join(dir, "secret"),
  };
  const listeners = `CLIENT://127.0.0.1:${client},PEER://127.0.0.1:${peer},HTTP://127.0.0.1:${http}`;
  const node = { "node.id": 1, "process.roles": "broker,controller", "log.dirs": join(dir, "log"), listeners };
  writeFileSync(join(dir, "secret"), "a secret that is long enough");
  writeFileSync(join(dir, "broker.json"), JSON.stringify({ ...common, ...node }));
  writeFileSync(join(dir, "gateway.json"), JSON.stringify({ ...common, listeners: `HTTP://127.0.0.1:${gateway}` }));

  const stopFirst = await serve("broker", http, { ...SASL, VITRINE_SET_LOG_RETENTION_MS: "-1" });
  expect((await fetch(`http://127.0.0.1:${http}/topics`)).status).toBe(401);
  await stopFirst();
  const rejected = { code: 1, stderr: expect.stringContaining("now missing or empty: VITRINE_SET_LISTENER_SECURITY") };
  expect(await run(["broker", "--config", "broker.json"])).toMatchObject(rejected);

  await serve("broker", http, SASL);
  expect(await run(["gateway", "--config", "gateway.json"], "", { env: SASL })).toMatchObject(BYPASS);
  const stopGateway = await serve("gateway", gateway, SASL, "--insecure");
  const config = await (await fetch(`http://127.0.0.1:${gateway}/brokers/1/config`)).json();
  expect(config).toMatchObject({
    data: expect.arrayContaining([expect.objectContaining({ name: "log.retention.ms", value: "-1" })]),
  });
  await stopGateway();
  expect(await run(["gateway", "--config", "gateway.json"])).toMatchObject(rejected);
}, 300_000);

test("under up, an open gateway needs --insecure, and the brokers' HTTP ports serve only that gateway", async () => {
  expect(await run(["up", "--ephemeral", "--port", "0"], "", { env: SASL })).toMatchObject(BYPASS);
  await using cluster = await startCluster({ args: ["--brokers", "2", "--insecure"], env: SASL });
  for (const { http } of cluster.ready.brokers) expect((await fetch(`${http}/topics`)).status).toBe(401);
  expect((await cluster.fetch("/topics/orders/values", { method: "POST", body: "hello" })).status).toBe(201);
  // The gateway reads these from the brokers' HTTP listeners.
  const hasMetrics = async () => {
    const { cols, rows } = await cluster.json<{ cols: string[]; rows: unknown[][] }>("/live?view=cluster");
    return rows.filter((row) => Number(row[cols.indexOf("rss")]) > 0).length === 2;
  };
  await waitFor(hasMetrics, { what: "live metrics of both brokers", everyMs: 200 });
});

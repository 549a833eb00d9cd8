/** A secured cluster's services without their gateway, MirrorMaker, and a separate worker with HTTPS. */
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createAuthority, issueCertificate } from "@vitrine/security/certificates/issue";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import {
  type RunningCluster,
  startCluster,
  trustCertificates,
  type UserClient,
  waitFor,
} from "../../fixtures/cluster/cluster.ts";
import { childrenOf } from "../../fixtures/system/process-memory.ts";
import { serviceClient } from "../../fixtures/http/service-client.ts";
import { vitrineEntry } from "../../fixtures/cluster/vitrine-entry.ts";

const directory = mkdtempSync(join(tmpdir(), "vitrine-secure-connect-"));
let cluster: RunningCluster;
let admin: UserClient;
let viewer: UserClient;

beforeAll(async () => {
  cluster = await startCluster({ secure: true });
  admin = cluster.as(cluster.security.username, cluster.security.password);
  viewer = await cluster.createUser("viewer", { role: "viewer" });
});
afterAll(async () => {
  await cluster?.stop();
  rmSync(directory, { recursive: true, force: true });
});

async function workerArguments(...lines: string[]): Promise<string[]> {
  const file = join(directory, "worker.properties");
  writeFileSync(file, [readFileSync(cluster.security.client_properties, "utf8"), ...lines].join("\n"));
  return [await vitrineEntry(), "connect", cluster.bootstrapServers, "--config", file, "--port", "0"];
}

test("MirrorMaker reads a secured cluster with a user's credentials", async () => {
  await using target = await startCluster({ args: ["--brokers", "1"] });
  const mirror = await cluster.createUser("mirror", { role: "operator" });
  await cluster.fetch("/topics/orders", { method: "PUT" });
  expect((await cluster.fetch("/topics/orders/values", { method: "POST", body: "first order" })).ok).toBe(true);
  const created = await serviceClient(target.ready.connect)("PUT /connectors/mirror/config", {
    "connector.class": "MirrorSourceConnector",
    topics: "orders",
    "source.cluster.alias": "west",
    "source.cluster.bootstrap.servers": cluster.bootstrapServers,
    "source.cluster.security.protocol": "SASL_SSL",
    "source.cluster.sasl.mechanism": "SCRAM-SHA-512",
    "source.cluster.sasl.jaas.config": `ScramLoginModule required username="mirror" password="${mirror.password}";`,
    "source.cluster.ssl.truststore.certificates": readFileSync(cluster.security.ca_file, "utf8"),
    "target.cluster.bootstrap.servers": target.bootstrapServers,
  });
  expect(created.status, created.text).toBe(201);
  const copied = async () =>
    (await (await target.fetch("/topics/west.orders/records?offset=-10")).text()).includes("first order");
  await waitFor(copied, { what: "the record to be mirrored" });
});

test.each([
  [[], "without encryption or authentication"],
  [["vitrine.authentication.url=https://127.0.0.1:1"], "without encryption;"],
  [["vitrine.authentication.url=http://gateway.invalid"], "must begin with https://"],
])("a separate worker with %j does not listen beyond loopback", async (lines, message) => {
  const args = [...(await workerArguments(...lines)), "--host", "0.0.0.0"];
  const { status, stderr } = spawnSync(process.execPath, args, { encoding: "utf8", timeout: 60_000 });
  expect([status, stderr]).toEqual([1, expect.stringContaining(message)]);
});

test("a separate worker serves HTTPS to administrators, and reaches the registry with its own settings", async () => {
  const authority = await createAuthority("Worker CA");
  const { key, certificate } = await issueCertificate(authority, { commonName: "worker", hosts: ["127.0.0.1"] });
  writeFileSync(join(directory, "worker.pem"), key + certificate);
  writeFileSync(join(directory, "ca.pem"), authority.certificate);
  trustCertificates(join(directory, "ca.pem"));
  const args = await workerArguments(
    `listeners.https.ssl.keystore.location=${join(directory, "worker.pem")}`,
    `vitrine.authentication.url=${cluster.url}`,
    `schema.registry.url=${cluster.ready.schema_registry}`,
    `schema.registry.basic.auth.user.info=${admin.username}:${admin.password}`,
    `schema.registry.ssl.truststore.location=${cluster.security.ca_file}`,
  );
  const worker = spawn(process.execPath, args, { stdio: ["ignore", "pipe", "inherit"] });
  const exited = once(worker, "exit");
  onTestFinished(async () => {
    worker.kill("SIGKILL");
    await exited;
  });
  let output = "";
  worker.stdout.on("data", (chunk: Buffer) => (output += chunk.toString()));
  const url = await waitFor(() => /listening at (https:\S+)/.exec(output)?.[1], { what: "the worker to listen" });

  expect((await serviceClient(url)("GET /connectors")).status).toBe(401);
  expect((await serviceClient(url, viewer.authorization)("GET /connectors")).status).toBe(403);
  const created = await serviceClient(url, admin.authorization)("PUT /connectors/users/config", {
    "connector.class": "DatagenConnector",
    "kafka.topic": "users",
    quickstart: "users",
    iterations: "1",
    "value.converter": "AvroConverter",
    "confluent.topic.ssl.key.password": "s3cr3t",
  });
  expect(created.body).toMatchObject({ config: { "confluent.topic.ssl.key.password": "[hidden]" } });
  const registry = serviceClient(cluster.ready.schema_registry, viewer.authorization);
  await waitFor(async () => (await registry("GET /subjects/users-value/versions")).status === 200, {
    what: "the converter to register its schema",
  });
  // The gateway's own worker is idle, so this status comes from the status topic.
  await expect
    .poll(async () => (await viewer.fetch("/cluster/connectors")).json(), { timeout: 30_000 })
    .toMatchObject({ connectors: [{ name: "users", type: "source", stale: false, counts: { written: 1 } }] });
});

test("the registry authenticates callers while the gateway is unresponsive, and limits failed logins", async () => {
  const late = await cluster.createUser("late", { role: "viewer" });
  const gateway = childrenOf(cluster.ready.pid).find(({ command }) => command.includes("gateway"))!;
  process.kill(gateway.pid, "SIGSTOP");
  onTestFinished(() => void process.kill(gateway.pid, "SIGCONT"));
  const statusAs = async ({ authorization }: UserClient) =>
    (await serviceClient(cluster.ready.schema_registry, authorization)("GET /subjects")).status;
  await waitFor(async () => (await statusAs(late)) === 200, { what: "a broker to identify the caller" });
  let attempt = 0;
  const guess = () => statusAs(cluster.as("unknown", `guess ${attempt++}`));
  await waitFor(async () => (await Promise.all(Array.from({ length: 15 }, guess))).includes(429), {
    what: "the limit",
  });
  expect(await statusAs(late)).toBe(200);
});

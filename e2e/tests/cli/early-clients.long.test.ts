/** Clients that are already running while a cluster starts or is reset never preempt its declared state. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { type TopicDetail, WS_SUBPROTOCOL } from "@vitrine/api";
import kafkajs from "kafkajs";
import { afterAll, expect, test } from "vitest";
import { choosePorts } from "../../../apps/server/src/layout/ports.ts";
import { untilReady } from "../../../apps/server/src/up/up-events.ts";
import { RunningCluster, type ReadyFile, waitFor } from "../../fixtures/cluster/cluster.ts";
import { vitrineEntry } from "../../fixtures/cluster/vitrine-entry.ts";
import { childrenOf } from "../../fixtures/system/process-memory.ts";

const { Kafka, logLevel } = kafkajs;
const dir = mkdtempSync(join(tmpdir(), "vitrine-early-"));
afterAll(() => rmSync(dir, { recursive: true, force: true }));

const NAMES = ["produced", "created", "posted", "socket"];
const seeded = (name: string) => ({ name, partitions: 3, records: [{ value: "seed" }] });
/** The schema starts the registry, which delays the seed records. */
const SCHEMAS = [{ subject: "other", schema: '"string"' }];
const envOf = (init: object) => ({ VITRINE_INIT: JSON.stringify({ schemas: SCHEMAS, ...init }) });
const DECLARED = envOf({ topics: NAMES.map(seeded) });

/** Clients need the addresses before the start. These ports are below the defaults and those of `freePorts`. */
async function addresses() {
  for (let port = 6_500; port < 6_800; port += 20) {
    const free = await choosePorts({ port, host: "127.0.0.1", brokers: 3, controllers: 0, isSecured: true });
    if (free.ok) return { port, url: `http://127.0.0.1:${port}`, kafka: `127.0.0.1:${free.value.brokers[0]!.kafka}` };
  }
  throw new Error("no block of ports is free");
}

/** Unlike `startCluster`, it can start an ephemeral cluster. */
async function up({ port }: { port: number }, args: readonly string[], env: object): Promise<RunningCluster> {
  const command = [await vitrineEntry(), "up", "--json", "--port", String(port), ...args];
  const child = spawn(process.execPath, command, { cwd: dir, env: { ...process.env, ...env } });
  const exited = once(child, "exit");
  let output = "";
  child.stdout.on("data", (chunk: Buffer) => (output += chunk.toString()));
  const ready = await untilReady(child, () => {});
  if (ready.ok) return new RunningCluster(ready.value as ReadyFile, ready.value.dataDir, child, () => output, false);
  await exited;
  throw new Error(ready.message);
}

/** Repeats each action, whatever its result, until disposed. */
function repeating(...actions: (() => Promise<unknown>)[]): AsyncDisposable {
  const stopped = new AbortController();
  const loops = actions.map(async (action) => {
    while (!stopped.signal.aborted)
      await action().then(
        () => delay(20),
        () => delay(20),
      );
  });
  return {
    [Symbol.asyncDispose]: async () => {
      stopped.abort();
      await Promise.all(loops);
    },
  };
}

function earlyClients({ url, kafka }: { url: string; kafka: string }): AsyncDisposable {
  const client = new Kafka({ brokers: [kafka], logLevel: logLevel.NOTHING, retry: { retries: 0 } });
  const [producer, admin] = [client.producer({ retry: { retries: 0 } }), client.admin()];
  return repeating(
    () =>
      producer
        .connect()
        .then(() => producer.send({ topic: "produced", messages: [{ value: "early", partition: 0 }] }))
        .finally(() => producer.disconnect()),
    () =>
      admin
        .connect()
        .then(() => admin.createTopics({ topics: [{ topic: "created", numPartitions: 1 }], waitForLeaders: false }))
        .finally(() => admin.disconnect()),
    async () => (await fetch(`${url}/topics/posted/partitions/0/values`, { method: "POST", body: "early" })).text(),
    () => produceOverSocket(url),
  );
}

function produceOverSocket(url: string): Promise<void> {
  return new Promise((resolve) => {
    const socket = new WebSocket(`${url.replace("http", "ws")}/v1/ws`, WS_SUBPROTOCOL);
    const produce = { t: "produce", id: 1, topic: "socket", writes: [{ body: '{"value":"early","partition":0}' }] };
    socket.onopen = () => {
      for (const frame of [{ t: "hello" }, produce]) socket.send(JSON.stringify(frame));
    };
    socket.onmessage = ({ data }) => {
      if (/"id":1\b/.test(String(data))) socket.close();
    };
    socket.onclose = socket.onerror = () => resolve();
  });
}

async function expectDeclared(cluster: RunningCluster): Promise<void> {
  for (const name of NAMES) {
    expect((await cluster.json<TopicDetail>(`/topics/${name}`)).partitions, name).toHaveLength(3);
    const values = async () => (await cluster.fetch(`/topics/${name}/partitions/0/values?offset=earliest`)).text();
    if (name !== "created")
      await waitFor(async () => (await values()).includes("early"), { what: `a write to ${name}` });
    expect(await values(), name).toMatch(/^seed\n("?early"?\n)*$/);
  }
}

/** Collects the distinct responses of `/readyz`. */
function readiness(url: string): AsyncDisposable & { readonly seen: Set<string> } {
  const seen = new Set<string>();
  return { seen, ...repeating(async () => seen.add(await (await fetch(`${url}/readyz`)).text())) };
}

test.each(["1", "3"])("with %s brokers, clients wait for the start and for each reset", async (brokers) => {
  const at = await addresses();
  await using _clients = earlyClients(at);
  await using ready = readiness(at.url);
  await using cluster = await up(at, ["--ephemeral", "--brokers", brokers], DECLARED);
  for (const url of [cluster.url, ...cluster.ready.brokers.map(({ http }) => http)])
    expect((await fetch(`${url}/readyz`)).status).toBe(200);
  expect(ready.seen).toContain("not ready\ninit: waiting for the declared state to be created\n");
  await expectDeclared(cluster);
  for (let round = 0; round < 3; round++) {
    expect((await cluster.control("/reset")).status).toBe(204);
    await expectDeclared(cluster);
  }
  expect(ready.seen).toContain("not ready\ninit: waiting for a reset to finish\n");
});

test("a restart holds newly declared topics only, and a restarted gateway or broker becomes ready", async () => {
  const at = await addresses();
  const args = ["--brokers", "1", "--data-dir", "restart"];
  await (await up(at, args, envOf({ topics: [seeded("old")] }))).stop();
  await using _clients = earlyClients(at);
  // The SQL server prolongs the time in which the cluster is not ready.
  const sql = "CREATE STREAM s (id STRING) WITH (KAFKA_TOPIC='s', PARTITIONS=2, VALUE_FORMAT='JSON');";
  let wroteWhileStarting = false;
  await using _writer = repeating(async () => {
    const { ok } = await fetch(`${at.url}/topics/old/values`, { method: "POST", body: "more" });
    wroteWhileStarting ||= ok && (await (await fetch(`${at.url}/readyz`)).text()).includes("init:");
  });
  await using cluster = await up(at, args, envOf({ topics: ["old", ...NAMES].map(seeded), sql }));
  expect(wroteWhileStarting).toBe(true);
  await expectDeclared(cluster);

  expect((await cluster.control("/brokers/1/restart")).status).toBe(200);
  expect((await fetch(`${cluster.ready.brokers[0]!.http}/readyz`)).status).toBe(200);
  process.kill(childrenOf(cluster.ready.pid).find(({ command }) => command.includes("gateway"))!.pid, "SIGKILL");
  await waitFor(() => cluster.output.includes('"event":"gateway"'), { what: "the gateway's restart" });
  const isReady = () =>
    cluster.fetch("/readyz").then(
      ({ ok }) => ok,
      () => false,
    );
  await waitFor(isReady, { what: "the new gateway to be ready" });
});

test("a declared user's early login waits, because a client would not retry a rejected one", async () => {
  const at = await addresses();
  const sasl = { mechanism: "scram-sha-256", username: "app", password: "app-password" } as const;
  const ssl = { rejectUnauthorized: false };
  const admin = new Kafka({
    brokers: [at.kafka],
    ssl,
    sasl,
    logLevel: logLevel.NOTHING,
    retry: { retries: 0 },
  }).admin();
  const results = new Set<string>();
  await using _login = repeating(async () => {
    results.add(
      await admin.connect().then(
        () => "signed in",
        (error: Error) => error.message,
      ),
    );
    await admin.disconnect();
  });
  const env = envOf({ users: [{ name: sasl.username, password: sasl.password }] });
  await using _cluster = await up(at, ["--secure", "--brokers", "1", "--data-dir", "secure"], env);
  await waitFor(() => results.has("signed in"), { what: "the login" });
  expect([...results].filter((result) => /authenticat/i.test(result))).toEqual([]);
});

test.each([[["--ephemeral"]], [[]]])("/readyz never succeeds if the declared state fails, with %j", async (args) => {
  const at = await addresses();
  await using ready = readiness(at.url);
  const env = envOf({ topics: [{ name: "orders", records: [{ value: "seed", partition: 5 }] }] });
  const started = up(at, [...args, "--brokers", "1"], env);
  await expect(started).rejects.toThrow("orders has no partition 5");
  expect(ready.seen).toContain("not ready\ninit: waiting for the declared state to be created\n");
  expect(ready.seen).not.toContain("ready\n");
});

/** The package is replaced or removed while Vitrine runs. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { ClusterReply } from "@vitrine/api";
import { tlsFetch } from "@vitrine/security/authentication";
import { expect, onTestFinished, test } from "vitest";
import { readLock } from "../../../apps/server/src/data-directory/cluster-lock.ts";
import { type ReadyFile, type RunningCluster, startCluster, waitFor } from "../../fixtures/cluster/cluster.ts";
import { type Started, startProgram } from "../../fixtures/cluster/command-line.ts";
import { Installation } from "../../fixtures/cluster/installation.ts";
import { RollingHosts } from "../../fixtures/cluster/rolling-hosts.ts";
import { ConnectClient } from "../../fixtures/connect/connect.ts";
import { freePorts } from "../../fixtures/system/free-ports.ts";

const TIMEOUT_MS = 240_000;
const WARNING = "No process can start or restart";
const JSON_TYPE = { "content-type": "application/json" };

const countOf = (text: string, part: string) => text.split(part).length - 1;
const untilPrinted = (output: () => string, part: string) =>
  waitFor(() => output().includes(part), { what: () => `"${part}" in:\n${output()}` });
const outputOf = (started: Started) => () => started.stdout() + started.stderr();
const answerOf = async (request: Promise<Response>) => `${(await request).status} ${await (await request).text()}`;
const untilServed = (url: string) => waitFor(async () => (await fetch(url)).ok, { what: url });
const write = async (cluster: RunningCluster, body: string) =>
  (await cluster.fetch("/topics/orders/values", { method: "POST", body })).status;

/** The arguments of the command that a message advises. */
const adviceIn = (message: string) => /`[^`]*vitrine (restart[^`]*)`/.exec(message)![1]!.split(" ");

function start(installation: Installation, args: readonly string[], env: Record<string, string> = {}): Started {
  const started = startProgram(process.execPath, [installation.entry, ...args], { cwd: installation.project, env });
  onTestFinished(async () => {
    started.child.kill("SIGTERM");
    await started.finished;
  });
  return started;
}

test.each([[["--brokers", "1", "--ephemeral"]], [["--brokers", "1"]], [["--brokers", "3"]]])(
  "up %j serves every route without its installation, and starts a service when that is back",
  async (args) => {
    using installation = new Installation();
    const ephemeral = args.includes("--ephemeral");
    await using cluster = await startCluster({ entry: installation.entry, ephemeral, args: args.slice(0, 2) });
    installation.remove();
    await untilPrinted(() => cluster.output, WARNING);

    // Enough for a checkpoint, whose thread cannot load SQLite now.
    for (let count = 0; count < 12; count++) expect(await write(cluster, "x".repeat(500_000))).toBe(201);
    // The OpenAPI document loads every area of the API.
    for (const path of ["/openapi.json", "/readyz", "/topics", "/cluster/problems", "/topics/orders/records?limit=1"])
      expect(await answerOf(cluster.fetch(path)), path).toMatch(/^200 /);
    const fix = ephemeral ? "stop its command and run it again" : `restart --data-dir ${cluster.dataDir}`;
    const { schema_registry: registry, connect, ksql } = cluster.ready;
    for (const url of [`${registry}/subjects`, `${connect}/connectors`, `${ksql}/info`, `${cluster.url}/client.js`]) {
      const answer = await answerOf(fetch(url));
      for (const part of ["503 ", installation.dist, fix]) expect(answer).toContain(part);
    }
    expect(await write(cluster, "later")).toBe(201);

    installation.install();
    for (const url of [`${registry}/subjects`, `${cluster.url}/client.js`]) await untilServed(url);
    await untilPrinted(() => cluster.output, "installed again");
    expect([countOf(cluster.output, WARNING), cluster.output]).toEqual([1, expect.not.stringContaining("crashed")]);
  },
  TIMEOUT_MS,
);

test(
  "new threads and connector tasks run the release of their process",
  async () => {
    using installation = new Installation();
    await using cluster = await startCluster({ entry: installation.entry, args: ["--brokers", "1"] });
    installation.replaceWithFailingRelease();
    // A validation thread compresses the batches for this topic, and a cleaner thread compacts it with SQLite.
    const body = JSON.stringify({ partitions: 1, config: { "compression.type": "gzip", "cleanup.policy": "compact" } });
    expect((await cluster.fetch("/topics/small", { method: "PUT", headers: JSON_TYPE, body })).status).toBe(201);
    for (const value of ["old", "new"]) {
      const init = { method: "POST", body: value.repeat(30_000) };
      expect((await cluster.fetch("/topics/small/values?key=k", init)).status).toBe(201);
    }
    expect(await answerOf(cluster.control("/topics/small/compact"))).toMatch(/^20/);
    const isCompacted = async () => /^200 (new)+\s*$/.test(await answerOf(cluster.fetch("/topics/small/values")));
    await waitFor(isCompacted, { what: "the compaction" });

    installation.install();
    await untilServed(`${cluster.ready.connect}/connectors`);
    installation.replaceWithFailingRelease();
    await new ConnectClient(cluster.ready.connect).create("users", {
      "connector.class": "DatagenConnector",
      "kafka.topic": "users",
      quickstart: "users",
      "value.converter": "JsonConverter",
      transforms: "route",
      "transforms.route.type": "RegexRouter",
      "transforms.route.regex": "use(.*)",
      "transforms.route.replacement": "custome$1",
    });
    const hasRecords = async () => (await answerOf(cluster.fetch("/topics/customers/records"))).includes('"offset"');
    await waitFor(hasRecords, { what: "the connector's records" });
  },
  TIMEOUT_MS,
);

test(
  "up restarts no process with another release, restarts them when its own is back, and its advice works",
  async () => {
    using installation = new Installation();
    const args = ["--brokers", "3", "--restart", "on-crash"];
    await using cluster = await startCluster({ entry: installation.entry, args });
    const brokers = async () => (await cluster.json<ClusterReply>("/cluster")).processes.map(({ state }) => state);
    const output = () => cluster.output;
    installation.install("another");
    const refusal = await answerOf(cluster.control("/brokers/2/restart"));
    expect(refusal).toMatch(/^503 .*broker 2 was not restarted/s);
    const authorization = `Bearer ${cluster.ready.token}`;
    const addition = cluster.fetch("/brokers", { method: "POST", headers: { authorization } });
    expect(await answerOf(addition)).toMatch(/^503 .*no broker was added/s);
    process.kill(cluster.ready.brokers[2]!.pid, "SIGKILL");
    await untilPrinted(output, "Cannot start broker 3");
    expect(await brokers()).toEqual(["running", "running", "exited"]);
    await waitFor(async () => (await write(cluster, "two brokers")) === 201, { what: "a write" });

    process.kill(readLock(cluster.dataDir)!.processes.at(-1)!.pid, "SIGKILL");
    await untilPrinted(output, "Cannot start the gateway");
    installation.install();
    await waitFor(async () => (await brokers()).join() === "running,running,running", { what: "all processes" });
    expect(countOf(cluster.output, "Cannot start")).toBe(2);

    installation.install("another");
    const vitrine = async (command: string[]) => (await start(installation, command).finished).code;
    try {
      expect(await vitrine(adviceIn(refusal))).toBe(0);
      await untilServed(`${cluster.ready.schema_registry}/subjects`);
    } finally {
      await vitrine(["down", "--data-dir", cluster.dataDir]);
    }
  },
  TIMEOUT_MS,
);

test(
  "a secured host keeps running, names no path to strangers, and its advice works",
  async ({ skip }) => {
    if (process.platform !== "linux") skip("needs several loopback addresses");
    using installation = new Installation();
    await using hosts = new RollingHosts();
    const name = hosts.hosts[0]!;
    const vitrine = async (command: string[]) => (await start(installation, command).finished).code;
    expect(await vitrine(["bundle", "--host", name, "--port", String(hosts.port), "--out", hosts.dir])).toBe(0);
    const dir = join(hosts.dir, name);
    const output = outputOf(start(installation, ["host", dir], { INVOCATION_ID: "" }));
    await untilPrinted(output, "The host is ready");
    installation.remove();
    const registry = /Schemas\s+(\S+)/.exec(output())![1]!;
    const send = tlsFetch({ ca: readFileSync(join(hosts.security, "ca.pem"), "utf8") });
    for (const url of [`${registry}/subjects`, `https://${name}:${hosts.port}/client.js`]) {
      const answer = await answerOf(send(url));
      expect([answer, answer.includes(installation.dist)]).toEqual([expect.stringMatching(/^503 .*replaced/s), false]);
    }
    await hosts.json("POST", "/topics/orders/records", { value: 1 });

    process.kill(readLock(dir)!.processes[0]!.pid, "SIGKILL");
    await untilPrinted(output, "Cannot start broker 1");
    installation.install("another");
    try {
      expect(await vitrine(adviceIn(output()))).toBe(0);
      await waitFor(() => hosts.json("GET", "/topics/orders/records"), { what: "the restarted host" });
    } finally {
      await vitrine(["down", "--data-dir", dir]);
    }
  },
  TIMEOUT_MS,
);

test(
  "attach keeps serving, and says how to restart it",
  async () => {
    using installation = new Installation();
    await using cluster = await startCluster({ args: ["--brokers", "1"] });
    const readyFile = join(installation.project, "ready.json");
    const attached = start(installation, [
      "attach",
      cluster.bootstrapServers,
      "--port",
      "0",
      "--ready-file",
      readyFile,
    ]);
    const ready = await waitFor(() => JSON.parse(readFileSync(readyFile, "utf8")) as ReadyFile, { what: "attach" });
    installation.remove();
    await untilPrinted(outputOf(attached), WARNING);
    expect(await answerOf(fetch(`${ready.schema_registry}/subjects`))).toMatch(/^503 .*run it again/s);
    expect(await answerOf(fetch(`${ready.gateway}/openapi.json`))).toMatch(/^200 /);
  },
  TIMEOUT_MS,
);

test(
  "a container keeps serving, and its processes say how to restart it",
  async () => {
    using installation = new Installation();
    const [port] = await freePorts(1);
    const dataDir = join(installation.project, "volume");
    const listeners = `PLAINTEXT://127.0.0.1:${port}`;
    const env = { KAFKA_LOG_DIRS: dataDir, KAFKA_LISTENERS: listeners };
    const output = outputOf(start(installation, ["container", "--port", "0", "--host", "127.0.0.1"], env));
    const ready = await waitFor(() => readLock(dataDir)?.ready, { what: output });
    installation.remove();
    await untilPrinted(output, WARNING);
    for (const url of [`${ready.schema_registry}/subjects`, `${ready.gateway}/client.js`])
      expect(await answerOf(fetch(url))).toMatch(/^503 .*restart its container/s);
    expect(await answerOf(fetch(`${ready.gateway}/openapi.json`))).toMatch(/^200 /);
  },
  TIMEOUT_MS,
);

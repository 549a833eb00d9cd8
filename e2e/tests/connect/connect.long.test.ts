/** The Kafka Connect REST API of a cluster, with real connectors and processes. */
import { spawn } from "node:child_process";
import { appendFileSync, readdirSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { documentedConfigurations } from "@vitrine/connectors/documented";
import { afterAll, beforeAll, expect, test } from "vitest";
import { type RunningCluster, startCluster, waitFor } from "../../fixtures/cluster/cluster.ts";
import { ConnectClient, killConnectWorker } from "../../fixtures/connect/connect.ts";
import { vitrineEntry } from "../../fixtures/cluster/vitrine-entry.ts";
import { ROOT } from "../../tools/run-command.ts";

const files = mkdtempSync(join(tmpdir(), "vitrine-connect-"));
const dataDir = mkdtempSync(join(tmpdir(), "vitrine-connect-data-"));
const file = (name: string) => join(files, name);
const settings = file("connect.properties");
let cluster: RunningCluster;
let connect: ConnectClient;

async function start(): Promise<void> {
  cluster = await startCluster({ args: ["--brokers", "1", "--connect-config", settings], dataDir });
  connect = new ConnectClient(cluster.ready.connect);
}

beforeAll(async () => {
  mkdirSync(file("connectors"));
  const manual = readFileSync(join(ROOT, "apps/docs/connect/connect.md"), "utf8");
  writeFileSync(file("connectors/tick.js"), /```js connector\n([\s\S]*?)```/.exec(manual)![1]!);
  writeFileSync(
    settings,
    `plugin.path=${file("connectors")}\nsession.timeout.ms=6000\nconfig.storage.topic=shop-connectors\n`,
  );
  await start();
});

afterAll(async () => {
  await cluster.stop();
  for (const directory of [files, dataDir]) rmSync(directory, { recursive: true, force: true });
});

const linesOf = (name: string): string[] => {
  try {
    return readFileSync(file(name), "utf8").trimEnd().split("\n");
  } catch {
    return [];
  }
};

test("statuses and bodies are those of Kafka Connect", async () => {
  writeFileSync(file("in.txt"), "one\ntwo\n");
  const config = { "connector.class": "FileStreamSource", file: file("in.txt"), topic: "lines" };
  expect(await connect.request("GET", "/")).toMatchObject({
    status: 200,
    body: { kafka_cluster_id: expect.any(String) },
  });
  expect(await connect.request("POST", "/connectors", { name: "in", config })).toEqual({
    status: 201,
    body: { name: "in", config: { ...config, name: "in" }, tasks: [], type: "source" },
  });
  await connect.untilStates("in", "RUNNING RUNNING");
  expect(await connect.request("GET", "/connectors/in/status")).toMatchObject({
    status: 200,
    body: {
      name: "in",
      type: "source",
      connector: { worker_id: expect.any(String) },
      tasks: [{ id: 0, state: "RUNNING" }],
    },
  });
  expect(await connect.request("GET", "/connectors/in/tasks")).toMatchObject({
    body: [{ id: { connector: "in", task: 0 } }],
  });
  expect(await connect.request("PATCH", "/connectors/in/config", { "task.max": 2 })).toMatchObject({
    status: 400,
    body: { message: expect.stringMatching(/task\.max is an unknown setting; did you mean tasks\.max\?$/) },
  });
  const statuses = [
    ["POST", "/connectors", { name: "in", config }, 409],
    ["POST", "/connectors", { name: "bad", config: { "connector.class": "Nothing" } }, 400],
    ["PUT", "/connectors/in/config", config, 200],
    ["PATCH", "/connectors/in/config", { "tasks.max": 1 }, 200],
    ["GET", "/connectors/nobody/status", undefined, 404],
    ["PUT", "/connectors/in/pause", undefined, 202],
    ["PUT", "/connectors/in/resume", undefined, 202],
    ["POST", "/connectors/in/restart", undefined, 204],
    ["POST", "/connectors/in/restart?includeTasks=true", undefined, 202],
    ["GET", "/connectors/in/offsets", undefined, 200],
    ["DELETE", "/connectors/in/offsets", undefined, 400],
    ["GET", "/connectors/in/topics", undefined, 200],
    ["PUT", "/connectors/in/topics/reset", undefined, 202],
    ["GET", "/connector-plugins/FileStreamSource/config", undefined, 200],
    ["PUT", "/connector-plugins/FileStreamSource/config/validate", { file: "x" }, 200],
    ["PUT", "/admin/loggers/root", { level: "debug" }, 200],
    ["GET", "/admin/loggers/root", undefined, 200],
    ["DELETE", "/connectors", undefined, 405],
    ["GET", "/nothing", undefined, 404],
  ] as const;
  for (const [method, path, body, status] of statuses)
    expect([method, path, (await connect.request(method, path, body)).status]).toEqual([method, path, status]);
  await connect.untilStates("in", "RUNNING RUNNING");
  expect((await connect.request("POST", "/connectors/in/tasks/0/restart")).status).toBe(204);
  expect((await connect.request("PUT", "/connectors/in/stop")).status).toBe(204);
  await connect.untilStates("in", "STOPPED ");
  await waitFor(async () => (await connect.request("DELETE", "/connectors/in/offsets")).status === 200, {
    what: "its task to end",
  });
  expect((await connect.request("DELETE", "/connectors/in")).status).toBe(204);
  expect((await connect.request("GET", "/connectors")).body).toEqual([]);
});

test("no configuration in the manual has an unknown setting", async () => {
  for (const configuration of documentedConfigurations()) {
    const path = `/connector-plugins/${configuration["connector.class"]}/config/validate`;
    const { status, body } = await connect.request("PUT", path, { name: "documented", ...configuration });
    expect([status, JSON.stringify(body)]).toEqual([
      200,
      expect.not.stringMatching(/unknown setting|is not used|needs \w+\.converter/),
    ]);
  }
});

test("the manual's connector runs, and a new worker takes some of its tasks", async () => {
  const tick = { "connector.class": "Tick", topic: "ticks", "interval.ms": "50" };
  const names = ["a", "b", "c", "d", "e", "f"].map((name) => `tick-${name}`);
  for (const name of names) await connect.create(name, tick);
  const entry = await vitrineEntry();
  const servers = cluster.ready.brokers[0]!.kafka;
  const args = [entry, "connect", servers, "--config", settings, "--port", "0"];
  const second = spawn(process.execPath, args, { stdio: ["ignore", "ignore", "inherit"] });
  const workers = async () => {
    const { body } = await connect.request("GET", "/connectors?expand=status");
    const all = Object.values(body as Record<string, { status: { tasks: { worker_id: string; state: string }[] } }>);
    const tasks = all.flatMap(({ status }) => status.tasks).filter(({ state }) => state === "RUNNING");
    return tasks.length < names.length ? 0 : new Set(tasks.map((task) => task.worker_id)).size;
  };
  await waitFor(async () => (await workers()) === 2, { what: "two workers to share the work", timeoutMs: 40_000 });
  second.kill("SIGKILL");
  await waitFor(async () => (await workers()) === 1, { what: "the first to take it over", timeoutMs: 40_000 });
  for (const name of names) expect((await connect.request("DELETE", `/connectors/${name}`)).status).toBe(204);
});

test("a file-to-file pipeline survives a worker crash and a cluster restart", async () => {
  writeFileSync(file("from.txt"), "a\nb\n");
  const text = { "value.converter": "org.apache.kafka.connect.storage.StringConverter" };
  await connect.create("from", {
    ...text,
    "connector.class": "FileStreamSource",
    file: file("from.txt"),
    topic: "copied",
  });
  await connect.create("to", { ...text, "connector.class": "FileStreamSink", file: file("to.txt"), topics: "copied" });
  await waitFor(() => linesOf("to.txt").length === 2, { what: "two lines", timeoutMs: 40_000 });
  killConnectWorker(cluster);
  appendFileSync(file("from.txt"), "c\n");
  // The worker must restart without a request.
  await waitFor(() => linesOf("to.txt").includes("c"), { what: "the line after the death", timeoutMs: 40_000 });
  await cluster.stop();
  expect(readdirSync(file(".")).filter((name) => name.startsWith(".to.txt"))).toEqual([]);
  appendFileSync(file("from.txt"), "d\n");
  await start();
  await waitFor(() => linesOf("to.txt").includes("d"), { what: "the line after the restart", timeoutMs: 40_000 });
  expect(linesOf("to.txt")).toEqual(["a", "b", "c", "d"]);
});

test("a source encodes with the cluster's registry, and HTTP and a sink decode the same values", async () => {
  const line = '{"id":1152921504606846976,"name":"Ada","tags":["a","b"]}';
  writeFileSync(file("people.ndjson"), `${line}\n`);
  const formats = ["Avro", "JsonSchema", "Protobuf"];
  for (const format of formats) {
    const topic = `people-${format}`;
    const common = { "value.converter": format, format: "ndjson" };
    const source = { "connector.class": "FileStreamSource", file: file("people.ndjson"), topic };
    await connect.create(`from-${topic}`, { ...common, ...source });
    const sink = { "connector.class": "FileStreamSink", file: file(`${topic}.ndjson`), topics: topic };
    await connect.create(`to-${topic}`, { ...common, ...sink });
  }
  for (const format of formats) {
    const topic = `people-${format}`;
    await waitFor(() => linesOf(`${topic}.ndjson`).includes(line), {
      what: `${format} in the file`,
      timeoutMs: 40_000,
    });
    const subject = await fetch(`${cluster.ready.schema_registry}/subjects/${topic}-value/versions`);
    expect(await subject.json()).toEqual([1]);
    const records = await fetch(`${cluster.url}/topics/${topic}/records?value_format=schema`);
    // Protobuf's JSON mapping encodes 64-bit integers as strings.
    expect(await records.text()).toContain(format === "Protobuf" ? line.replace(/\d{16,}/, '"$&"') : line);
  }
});

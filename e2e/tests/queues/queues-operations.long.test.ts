/** Queues with the manual's commands, the command line, and recovery by an operator. */
import { randomBytes } from "node:crypto";
import { afterAll, beforeAll, expect, test } from "vitest";
import { RawProducer } from "../../references/clients/raw-producer.ts";
import { type RunningCluster, startCluster } from "../../fixtures/cluster/cluster.ts";
import { codeBlocks, commandLine, startProgram } from "../../fixtures/cluster/command-line.ts";
import { installed } from "../../fixtures/manual/installed.ts";
import { callJson } from "../../fixtures/http/json-call.ts";
import { describeWith } from "../../fixtures/system/prerequisite.ts";
import { QueueClient } from "../../fixtures/http/queue-client.ts";

const start = () => startCluster({ args: ["--brokers", "1"] });
const { run } = await commandLine(() => ({}));
let cluster: RunningCluster;

beforeAll(async () => {
  cluster = await start();
});
afterAll(() => cluster?.stop());

async function queueWithJobs(name: string, values: readonly string[]): Promise<QueueClient> {
  const queue = await new QueueClient(cluster, name).create();
  for (const body of values)
    expect((await cluster.fetch(`/topics/${name}/values?partition=0`, { method: "POST", body })).status).toBe(201);
  return queue;
}

describeWith(installed("curl"), "queues.md", () => {
  test("its shell commands run as printed", async () => {
    const script = ['curl() { command curl -fsS "$@"; }', ...codeBlocks("queues.md", "sh")].join("\n");
    const shell = startProgram("bash", ["-e", "-o", "pipefail", "-c", script], { env: { B: cluster.url } });
    expect(await shell.finished).toMatchObject({ code: 0, stdout: expect.stringContaining('"reason":"no recipient"') });
    await new QueueClient(cluster, "emails").expectState({ accepted: 1, failed: 1, dead: 0, waiting: 1 });
  });
});

test("groups describe shows a queue's job counts, and groups alter changes its settings", async () => {
  const queue = await queueWithJobs("shown", ["a", "b", "c", "d"]);
  await queue.acceptAll((await queue.take(3)).slice(0, 1));
  const args = ["groups", "describe", "shown", "--url", cluster.url];
  // A count is null while its leader is slow.
  const pollOptions = { timeout: 120_000 };
  await expect.poll(async () => (await run(args)).stdout, pollOptions).toMatch(/^shown +0 +1 +3 +1 +2 +0 +1 +0 +0$/m);
  await expect
    .poll(async () => JSON.parse((await run([...args, "--json"])).stdout) as unknown, pollOptions)
    .toMatchObject({ type: "share", in_flight: 2, dead: 0 });
  const alter = ["groups", "alter", "shown", "--set", "max_deliveries=7", "--set", "paused=true", "--url", cluster.url];
  expect((await run(alter)).stdout).toMatch(/^max_deliveries +7$/m);
});

test("QD2 a dead letter without a copy is redriven although an open transaction precedes its job", async () => {
  const queue = await queueWithJobs("unstable", []);
  const producer = new RawProducer({ brokerIds: [1], addressOf: () => cluster.bootstrapServers }, "open", 2, 900_000);
  expect([await producer.init(), await producer.produce("unstable", 0, ["open"])]).toEqual(["NONE", "NONE"]);
  await callJson(cluster, "POST", "/topics/unstable/records", { value: "job" });
  // With Kafka's defaults, a group reads uncommitted records and its dead letters have only these headers.
  const source = Object.entries({ group: "unstable", topic: "unstable", partition: "0", offset: "1" });
  const headers = source.map(([name, value]) => [`__dlq.errors.${name}`, value]);
  await callJson(cluster, "POST", "/topics/unstable.dead/records", { tombstone: true, headers });
  expect((await queue.call("POST", "/redrive?mode=copy")).body).toEqual({ redriven: 1, remaining: 0, skipped: [] });
  expect(await producer.end(false)).toBe("NONE");
  expect(await queue.take(2)).toMatchObject([{ value: "job" }, { value: "job" }]);
});

test("QU3 a queue whose topic of another name was recreated explains how to resume it", async () => {
  const queue = await new QueueClient(cluster, "resumed").create({ topic: "recreated", max_deliveries: 3 });
  await callJson(cluster, "DELETE", "/topics/recreated");
  await queue.expectState({ topics: [], lag: 0 });
  await callJson(cluster, "POST", "/topics/recreated/records", { value: "new" });
  const hint = expect.stringContaining('{"topic":"..."}');
  expect(await queue.call("POST", "/receive")).toMatchObject({ status: 404, body: { hint } });
  await queue.create({ topic: "recreated" });
  await queue.expectState({ waiting: 1, settings: { max_deliveries: 3 } });
});

test("QD4 a job from a fast clock is redriven from a dead letter without a copy", async () => {
  const queue = await new QueueClient(cluster, "ahead").create();
  await callJson(cluster, "PATCH", "/topics/ahead.dead/config", { "max.message.bytes": "1000" });
  const value = randomBytes(2_000).toString("hex");
  await callJson(cluster, "POST", "/topics/ahead/records", { value, timestamp: Date.now() + 1_800_000 });
  await queue.settle((await queue.take(1))[0]!, "reject");
  await queue.expectState({ dead: 1 });
  expect((await queue.call("POST", "/redrive?mode=copy")).body).toMatchObject({ redriven: 1 });
  expect(await queue.take(1)).toMatchObject([{ value }]);
});

/** `up --ephemeral`: a temporary cluster that leaves no files behind. */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync } from "node:fs";
import { createInterface } from "node:readline";
import type { ReceiveReply } from "@vitrine/api";
import kafkajs from "kafkajs";
import { expect, test } from "vitest";
import { waitFor } from "../../fixtures/cluster/cluster.ts";
import { vitrineEntry } from "../../fixtures/cluster/vitrine-entry.ts";

interface Ephemeral {
  readonly child: ChildProcess;
  readonly url: string;
  readonly dataDir: string;
  readonly bootstrapServers: string;
}

async function startEphemeral(...args: readonly string[]): Promise<Ephemeral> {
  const child = spawn(process.execPath, [await vitrineEntry(), "up", "--ephemeral", "--port", "0", "--json", ...args], {
    stdio: ["ignore", "pipe", "inherit", "ipc"],
  });
  for await (const line of createInterface({ input: child.stdout! })) {
    const event = JSON.parse(line) as {
      event: string;
      gateway: string;
      dataDir: string;
      brokers: readonly { kafka: string }[];
    };
    if (event.event !== "ready") continue;
    return { child, url: event.gateway, dataDir: event.dataDir, bootstrapServers: event.brokers[0]!.kafka };
  }
  throw new Error("the cluster ended while it started");
}

test("one broker is one process; it exits and deletes its data when its parent disconnects", async () => {
  const { child, url, dataDir } = await startEphemeral("--brokers", "1");
  const exited = once(child, "exit");
  const sent = await fetch(`${url}/topics/orders/values`, { method: "POST", body: "hello" });
  expect(sent.status).toBe(201);
  expect(existsSync(dataDir)).toBe(true);
  const isolated = await fetch(`${url}/brokers/1/isolate`, { method: "POST" });
  expect([isolated.status, await isolated.text()]).toEqual([501, expect.stringContaining("a single process")]);
  const { data } = (await (await fetch(`${url}/brokers`)).json()) as { data: { process: { pid: number } }[] };
  expect(data.map((broker) => broker.process.pid)).toEqual([child.pid]);
  child.disconnect();
  expect(await exited).toEqual([0, null]);
  await waitFor(() => !existsSync(dataDir), { what: "the data to be gone" });
});

test("a reset removes topics, groups, queues and settings, and the cluster continues as a new one", async () => {
  const { child, url } = await startEphemeral("--brokers", "1");
  const exited = once(child, "exit");
  const call = async (method: string, path: string, body?: string) => {
    const headers = { "content-type": "application/json" };
    const response = await fetch(`${url}${path}`, { method, ...(body === undefined ? {} : { body, headers }) });
    const text = await response.text();
    expect(response.ok, `${method} ${path}: ${text}`).toBe(true);
    return text;
  };
  const dataOf = async (path: string) => (JSON.parse(await call("GET", path)) as { data: unknown[] }).data;
  const idOf = async () => (JSON.parse(await call("GET", "/topics/orders")) as { topic_id: string }).topic_id;
  try {
    await call("POST", "/topics/orders/values", '"before"');
    await call("PUT", "/groups/readers/offsets", JSON.stringify({ orders: { 0: 1 } }));
    expect(await dataOf("/groups")).toHaveLength(1);
    const receive = async () =>
      (JSON.parse(await call("POST", "/queues/orders/receive?wait=30s")) as ReceiveReply).jobs;
    const [job] = await receive();
    await call("PATCH", "/queues/orders", '{"paused":true}');
    await call("PUT", "/topics/_schemas", '{"config":{"cleanup.policy":"compact"}}');
    const id = await idOf();
    await call("POST", "/v1/reset");
    expect([await dataOf("/topics"), await dataOf("/groups")]).toEqual([[], []]);
    expect((await fetch(`${url}/topics/_schemas`)).status).toBe(404);
    await call("POST", "/topics/orders/values", '"after"');
    expect(await idOf()).not.toBe(id);
    expect(await call("GET", "/topics/orders/values?offset=earliest")).toBe('"after"\n');
    expect(await receive()).toMatchObject([{ value: "after", delivery_count: 1 }]);
    expect((await fetch(`${url}/queues/orders/jobs/${job!.receipt}/accept`, { method: "POST" })).status).toBe(410);
  } finally {
    child.kill("SIGTERM");
    await exited;
  }
});

test("a transactional producer continues across a reset", async () => {
  const { child, url, bootstrapServers } = await startEphemeral("--brokers", "1");
  const exited = once(child, "exit");
  const { Kafka, logLevel } = kafkajs;
  const kafka = new Kafka({ brokers: [bootstrapServers], logLevel: logLevel.NOTHING });
  const producer = kafka.producer({ transactionalId: "till", idempotent: true, maxInFlightRequests: 1 });
  try {
    await producer.connect();
    for (const value of ["before", "after"]) {
      await fetch(`${url}/topics/orders`, { method: "PUT" });
      const transaction = await producer.transaction();
      await transaction.send({ topic: "orders", messages: [{ value }] });
      await transaction.commit();
      const isRead = async () => (await (await fetch(`${url}/topics/orders/values`)).text()) === `${value}\n`;
      await waitFor(isRead, { what: `the transaction ${value} the reset` });
      expect((await fetch(`${url}/v1/reset`, { method: "POST" })).status).toBe(204);
    }
    // A transaction that spans the reset ends in the new topic, where the next one continues its sequence.
    await fetch(`${url}/topics/orders`, { method: "PUT" });
    const open = await producer.transaction();
    await open.send({ topic: "orders", messages: [{ value: "open" }] });
    await fetch(`${url}/v1/reset`, { method: "POST" });
    await fetch(`${url}/topics/orders`, { method: "PUT" });
    await open.commit();
    const next = await producer.transaction();
    await next.send({ topic: "orders", messages: [{ value: "next" }] });
    await next.commit();
    const values = async () => (await fetch(`${url}/topics/orders/values`)).text();
    await waitFor(async () => (await values()) === "next\n", { what: "the transaction after the open one" });
    await producer.disconnect();
  } finally {
    child.kill("SIGTERM");
    await exited;
  }
});

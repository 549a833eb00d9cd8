/** Several workers on one cluster: task assignment and failover. */
import { writeFileSync } from "node:fs";
import { afterAll, beforeAll, expect, test } from "vitest";
import type { CallOptions, CallResult, Engine } from "@vitrine/kafka-client/engine";
import { ApiKey } from "@vitrine/protocol/types";
import { Admin } from "@vitrine/kafka-client";
import { openConnectWorker } from "../src/index.ts";
import { create, startWorker, statusOf, type TestWorker, testFile, until, valuesOf } from "./harness.ts";
import { type OneBroker, startBroker } from "./one-broker.ts";

let cluster: OneBroker;

beforeAll(async () => {
  cluster = await startBroker();
});

afterAll(() => cluster.stop());

/** An engine that can be disconnected, so that its worker appears dead. */
function disconnectable(engine: Engine): { readonly engine: Engine; cut(): void } {
  let isCut = false;
  const call = async (apiKey: number, body: unknown, options: CallOptions): Promise<CallResult<unknown>> => {
    const result = isCut ? null : await engine.call<unknown>(apiKey, body, options);
    if (result !== null && !isCut) return result;
    await new Promise((resolve) => setTimeout(resolve, 50));
    return { ok: false, reason: "disconnected" };
  };
  const line = new Proxy(engine, {
    get(target, name) {
      const member: unknown = Reflect.get(target, name, target);
      return name === "call" ? call : typeof member === "function" ? (member.bind(target) as unknown) : member;
    },
  });
  return { engine: line, cut: () => void (isCut = true) };
}

/** An engine with delayed fetch responses. */
function withSlowReads(engine: Engine): Engine {
  const call = async (apiKey: number, body: unknown, options: CallOptions): Promise<CallResult<unknown>> => {
    const result = await engine.call<unknown>(apiKey, body, options);
    if (apiKey === ApiKey.Fetch) await new Promise((resolve) => setTimeout(resolve, 300));
    return result;
  };
  return new Proxy(engine, {
    get(target, name) {
      const member: unknown = Reflect.get(target, name, target);
      return name === "call" ? call : typeof member === "function" ? (member.bind(target) as unknown) : member;
    },
  });
}

const ownersOf = (worker: TestWorker, name: string) => statusOf(worker, name).tasks.map(({ workerId }) => workerId);

test("CN12 CN13 work is shared, taken over from a worker that dies, and handed over by one that closes", async () => {
  const line = disconnectable(cluster.engine);
  const [one, two] = [await startWorker(cluster.engine, {}, "one:1"), await startWorker(line.engine, {}, "two:1")];
  await until(() => one.worker.isMember && two.worker.isMember);
  await create(one, "shared", { "connector.class": "Counting", topic: "shared", upTo: "500", "tasks.max": "4" });
  await until(() => new Set(ownersOf(one, "shared")).size === 2 && !ownersOf(one, "shared").includes(""));
  // Any worker serves requests, including those for another worker's tasks.
  expect(two.connectors.names).toEqual(["shared"]);
  expect(await valuesOf(cluster.engine, "shared", 2_000)).toHaveLength(2_000);

  line.cut();
  await until(() => ownersOf(one, "shared").every((owner) => owner === "one:1"));
  await one.connectors.patch("shared", new Map([["upTo", "600"]]));
  // The dead worker's uncommitted records are duplicated, so the total is unknown.
  const numbersIn = (values: readonly unknown[]) =>
    new Set(values.map((value) => (value as { number: number }).number));
  const all = await valuesOf(cluster.engine, "shared", (values) => numbersIn(values).size >= 600);
  expect(Math.max(...numbersIn(all))).toBe(600);

  const three = await startWorker(cluster.engine, {}, "three:1");
  await until(() => ownersOf(three, "shared").includes("three:1"));
  await one.worker.close();
  await until(() => ownersOf(three, "shared").every((owner) => owner === "three:1"));
  await until(() => statusOf(three, "shared").tasks.every(({ state }) => state === "RUNNING"));
  await three.worker.close();
});

test("CN3 CN12 a graceful source takeover writes no duplicates, and continues periodic replanning", async () => {
  const names = { "group.id": "orderly", "config.storage.topic": "orderly-configs" };
  const parts = testFile();
  writeFileSync(parts.path, "0\n");
  const one = await startWorker(cluster.engine, names, "one:1");
  const config = {
    "connector.class": "Counting",
    topic: "orderly",
    upTo: "30000",
    "tasks.max": "2",
    parts: parts.path,
  };
  await create(one, "orderly", config);
  await valuesOf(cluster.engine, "orderly", 500);
  const two = await startWorker(withSlowReads(cluster.engine), names, "two:1");
  await one.worker.close();
  const all = await valuesOf(cluster.engine, "orderly", 30_000);
  expect(all).toEqual(Array.from({ length: 30_000 }, (_, at) => ({ number: at + 1 })));
  writeFileSync(parts.path, "0\n1\n");
  await until(() => ownersOf(two, "orderly").join() === "two:1,two:1");
  await two.worker.close();
  parts.remove();
});

test("CN11 the worker group shows no lag", async () => {
  const topic = "read-offsets";
  const worker = await startWorker(cluster.engine, { "group.id": "readers", "offset.storage.topic": topic }, "one:1");
  await create(worker, "read", { "connector.class": "Counting", topic: "read", upTo: "10", "tasks.max": "1" });
  await valuesOf(cluster.engine, "read", 10);
  await until(async () => {
    const committed = await new Admin(cluster.engine).fetchOffsets("readers");
    const { length } = cluster.engine.topic(topic)!.partitions;
    return committed.length === length && committed.some(({ offset }) => offset > 0);
  });
  await worker.worker.close();
});

test("CN15 connectors of Apache Kafka's workers are run only where the settings name their topic", async () => {
  const another = await startBroker();
  await another.write("connect-configs", [{ key: "session-key", value: { algorithm: "HmacSHA256" } }]);
  const reported: boolean[] = [];
  const opened = openConnectWorker({
    engine: another.engine,
    workerId: "one:1",
    settings: new Map(),
    modules: [],
    log: () => undefined,
    onWork: (hasWork) => void reported.push(hasWork),
  });
  await expect(opened).rejects.toThrow("contains connectors of Apache Kafka Connect workers");
  // The caller must not restart the worker.
  expect(reported).toEqual([false]);
  const meant = await startWorker(another.engine, { "config.storage.topic": "connect-configs" });
  await meant.worker.close();
  await another.stop();
});

test("CN37 a worker that is disconnected during transactions causes no duplicates or losses", async () => {
  const line = disconnectable(cluster.engine);
  const settings = {
    "group.id": "exact",
    "config.storage.topic": "exact-configs",
    "offset.storage.topic": "exact-offsets",
    "exactly.once.source.support": "enabled",
  };
  const two = await startWorker(line.engine, settings, "two:1");
  await create(two, "exact", { "connector.class": "Counting", topic: "exact", upTo: "20000" });
  await valuesOf(cluster.engine, "exact", 1_000);
  line.cut();
  const one = await startWorker(cluster.engine, settings, "one:1");
  const all = await valuesOf(cluster.engine, "exact", 20_000);
  expect(all).toEqual(Array.from({ length: 20_000 }, (_, at) => ({ number: at + 1 })));
  expect(ownersOf(one, "exact")).toEqual(["one:1"]);
  await one.worker.close();
});

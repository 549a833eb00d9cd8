import { writeFileSync } from "node:fs";
import { Admin, Producer } from "@vitrine/kafka-client";
import { afterAll, beforeAll, expect, test, vi } from "vitest";
import { statusRecord, topicRecord } from "../src/cluster/status-table.ts";
import { ConnectorOffsets } from "../src/index.ts";
import { create, startWorker, statusOf, type TestWorker, testFile, until, untilTasks, valuesOf } from "./harness.ts";
import { type OneBroker, startBroker } from "./one-broker.ts";

let cluster: OneBroker;
let one: TestWorker;
/** The callback of the worker's progress timer. */
let reportProgress: () => void;

const PROGRESS_INTERVAL_MS = 2_000;
const SHORT_BACKOFF = { "errors.retry.delay.max.ms": "10" };

beforeAll(async () => {
  cluster = await startBroker();
  const intervals = vi.spyOn(globalThis, "setInterval");
  one = await startWorker(cluster.engine, { "config.providers": "env,file" });
  reportProgress = intervals.mock.calls.find(([, delayMs]) => delayMs === PROGRESS_INTERVAL_MS)![0];
  intervals.mockRestore();
});

afterAll(async () => {
  await one.worker.close();
  await cluster.stop();
});

/** Like `until`, but does not wait for the progress timer. */
function untilProgress<Value>(check: () => Value): Promise<NonNullable<Value>> {
  return until(() => {
    reportProgress();
    return check();
  });
}

const numbers = (from: number, to: number) => Array.from({ length: to - from + 1 }, (_, at) => ({ number: from + at }));

test("CN31 a source writes in order, and resumes from its offset after reconfiguration", async () => {
  await create(one, "numbers", { "connector.class": "Counting", topic: "numbers", upTo: "250" });
  expect(await valuesOf(cluster.engine, "numbers", 250)).toEqual(numbers(1, 250));
  await untilTasks(one, "numbers", ["RUNNING"]);
  expect(statusOf(one, "numbers")).toMatchObject({
    type: "source",
    connector: { state: "RUNNING", workerId: "one:1", version: "1.2.3" },
  });
  expect(await one.connectors.patch("numbers", new Map([["upTo", "300"]]))).toMatchObject({ ok: true });
  expect(await valuesOf(cluster.engine, "numbers", 300)).toEqual(numbers(1, 300));
  expect(one.connectors.topics("numbers")).toEqual({ ok: true, value: ["numbers"] });
  const progress = await untilProgress(() => {
    const task = statusOf(one, "numbers").tasks[0]?.progress;
    return task?.written === 50 ? task : null;
  });
  expect(progress).toMatchObject({ read: 50, skipped: 0, lag: null, lastError: null });
});

test("CN33 a source can be paused during an outage, and resumes afterwards", async () => {
  const away = testFile();
  writeFileSync(away.path, "");
  await create(one, "away", { "connector.class": "Counting", topic: "away", upTo: "200", away: away.path });
  await untilProgress(() => (statusOf(one, "away").tasks[0]?.progress?.retries ?? 0) > 0);
  await one.connectors.setTarget("away", "PAUSED");
  await until(() => away.lines().includes("nobody waits any more"));
  away.remove();
  await one.connectors.setTarget("away", "RUNNING");
  const reported = await untilProgress(() => {
    const { tasks } = statusOf(one, "away");
    return tasks[0]?.state === "FAILED" || tasks[0]?.progress?.written === 200 ? tasks : null;
  });
  expect(reported).toMatchObject([{ state: "RUNNING", trace: null }]);
  await one.connectors.remove("away");
});

test("CN35 a failed task reports its error, does not affect other tasks, and can be restarted", async () => {
  await create(one, "fails", {
    "connector.class": "Counting",
    topic: "fails",
    upTo: "20",
    failAt: "10",
    "tasks.max": "2",
  });
  const failed = await untilTasks(one, "fails", ["FAILED", "FAILED"]);
  expect(failed.tasks[0]?.trace).toMatch(/^10 is a number that nobody can write; choose another failAt\n +at /);
  expect(statusOf(one, "numbers").tasks[0]?.state).toBe("RUNNING");
  await one.connectors.patch("fails", new Map([["failAt", null]]));
  await untilTasks(one, "fails", ["RUNNING", "RUNNING"]);
  expect(await valuesOf(cluster.engine, "fails", 40)).toHaveLength(40);
});

test("CN35 a write error fails the task immediately, even during a poll", async () => {
  await create(one, "nowhere", { "connector.class": "Counting", topic: "no such topic", upTo: "5" });
  const failed = await untilTasks(one, "nowhere", ["FAILED"]);
  expect(failed.tasks[0]?.trace).toContain("no such topic");
  await one.connectors.remove("nowhere");
});

test("a sink delivers each record once, and sends failed ones to the dead letter queue (CN32 CN33 CN34)", async () => {
  const file = testFile();
  await cluster.write("orders", [
    { value: { id: 1 } },
    { key: "k", value: "no json" },
    { value: { id: 2 } },
    { value: { id: 3 } },
  ]);
  await create(one, "lines", {
    "connector.class": "Appending",
    topics: "orders",
    file: file.path,
    refuse: '{"id":2}',
    "errors.tolerance": "all",
    "errors.deadletterqueue.topic.name": "orders-dead",
    "errors.deadletterqueue.context.headers.enable": "true",
  });
  expect(await until(() => file.lines().length === 2 && file.lines())).toEqual(['0@0 {"id":1}', '0@3 {"id":3}']);
  const offsets = new ConnectorOffsets(one.worker);
  await until(async () => JSON.stringify(await offsets.of("lines")).includes('"kafka_offset":4'));
  await cluster.write("orders", [{ value: { id: 4 } }]);
  await until(() => file.lines().length === 3);
  expect(file.lines()[2]).toBe('0@4 {"id":4}');
  file.remove();
});

test("CN33 a sink survives an outage during a commit", async () => {
  const file = testFile();
  await cluster.write("kept", [{ value: { id: 1 } }]);
  await create(one, "keeps", {
    "connector.class": "Appending",
    topics: "kept",
    file: file.path,
    "commit.failures": "2",
    ...SHORT_BACKOFF,
  });
  const offsets = new ConnectorOffsets(one.worker);
  const state = await until(async () => {
    if (JSON.stringify(await offsets.of("keeps")).includes('"kafka_offset":1')) return "committed";
    return statusOf(one, "keeps").tasks[0]?.trace;
  });
  expect(state).toBe("committed");
  await one.connectors.remove("keeps");
  file.remove();
});

test("CN34 a retried put does not report a record twice", async () => {
  const file = testFile();
  await cluster.write("letters", [{ value: { id: 1 } }]);
  await create(one, "patient", {
    "connector.class": "Appending",
    topics: "letters",
    file: file.path,
    refuse: '{"id":1}',
    failures: "2",
    "errors.tolerance": "all",
    "errors.deadletterqueue.topic.name": "dead",
  });
  await until(() => statusOf(one, "patient").tasks[0]?.progress?.retries === 2);
  await cluster.write("letters", [{ value: { id: 2 } }]);
  await until(() => file.lines().includes('0@1 {"id":2}'));
  expect(statusOf(one, "patient").tasks[0]?.progress?.skipped).toBe(1);
  expect(await valuesOf(cluster.engine, "dead", 1)).toEqual([{ id: 1 }]);
  await one.connectors.remove("patient");
  file.remove();
});

test("CN34 a record whose timestamp the broker no longer accepts becomes a dead letter", async () => {
  const file = testFile();
  const configs = { "message.timestamp.after.max.ms": "86400000" };
  await new Admin(cluster.engine).ensureTopic({ name: "ahead", partitions: 1, replicationFactor: 1, configs });
  const record = { key: null, value: Buffer.from('{"id":1}'), timestampMs: Date.now() + 7_200_000 };
  await new Producer(cluster.engine).produce({ topic: "ahead", ...record });
  await create(one, "ahead", {
    "connector.class": "Appending",
    topics: "ahead",
    file: file.path,
    refuse: '{"id":1}',
    "errors.tolerance": "all",
    "errors.deadletterqueue.topic.name": "ahead-dead",
  });
  await until(() => statusOf(one, "ahead").tasks[0]?.progress?.skipped === 1);
  expect(await valuesOf(cluster.engine, "ahead-dead", 1)).toEqual([{ id: 1 }]);
  await one.connectors.remove("ahead");
  file.remove();
});

test("CN35 a failed sink task reports no lag", async () => {
  const file = testFile();
  await cluster.write("refused", [{ value: { id: 1 } }]);
  await create(one, "refuses", {
    "connector.class": "Appending",
    topics: "refused",
    file: file.path,
    refuse: '{"id":1}',
  });
  const { tasks } = await untilTasks(one, "refuses", ["FAILED"]);
  expect(tasks[0]?.progress).toMatchObject({ read: 1, written: 0, lag: null });
  await one.connectors.remove("refuses");
  file.remove();
});

test("CN42 a topic that any worker resets is tracked again with its next record", async () => {
  const file = testFile();
  await cluster.write("seen", [{ value: 1 }]);
  await create(one, "sees", { "connector.class": "Appending", topics: "seen", file: file.path });
  const seen = () => one.worker.state.statuses.topicsOf("sees").join();
  await until(() => seen() === "seen");
  // Simulates a reset by another worker.
  await one.worker.state.writeStatuses([topicRecord("sees", "seen", null)]);
  expect(seen()).toBe("");
  await cluster.write("seen", [{ value: 2 }]);
  await until(() => seen() === "seen");
  await one.connectors.remove("sees");
  file.remove();
});

test("CN35 a task that cannot start reports its error and no counters", async () => {
  const secrets = testFile();
  writeFileSync(secrets.path, "upTo=1\n");
  await create(one, "lost", { "connector.class": "Counting", topic: "lost", upTo: `\${file:${secrets.path}:upTo}` });
  await untilProgress(() => statusOf(one, "lost").tasks[0]?.progress?.written === 1);
  secrets.remove();
  await one.connectors.restart("lost", { includeTasks: true, onlyFailed: false });
  const { tasks } = await untilTasks(one, "lost", ["FAILED"]);
  expect(tasks).toMatchObject([{ trace: expect.stringContaining("cannot be read"), progress: null }]);
  await one.connectors.remove("lost");
});

test("paused tasks do nothing, stopped ones are gone, and only then offsets may be changed (CN4 CN24 CN43)", async () => {
  const offsets = new ConnectorOffsets(one.worker);
  expect(await offsets.reset("numbers")).toMatchObject({ ok: false, kind: "state" });
  await one.connectors.setTarget("numbers", "PAUSED");
  await untilTasks(one, "numbers", ["PAUSED"]);
  await one.connectors.setTarget("numbers", "STOPPED");
  await until(() => statusOf(one, "numbers").connector.state === "STOPPED");
  expect(statusOf(one, "numbers").tasks).toEqual([]);
  // A status left by a dead worker.
  const dead = { state: "RUNNING", workerId: "dead:1", trace: null, version: null, progress: null } as const;
  await one.worker.state.writeStatuses([statusRecord({ connector: "numbers", task: 0 }, dead)]);
  await one.connectors.setTarget("lines", "PAUSED");
  await until(async () => (await offsets.alter("numbers", [{ partition: { part: "0" }, offset: { last: 298 } }])).ok);
  await one.connectors.setTarget("numbers", "RUNNING");
  expect((await valuesOf(cluster.engine, "numbers", 302)).slice(300)).toEqual(numbers(299, 300));
});

test("CN26 the worker resolves a secret without exposing it", async () => {
  const file = testFile();
  writeFileSync(file.path, "# secrets\ntopic = hidden-numbers\n");
  const topic = `\${file:${file.path}:topic}`;
  await create(one, "secretive", { "connector.class": "Counting", topic, upTo: "3" });
  expect(await valuesOf(cluster.engine, "hidden-numbers", 3)).toEqual(numbers(1, 3));
  expect(one.connectors.info("secretive")).toMatchObject({
    value: {
      config: new Map([
        ["connector.class", "Counting"],
        ["topic", topic],
        ["upTo", "3"],
        ["name", "secretive"],
      ]),
    },
  });
  const missing = await one.connectors.patch("secretive", new Map([["topic", "${env:NO_SUCH_NAME}"]]));
  expect(missing).toMatchObject({
    message: expect.stringContaining("the environment variable NO_SUCH_NAME is not set on the worker"),
  });
  await one.connectors.remove("secretive");
  file.remove();
});

test("CN37 with transactions nothing is written twice, whenever a task ends", async () => {
  const exact = await startWorker(
    cluster.engine,
    { "group.id": "exact", "config.storage.topic": "exact-configs", "exactly.once.source.support": "enabled" },
    "exact:1",
  );
  const config = { "connector.class": "Counting", topic: "exactly", upTo: "3000", "exactly.once.support": "required" };
  await create(exact, "exactly", config);
  for (let at = 0; at < 4; at++) {
    await until(() => (statusOf(exact, "exactly").tasks[0]?.state === "RUNNING" ? true : null));
    await valuesOf(cluster.engine, "exactly", 400 * (at + 1));
    await exact.connectors.restart("exactly", { includeTasks: true, onlyFailed: false });
  }
  expect(await valuesOf(cluster.engine, "exactly", 3_000)).toEqual(numbers(1, 3_000));
  const earlier = new Map(Object.entries(config)).set("vitrine.defaults", "0.6");
  expect(await one.connectors.validate("Counting", earlier)).toMatchObject({
    value: {
      settings: expect.arrayContaining([
        expect.objectContaining({ errors: [expect.stringContaining("this connector would not use transactions")] }),
      ]),
    },
  });
  await exact.worker.close();
});

test("CN1 a connector that is removed leaves nothing, and its name is free", async () => {
  await one.connectors.remove("fails");
  expect(one.connectors.info("fails")).toMatchObject({ ok: false, kind: "unknown" });
  await until(() => one.worker.state.statuses.of({ connector: "fails", task: 0 }) === undefined);
  await until(() => one.worker.state.statuses.topicsOf("fails").length === 0);
});

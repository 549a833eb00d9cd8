/** Runs the commands that need several brokers, from their arguments to their output, against three real ones. */
import { Admin, Producer } from "@vitrine/kafka-client";
import { sharedCluster } from "@vitrine/kafka-client/engine";
import type { Command } from "commander";
import { afterAll, expect, test } from "vitest";
import { runningBrokers } from "../../../../packages/operations/test/three-brokers.ts";
import { commandRunner, words } from "../../test/command-runner.ts";
import { defineBrokerCommands } from "../definitions/brokers.ts";
import { defineDataCommands } from "../definitions/data.ts";
import { defineFaultCommands } from "../definitions/faults.ts";

const TOKEN = "token-of-the-tests";
const { engine, control, stop } = runningBrokers({ "min.insync.replicas": "1" });
const { run, close } = await commandRunner(
  (program: Command) => [defineBrokerCommands, defineDataCommands, defineFaultCommands].forEach((add) => add(program)),
  {
    cluster: sharedCluster(engine),
    role: "gateway",
    guard: { clusterId: "test", token: TOKEN },
    processControl: control,
  },
  ["--token", TOKEN],
);
afterAll(() => close().then(stop));
const admin = new Admin(engine);
const assignments = { 0: [1, 2], 1: [1, 3], 2: [1, 2], 3: [2, 1] };
const configs = { "cleanup.policy": "compact" };
await admin.createTopicIfMissing({ name: "orders", partitions: -1, replicationFactor: -1, assignments, configs });
const replicas = () => engine.topic("orders")!.partitions.map((one) => one.replicas);

test("the lists count each broker's replicas and leaders, and a preview changes nothing", async () => {
  expect((await run("brokers list")).rows.slice(1)).toEqual([
    words(1, "node:9091", "active", 4, 3),
    words(2, "node:9092", "active", 3, 1),
    words(3, "node:9093", "active", 1, 0),
  ]);
  expect((await run("topics list")).rows.slice(1)).toEqual([words("orders", 4, 2, 0, 0)]);
  // Only broker 3 can replace broker 2 beside broker 1.
  expect((await run("brokers drain 2 --dry-run")).rows.slice(1, 4)).toEqual([
    words(1, 4, "->", 4, 3, "->", 3),
    words(2, 3, "->", 0, 1, "->", 0),
    words(3, 1, "->", 4, 0, "->", 1),
  ]);
  expect((await run("brokers balance")).stderr).toContain("This is a preview");
  expect((await run("brokers remove 3", { exitCode: 1 })).stderr).toContain("broker 3 is a voter");
  expect(replicas()).toEqual(Object.values(assignments));
});

test("a leader moves within the named partition", async () => {
  expect((await run("faults move-leader orders 1")).lines).toEqual(["3"]);
  expect((await run("faults move-leader orders 3 --to 3", { exitCode: 1 })).stderr).toContain("choose from [2, 1]");
  expect(engine.topic("orders")!.partitions.map(({ leader }) => leader)).toEqual([1, 3, 1, 2]);
});

test("a compaction reports the superseded records of the selected partitions, once for all replicas", async () => {
  const keysByPartition = ["aab", "cccc", "dedede"];
  const records = keysByPartition.flatMap((keys, partition) =>
    Array.from(keys, (key) => ({ topic: "orders", partition, key, value: "v" })),
  );
  await new Producer(engine).produceAll(records);
  expect((await run("topics compact orders -p 1")).lines[0]).toMatch(/^Compacted orders: removed 3 records and/);
  expect((await run("topics compact orders")).lines[0]).toMatch(/^Compacted orders: removed 5 records and/);
});

test("a drain lowers a replication factor only with --fewer-replicas", async () => {
  await admin.ensureTopic({ name: "wide", partitions: 1, replicationFactor: 3, configs: {} });
  expect((await run("brokers drain 2 --dry-run --force", { exitCode: 1 })).stderr).toContain("pass --fewer-replicas");
  await run("brokers drain 2 --dry-run --fewer-replicas");
  await run("topics delete wide");
});

test("an added broker gets its share in a balance, and loses it again when it is removed", async () => {
  const counts = () => [1, 2, 3, 4].map((id) => replicas().filter((list) => list.includes(id)).length);
  expect((await run("brokers add")).lines[0]).toMatch(/^Broker 4 has joined.*brokers balance --execute --url/);
  expect((await run("brokers balance --execute")).lines.at(-1)).toBe("No moves remain.");
  expect(counts()).toEqual([2, 2, 2, 2]);
  expect(engine.topic("orders")!.partitions.map(({ leader }) => leader)).toEqual(replicas().map(([first]) => first));
  expect((await run("brokers remove 4")).lines.at(-1)).toBe("Broker 4 is removed from the cluster.");
  expect(counts().toSorted((a, b) => a - b)).toEqual([0, 2, 3, 3]);
  expect(control.rows().map(({ id }) => id)).toEqual([1, 2, 3]);
});

test("a console link signs in the holder of the token", async () => {
  const link = JSON.parse((await run("open --json")).lines[0]!) as unknown;
  expect(link).toMatchObject({ url: expect.stringMatching(/^http:.*ticket=./), signs_in: true });
});

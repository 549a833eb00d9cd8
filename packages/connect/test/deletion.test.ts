/** What a deleted connector removes, and what the next one of its name inherits (CN19). */
import { rmSync, writeFileSync } from "node:fs";
import { Admin, Producer } from "@vitrine/kafka-client";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { stopAfterRestore } from "../src/cluster/commands.ts";
import { create, startWorker, testFile, type TestWorker, until, untilTasks, valuesOf } from "./harness.ts";
import { type OneBroker, startBroker } from "./one-broker.ts";

let cluster: OneBroker;
let one: TestWorker;
let admin: Admin;

beforeAll(async () => {
  cluster = await startBroker();
  admin = new Admin(cluster.engine);
  // Offsets are committed only when a task stops, so a deletion that does not wait for that loses them.
  one = await startWorker(cluster.engine, { "offset.flush.interval.ms": "3600000" });
});

afterAll(async () => {
  await one.worker.close();
  await cluster.stop();
});

function newFile() {
  const file = testFile();
  onTestFinished(() => file.remove());
  return file;
}

async function produce(topic: string, ...numbers: number[]): Promise<void> {
  await admin.ensureTopic({ name: topic, partitions: 1, replicationFactor: 1, configs: {} });
  const { failures } = await new Producer(cluster.engine).produceAll(numbers.map((n) => ({ topic, value: `${n}` })));
  expect(failures.size).toBe(0);
}

const groups = async () => (await admin.listGroups()).groups.map(({ group }) => group);

/** Creates the sink, waits for the number, and deletes the sink. */
async function runSink(name: string, file: ReturnType<typeof testFile>, last: number, settings = {}): Promise<void> {
  await create(one, name, { "connector.class": "Appending", topics: name, file: file.path, ...settings });
  await until(() => file.lines().at(-1)?.endsWith(` ${last}`));
  expect(await one.connectors.remove(name)).toMatchObject({ ok: true });
}

test("a deleted sink leaves no group, and its successor continues after its last record", async () => {
  const file = newFile();
  for (const numbers of [[1, 2], [3], [4]]) {
    await produce("continued", ...numbers);
    await runSink("continued", file, numbers.at(-1)!);
    expect(await groups()).not.toContain("connect-continued");
  }
  expect(file.lines()).toEqual(["0@0 1", "0@1 2", "0@2 3", "0@3 4"]);
});

test("the successor reads all of a topic that was recreated meanwhile", async () => {
  const file = newFile();
  await produce("recreated", 1);
  await runSink("recreated", file, 1);
  await admin.deleteTopic("recreated");
  await until(() => cluster.engine.topic("recreated") === undefined);
  await produce("recreated", 7, 8);
  await runSink("recreated", file, 8);
  expect(file.lines()).toEqual(["0@0 1", "0@0 7", "0@1 8"]);
});

test("offsets that an operator has set meanwhile take precedence", async () => {
  const file = newFile();
  await produce("rewound", 1, 2);
  await runSink("rewound", file, 2);
  const rewound = { topic: "rewound", partition: 0, offset: 1, leaderEpoch: -1, metadata: "" };
  await admin.alterOffsets("connect-rewound", [rewound]);
  await produce("rewound", 3);
  await runSink("rewound", file, 3);
  expect(file.lines()).toEqual(["0@0 1", "0@1 2", "0@1 2", "0@2 3"]);
});

test("a group that the configuration names remains", async () => {
  await produce("named", 1);
  await runSink("named", newFile(), 1, { "consumer.override.group.id": "chosen" });
  expect(await admin.fetchOffsets("chosen")).toMatchObject([{ topic: "named", offset: 1 }]);
});

const counting = (topic: string, log: string) => ({ "connector.class": "Counting", topic, log, upTo: "3" });

test("a source cleans up with its last offsets, and leaves offsets for its successor", async () => {
  const log = newFile();
  await create(one, "tidy", counting("tidy", log.path));
  await valuesOf(cluster.engine, "tidy", 3);
  await one.connectors.remove("tidy");
  expect(log.lines()).toEqual(["cleaned up after 3"]);
  await create(one, "tidy", { ...counting("tidy", log.path), upTo: "1004" });
  expect((await valuesOf(cluster.engine, "tidy", 4)).at(-1)).toEqual({ number: 1004 });
});

test("a source that cannot clean up runs on, unless its deletion is forced", async () => {
  const [log, away] = [newFile(), newFile()];
  await create(one, "stuck", { ...counting("stuck", log.path), away: away.path });
  await valuesOf(cluster.engine, "stuck", 3);
  writeFileSync(away.path, "");
  expect(await one.connectors.remove("stuck")).toMatchObject({
    kind: "conflict",
    message: expect.stringMatching(/^stuck was not deleted.*the numbers are away.*\/connectors\/stuck\?force=true/),
  });
  await untilTasks(one, "stuck", ["RUNNING"]);
  rmSync(away.path);
  await one.connectors.remove("stuck", { force: true });
  expect([one.connectors.names.includes("stuck"), log.lines()]).toEqual([false, []]);
});

test("CN17 a restored source leaves what belongs to the original cluster", async () => {
  const log = newFile();
  await create(one, "restored", counting("restored", log.path));
  await valuesOf(cluster.engine, "restored", 3);
  const { state } = one.worker;
  await state.writeConnectors(stopAfterRestore(state.connectors, 1));
  await one.connectors.remove("restored");
  expect([one.connectors.names.includes("restored"), log.lines()]).toEqual([false, []]);
});

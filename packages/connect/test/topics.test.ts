/** Connectors and their topics: creation, recreation, and the client settings that decide what is read. */
import { writeFileSync } from "node:fs";
import { Admin, Producer } from "@vitrine/kafka-client";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { ConnectorOffsets } from "../src/index.ts";
import { create, startWorker, statusOf, type TestFile, type TestWorker, testFile, until } from "./harness.ts";
import { type OneBroker, startBroker } from "./one-broker.ts";

let cluster: OneBroker;
let one: TestWorker;
const files: TestFile[] = [];

beforeAll(async () => {
  cluster = await startBroker();
  one = await startWorker(cluster.engine);
});

afterAll(async () => {
  await one.worker.close();
  await cluster.stop();
  for (const file of files) file.remove();
});

const write = (topic: string, ...values: number[]) =>
  cluster.write(
    topic,
    values.map((value) => ({ value })),
  );

function newFile(): TestFile {
  files.push(testFile());
  return files.at(-1)!;
}

async function sink(name: string, others: Record<string, string> = {}): Promise<TestFile> {
  const file = newFile();
  await create(one, name, { "connector.class": "Holding", topics: name, file: file.path, ...others });
  return file;
}

const linesUpTo = (file: TestFile, last: number) =>
  until(() => file.lines().includes(String(last)) && file.lines().join());

async function recreate(topic: string, ...values: number[]): Promise<void> {
  await new Admin(cluster.engine).deleteTopic(topic);
  await until(() => cluster.engine.topic(topic) === undefined);
  await write(topic, ...values);
}

describe.concurrent("sinks", () => {
  test("CN46 a running sink writes what it held of a deleted topic, and all of the next one", async () => {
    await write("running", 1, 2, 3);
    const file = await sink("running", { size: "2" });
    await until(() => statusOf(one, "running").tasks[0]?.progress?.written === 3);
    await recreate("running", 4, 5, 6, 7);
    expect(await linesUpTo(file, 7)).toBe("1,2,3,4,5,6,7");
  });

  test("CN46 a stopped sink reads all of a recreated topic, even with auto.offset.reset=latest", async () => {
    await write("stopped", 1);
    const file = await sink("stopped", { "consumer.override.auto.offset.reset": "latest" });
    await until(async () => (await new Admin(cluster.engine).fetchOffsets("connect-stopped")).length > 0);
    await write("stopped", 2);
    await linesUpTo(file, 2);
    await one.connectors.setTarget("stopped", "STOPPED");
    await until(() => one.worker.state.statuses.of({ connector: "stopped", task: 0 }) === undefined);
    await recreate("stopped", 3, 4, 5);
    await one.connectors.setTarget("stopped", "RUNNING");
    expect(await linesUpTo(file, 5)).toBe("2,3,4,5");
  });

  test.each([
    ["raced", "own-raced", "topic.id=AnEarlierTopicOfThatNam", "1,2,3"],
    ["plain", "own-plain", "", "3"],
    ["upgraded", "connect-upgraded", "", "3"],
  ])("CN32 CN46 a commit counts unless it names another topic: %s", async (name, group, metadata, expected) => {
    await write(name, 1, 2, 3);
    await new Admin(cluster.engine).alterOffsets(group, [
      { topic: name, partition: 0, offset: 2, leaderEpoch: -1, metadata },
    ]);
    const file = await sink(name, { "consumer.override.group.id": `own-${name}` });
    expect(await linesUpTo(file, 3)).toBe(expected);
    await until(async () =>
      JSON.stringify(await new ConnectorOffsets(one.worker).of(name)).includes('"kafka_offset":3'),
    );
  });

  test("CN29 a sink gets aborted records only with read_uncommitted", async () => {
    const { engine } = cluster;
    await write("aborted", 1);
    const producer = new Producer(engine, { transactionalId: "aborting" });
    await producer.initTransactions();
    producer.beginTransaction();
    await producer.produce({ topic: "aborted", value: "2" });
    await producer.abortTransaction();
    await write("aborted", 3);
    const all = await sink("all", { topics: "aborted", "consumer.override.isolation.level": "read_uncommitted" });
    expect([await linesUpTo(await sink("aborted"), 3), await linesUpTo(all, 3)]).toEqual(["1,3", "1,2,3"]);
  });

  test("CN44 a task that cannot start yet shows why, until it has started", async () => {
    const away = newFile();
    writeFileSync(away.path, "");
    await write("late", 1);
    const file = await sink("late", { away: away.path, "errors.retry.delay.max.ms": "10" });
    const problem = () => statusOf(one, "late").tasks[0]?.progress?.connectionError;
    expect(await until(problem)).toBe("the file is away");
    expect(statusOf(one, "late").tasks[0]?.state).toBe("RUNNING");
    away.remove();
    await linesUpTo(file, 1);
    await until(() => problem() === null);
  });

  test("CN45 topics are created by the first group that selects them", async () => {
    const rules = {
      "topic.creation.default.partitions": "2",
      "topic.creation.default.retention.ms": "1000000",
      "topic.creation.groups": "keys",
      "topic.creation.keys.include": "made\\.k.*",
      "topic.creation.keys.exclude": ".*not",
      "topic.creation.keys.partitions": "3",
      "topic.creation.keys.cleanup.policy": "compact",
    };
    const made = async (topic: string) => {
      await create(one, topic, { "connector.class": "Counting", topic, upTo: "1", ...rules });
      const { partitions, config } = await until(() => cluster.engine.topic(topic));
      return [partitions.length, config.get("cleanup.policy"), config.get("retention.ms")];
    };
    expect(await Promise.all([made("made.keys"), made("made.knot")])).toEqual([
      [3, "compact", "1000000"],
      [2, undefined, "1000000"],
    ]);
  });
});

test.each([
  ["producer.override.bootstrap.servers", "elsewhere:9092", true],
  ["producer.override.bootstrap.servers", "localhost:1", false],
  ["producer.override.partitioner.class", "com.example.ByRegion", true],
  ["producer.override.interceptor.classes", "com.example.Encrypt", true],
  ["producer.override.linger.ms", "5", false],
  ["offsets.storage.topic", "own-offsets", true],
  ["topic.creation.keys.include", "(", true],
  ["transforms.drop.negate", "yes", true],
  ["transforms.drop.negate", "true", true],
  ["transforms.drop.negate", "false", false],
])("CN29 %s=%s is rejected: %s", async (setting, value, isRejected) => {
  const config = { name: "checked", "connector.class": "Counting", topic: "t", "topic.creation.groups": "keys" };
  const drop = { transforms: "drop", "transforms.drop.type": "Filter" };
  const checked = await one.connectors.validate(
    "Counting",
    new Map(Object.entries({ ...config, ...drop, [setting]: value })),
  );
  const rejected = checked.ok && checked.value.settings.filter(({ errors }) => errors.length > 0);
  expect(rejected).toMatchObject(isRejected ? [{ definition: { name: setting } }] : []);
});

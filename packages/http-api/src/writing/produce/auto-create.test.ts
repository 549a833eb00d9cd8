import { Admin, failureOf, KafkaError } from "@vitrine/kafka-client";
import { expect, onTestFinished, test, vi } from "vitest";
import { MemoryEngine } from "../../../test/memory-engine.ts";
import { after, pass, problemFrom, useFakeClock } from "../../../test/write-fixtures.ts";
import type { ClientHold } from "../../access/client-hold.ts";
import { TopicAutoCreator } from "./auto-create.ts";

function setUp(hold?: object) {
  useFakeClock();
  const engine = new MemoryEngine();
  const create = vi.spyOn(Admin.prototype, "autoCreateTopic");
  onTestFinished(() => create.mockRestore());
  return { engine, create, topics: new TopicAutoCreator(engine, engine, hold as ClientHold | undefined) };
}

test("concurrent writes share one creation, and continue when the metadata arrives", async () => {
  const { engine, create, topics } = setUp();
  create.mockResolvedValue(true);
  const both = Promise.all([topics.topicFor("t", 30_000), topics.topicFor("t", 30_000)]);
  expect([await after(999, both), create.mock.calls]).toEqual(["pending", [["t", 2_000, {}]]]);
  engine.create("t");
  expect(await after(0, both)).toMatchObject([{ name: "t" }, { name: "t" }]);
});

test.each([
  [true, 2_500, [2_000, 1_500, 500]],
  [false, 250, [250, 150, 50]],
])("a topic that does not appear is requested until the timeout (created: %s)", async (isCreated, ms, timeouts) => {
  const { create, topics } = setUp();
  create.mockResolvedValue(isCreated);
  const problem = problemFrom(() => topics.topicFor("t", ms));
  expect(await after(ms - 1, problem)).toBe("pending");
  expect(await after(1, problem)).toMatchObject({ status: 503, topic: "t", quorum: true });
  expect(create.mock.calls.map(([, timeoutMs]) => timeoutMs)).toEqual(timeouts);
});

test("without automatic creation, a write waits briefly for a topic that another client has created", async () => {
  const { engine, create, topics } = setUp();
  engine.autoCreate = false;
  const [found, missing] = ["t", "missing"].map((name) => problemFrom(() => topics.topicFor(name, 30_000)));
  await pass(1);
  engine.create("t");
  expect(await after(0, found!)).toBeNull();
  expect(await after(2_000, missing!)).toMatchObject({ status: 404, retriable: false, topic: "missing" });
  expect(create).not.toHaveBeenCalled();
});

test.each([
  ["TOPIC_AUTHORIZATION_FAILED", { required: { operation: "CREATE", resource_type: "TOPIC", resource_name: "t" } }],
  ["INVALID_REPLICATION_FACTOR", { status: 503, retriable: true }],
  ["POLICY_VIOLATION", { retriable: false }],
] as const)("the controller's %s ends the write", async (error, fields) => {
  const { create, topics } = setUp();
  create.mockRejectedValue(new KafkaError(failureOf(error, "rejected")));
  expect(await problemFrom(() => topics.topicFor("t", 1_000))).toMatchObject({ kafka_error: error, ...fields });
});

test("no topic is created for an invalid or internal name, or while writes are held", async () => {
  const { promise, resolve } = Promise.withResolvers<boolean>();
  const { engine, create, topics } = setUp({ blocks: (_: string, isWrite: boolean) => isWrite, wait: () => promise });
  const topic = "__consumer_offsets";
  expect(await problemFrom(() => topics.topicFor(topic, 1))).toMatchObject({ status: 403, topic });
  expect(await problemFrom(() => topics.topicFor("a b", 1))).toMatchObject({ kafka_error: "INVALID_TOPIC_EXCEPTION" });
  const held = topics.topicFor("t", 1_000);
  await pass(500);
  for (const name of [topic, "t"]) engine.create(name);
  resolve(true);
  expect([topics.existing("t"), topics.existing(topic), create.mock.calls]).toEqual([await held, undefined, []]);
});

/**
 * What real clients do when a fault rule fails their requests, on the one-process cluster that tests use by default.
 */
import { afterAll, afterEach, beforeAll, expect, test } from "vitest";
import { adminRequest } from "../../../apps/vitrine/src/admin-request.ts";
import { type FaultOptions, injectFault, type Send } from "../../../apps/vitrine/src/fault-injection.ts";
import { type RunningCluster, startCluster } from "../../fixtures/cluster/cluster.ts";
import { createTopic, valuesOf } from "../../fixtures/cluster/topics.ts";
import { FAULT_CLIENTS, type FaultClient } from "../../references/clients/fault-clients.ts";
import { describeWith } from "../../fixtures/system/prerequisite.ts";

let cluster: RunningCluster;
let topicCount = 0;
const send: Send = (...request) => adminRequest(cluster.ready as never, ...request);

/** Adds the rules, and returns a function that checks that each has had all its hits. */
async function inject(...rules: FaultOptions[]): Promise<() => Promise<unknown>> {
  const faults: Awaited<ReturnType<typeof injectFault>>[] = [];
  for (const rule of rules) faults.push(await injectFault(send, rule));
  return () => Promise.all(faults.map((fault) => fault.waitForHits(undefined, { timeoutMs: 0 })));
}

async function newTopic(): Promise<string> {
  const name = `orders-${++topicCount}`;
  await createTopic(cluster, name);
  return name;
}

beforeAll(async () => {
  cluster = await startCluster({ ephemeral: true, args: ["--brokers", "1"] });
});
afterEach(() => send("clear", "DELETE", "/v1/faults"));
afterAll(() => cluster.stop());

for (const [name, find] of Object.entries(FAULT_CLIENTS)) {
  describeWith(find(), name, (found) => {
    let client: FaultClient;
    beforeAll(() => {
      client = found.start(cluster.bootstrapServers);
      return () => client.close();
    });

    test("a retriable error is retried", async () => {
      const topic = await newTopic();
      const allHit = await inject({ request: "Produce", topic, error: "NOT_ENOUGH_REPLICAS", times: 3 });
      expect([await client.run("idempotent", topic), await valuesOf(cluster, topic)]).toEqual(["ok", ["0"]]);
      await allHit();
    });

    test("a client connects although its first request is cut, and its writes are counted", async () => {
      const topic = await newTopic();
      const allHit = await inject({ disconnect: "before", times: 1 }, { request: "Produce", topic, countOnly: true });
      expect([await client.run("plain", topic), await valuesOf(cluster, topic)]).toEqual(["ok", ["0"]]);
      await allHit();
    });

    test("a client connects after UNSUPPORTED_VERSION from ApiVersions", async () => {
      const topic = await newTopic();
      const allHit = await inject({ request: "ApiVersions", error: "UNSUPPORTED_VERSION", times: 1 });
      expect(await client.run("plain", topic)).toEqual("ok");
      await allHit();
    });

    test("a fatal error reaches the application", async () => {
      const topic = await newTopic();
      await inject({ request: "Produce", topic, error: "TOPIC_AUTHORIZATION_FAILED", times: 1 });
      expect(await client.run("plain", topic)).toMatch(/^failed .*TOPIC_?AUTHORIZATION/i);
      expect(await valuesOf(cluster, topic)).toEqual([]);
    });

    test.each([
      ["plain", ["0", "0"]],
      ["idempotent", ["0"]],
    ] as const)("after a lost acknowledgement, a %s producer has written %j", async (mode, values) => {
      const topic = await newTopic();
      const allHit = await inject({ request: "Produce", topic, disconnect: "after", times: 1 });
      expect([await client.run(mode, topic), await valuesOf(cluster, topic)]).toEqual(["ok", values]);
      await allHit();
    });

    test("an idempotent producer keeps its order through a seeded mix of faults", async () => {
      const topic = await newTopic();
      const effects: Partial<FaultOptions>[] = [
        { error: "NOT_ENOUGH_REPLICAS" },
        { error: "REQUEST_TIMED_OUT", applied: true },
        { disconnect: "before" },
        { disconnect: "after" },
        { delayMs: 5 },
      ];
      const allHit = await inject(
        ...effects.map((effect, seed) => ({
          request: "Produce" as const,
          topic,
          share: 0.25,
          seed,
          times: 1,
          ...effect,
        })),
      );
      expect(await client.run("idempotent", topic, 400)).toBe("ok");
      expect(await valuesOf(cluster, topic)).toEqual(Array.from({ length: 400 }, (_, value) => String(value)));
      await allHit();
    });

    test("a transaction commits once through errors of its coordinator", async () => {
      const topic = await newTopic();
      const once = { transactionalId: topic, times: 1 };
      const allHit = await inject(
        { ...once, request: "FindCoordinator", error: "COORDINATOR_NOT_AVAILABLE" },
        { ...once, request: "InitProducerId", error: "COORDINATOR_LOAD_IN_PROGRESS" },
        { ...once, request: "EndTxn", error: "COORDINATOR_NOT_AVAILABLE", applied: true },
      );
      expect([await client.run("transactional", topic), await valuesOf(cluster, topic)]).toEqual(["ok", ["0"]]);
      await allHit();
    });

    test("a consumer recovers from retriable errors, and reports a commit that is denied", async () => {
      const topic = await newTopic();
      await cluster.fetch(`/topics/${topic}/values`, { method: "POST", body: "0" });
      const allHit = await inject(
        { request: "JoinGroup", group: topic, error: "COORDINATOR_LOAD_IN_PROGRESS", times: 1 },
        { request: "ListOffsets", topic, error: "NOT_LEADER_OR_FOLLOWER", times: 1 },
        { request: "Fetch", topic, error: "NOT_LEADER_OR_FOLLOWER", times: 2 },
        { request: "OffsetCommit", group: topic, error: "GROUP_AUTHORIZATION_FAILED", times: 1 },
      );
      expect(await client.run("consume", topic)).toMatch(/^failed .*GROUP_?AUTHORIZATION/i);
      await allHit();
      // Nothing was committed, so the record is delivered again.
      expect(await client.run("consume", topic)).toBe("ok");
    });
  });
}

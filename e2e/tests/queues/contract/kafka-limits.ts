/** Where queues on an attached Apache Kafka cluster differ. The tests can run concurrently. */
import { expect, test } from "vitest";
import { attachTo } from "../../../fixtures/cluster/attached.ts";
import type { Served } from "../../../fixtures/cluster/cluster.ts";
import { callJson } from "../../../fixtures/http/json-call.ts";
import { QueueClient } from "../../../fixtures/http/queue-client.ts";
import { problem, queuesAt } from "./queues-at.ts";

export const KAFKA_QUEUE_SETTINGS = {
  "offsets.topic.num.partitions": "3",
  "transaction.state.log.num.partitions": "3",
  "share.coordinator.state.topic.num.partitions": "3",
  "log.cleaner.backoff.ms": "500",
};

export function kafkaLimits(served: () => Served, bootstrapServers: () => string): void {
  const { queueOf, filledQueue, deleteTopic } = queuesAt(served);

  test("QK13 a compacted topic gets no queue, and dead letters do not expire", async () => {
    await callJson(served(), "PUT", "/topics/by-key", { config: { "cleanup.policy": "compact" } });
    expect(await callJson(served(), "PUT", "/queues/by-key", {})).toMatchObject({ status: 501 });
    await queueOf("kept").create();
    expect(await (await served().fetch("/topics/kept.dead/config")).text()).toMatch(/"retention\.ms"[^}]*"-1"/);
  });

  test("QK9 what Kafka cannot do returns 501 with the reason, and changes nothing", async () => {
    const queue = await filledQueue("limited", 1, { paused: false, backoff_ms: 0 });
    const [job] = await queue.take(1);
    for (const [method, path, body, reason] of [
      ["PATCH", "limited", { paused: true, max_deliveries: 2 }, "cannot pause"],
      ["PATCH", "limited", { backoff_max_ms: 5 }, "cannot delay"],
      ["PUT", "never", { backoff_ms: 5 }, "cannot delay"],
      ["POST", `limited/jobs/${job!.receipt}/release`, { delay_ms: 5 }, "cannot delay"],
      ["POST", "limited/redrive", undefined, "single jobs"],
      ["POST", "limited/dead/0/0/retry", undefined, "single jobs"],
      ["DELETE", "limited/dead/0/0", undefined, "single jobs"],
      ["POST", "limited/delayed/limited/0/0/run", undefined, "single jobs"],
      ["GET", "limited/jobs?state=waiting", undefined, "does not report"],
    ] as const) {
      const expected = { status: 501, body: { detail: expect.stringContaining(reason), side_effects: "none" } };
      expect(await callJson(served(), method, `/queues/${path}`, body), path).toMatchObject(expected);
    }
    expect((await callJson(served(), "POST", "/topics/never/values?delay_ms=5", 1)).status).toBe(501);
    expect((await served().fetch("/topics/never")).status).toBe(404);
    expect(await queue.call("PATCH", "", { lock_ms: 3_000_000 })).toMatchObject({ status: 422 });
    await queue.expectState({ lag: 1, waiting: null, oldest_age_ms: null, settings: { max_deliveries: 5 } });
    await callJson(served(), "PUT", "/groups/not-shared/offsets", { limited: { 0: 0 } });
    expect(await queueOf("not-shared").call("PUT")).toMatchObject(problem(409, "not-a-queue"));
    await queue.acceptAll([job!]);
  });

  test("QK6 a lock outlasts the broker's", async () => {
    const queue = await filledQueue("renewed", 2, { lock_ms: 15_000 });
    const long = await queue.take(1);
    await queue.take(1, { lock_ms: 16_000 });
    expect(await queue.receive({ max: 2, wait: "60s" })).toMatchObject([{ value: "v1", delivery_count: 2 }]);
    await queue.acceptAll(long);
  });

  test("QK12 a job stays locked while its dead letter cannot be written", async () => {
    const queue = await filledQueue("undeliverable", 1);
    const [job] = await queue.take(1);
    await deleteTopic("undeliverable.dead");
    expect((await queue.settle(job!, "reject")).body.detail).toContain("stays locked");
    await queue.expectState({ lag: 1 });
    expect((await queue.call("PATCH", "", { dead_letter_topic: null })).status).toBe(200);
    expect((await queue.settle(job!, "reject")).status).toBe(200);
    await queue.expectState({ lag: 0, settings: { dead_letter_topic: null } });
  });

  test("another gateway has its own receipts, prevents a purge, and releases its jobs when it stops (QK3 QK8 QK10)", async () => {
    const queue = await filledQueue("two-gateways", 2);
    const own = await queue.take(1);
    const other = await attachTo(bootstrapServers());
    try {
      const [foreign] = await new QueueClient(other, "two-gateways").take(1);
      expect(await queue.settle(foreign!, "accept")).toMatchObject(problem(409, "lock-lost"));
      expect((await queue.call("GET", "/jobs")).status).toBe(501);
      expect(await queue.call("POST", "/purge")).toMatchObject({ status: 409, body: { side_effects: "none" } });
    } finally {
      await other.stop();
    }
    await queue.acceptAll(own);
    expect(await queue.take(1)).toMatchObject([{ value: "v1", delivery_count: 2 }]);
  });
}

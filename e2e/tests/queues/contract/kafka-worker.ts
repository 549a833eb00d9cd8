/** The JavaScript worker on an attached Apache Kafka cluster. */
import { RejectError, RetryError, type RunningJob } from "@vitrine/live-client/queues";
import { expect, test } from "vitest";
import type { Served } from "../../../fixtures/cluster/cluster.ts";
import { testWorker } from "../../../fixtures/connect/test-worker.ts";
import { queuesAt } from "./queues-at.ts";

export function kafkaWorker(served: () => Served): void {
  test("WK2 WK3 a worker accepts, releases, rejects and extends, and reports that a delay is not supported", async () => {
    const queue = await queuesAt(served).filledQueue("worked", 4, { lock_ms: 15_000 });
    const lockExpired = Promise.withResolvers<void>();
    const handler = async ({ value, deliveryCount }: RunningJob) => {
      if (value === "v0") await lockExpired.promise;
      if (value === "v1") throw new RejectError("invalid");
      if (value === "v2" && deliveryCount === 1) throw new Error("busy");
      if (value === "v3" && deliveryCount === 1) throw new RetryError("later", { delayMs: 3_600_000 });
      if (value === "v3") lockExpired.resolve();
    };
    await using worker = testWorker("worked", handler, { url: served().url, concurrency: 4 });
    await worker.until(() => worker.accepted.length === 3);
    const deliveries = Object.fromEntries(worker.accepted.map(({ value, deliveryCount }) => [value, deliveryCount]));
    expect(deliveries).toEqual({ v0: 1, v2: 2, v3: 2 });
    expect(worker.errors.join()).toContain("cannot delay");
    await queue.expectState({ lag: 0, dead: 1 });
  });
}

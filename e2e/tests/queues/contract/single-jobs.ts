/** Redrives in place and operations on one job, which need Vitrine's brokers. The tests can run concurrently. */
import { expect, test } from "vitest";
import type { Served } from "../../../fixtures/cluster/cluster.ts";
import { callJson } from "../../../fixtures/http/json-call.ts";
import type { QueueClient } from "../../../fixtures/http/queue-client.ts";
import { produce, valuesOf } from "../../../fixtures/cluster/topics.ts";
import { problem, queuesAt, values } from "./queues-at.ts";
import { rejectAll } from "./redrive.ts";

const redrive = async (queue: QueueClient) => (await queue.call("POST", "/redrive")).body;

export function singleJobContract(served: () => Served): void {
  const { filledQueue, deleteTopic } = queuesAt(served);

  test("QD7 QD8 dead jobs are retried, discarded and redriven once each, without a write to their topic", async () => {
    const queue = await filledQueue("in-place", 5);
    const written = values(await rejectAll(queue, 5));
    expect((await queue.call("DELETE", "/dead/0/1")).status).toBe(204);
    expect((await queue.call("POST", "/dead/0/3/retry")).status).toBe(204);
    for (const at of ["0/1", "0/3", "0/5", "1/0"])
      expect(await queue.call("POST", `/dead/${at}/retry`), at).toMatchObject(problem(404, "unknown-job"));
    await queue.expectState({ dead: 3, waiting: 1 });
    expect((await queue.call("GET", "/dead")).body).toMatchObject({ jobs: [0, 2, 4].map((offset) => ({ offset })) });
    const [retried] = await queue.take(1);
    expect(retried).toMatchObject({ value: "v3", offset: 3, delivery_count: 1 });
    await queue.settle(retried!, "reject");
    await queue.expectState({ dead: 4 });
    expect(await redrive(queue)).toEqual({ redriven: 4, remaining: 0, skipped: [] });
    const jobs = await queue.take(4);
    expect(values(jobs)).toEqual(["v0", "v2", "v3", "v4"]);
    await queue.acceptAll(jobs);
    await queue.expectState({ dead: 0, lag: 0, accepted: 4 });
    expect(await valuesOf(served(), "in-place")).toEqual(written);
  });

  test("QD7 a job whose record was deleted or replaced stays dead until it is copied", async () => {
    const queue = await filledQueue("expired", 3);
    await rejectAll(queue, 3);
    await callJson(served(), "DELETE", "/topics/expired/partitions/0/records?before=2");
    expect(await redrive(queue)).toEqual({ redriven: 1, remaining: 2, needs_copy: 2, skipped: [] });
    expect((await queue.call("POST", "/dead/0/1/retry?mode=copy")).status).toBe(204);
    expect(values(await queue.take(2))).toEqual(["v2", "v1"]);
    await deleteTopic("expired");
    await queue.expectState({ topics: [] });
    await queue.create();
    await produce(served(), "expired", "another");
    await queue.acceptAll(await queue.take(1));
    expect(await queue.call("POST", "/dead/0/0/retry")).toMatchObject(problem(409, "job-needs-copy"));
    expect(await queue.call("POST", "/redrive")).toMatchObject(problem(409, "job-needs-copy"));
    expect((await queue.call("POST", "/redrive?mode=copy")).body).toEqual({ redriven: 1, remaining: 0, skipped: [] });
    expect(values(await queue.take(1))).toEqual(["v0"]);
  });

  test("QD9 run now ends the delay of one job", async () => {
    const queue = await filledQueue("hurried", 2);
    for (const job of await queue.take(2)) await queue.settle(job, "release?delay_ms=3600000");
    const run = (at: string) => queue.call("POST", `/delayed/${at}/run`);
    expect((await run("hurried/0/1")).status).toBe(204);
    expect(await queue.take(1)).toMatchObject([{ value: "v1", delivery_count: 2 }]);
    expect(await run("hurried/0/1")).toMatchObject(problem(409, "job-not-delayed"));
    for (const at of ["hurried/0/9", "hurried/9/0", "another/0/0"])
      expect(await run(at), at).toMatchObject(problem(404, "unknown-job"));
    await queue.expectState({ delayed: 1, in_flight: 1 });
  });
}

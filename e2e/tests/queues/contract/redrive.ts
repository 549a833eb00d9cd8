/** Listing and redriving dead letters, on Vitrine's brokers and on Apache Kafka. The tests can run concurrently. */
import type { Job, RedriveReply } from "@vitrine/api";
import { expect, test } from "vitest";
import type { Served } from "../../../fixtures/cluster/cluster.ts";
import { callJson } from "../../../fixtures/http/json-call.ts";
import { eventuallyMatches, type QueueClient } from "../../../fixtures/http/queue-client.ts";
import { produce, valuesOf } from "../../../fixtures/cluster/topics.ts";
import { problem, queuesAt, values } from "./queues-at.ts";

export async function rejectAll(queue: QueueClient, count: number): Promise<Job[]> {
  const jobs = await queue.take(count);
  const acknowledgements = jobs.map(({ receipt }) => ({ receipt, action: "reject" }));
  const results = jobs.map(({ receipt }) => ({ receipt, ok: true }));
  expect((await queue.call("POST", "/acknowledge", { acknowledgements })).body).toEqual({ results });
  await queue.expectState({ dead: count, lag: 0 });
  return jobs;
}

export function redriveContract(served: () => Served): void {
  const { queueOf, filledQueue, deleteTopic } = queuesAt(served);

  test("QD2 QD3 a redrive stops at max, and concurrent ones copy each job once", async () => {
    const queue = await filledQueue("contended", 12);
    const written = values(await rejectAll(queue, 12));
    expect((await queue.call("POST", "/redrive?max=5&mode=copy")).body).toEqual({
      redriven: 5,
      remaining: 7,
      skipped: [],
    });
    const replies = await Promise.all([1, 2, 3].map(() => queue.call<RedriveReply>("POST", "/redrive?mode=copy")));
    const completed = replies.filter(({ status }) => status !== 409);
    expect(completed.reduce((sum, { body }) => sum + body.redriven, 0)).toBe(7);
    expect((await valuesOf(served(), "contended")).toSorted()).toEqual([...written, ...written].toSorted());
  });

  test("QD2 keys, values and headers survive a dead letter and a redrive", async () => {
    const queue = await queueOf("intact").create();
    await callJson(served(), "POST", "/topics/intact/records", [
      {
        key_b64: "/w==",
        value_b64: "AP8=",
        headers: [
          ["h", "1"],
          ["h", null],
        ],
      },
      { key: "gone", tombstone: true },
      { value_text: "" },
      { value_text: "x".repeat(1_048_400) },
    ]);
    const contents = (jobs: readonly Job[]) =>
      new Set(jobs.map((job) => ({ ...job, receipt: "", offset: 0, timestamp: 0 })));
    const rejected = await rejectAll(queue, 4);
    expect((await queue.call("POST", "/redrive?mode=copy")).body).toEqual({ redriven: 4, remaining: 0, skipped: [] });
    expect(contents(await queue.take(4))).toEqual(contents(rejected));
  });

  test("QD6 another queue of the topic skips the copies, also in a compressed batch", async () => {
    const topic = { partitions: 1, config: { "compression.type": "gzip" } };
    expect((await callJson(served(), "PUT", "/topics/ordered", topic)).status).toBe(201);
    const mail = await filledQueue("ordered", 2);
    const charge = await queueOf("ordered-charge").create({ topic: "ordered" });
    await charge.acceptAll(await charge.take(2));
    await rejectAll(mail, 2);
    expect((await mail.call("POST", "/redrive?mode=copy")).body).toMatchObject({ redriven: 2 });
    await produce(served(), "ordered", "later");
    expect((await charge.take(1))[0]!.offset).toBe(4);
    expect((await mail.take(3)).map(({ offset }) => offset)).toEqual([2, 3, 4]);
  });

  test("QD1 QD4 other records are ignored, and a dead letter that cannot return is skipped with the reason", async () => {
    const queue = await filledQueue("mixed", 1);
    await queue.acceptAll(await queue.take(1));
    const letter = (fields: object, content: object = { value: "copy" }) => {
      const headers = Object.entries({ group: "mixed", topic: "mixed", partition: "0", offset: "0", ...fields });
      return { ...content, headers: headers.map(([name, value]) => [`__dlq.errors.${name}`, value]) };
    };
    await callJson(served(), "POST", "/topics/mixed.dead/records", [
      { value: "not a dead letter" },
      letter({ group: "another" }),
      letter({ offset: "-1" }),
      letter({ topic: "mixed.dead" }),
      letter({ partition: "7" }),
      letter({ offset: "99" }, { tombstone: true }),
      letter({}, { tombstone: true }),
    ]);
    await queue.expectState({ dead: 4 });
    const reasons = ["not a topic of queue", "no partition 7", "no longer readable"];
    expect((await queue.call("POST", "/redrive?mode=copy")).body).toEqual({
      redriven: 1,
      remaining: 0,
      skipped: reasons.map((text, at) => ({ partition: 0, offset: 3 + at, reason: expect.stringContaining(text) })),
    });
    expect(await queue.take(1)).toMatchObject([{ value: "v0", offset: 1 }]);
    await queue.expectState({ dead: 0 });
  });

  test("QD5 a redrive that cannot store its progress copies nothing", async () => {
    const queue = await filledQueue("blocked", 1);
    await rejectAll(queue, 1);
    const member = await callJson(served(), "POST", "/groups/blocked.redrive/members", { topics: ["blocked.dead"] });
    expect(member.status).toBe(201);
    await eventuallyMatches(() => served().json("/groups/blocked.redrive"), { state: "Stable" });
    expect(await queue.call("POST", "/redrive?mode=copy")).toMatchObject({
      status: 409,
      body: { side_effects: "none" },
    });
    expect(await valuesOf(served(), "blocked")).toEqual(["v0"]);
  });

  test("QU16 QD5 dead jobs outlast the deletion of the queue's topic", async () => {
    const queue = await filledQueue("homeless", 1);
    await rejectAll(queue, 1);
    await produce(served(), "homeless", "held");
    const [held] = await queue.take(1);
    await deleteTopic("homeless");
    await queue.expectState({ topics: [] });
    expect(await queue.settle(held!, "accept")).toMatchObject(problem(410, "stale-receipt"));
    await queue.call("POST", "/redrive?mode=copy");
    await queue.create();
    expect((await queue.call("POST", "/redrive?mode=copy")).body).toEqual({ redriven: 1, remaining: 0, skipped: [] });
    expect(await queue.take(1)).toMatchObject([{ value: "v0", offset: 0 }]);
  });
}

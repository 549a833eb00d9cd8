/** What the queue routes do alike on Vitrine's brokers and on Apache Kafka. The tests can run concurrently. */
import type { Job } from "@vitrine/api";
import { expect, test } from "vitest";
import { type Served, waitFor } from "../../../fixtures/cluster/cluster.ts";
import { callJson, writeNumbered } from "../../../fixtures/http/json-call.ts";
import { eventuallyMatches } from "../../../fixtures/http/queue-client.ts";
import { createTopic, json, produce, valuesOf } from "../../../fixtures/cluster/topics.ts";
import { problem, queuesAt, values } from "./queues-at.ts";

export function queueContract(served: () => Served, brokers: "vitrine" | "kafka"): void {
  const { queueOf, filledQueue, expectAudited } = queuesAt(served);
  const counted = (count: number) => (brokers === "vitrine" ? count : null);

  test("workers get exactly what they request, once, and can repeat an accept (QU3 QU6 QK5 QK8)", async () => {
    await createTopic(served(), "shared", { partitions: 3 });
    const written = await writeNumbered(served(), "shared", { partitions: 3, from: 0, count: 60 });
    const queue = queueOf("shared");
    const counts = [1, 7, 22, 30];
    const taken = await Promise.all(counts.map((count) => queue.take(count, { worker: "Zo%C3%AB" })));
    expect(taken.map(({ length }) => length)).toEqual(counts);
    const jobs = taken.flat();
    expect(values(jobs).toSorted()).toEqual(written.toSorted());
    expect(jobs.filter(({ delivery_count }) => delivery_count !== 1)).toEqual([]);
    const open = jobs.find(({ offset }) => offset === 0)!;
    const others = jobs.filter((job) => job !== open);
    await Promise.all([queue.acceptAll(others), queue.acceptAll(others)]);
    await queue.acceptAll(others);
    expect(await queue.settle(others[0]!, "reject")).toMatchObject(problem(409, "job-completed"));
    expect((await queue.settle(open, "extend?lock_ms=7200000")).body).toMatchObject({ lock_ms: 7_200_000 });
    await eventuallyMatches(() => queue.call("GET", "/jobs"), { body: { jobs: [{ offset: 0, holder: "Zoë" }] } });
    await eventuallyMatches(() => served().json("/queues?prefix=shared"), {
      data: [{ queue: "shared", lag: 1, in_flight: counted(1), dead: 0, paused: false }],
    });
  });

  test("QK3 QK5 a long poll blocks no acknowledgement, and gets a job from a new partition", async () => {
    const queue = await filledQueue("growing", 1);
    const jobs = await queue.take(1);
    const poll = queue.take(1, { wait: "60s" });
    await queue.acceptAll(jobs);
    expect((await callJson(served(), "PATCH", "/topics/growing", { partitions: 2 })).status).toBe(200);
    await produce(served(), "growing", "late", "partition=1");
    expect(await poll).toMatchObject([{ value: "late", partition: 1, delivery_count: 1 }]);
  });

  test("QK6 QK12 a job whose locks expire is delivered again, and ends as a dead letter", async () => {
    const queue = await filledQueue("expiring", 1, { max_deliveries: 2 });
    const [first] = await queue.take(1, { lock_ms: 1_000 });
    const [second] = await queue.take(1);
    expect((await queue.settle(first!, "accept")).status).toBe(409);
    expect((await queue.settle(second!, "extend?lock_ms=1000")).status).toBe(200);
    await queue.expectState({ dead: 1, lag: 0 });
    const reason = expect.stringContaining("lock expired");
    expect((await queue.call("GET", "/dead")).body).toMatchObject({
      jobs: [{ value: "v0", delivery_count: 2, reason }],
    });
  });

  test("a queue in use can be changed, purged, deleted and created again (QU5 QK10 QK11)", async () => {
    const queue = await filledQueue("reused", 5, { dead_letter_topic: "reused-failures" });
    const [job] = await queue.take(1);
    const settings = { lock_ms: 45_000, max_deliveries: 3, max_in_flight: 150 };
    expect((await queue.call("PATCH", "", settings)).status).toBe(200);
    await queue.expectState({ lag: 5, settings: { ...settings, dead_letter_topic: "reused-failures" } });
    expect(await queue.call("POST", "/purge")).toMatchObject({ status: 200 });
    expect(await queue.settle(job!, "accept")).toMatchObject(problem(410, "stale-receipt"));
    await produce(served(), "reused", "after");
    expect(await queue.take(1)).toMatchObject([{ value: "after", delivery_count: 1 }]);
    expect(await queue.call("DELETE")).toMatchObject({ status: 204 });
    expect(await queue.call("GET")).toMatchObject(problem(404, "unknown-queue"));
    await queue.create();
    expect(await queue.take(1)).toMatchObject([{ value: "v0", delivery_count: 1 }]);
    await queue.expectState({
      settings: { max_deliveries: brokers === "vitrine" ? 10 : 5, dead_letter_topic: "reused.dead" },
    });
  });

  test("rejected and exhausted jobs become dead letters, and can be redriven", async () => {
    const queue = await filledQueue("failing", 2, { max_deliveries: 2 });
    const [rejected, released] = await queue.take(2);
    await queue.settle(rejected!, "reject", { reason: 'no "such" user: Zoë 💥\n' });
    await queue.expectState({ dead: 1 });
    await queue.settle(released!, "release");
    await queue.settle((await queue.take(1))[0]!, "release?reason=timeout");
    await queue.expectState({ dead: 2, failed: counted(2), lag: 0 });
    expect((await queue.call("GET", "/dead")).body).toMatchObject({
      jobs: [
        { value: "v0", source: { topic: "failing", partition: 0, offset: 0 }, reason: 'no "such" user: Zoë 💥\n' },
        { value: "v1", delivery_count: 2, reason: expect.stringContaining("timeout") },
      ],
    });
    const redrive = brokers === "vitrine" ? "/redrive" : "/redrive?mode=copy";
    expect((await queue.call("POST", redrive)).body).toMatchObject({ redriven: 2, remaining: 0 });
    expect(values(await queue.take(2))).toEqual(["v0", "v1"]);
    await queue.expectState({ dead: 0 });
    if (brokers === "vitrine") await expectAudited("redrive-queue", "failing");
  });

  test("the records of aborted transactions are not jobs", async () => {
    const queue = await queueOf("committed").create();
    await createTopic(served(), "rejecting");
    const run = (...records: object[]) => callJson(served(), "POST", "/transactions:run", { records });
    const invalid = { topic: "rejecting", value: 1, timestamp: Date.now() + 7_200_000 };
    expect((await run({ topic: "committed", value: "aborted" }, invalid)).status).toBe(422);
    expect((await run({ topic: "committed", value: "kept" })).status).toBe(200);
    const jobs = await queue.take(1);
    expect(values(jobs)).toEqual(["kept"]);
    expect(jobs[0]!.offset).toBeGreaterThan(0);
    await queue.acceptAll(jobs);
    await eventuallyMatches(
      async () => [await queue.receive(), (await queue.call("GET")).body],
      [[], { accepted: counted(1), lag: 0 }],
    );
  });

  test("QU11 offsets that compaction removed are skipped, and are not lost jobs", async () => {
    const config = { "cleanup.policy": "compact", "segment.ms": "100", "min.cleanable.dirty.ratio": "0.001" };
    await createTopic(served(), "compacted", { config });
    const write = (records: object[]) => callJson(served(), "POST", "/topics/compacted/records", records);
    const repeated = Array.from({ length: 300 }, (_, index) => ({ key: "same", value: `old ${index}` }));
    await write([{ key: "first", value: "first" }, ...repeated, { key: "same", value: "last" }]);
    let rolls = 0;
    const isCompacted = async () => {
      await write([{ key: `roll ${rolls++}`, value: "roll" }]);
      return (await valuesOf(served(), "compacted"))[1] === "last";
    };
    await waitFor(isCompacted, { what: "compaction", everyMs: 200 });
    // Apache Kafka has no queues on compacted topics (QK13).
    await callJson(served(), "PATCH", "/topics/compacted/config", { "cleanup.policy": "delete" });
    const queue = await queueOf("compacted").create({ max_in_flight: 100 });
    const jobs = [...(await queue.take(1)), ...(await queue.take(1))];
    expect(values(jobs)).toEqual(["first", "last"]);
    await queue.acceptAll(jobs);
    await queue.expectState({ accepted: counted(2), in_flight: counted(0), failed: counted(0), lost: counted(0) });
  });

  test("KAFKA-20183 any name is a queue name, and records arrive as the read routes show them", async () => {
    const names = ["a:b/c ë?#%💥", "__proto__", "constructor"];
    await createTopic(served(), "messy");
    const records =
      '[{"key":"k","value":{"id":9007199254740993,"x":1.10},"headers":[["h","1"],["h",null]]},' +
      '{"key_b64":"/w==","value_b64":"AP8="},{"value_text":"line\\n\\u2028\\"quoted\\""},' +
      '{"key":"gone","tombstone":true},{"value_text":""}]';
    await served().fetch("/topics/messy/records", json("POST", records));
    const read = await served().json<{ records: object[] }>("/topics/messy/records");
    expect(read.records).toHaveLength(5);
    const checks = names.map(async (name) => {
      const queue = await queueOf(name).create({ topic: "messy", dead_letter_topic: null });
      const path = `/queues/${encodeURIComponent(name)}/receive?wait=60s&lock_ms=3600000`;
      const text = await (await served().fetch(path, { method: "POST" })).text();
      expect(text).toContain('"value":{"id":9007199254740993,"x":1.10}');
      const jobs = [...(JSON.parse(text) as { jobs: Job[] }).jobs, ...(await queue.take(4))];
      expect(jobs).toMatchObject(read.records);
      await queue.acceptAll(jobs);
      await queue.expectState({ queue: name, accepted: counted(5) });
    });
    await Promise.all(checks);
  });

  test("bad input is rejected with the reason, and changes nothing", async () => {
    const queue = await filledQueue("strict", 1);
    const { receipt } = (await queue.take(1))[0]!;
    const cases: [method: string, path: string, body: unknown, status: number, detail: string][] = [
      ["POST", "strict/receive?max=0", undefined, 422, "at least 1"],
      ["POST", "strict/receive?max=1001", undefined, 422, "at most 1000"],
      ["POST", "strict/receive?wait=soon", undefined, 422, "duration"],
      ["POST", "strict/receive?lock_ms=5", undefined, 422, "at least 1000"],
      ["POST", "strict/receive", { max: 5 }, 422, "takes no body"],
      ["GET", "strict/receive", undefined, 405, "GET"],
      ["POST", "no-topic/receive", undefined, 404, "no topic of that name"],
      ["POST", "not%20a%20topic/receive", undefined, 404, "no topic of that name"],
      ["POST", "__consumer_offsets/receive", undefined, 422, "internal topic"],
      ["PUT", "not%20a%20topic", undefined, 422, "Topic name is invalid"],
      ["PUT", "%20", undefined, 422, "blank"],
      ["PUT", "strict", { lock: 1 }, 422, "not a known field"],
      ["PATCH", "strict", { backoff_ms: 2 ** 53 - 1 }, brokers === "vitrine" ? 422 : 501, "backoff"],
      ["PATCH", "missing", { paused: true }, 404, "does not exist"],
      ["POST", "missing/purge", undefined, 404, "does not exist"],
      ["GET", "strict/jobs?state=dead", undefined, 422, "must be one of"],
      ["POST", "strict/jobs/null/accept", undefined, 422, "receipt"],
      ["POST", `strict/jobs/${receipt.slice(1)}/accept`, undefined, 422, "receipt"],
      ["POST", `other/jobs/${receipt}/accept`, undefined, 422, "not issued by queue other"],
      ["POST", `strict/jobs/${receipt}/reject?delay_ms=5`, undefined, 422, "not a known parameter"],
      ["POST", `strict/jobs/${receipt}/release?delay_ms=5`, { delay_ms: 6 }, 422, "also specified"],
      ["POST", `strict/jobs/${receipt}/release`, { delay_ms: -1 }, 422, "delay_ms"],
      ["POST", "strict/acknowledge", { acknowledgements: [] }, 422, "acknowledgements"],
      [
        "POST",
        "strict/acknowledge",
        { acknowledgements: [{ receipt, action: "accept", lock_ms: 2_000 }] },
        422,
        "apply",
      ],
    ];
    for (const [method, path, body, status, detail] of cases) {
      const expected = { status, body: { detail: expect.stringContaining(detail), side_effects: "none" } };
      expect(await callJson(served(), method, `/queues/${path}`, body), `${method} ${path}`).toMatchObject(expected);
    }
    await queue.expectState({ in_flight: counted(1) });
    const acknowledgements = ["mistyped", receipt].map((text) => ({ receipt: text, action: "accept" }));
    expect((await queue.call("POST", "/acknowledge", { acknowledgements })).body).toMatchObject({
      type: "/problems/invalid-receipt",
      side_effects: "possible",
      results: [{ ok: false, problem: { type: "/problems/invalid-receipt" } }, { ok: true }],
    });
  });
}

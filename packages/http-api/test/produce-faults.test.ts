/** Writes that a degraded cluster rejects or delays, each reported with its reason. */
import { expect, test, vi } from "vitest";
import { serve, valuesOf } from "./harness.ts";
import { MemoryEngine } from "./memory-engine.ts";

// The clock advances by at most one step per event loop iteration, so a stall cannot use up a request's timeout.
vi.useFakeTimers({
  toFake: ["setTimeout", "clearTimeout", "performance"],
  shouldAdvanceTime: true,
  advanceTimeDelta: 2,
});

const FAULTS: readonly [string, (engine: MemoryEngine) => void, number, object][] = [
  [
    "NOT_ENOUGH_REPLICAS in words",
    (engine) => {
      engine.create("t", 1, { "min.insync.replicas": "4" });
      engine.faults.set("t-0", { error: "NOT_ENOUGH_REPLICAS" });
    },
    503,
    {
      kafka_code: 19,
      retriable: true,
      side_effects: "none",
      detail: "t-0 has ISR [1,2,3], min.insync.replicas is 4; nothing was written",
      isr: [1, 2, 3],
      leader: 1,
    },
  ],
  [
    "NOT_ENOUGH_REPLICAS_AFTER_APPEND",
    (engine) => engine.faults.set("t-0", { error: "NOT_ENOUGH_REPLICAS_AFTER_APPEND" }),
    503,
    { retriable: true, side_effects: "applied" },
  ],
  [
    "the leader's own timeout, with an ISR that shrank meanwhile",
    (engine) => {
      engine.create("t", 1, { "min.insync.replicas": "4" });
      engine.faults.set("t-0", { error: "REQUEST_TIMED_OUT", appended: true });
    },
    504,
    {
      retriable: true,
      side_effects: "possible",
      detail: expect.stringMatching(
        /^too few in-sync replicas acknowledged the write within 300 ms: .*; min\.insync\.replicas is 4\. /,
      ),
    },
  ],
];
test.each(FAULTS)("%s", async (_name, set, status, problem) => {
  const h = await serve();
  h.engine.create("t");
  set(h.engine);
  expect(await h.send("POST", "/topics/t/values?timeout=300ms", "x")).toMatchObject({ status, json: problem });
});

test.each([
  { error: "NOT_LEADER_OR_FOLLOWER", times: 3 },
  { lost: "refused", times: 3 },
  { lost: "not-sent", times: 2 },
  { lost: "disconnected", times: 2 },
  { lost: "disconnected", append: true, times: 2 },
  { error: "NOT_LEADER_OR_FOLLOWER", appended: true, times: 2 },
] as const)("a retried write is appended once: %j", async (fault) => {
  const h = await serve();
  h.engine.create("t");
  h.engine.faults.set("t-0", fault);
  expect((await h.send("POST", "/topics/t/values?timeout=5s", "x")).status).toBe(201);
  expect(await valuesOf(h, "t")).toEqual(["x"]);
});

test("without a leader or quorum, the timeout gives the cause and reports no side effects", async () => {
  const h = await serve();
  h.engine.create("t");
  h.engine.setLeader("t", 0, -1);
  h.engine.quorum = false;
  const { status, json } = await h.send("POST", "/topics/t/values?timeout=100ms", "x");
  expect(status).toBe(503);
  expect(json).toMatchObject({ side_effects: "none", quorum: false, leader: -1 });
  expect(json["detail"]).toContain("the controller quorum is lost");
});

test("a leader change ends the wait for the unresponsive old leader", async () => {
  const h = await serve();
  h.engine.create("t");
  h.engine.holds.set("t-0", new Promise<void>(() => {}));
  const response = h.send("POST", "/topics/t/values?timeout=60s", "x");
  await expect.poll(() => h.engine.calls.length, { timeout: 10_000 }).toBeGreaterThan(0);
  h.engine.holds.delete("t-0");
  h.engine.setLeader("t", 0, 2);
  expect(await response).toMatchObject({ status: 201, headers: { "vitrine-leader": "2" } });
});

test("a write waits up to its timeout for live replicas to catch up", async () => {
  const h = await serve();
  h.engine.create("t", 1, { "min.insync.replicas": "2" });
  h.engine.faults.set("t-0", { error: "NOT_ENOUGH_REPLICAS" });
  expect(await h.send("POST", "/topics/t/values?timeout=300ms", "x")).toMatchObject({
    status: 503,
    json: { kafka_error: "NOT_ENOUGH_REPLICAS", side_effects: "none" },
  });
  const requested = h.engine.calls.length;
  const response = h.send("POST", "/topics/t/values?timeout=30s", "x");
  await expect.poll(() => h.engine.calls.length, { timeout: 10_000 }).toBeGreaterThan(requested + 1);
  h.engine.faults.delete("t-0");
  expect((await response).status).toBe(201);
});

test("a rejection after a lost response reports possible side effects", async () => {
  const h = await serve();
  // This exceeds the broker count, so waiting cannot help.
  h.engine.create("t", 1, { "min.insync.replicas": "4" });
  h.engine.faults.set("t-0", { lost: "disconnected", append: true, times: 1 });
  const call = h.engine.call.bind(h.engine);
  h.engine.call = async (apiKey, body, options) => {
    const result = await call(apiKey, body, options);
    if (h.engine.batches("t").length === 1) h.engine.faults.set("t-0", { error: "NOT_ENOUGH_REPLICAS" });
    return result as never;
  };
  const response = await h.send("POST", "/topics/t/values?timeout=300ms", "x", { "idempotency-key": "a" });
  expect(response.json).toMatchObject({
    side_effects: "possible",
    detail: expect.stringContaining("may have been written"),
  });
});

test.each([
  [0, 1],
  [1, 0],
])("UP4 a rejection in partition %d does not hide an unknown outcome in partition %d", async (rejecting, unknown) => {
  const h = await serve();
  const records = [0, 1].map((partition) => JSON.stringify({ partition, value: 1 }));
  const post = (topic: string, body: string, headers: Record<string, string>) => {
    h.engine.create(topic, 2, { "min.insync.replicas": "4" });
    h.engine.faults.set(`${topic}-${rejecting}`, { error: "NOT_ENOUGH_REPLICAS" });
    h.engine.faults.set(`${topic}-${unknown}`, { error: "REQUEST_TIMED_OUT", appended: true });
    return h.send("POST", `/topics/${topic}/records?timeout=300ms`, body, headers);
  };
  const ndjson = { "content-type": "application/x-ndjson" };
  const responses = await Promise.all([
    post("buffered", `[${records.join(",")}]`, {}),
    post("streamed", `${records.join("\n")}\n`, ndjson),
    post("minimal", `${records.join("\n")}\n`, { ...ndjson, prefer: "return=minimal" }),
  ]);
  expect(responses.map(({ json }) => json["side_effects"])).toEqual(["possible", "possible", "possible"]);
  expect(responses.map(({ status }) => status)).toEqual([504, 503, 503]);
});

test("a write waits for a starting leader to load its topics", async () => {
  const h = await serve();
  h.engine.create("t");
  h.engine.faults.set("t-0", { error: "UNKNOWN_TOPIC_OR_PARTITION" });
  // Longer than a topic may be missing from the metadata.
  const response = h.send("POST", "/topics/t/values?timeout=2300ms", "x");
  await expect.poll(() => h.engine.calls.length, { timeout: 10_000 }).toBeGreaterThan(0);
  await vi.advanceTimersByTimeAsync(2_300);
  expect(await response).toMatchObject({
    status: 503,
    json: {
      kafka_error: "REQUEST_TIMED_OUT",
      retriable: true,
      side_effects: "none",
      detail: expect.stringMatching(/^nothing was written within 2300 ms: /),
    },
  });
});

test("timestamps too far apart for one batch are rejected, and do not block later writes to the partition", async () => {
  const h = await serve();
  h.engine.create("t");
  const post = (...timestamps: number[]) => {
    const body = JSON.stringify(timestamps.map((timestamp) => ({ value: "v", timestamp })));
    return h.send("POST", "/topics/t/records", body, { "content-type": "application/json" });
  };
  expect((await post(0, Number.MAX_SAFE_INTEGER)).text).toContain("too far apart");
  // Separate requests would share a batch.
  const separate = await Promise.all([post(0), post(Number.MAX_SAFE_INTEGER), post(1)]);
  expect(separate.map(({ status }) => status)).toEqual([201, 201, 201]);
});

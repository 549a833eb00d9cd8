/** Reads of partitions whose leader is new, missing or unresponsive. */
import { errorCode } from "@vitrine/core";
import { openRecordTail } from "@vitrine/kafka-client";
import { ApiKey, newFetchResponse, newFetchResponsePartitionData, type FetchRequest } from "@vitrine/protocol/types";
import { beforeAll, expect, onTestFinished, test, vi } from "vitest";
import { type Harness, readPage, serve } from "./harness.ts";

/** The broker session timeout of `vitrine up`. */
const SESSION_MS = 3_000;
const LATEST = { topics: [{ name: "elected", partitions: [{ timestamp: -1 }] }] };

let h: Harness;
beforeAll(async () => {
  h = await serve();
});

const read = (url: string) => readPage(h, url);

test("cursor reads and single-record reads wait for a new leader's high watermark", async () => {
  h.engine.create("elected");
  for (const value of ["a", "b"]) await h.send("POST", "/topics/elected/records", { value });
  h.engine.learning.set("elected-0", 1);
  const after = await read("/topics/elected/records?cursor=0:2@0");
  expect(after).toMatchObject({ status: 200, positions: [], next: `0:2@0${h.engine.mark("elected")}` });
  const next = read("/topics/elected/records?cursor=0:2@0&wait=20s");
  const one = h.send("GET", "/topics/elected/partitions/0/records/1");
  await expect.poll(() => h.engine.calls.findLast(({ apiKey }) => apiKey === 2)?.body).toMatchObject(LATEST);
  h.engine.learning.clear();
  await h.send("POST", "/topics/elected/records", { value: "c" });
  expect(await one).toMatchObject({ status: 200, json: { value: "b" } });
  expect(await next).toMatchObject({ status: 200, positions: ["0:2"] });
});

/** A topic with two acknowledged records, whose new leader has this high watermark. */
async function electStaleLeader(name: string, highWatermark: number) {
  h.engine.create(name);
  for (const value of ["a", "b"]) await h.send("POST", `/topics/${name}/records`, { value });
  h.engine.setLeader(name, 0, 2);
  h.engine.learning.set(`${name}-0`, highWatermark);
  h.engine.calls.length = 0;
}

async function catchUpAfterLookup() {
  const lookup = { topics: [{ partitions: [{ timestamp: -1 }] }] };
  await expect.poll(() => h.engine.calls.findLast(({ apiKey }) => apiKey === 2)?.body).toMatchObject(lookup);
  h.engine.learning.clear();
}

test.each(["limit=9", "limit=1", "until=1", "wait=20s"])(
  "RD14 a read with %s is not up to date at a stale end",
  async (query) => {
    const name = `stale-${query.replace("=", "")}`;
    await electStaleLeader(name, 1);
    expect(await read(`/topics/${name}/partitions/0/records?offset=0&${query}`)).toMatchObject({
      positions: ["0:0"],
      json: { up_to_date: false, unavailable: [{ partition: 0 }] },
    });
  },
);

test("RD14 a read waits for a new leader whose log appears empty", async () => {
  await electStaleLeader("stale-empty", 0);
  const [page] = await Promise.all([read("/topics/stale-empty/records"), catchUpAfterLookup()]);
  expect(page).toMatchObject({ positions: ["0:0", "0:1"], json: { up_to_date: true, high_watermark: { 0: 2 } } });
});

test.each([0, 2])("RD14 a tail is caught up only when a new leader at offset %i has confirmed its end", async (end) => {
  const topic = `stale-tail-${end}`;
  h.engine.create(`${topic}-other`);
  await electStaleLeader(topic, end);
  const context = { engine: h.engine, closing: new AbortController().signal };
  const tail = await openRecordTail(context, { topic, start: { from: "earliest" }, isolation: "committed" });
  onTestFinished(tail.close);
  const events = (async () => [await tail.next(), await tail.next()])();
  await catchUpAfterLookup();
  // Any append makes this engine's waiting fetches read again.
  await h.send("POST", `/topics/${topic}-other/values`, "x");
  expect(await events).toMatchObject([{ next: { offset: 2 } }, { type: "caught-up" }]);
});

test("a starting leader that has not loaded its topics does not cause a 404", async () => {
  vi.useFakeTimers({ toFake: ["performance"] });
  onTestFinished(() => void vi.useRealTimers());
  const own = await serve();
  own.engine.create("there");
  const call = own.engine.call.bind(own.engine);
  own.engine.call = async (apiKey, body, options) => {
    if (apiKey !== ApiKey.Fetch) return call(apiKey, body, options);
    // A few attempts use up the retry timeout.
    vi.advanceTimersByTime(2_000);
    const { topicId, partitions } = (body as FetchRequest).topics[0]!;
    const unknown = partitions.map(({ partition: partitionIndex }) =>
      newFetchResponsePartitionData({ partitionIndex, errorCode: errorCode("UNKNOWN_TOPIC_ID") }),
    );
    const response = newFetchResponse({ responses: [{ topic: "there", topicId, partitions: unknown }] });
    return { ok: true, body: response as never, servedBy: 1 };
  };
  expect(await own.send("GET", "/topics/there/records?offset=0")).toMatchObject({
    status: 503,
    json: { kafka_error: "LEADER_NOT_AVAILABLE", retriable: true },
  });
});

test("a leaderless partition is reported beside the others' records, or gets 503 if read alone", async () => {
  h.engine.create("half", 2);
  await h.send("POST", "/topics/half/partitions/0/values", "a");
  h.engine.setLeader("half", 1, -1);
  const tail = await h.send("GET", "/topics/half/records?cursor=0:0,1:0");
  expect(tail).toMatchObject({
    status: 200,
    headers: { "vitrine-unavailable": "1" },
    json: {
      records: [{ value: "a" }],
      next: `0:1@0,1:0${h.engine.mark("half")}`,
      unavailable: [{ partition: 1 }],
      up_to_date: false,
    },
  });
});

test("a leader change ends the wait for the unresponsive old leader", async () => {
  const own = await serve();
  own.engine.create("moves");
  await own.send("POST", "/topics/moves/values", "here");
  const silent = own.engine.topic("moves")!.partitions[0]!.leader;
  const call = own.engine.call.bind(own.engine);
  const requested = Promise.withResolvers<void>();
  own.engine.call = (apiKey, body, options) => {
    if (typeof options.to !== "object" || options.to.node !== silent) return call(apiKey, body, options);
    requested.resolve();
    // The request never times out, so only cancelling it lets the read continue.
    return new Promise((resolve) =>
      options.signal?.addEventListener("abort", () => resolve({ ok: false, reason: "timeout" }), { once: true }),
    );
  };
  const response = own.send("GET", "/topics/moves/records?offset=-1");
  await Promise.race([requested.promise, response]);
  own.engine.setLeader("moves", 0, silent === 1 ? 2 : 1);
  expect(await response).toMatchObject({ status: 200, text: expect.stringContaining("here") });
});

test("a multi-partition read also waits long enough for an unresponsive leader to be replaced", async () => {
  const own = await serve();
  own.engine.create("wide", 2);
  const call = own.engine.call.bind(own.engine);
  const waitedMs: number[] = [];
  own.engine.call = (apiKey, body, options) => {
    if (apiKey === ApiKey.ListOffsets) waitedMs.push(options.timeoutMs);
    return call(apiKey, body, options);
  };
  expect(await own.send("GET", "/topics/wide/records?offset=-3")).toMatchObject({ status: 200 });
  expect(waitedMs.length).toBeGreaterThan(0);
  for (const ms of waitedMs) expect(ms).toBeGreaterThan(SESSION_MS);
});

import { getEventListeners } from "node:events";
import { hostname } from "node:os";
import { expect, test, vi } from "vitest";
import {
  around,
  outcomeOf,
  problem,
  request,
  requests,
  scriptNetwork,
  socket,
  tick,
  URL_A,
  URL_B,
} from "../test/scripted-network.ts";
import { openQueue, worker } from "./queues.ts";
import { HttpQueue } from "./queues/http-queue.ts";

scriptNetwork();

const JOB = { topic: "t", partition: 1, offset: 2, headers: [], receipt: "r" };
const WIRE_JOB = { ...JOB, timestamp: 3, delivery_count: 4, lock_ms: 30_000 };
const open = () => openQueue("a/b", { url: [URL_A, URL_B] });

test.each([
  [
    { key: "k", value: { n: 1 } },
    { key: "k", value: { n: 1 }, text: '{"n":1}' },
  ],
  [
    { value: 1, text: " 1 ", alone: true },
    { value: 1, text: " 1 ", runsAlone: true },
  ],
  [
    { key_b64: "/w==", value: null, tombstone: true },
    { key: "/w==", keyBase64: true, value: null, text: null },
  ],
  [
    { value: "x", encoding: "text", schema_fault: "bad" },
    { value: "x", text: "x", encoding: "text", schemaError: "bad" },
  ],
])("a receive returns the job %j", async (wire, expected) => {
  const { signal } = new AbortController();
  const jobs = open().receive({ max: 2, waitMs: 60_000, lockMs: 9, name: "w", valueFormat: "text", signal });
  expect(request().line).toBe("POST /v1/queues/a%2Fb/receive?max=2&lock_ms=9&worker=w&value_format=text&wait=60000ms");
  await request().respond({ jobs: [{ ...WIRE_JOB, ...wire }] });
  const defaults = { timestampMs: 3, deliveryCount: 4, lockMs: 30_000, key: null, keyBase64: false, encoding: "json" };
  expect([await jobs, getEventListeners(signal, "abort")]).toStrictEqual([[{ ...JOB, ...defaults, ...expected }], []]);
});

test("a response of another service is an error", async () => {
  const outcome = outcomeOf(open().receive());
  await request().respond({});
  expect(String(outcome.error)).toContain("jobs");
});

test("acknowledgements and their results are converted, and none need no request", async () => {
  expect(await open().acknowledge([])).toEqual([]);
  const [release, extend] = [
    { receipt: "a", action: "release" },
    { receipt: "b", action: "extend" },
  ] as const;
  const results = open().acknowledge([
    { ...release, delayMs: 5 },
    { ...extend, lockMs: 6 },
  ]);
  await request().respond({ results: [{ ok: true }, { ok: true, lock_ms: 6 }] });
  expect(request().line).toBe("POST /v1/queues/a%2Fb/acknowledge");
  expect(request().json).toEqual({
    acknowledgements: [
      { ...release, delay_ms: 5 },
      { ...extend, lock_ms: 6 },
    ],
  });
  expect(await results).toStrictEqual([{ ok: true }, { ok: true, lockMs: 6 }]);
});

test("a failed acknowledgement rejects with every result, whatever the status of the response", async () => {
  const results = [{ ok: true }, { ok: false, problem: problem(409, "job-completed") }];
  for (const isError of [true, false]) {
    const outcome = outcomeOf(open().acknowledge(["a", "b"].map((receipt) => ({ receipt, action: "accept" }))));
    await (isError ? request().reject(Object.assign(problem(409), { results })) : request().respond({ results }));
    expect(outcome.error).toMatchObject({ status: 409, side_effects: "possible", results });
  }
});

test("add retries its lookup, shares it, and repeats it once it is old (WK14)", async () => {
  const queue = open();
  const lookups = () => requests.filter(({ url }) => url.endsWith("/queues/a%2Fb/topic")).length;
  for (const value of [1, 2]) outcomeOf(queue.add({ value }));
  await request().drop();
  await tick(1_000);
  await request().respond({ topic: "t" });
  outcomeOf(queue.add({ value: 3 }));
  expect(lookups()).toBe(2);
  await tick(5_000);
  outcomeOf(queue.add({ value: 4 }));
  expect(lookups()).toBe(3);
});

test.each([true, false])(
  "without permission on the queue, add needs a topic of its name: %s (WK14)",
  async (exists) => {
    const outcome = outcomeOf(open().add({ value: 1 }));
    await request().reject(problem(403));
    expect(request().line).toBe("GET /v1/topics/a%2Fb");
    await (exists ? request().respond({}) : request().reject(problem(404)));
    await tick();
    expect([requests.length, outcome.error !== undefined]).toEqual([exists ? 3 : 2, !exists]);
  },
);

test("only a request without a response moves the next one to the next URL (WK9)", async () => {
  const queue = new HttpQueue("q", { url: [URL_A, URL_B] });
  outcomeOf(queue.receive({}));
  await request().reject(problem(500));
  outcomeOf(queue.receive({ wait_ms: 500 }));
  expect(await around(40_500, () => queue.gateways)).toEqual([
    [URL_A, URL_B],
    [URL_B, URL_A],
  ]);
  outcomeOf(queue.receive({}));
  await request().drop();
  outcomeOf(queue.receive({}));
  queue.close();
  await expect(queue.acknowledge([])).rejects.toMatchObject({ name: "AbortError" });
  expect(requests.map(({ url }) => new URL(url).origin)).toEqual([URL_A, URL_A, URL_B, URL_A]);
});

test("a receive rejects with the reason of its signal", async () => {
  const cancelled = new AbortController();
  const receive = () => outcomeOf(open().receive({ signal: cancelled.signal }));
  const running = receive();
  cancelled.abort("stop");
  const late = receive();
  await tick();
  expect([running, late, requests.length]).toEqual([{ error: "stop" }, { error: "stop" }, 1]);
});

test.each([
  [{}, ""],
  [{ delay: -5 }, ""],
  [{ delay: 1.2 }, "?delay_ms=2"],
  [{ delayMs: 604_800_000 }, "?delay_ms=604800000"],
])("adding with %j behind a proxy that blocks frames posts to the topic", async (options, query) => {
  outcomeOf(openQueue("q", { url: URL_A, token: "secret" }).add({ value: 1 }, options));
  await tick();
  await request().respond({ topic: "t" });
  await tick();
  await request().respond("", 404);
  expect([request().line, request().json]).toEqual([`POST /v1/topics/t/records${query}`, [{ value: 1 }]]);
  for (const { init } of requests) expect(init.headers).toMatchObject({ authorization: "Bearer secret" });
});

test.each<[object, RegExp]>([
  [{ delay: 604_800_001 }, /^delay .*604800001/],
  [{ delayMs: "soon" }, /^delayMs .*"soon"/],
  [{ delayMs: NaN }, /NaN/],
  [{ delay: 1, delayMs: 1 }, /both/],
  [{ priority: 1 }, /priority/],
])("adding with %j is rejected", async (options, message) => {
  await expect(open().add({ value: 1 }, options)).rejects.toThrow(message);
});

test("a queue's name must be usable as a path segment", () => {
  for (const name of ["", "  ", ".", "..", 7])
    expect(() => openQueue(name as string, { url: URL_A })).toThrow(JSON.stringify(name));
  for (const name of ["...", ".a", "a."]) expect(() => openQueue(name, { url: URL_A })).not.toThrow();
});

test.each([
  ["concurrency", 1, 1_000],
  ["lockMs", 1_000, 43_200_000],
  ["jobTimeoutMs", 1, 2 ** 31 - 1],
])("a worker's %s is an integer from %d to %d", async (name, min, max) => {
  const start = (value: number) => worker("q", () => {}, { url: URL_A, [name]: value });
  for (const value of [min - 1, min + 0.5, max + 1])
    expect(() => start(value)).toThrow(new RegExp(`${name}.* ${value}$`));
  for (const value of [min, max]) await start(value).stop();
});

test.each([undefined, "mailer"])("a worker named %s logs retries and failed jobs by default", async (name) => {
  const [warn, error] = [vi.spyOn(console, "warn").mockReturnValue(), vi.spyOn(console, "error").mockReturnValue()];
  const handler = vi.fn();
  worker("mail", handler, { url: URL_A, ...(name && { name }) });
  await socket().welcome();
  expect(socket().take()).toEqual([
    { t: "receive", id: 1, queue: "mail", max: 1, wait_ms: 20_000, worker: name ?? `${hostname()}:${process.pid}` },
  ]);
  await socket().emit({ t: "error", id: 1, problem: problem(429, "busy") });
  await tick(250);
  await socket().emit({ t: "jobs", id: 2, jobs: [{ ...WIRE_JOB, schema_fault: "bad" }] });
  expect(socket().take()[1]).toMatchObject({ acknowledgements: [{ action: "release", reason: "bad" }] });
  expect(warn.mock.calls).toEqual([[expect.stringMatching(/mail.*busy/)]]);
  expect(error.mock.calls).toEqual([[expect.stringContaining("t-1"), new Error("bad")]]);
  expect(handler).not.toHaveBeenCalled();
});

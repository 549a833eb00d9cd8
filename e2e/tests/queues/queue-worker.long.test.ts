/** The clients of queues on one broker: WebSocket frames, `vitrine/queues`, and common mistakes with curl. */
import { once } from "node:events";
import { request } from "node:http";
import { join } from "node:path";
import { type QueueDetail, WS_LIMITS } from "@vitrine/api";
import { openQueue, RejectError, RetryError } from "@vitrine/live-client/queues";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { type RunningCluster, startCluster } from "../../fixtures/cluster/cluster.ts";
import { callJson } from "../../fixtures/http/json-call.ts";
import { LiveClient } from "../../fixtures/http/live-client.ts";
import { codeBlocks } from "../../fixtures/manual/manual-blocks.ts";
import { eventuallyMatches, QueueClient } from "../../fixtures/http/queue-client.ts";
import { testWorker } from "../../fixtures/connect/test-worker.ts";
import { ROOT, runCommand } from "../../tools/run-command.ts";

const HOUR_MS = 3_600_000;

let cluster: RunningCluster;
let url: string;
beforeAll(async () => {
  cluster = await startCluster({ args: ["--brokers", "1"] });
  url = cluster.url;
});
afterAll(() => cluster?.stop());

async function createQueue(queue: string, values: readonly unknown[] = []) {
  const http = await new QueueClient(cluster, queue).create({ max_deliveries: 2, backoff_ms: 0 });
  const calls = openQueue(queue, { url });
  for (const value of values) await calls.add({ value });
  const receive = { t: "receive", queue, wait_ms: 60_000, lock_ms: HOUR_MS };
  return { queue, http, calls, receive };
}

describe.concurrent("frames", () => {
  test("receipts outlast the connection and are interchangeable with HTTP's", async () => {
    const { queue, http, receive } = await createQueue("frames", [0, 1, 2, 3, 4]);
    const [first, second] = [await LiveClient.open(url), await LiveClient.open(url)];
    first.send({ ...receive, id: 1, max: 3, worker: "first" });
    const { jobs } = await first.next("jobs", 1);
    expect(jobs.map(({ value }) => value)).toEqual([0, 1, 2]);
    first.terminate();
    await http.acceptAll([jobs[0]!]);
    const acknowledgements = [
      { receipt: jobs[1]!.receipt, action: "extend", lock_ms: 2 * HOUR_MS },
      { receipt: jobs[2]!.receipt, action: "release", delay_ms: HOUR_MS },
      { receipt: (await http.take(1))[0]!.receipt, action: "reject", reason: "invalid" },
      { receipt: "null", action: "accept" },
    ];
    second.send({ t: "acknowledge", id: 1, queue, acknowledgements });
    const { results } = await second.next("acknowledged", 1);
    expect(results).toMatchObject([{ lock_ms: 2 * HOUR_MS }, { ok: true }, { ok: true }, { problem: { status: 422 } }]);
    await http.expectState({ accepted: 1, in_flight: 1, delayed: 1, dead: 1, waiting: 1 });
    await eventuallyMatches(() => http.call("GET", "/jobs"), { body: { jobs: [{ holder: "first" }] } });
  });

  test("QU10 cancelled receives and those of a closed connection take no job", async () => {
    const { http, calls, receive } = await createQueue("cancelled");
    const client = await LiveClient.open(url);
    const ids = Array.from({ length: WS_LIMITS.receives }, (_, id) => id);
    client.send([...ids, "excess"].map((id) => ({ ...receive, id })));
    expect((await client.next("error", "excess")).problem).toMatchObject({ status: 429, retriable: true });
    client.send([...ids.slice(1), "unknown"].map((id) => ({ t: "cancel", id })));
    await client.each("jobs", ids.slice(1));
    client.send({ t: "sub", id: 0, view: "cluster" });
    expect(await client.closed()).toBe(4409);
    await calls.add({ value: "late" });
    expect(await http.take(1)).toMatchObject([{ value: "late", delivery_count: 1 }]);
  });

  test("an invalid request gets an error, and the connection stays open", async () => {
    const client = await LiveClient.open(url);
    const accept = { receipt: "x", action: "accept" };
    for (const [frame, expected] of [
      [{}, "does not exist"],
      [{ t: "recieve" }, "did you mean receive?"],
      [{ max: 1_001 }, "/max"],
      [{ wait_ms: 60_001 }, "/wait_ms"],
      [{ queue: " " }, "/queue"],
      [{ t: "acknowledge", acknowledgements: [{ ...accept, delay_ms: 1 }] }, "does not apply to accept"],
    ] as const) {
      client.send({ t: "receive", id: 1, queue: "missing", ...frame });
      expect(JSON.stringify(await client.next("error", 1))).toContain(expected);
    }
    const acknowledgements = Array(WS_LIMITS.acknowledgements / 4).fill(accept);
    client.send([1, 2, 3, 4, 5].map((id) => ({ t: "acknowledge", id, queue: "missing", acknowledgements })));
    expect(await client.next("error")).toMatchObject({ id: 5, problem: { status: 429 } });
    await client.each("acknowledged", [1, 2, 3, 4]);
  });
});

describe.concurrent("vitrine/queues", () => {
  test("WK2 WK5 a worker waits for its topic, and then accepts, releases, delays and rejects", async () => {
    await using worker = testWorker(
      "outcomes",
      ({ value }) => {
        if (value === "throw") throw new RetryError("it broke", { delayMs: 0 });
        if (value === "reject") throw new RejectError("invalid");
        if (value === "delay") throw new RetryError("busy", { delayMs: HOUR_MS });
      },
      { url },
    );
    await worker.until(() => worker.errors.length > 0);
    await openQueue("outcomes", { url }).add(["reject", "delay", "accept", "throw"].map((value) => ({ value })));
    const http = new QueueClient(cluster, "outcomes");
    await http.expectState({ accepted: 1, delayed: 1, dead: 2 });
    const { settings } = (await http.call<QueueDetail>("GET")).body;
    const jobs = [
      { reason: "invalid", delivery_count: 1 },
      { reason: expect.stringContaining("it broke"), delivery_count: settings.max_deliveries },
    ];
    expect((await http.call("GET", "/dead")).body).toMatchObject({ jobs });
  });

  test("WK1 WK8 a worker holds as many jobs as it has slots, and returns them when its stop times out", async () => {
    const { queue, http } = await createQueue("slots", [1, 2, 3, 4, 5]);
    let started = 0;
    await using worker = testWorker(queue, () => new Promise(() => started++), {
      url,
      concurrency: 3,
      lockMs: HOUR_MS,
    });
    await worker.until(() => started === 3);
    await http.expectState({ in_flight: 3, waiting: 2 });
    await worker.stop({ timeoutMs: 0 });
    await http.expectState({ in_flight: 0, waiting: 5 });
    expect(await http.take(5)).toMatchObject(Array(5).fill({ delivery_count: 1 }));
  });

  test("QW5 a fast worker that meets an endless job leaves the later ones to others, with all their attempts", async () => {
    const { queue, http, calls } = await createQueue("reserved");
    await calls.add(Array.from({ length: 600 }, (_, value) => ({ value })));
    const handler = ({ value }: { value: number }) => (value === 400 ? new Promise(() => {}) : undefined);
    // The longest lock with which jobs are reserved.
    await using worker = testWorker<number>(queue, handler, { url, lockMs: 60_000 });
    await http.expectState({ accepted: 400, in_flight: 1, waiting: 199 });
    await worker.until(() => worker.accepted.length === 400);
    expect(worker.accepted.map(({ value }) => value).toSorted((a, b) => a - b)).toEqual([...Array(400).keys()]);
    expect(await http.take(199)).toMatchObject(Array(199).fill({ delivery_count: 1 }));
    expect(worker.errors).toEqual([]);
  });

  test("QW1 a job that was in a crashed worker is delivered alone, and only to an idle worker", async () => {
    const { http, calls } = await createQueue("isolated", ["suspect"]);
    await http.settle((await http.take(1))[0]!, "release");
    await http.take(1, { running: 1, lock_ms: 1_000 });
    await http.expectState({ waiting: 1 });
    await calls.add({ value: "other" });
    const busy = await http.call("POST", "/receive?running=1&max=5&wait=60s");
    expect(busy).toMatchObject({ status: 409, body: { type: "/problems/worker-busy" } });
    await http.expectState({ waiting: 2 });
    const jobs = await http.receive({ running: 0, max: 5, wait: "60s" });
    expect(jobs).toMatchObject([{ value: "suspect", delivery_count: 3, alone: true }]);
  });

  test.for(["queues", "groups"])("QW2 a worker reruns nothing after DELETE /%s/NAME", async (route) => {
    const { queue, http, calls } = await createQueue(`deleted-${route}`, ["old"]);
    await using worker = testWorker(queue, () => {}, { url });
    await worker.until(() => worker.accepted.length > 0);
    expect((await callJson(cluster, "DELETE", `/${route}/${queue}`)).status).toBe(204);
    await worker.until(() => worker.errors.length > 0);
    await expect(calls.receive()).rejects.toMatchObject({ problem: { status: 404 } });
    await http.create({ from: "latest" });
    await calls.add({ value: "new" });
    await eventuallyMatches(async () => worker.accepted, [{ value: "old" }, { value: "new" }]);
  });

  test("QW3 busy and idle workers are listed", async () => {
    const { queue, http } = await createQueue("listed", [1, 2]);
    await http.take(2, { worker: "busy" });
    await using _first = testWorker(queue, () => {}, { url, name: "idle-1" });
    await using _second = testWorker(queue, () => {}, { url, name: "idle-2" });
    const workers = [{ worker: "busy", in_flight: 2 }, { worker: "idle-1", in_flight: 0 }, { worker: "idle-2" }];
    await eventuallyMatches(() => http.call("GET", "/workers"), { body: { workers } });
  });

  test("WK3 WK4 a lock is extended until a purge removes the job", async () => {
    const { queue, http } = await createQueue("renewed", [1]);
    await using worker = testWorker(queue, ({ signal }) => once(signal, "abort"), { url, lockMs: 15_000 });
    const untilMs = async () =>
      (await http.call<{ jobs: { until_ms: number }[] }>("GET", "/jobs")).body.jobs[0]!.until_ms;
    const firstMs = Number(await worker.until(untilMs));
    await worker.until(async () => (await untilMs()) > firstMs + 2_000);
    await http.call("POST", "/purge");
    await eventuallyMatches(async () => worker.errors, [{ problem: { type: "/problems/stale-receipt" } }]);
    expect(worker.accepted).toEqual([]);
  });

  test("WK2 values arrive exactly, and one that its schema cannot decode is not handled", async () => {
    const queue = "a/b: 😀?";
    const http = await new QueueClient(cluster, queue).create({
      topic: "values",
      dead_letter_topic: null,
      backoff_ms: 0,
    });
    await callJson(cluster, "POST", `${cluster.ready.schema_registry}/subjects/values-value/versions`, {
      schema: '"long"',
    });
    const [avro, unknownSchema] = [1, 99].map((id) => Uint8Array.of(0, 0, 0, 0, id, 14));
    const values = [
      null,
      Uint8Array.of(255),
      Buffer.from("12345678901234567891"),
      Buffer.from("a b"),
      avro,
      unknownSchema,
    ];
    await openQueue(queue, { url }).add(values.map((value) => ({ key: "k", value, headers: { h: "1" } })));
    await using worker = testWorker(queue, () => {}, { url, lockMs: HOUR_MS });
    await http.expectState({ accepted: 5, failed: 1 });
    await worker.until(() => worker.accepted.length >= 5);
    expect(worker.accepted).toMatchObject([
      { key: "k", headers: [["h", "1"]], value: null, text: null, deliveryCount: 1 },
      { value: "/w==", encoding: "base64" },
      { text: "12345678901234567891", encoding: "json" },
      { value: "a b", encoding: "text" },
      { value: 7 },
    ]);
    const client = await LiveClient.open(url);
    const writes = ['{"value":"no long"}', '{"value":8}'].map((body) => ({ body }));
    client.send({ t: "produce", id: 1, topic: "values", schema: "latest", writes });
    expect((await client.next("produced", 1)).results).toMatchObject([{ problem: { status: 422 } }, { offsets: [{}] }]);
    await eventuallyMatches(async () => worker.accepted[5], { value: 8 });
  });

  test("add delays its jobs", async () => {
    const { http, calls } = await createQueue("later");
    await calls.add({ value: "later" }, { delay: HOUR_MS });
    await Promise.all([
      calls.add({ value: "batched" }, { delay: HOUR_MS }),
      calls.add({ value: "now" }, { delayMs: 0 }),
    ]);
    expect(await http.take(1)).toMatchObject([{ value: "now" }]);
    await http.expectState({ delayed: 2, waiting: 0 });
  });

  test("single calls report each result, and a receive can be aborted", async () => {
    const { calls } = await createQueue("calls", ["a"]);
    const { receipt } = (await calls.receive({ waitMs: 60_000 }))[0]!;
    await expect(
      calls.acknowledge([
        { receipt, action: "extend", lockMs: HOUR_MS },
        { receipt: "x", action: "accept" },
      ]),
    ).rejects.toMatchObject({ problem: { results: [{ ok: true, lockMs: HOUR_MS }, { ok: false }] } });
    await expect(calls.receive({ max: 0 })).rejects.toMatchObject({ problem: { status: 422 } });
    const aborted = new AbortController();
    const waiting = calls.receive({ waitMs: 60_000, signal: aborted.signal });
    aborted.abort("enough");
    await expect(waiting).rejects.toBe("enough");
  });

  const BLOCK_WEBSOCKETS = `globalThis.WebSocket = class extends EventTarget {
    failure = setImmediate(() => this.dispatchEvent(new Event("error")));
    close() {}
  };`;

  test.for([
    ["emails", []],
    ["emails-http", ["--import", `data:text/javascript,${BLOCK_WEBSOCKETS}`]],
  ] as const)("WK7 WK9 the manual's examples run, and the process exits after SIGTERM: %s", async ([queue, flags]) => {
    const [example, singleCalls] = codeBlocks("queues.md").filter(({ code }) =>
      /vitrine\/queues|emails\.receive/.test(code),
    );
    const program = `
      const { log } = console;
      console.log = (text) => (log(text), text.includes("ada@") && process.kill(process.pid, "SIGTERM"));
      ${example!.code}
      const batched = openQueue("batched", { url });
      await Promise.all([1, 2].map((value) => batched.add({ value })));
      await emails.add({ value: { to: "grace@example.com" } });
      ${singleCalls!.code}`
      .replace("vitrine/queues", "@vitrine/live-client/queues")
      .replace("http://127.0.0.1:8080", url)
      .replaceAll('"emails"', `"${queue}"`);
    const options = { cwd: join(ROOT, "e2e"), timeoutMs: 100_000 };
    const run = await runCommand("node", [...flags, "--input-type=module", "--eval", program], options);
    expect(run).toMatchObject({ exitCode: 0, output: expect.stringMatching(/ada@example.com[^]*grace@example.com/) });
    await new QueueClient(cluster, queue).expectState({ accepted: 2, lag: 0 });
  });
});

describe.concurrent("routes", () => {
  test("common mistakes with curl get a hint and change nothing", async () => {
    const { http } = await createQueue("curl", [1]);
    const headers = { "content-type": "application/x-www-form-urlencoded" };
    for (const [method, path, body, status, hint] of [
      ["POST", "/purge", '{"dry_run":true}', 422, "without a body"],
      ["DELETE", "", '{"dry_run":true}', 422, "without a body"],
      ["POST", "/redrive", '{"max":1}', 422, "?max="],
      ["POST", "/receive", "max=3", 422, "?max="],
      ["POST", "/jobs/x/release", "delay_ms=5", 400, "not form fields"],
      ["PATCH", "", "paused=true", 400, "not form fields"],
      ["POST", "", "job", 405, "/topics/"],
      ["POST", "/jobs", "job", 405, "/topics/"],
    ] as const) {
      const problem = await cluster.json(`/queues/curl${path}`, { method, headers, body });
      expect(problem, `${method} ${path}`).toMatchObject({ status, hint: expect.stringContaining(hint) });
    }
    expect((await http.call("POST", "/redrive", {})).status).toBe(200);
    await http.expectState({ waiting: 1, paused: false });
  });

  test("a queue cannot have a name that clients remove from URLs", async () => {
    const sent = request(url, { method: "PUT", path: "/queues/%2E%2E", agent: false }).end('{"topic":"dots"}');
    const status = await new Promise((resolve) =>
      sent.once("response", (response) => resolve(response.resume().statusCode)),
    );
    expect(status).toBe(422);
  });
});

// It runs alone, because encoding its large frame blocks the only process.
test("QU10 jobs are returned if the connection ends before their frame is written", async () => {
  // JSON escapes each of these bytes as six, which exceeds the operating system's socket buffers.
  const { http, receive } = await createQueue("unread", Array(3).fill(new Uint8Array(1_000_000).fill(1)));
  const client = await LiveClient.open(url);
  client.socket.pause();
  client.send({ ...receive, id: 1, max: 3, value_format: "text" });
  await http.expectState({ in_flight: 3 });
  client.terminate();
  await http.expectState({ in_flight: 0, waiting: 3 });
  expect(await http.take(1, { value_format: "base64" })).toMatchObject([{ delivery_count: 1 }]);
});

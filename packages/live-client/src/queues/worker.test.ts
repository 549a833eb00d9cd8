/** The worker on a virtual clock. The test responds to each request; `e2e/tests/queues` uses real clusters. */
import { type Acknowledgement, type AcknowledgementResult, httpProblem } from "@vitrine/api";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { skippableClock } from "../../test/scripted-network.ts";
import { noResponse, ProblemError } from "../problem-error.ts";
import { RejectError, RetryError, type RunningJob, worker, type WorkerOptions } from "../queues.ts";
import type { QueueCalls, ReceiveRequest } from "./queue-calls.ts";
import { startWorker } from "./worker.ts";

beforeEach(() => {
  vi.useFakeTimers();
  vi.spyOn(Math, "random").mockReturnValue(1);
});
afterEach(() => {
  vi.useRealTimers();
  vi.restoreAllMocks();
});

const tick = (ms = 0) => vi.advanceTimersByTimeAsync(ms);
const failure = (status: number, slug: string) =>
  new ProblemError({ ...httpProblem("bad-request", slug, { status, title: slug }), type: `/problems/${slug}` });
const DISCONNECTED = new ProblemError(noResponse("POST", "/"));

class Scenario implements QueueCalls {
  readonly queue = "mail";
  readonly receives: ({ request: ReceiveRequest; signal: AbortSignal } & PromiseWithResolvers<string>)[] = [];
  readonly handlers: ({ job: RunningJob } & PromiseWithResolvers<void>)[] = [];
  readonly sent: Acknowledgement[] = [];
  readonly accepted: string[] = [];
  readonly errors: Error[] = [];
  readonly worker;
  readonly #closed = Promise.withResolvers<never>();
  isClosed = false;
  isOrdered = false;
  respond = (): Promise<Partial<AcknowledgementResult>> => Promise.resolve({});

  constructor(options: Partial<WorkerOptions> = {}) {
    const handler = (job: RunningJob) => {
      this.handlers.push({ job, ...Promise.withResolvers<void>() });
      return this.handlers.at(-1)!.promise;
    };
    this.worker = startWorker(this, handler, {
      ...options,
      onAccepted: (job) => this.accepted.push(job.receipt),
      onError: (error) => this.errors.push(error),
    });
  }

  receive(request: ReceiveRequest, signal: AbortSignal) {
    this.receives.push({ request, signal, ...Promise.withResolvers<string>() });
    return Promise.race([this.#closed.promise, this.receives.at(-1)!.promise]);
  }

  async acknowledge([acknowledgement]: Acknowledgement[]) {
    this.sent.push(acknowledgement!);
    const response = await Promise.race([this.#closed.promise, this.respond()]);
    return [{ receipt: acknowledgement!.receipt, ok: true, ...response }];
  }

  close() {
    this.isClosed = true;
    this.#closed.reject(DISCONNECTED);
  }

  /** Receipts with the same first character are deliveries of one job. One that ends with "!" must run alone. */
  async deliver(...receipts: string[]) {
    const jobs = receipts.map((receipt) => ({
      receipt,
      offset: receipt.codePointAt(0),
      lock_ms: 30_000,
      alone: receipt.endsWith("!"),
    }));
    this.receives.at(-1)!.resolve(JSON.stringify({ jobs }));
    await tick();
    return this;
  }

  async finish(index: number) {
    this.handlers[index]!.resolve();
    await tick();
  }
}

test("WK1 a receive requests the free slots, and a slot is free only after the acknowledgement", async () => {
  const s = await new Scenario({ concurrency: 3 }).deliver("a");
  await s.deliver("b", "c");
  const confirmation = Promise.withResolvers<object>();
  s.respond = () => confirmation.promise;
  await s.finish(1);
  expect([s.receives.length, s.accepted]).toEqual([2, []]);
  confirmation.resolve({});
  await tick();
  await s.finish(0);
  await s.deliver();
  expect(s.receives.map(({ request }) => request)).toEqual(
    [3, 2, 1, 2].map((max) => ({ max, wait_ms: 20_000, running: 3 - max })),
  );
  expect(s.accepted).toEqual(["b", "a"]);
});

test("WK13 a receive accompanies the accepts, and its jobs start once those are confirmed", async () => {
  const s = await new Scenario({ concurrency: 2 }).deliver("a", "b");
  const confirmation = Promise.withResolvers<object>();
  s.isOrdered = true;
  s.respond = () => confirmation.promise;
  await Promise.all([s.finish(0), s.finish(1)]);
  expect(s.receives[1]!.request).toMatchObject({ max: 2, running: 0 });
  await s.deliver("c", "d");
  expect([s.receives.length, s.handlers.length, s.accepted]).toEqual([2, 2, []]);
  confirmation.resolve({});
  await tick();
  expect([s.receives.length, s.handlers.length, s.accepted]).toEqual([2, 4, ["a", "b"]]);
});

test("WK15 reserved jobs start before a bounded number of accepts is confirmed, and a stop awaits those", async () => {
  const s = new Scenario();
  const confirmation = Promise.withResolvers<object>();
  s.isOrdered = true;
  s.respond = () => confirmation.promise;
  for (let offset = 0; offset <= 201; offset++) {
    const jobs = [{ receipt: `r${offset}`, offset, lock_ms: 30_000 }];
    s.receives.at(-1)!.resolve(JSON.stringify({ reserved: true, jobs }));
    await tick();
    expect(s.handlers).toHaveLength(Math.min(offset + 1, 201));
    if (offset < 201) await s.finish(offset);
  }
  void s.worker.stop();
  await tick();
  expect([s.accepted.length, s.isClosed]).toEqual([0, false]);
  confirmation.resolve({});
  await tick();
  await s.finish(201);
  expect([s.accepted.length, s.isClosed]).toEqual([202, true]);
});

test.each<[unknown, object]>([
  [new Error("down"), { reason: "down" }],
  [new TypeError(), { reason: "TypeError" }],
  ["text", { reason: "text" }],
  [undefined, { reason: "undefined" }],
  [{ message: "plain" }, { reason: "plain" }],
  [Object.create(null), { reason: "the handler threw an object without a message" }],
  [new Error(`x${"😀".repeat(600)}`), { reason: `x${"😀".repeat(499)}` }],
  [new RejectError("invalid"), { action: "reject", reason: "invalid" }],
  [new RetryError("busy", { delayMs: 1.5 }), { reason: "busy", delay_ms: 2 }],
])("WK2 thrown value %# decides the acknowledgement", async (thrown, expected) => {
  const s = await new Scenario().deliver("a");
  s.handlers[0]!.reject(thrown);
  await tick();
  expect(s.sent).toEqual([{ receipt: "a", action: "release", ...expected }]);
  expect([s.accepted, s.errors]).toEqual([[], [expect.any(Error)]]);
});

test.each([{}, { lockMs: 30_000 }])("WK3 extensions follow the reported lock, with options %j", async (options) => {
  const s = await new Scenario(options).deliver("a");
  s.respond = async () => ({ lock_ms: 3_000 });
  await tick(9_999);
  expect(s.sent).toEqual([]);
  await tick(1 + 99_000);
  expect(s.sent).toEqual(Array(100).fill({ receipt: "a", action: "extend", lock_ms: options.lockMs }));
  await s.finish(0);
  expect([s.accepted, s.errors, vi.getTimerCount()]).toEqual([["a"], [], 0]);
});

test("WK3 a job that exceeds jobTimeoutMs is aborted and released", async () => {
  const s = await new Scenario({ jobTimeoutMs: 15_000 }).deliver("a");
  await tick(100_000);
  expect(s.handlers[0]!.job.signal.reason).toMatchObject({ name: "TimeoutError" });
  await s.finish(0);
  expect(s.sent).toMatchObject([{ action: "extend" }, { action: "release", reason: expect.stringContaining("15000") }]);
});

test("WK3 a pause of the process uses up neither jobTimeoutMs nor the retries of an accept", async () => {
  const skip = skippableClock();
  const s = await new Scenario({ jobTimeoutMs: 15_000 }).deliver("a");
  skip(3_600_000);
  await tick(5_000);
  const { respond } = s;
  s.respond = () => Promise.reject(DISCONNECTED);
  await s.finish(0);
  skip(3_600_000);
  await tick(5_000);
  s.respond = respond;
  await tick(30_000);
  expect([s.accepted, s.errors]).toEqual([["a"], []]);
});

test.each([
  ["job-redelivered", 10_000, () => Promise.reject(failure(409, "job-redelivered"))],
  ["stale-receipt", 10_000, () => Promise.reject(failure(410, "stale-receipt"))],
  ["lock-expired", 30_000, () => Promise.reject(failure(409, "renewal-disabled"))],
  ["lock-expired", 30_000, () => Promise.reject(DISCONNECTED)],
  ["lock-expired", 30_000, () => new Promise<never>(() => {})],
])("WK4 case %#: the signal reports %s, and the job is not accepted", async (slug, afterMs, respond) => {
  const s = await new Scenario().deliver("a");
  const { signal } = s.handlers[0]!.job;
  s.respond = respond;
  await tick(afterMs - 1);
  expect(signal.aborted).toBe(false);
  await tick(1);
  expect(signal.reason).toMatchObject({ problem: { type: `/problems/${slug}` } });
  expect(s.receives).toHaveLength(1);
  await s.finish(0);
  expect(s.sent.filter(({ action }) => action !== "extend")).toEqual([]);
  expect([s.receives.length, s.errors.at(-1), vi.getTimerCount()]).toEqual([2, signal.reason, 0]);
});

test("WK4 an extension that loses the race with the accept is not a lost lock", async () => {
  const s = await new Scenario().deliver("a");
  const extension = Promise.withResolvers<object>();
  s.respond = () => extension.promise;
  await tick(10_000);
  s.respond = async () => ({});
  await s.finish(0);
  extension.reject(failure(409, "job-completed"));
  await tick();
  expect([s.accepted, s.errors, s.handlers[0]!.job.signal.aborted]).toEqual([["a"], [], false]);
});

test.each([DISCONNECTED, failure(404, "unknown-queue"), failure(500, "internal-error")])(
  "WK5 a receive is retried with backoff, and its error is reported once: %s",
  async (error) => {
    const s = new Scenario();
    for (const [attempt, backoffMs] of [250, 500, 1_000, 2_000, 4_000, 5_000, 5_000].entries()) {
      s.receives[attempt]!.reject(error);
      await tick(backoffMs - 1);
      expect(s.receives).toHaveLength(attempt + 1);
      await tick(1);
    }
    s.receives.at(-1)!.reject(error);
    await tick();
    await s.worker.stop();
    expect([s.errors, vi.getTimerCount()]).toEqual([[error], 0]);
  },
);

test.each([
  [50_000, ["a"], []],
  [70_000, [], [DISCONNECTED]],
])("WK5 an accept is retried for a minute: an outage of %d ms", async (outageMs, accepted, errors) => {
  const s = await new Scenario().deliver("a");
  s.respond = () => Promise.reject(DISCONNECTED);
  await s.finish(0);
  await tick(outageMs);
  s.respond = async () => ({});
  await tick(5_000);
  expect([s.accepted, s.errors, s.receives.length]).toEqual([accepted, errors, 2]);
});

test.each([401, 403, 409, 422, 501])("WK6 status %d rejects done after the running jobs", async (status) => {
  const s = await new Scenario({ concurrency: 2 }).deliver("a");
  const outcome = s.worker.done.catch((error: unknown) => error);
  s.receives[1]!.reject(failure(status, "fatal"));
  await tick();
  await s.finish(0);
  expect(await outcome).toMatchObject({ problem: { status } });
  expect([s.accepted, s.isClosed, await s.worker.stop()]).toEqual([["a"], true, undefined]);
});

test("WK7 a stop runs the jobs that crossed the cancellation, and leaves no timer", async () => {
  const s = await new Scenario({ concurrency: 2 }).deliver("a");
  const stopped = s.worker.stop({ timeoutMs: 600_000 });
  expect(s.receives[1]!.signal.aborted).toBe(true);
  await s.deliver("b");
  await s.finish(0);
  await tick(100_000);
  await s.finish(1);
  await stopped;
  expect([s.accepted, s.receives.length, s.isClosed, vi.getTimerCount()]).toEqual([["a", "b"], 2, true, 0]);
});

test("WK8 a timeout aborts and returns running jobs, and returns late ones without running them", async () => {
  const s = await new Scenario({ concurrency: 2 }).deliver("a");
  void s.worker.stop();
  const stopped = s.worker.stop({ timeoutMs: 1_000 });
  await tick(1_000);
  await s.deliver("b");
  await stopped;
  await s.finish(0);
  expect(s.handlers.map(({ job }) => job.signal.aborted)).toEqual([true]);
  expect(s.sent).toMatchObject(["a", "b"].map((receipt) => ({ receipt, action: "return" })));
  expect(vi.getTimerCount()).toBe(0);
});

test("WK8 a timeout ends the stop even if the server never responds", async () => {
  const s = await new Scenario({ concurrency: 3 }).deliver("a", "b");
  s.respond = () => new Promise(() => {});
  await s.finish(0);
  const stopped = s.worker.stop({ timeoutMs: 1_000 });
  await tick(3_000);
  await stopped;
  expect([s.errors.length, vi.getTimerCount()]).toEqual([2, 0]);
});

test.each([
  [failure(501, "not-supported"), "release"],
  [DISCONNECTED, "return"],
])("WK8 a return that fails with %s is followed by a %s", async (error, action) => {
  const s = await new Scenario().deliver("a");
  s.respond = () => (s.sent.length === 1 ? Promise.reject(error) : Promise.resolve({}));
  await Promise.all([s.worker.stop({ timeoutMs: 0 }), tick(1_000)]);
  expect([s.sent, s.errors]).toMatchObject([[{ action: "return" }, { action }], []]);
});

test.each([
  ["ends", (s: Scenario, index: number) => s.finish(index)],
  ["has run for five minutes", () => tick(300_000)],
])("WK10 before and after a job that runs alone, a worker waits until each job %s", async (_, pass) => {
  const s = await new Scenario({ concurrency: 5 }).deliver("a");
  s.receives[1]!.reject(failure(409, "worker-busy"));
  await tick(60_000);
  expect(s.receives).toHaveLength(2);
  await pass(s, 0);
  await s.deliver("b!");
  expect(s.receives).toHaveLength(3);
  await pass(s, 1);
  expect([s.receives.map(({ request }) => request.running), s.errors]).toEqual([[0, 1, 0, 0], []]);
});

test("WK11 a running job continues under a new receipt, whatever happens to the old one", async () => {
  const s = await new Scenario({ concurrency: 2 }).deliver("a1");
  const extension = Promise.withResolvers<object>();
  s.respond = () => extension.promise;
  await tick(29_000);
  s.respond = async () => ({});
  await s.deliver("a2");
  extension.reject(failure(409, "job-redelivered"));
  await tick(100_000);
  await s.finish(0);
  expect([s.handlers.length, s.accepted, s.errors, vi.getTimerCount()]).toEqual([1, ["a2"], [], 0]);
});

test("WK11 a delivery waits in the same slot for the job's aborted handler", async () => {
  const s = await new Scenario({ concurrency: 2, jobTimeoutMs: 500 }).deliver("a1");
  await tick(500);
  await s.deliver("a2");
  await tick(5_000);
  expect([s.handlers.length, s.receives.length]).toEqual([1, 3]);
  await s.finish(0);
  await s.finish(1);
  expect([s.accepted, vi.getTimerCount()]).toEqual([["a2"], 0]);
});

test("WK12 a hung handler loses the only slot, and its job does not run again until it ends", async () => {
  const s = await new Scenario({ jobTimeoutMs: 500 }).deliver("a1");
  await tick(10_500);
  await s.deliver("a2");
  expect(s.sent[1]).toMatchObject({ action: "release", reason: expect.stringContaining("still running") });
  await s.deliver("b");
  await s.finish(1);
  await s.finish(0);
  await s.deliver("a3");
  await s.finish(2);
  expect(s.accepted).toEqual(["b", "a3"]);
});

test("WK12 too many hung handlers are fatal", async () => {
  const s = new Scenario({ jobTimeoutMs: 500 });
  const outcome = s.worker.done.catch((error: unknown) => error);
  for (let job = 0; job <= 100; job++) {
    await s.deliver(String.fromCodePoint(256 + job));
    await tick(10_500);
  }
  expect(await outcome).toMatchObject({ problem: { detail: expect.stringContaining("101 handlers") } });
});

test("invalid arguments throw before anything connects", () => {
  const url = "http://127.0.0.1:0";
  const handler = () => {};
  expect(() => worker("..", handler, { url })).toThrow('the queue must be a name such as "emails", but got ".."');
  expect(() => worker("mail", {} as never, { url })).toThrow("the handler must be a function");
  for (const options of [undefined as never, { url: [] }, { url: "localhost:0" }])
    expect(() => worker("mail", handler, options)).toThrow("the url option requires a cluster URL");
  for (const concurrency of [0, 1.5, Infinity, "4" as never])
    expect(() => worker("mail", handler, { url, concurrency })).toThrow("must be an integer from 1 to 1000");
  expect(() => new RetryError("busy", { delayMs: NaN })).toThrow(/delayMs must be .* but got NaN/);
  expect(vi.getTimerCount()).toBe(0);
});

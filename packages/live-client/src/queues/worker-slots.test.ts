/** The worker's slots, with its real transport. */
import { expect, test, vi } from "vitest";
import { around, outcomeOf, problem, scriptNetwork, socket, tick, URL_A } from "../../test/scripted-network.ts";
import { type RunningJob, worker, type WorkerOptions } from "../queues.ts";

scriptNetwork();

const job = (offset: number, fields = {}) => ({ offset, receipt: `r${offset}`, lock_ms: 3_000_000, ...fields });
const sent = (type: string) =>
  socket()
    .messages.flat()
    .filter(({ t }) => t === type);
const respond = (type: string, fields: object, at = -1) =>
  socket().emit({ t: "response", id: sent(type).at(at)!["id"], ...fields });
const deliver = (...jobs: object[]) => respond("receive", { jobs });
const confirm = (at: number, result: object = { ok: true }) => respond("acknowledge", { results: [result] }, at);

async function start(options: Partial<WorkerOptions>, ...jobs: object[]) {
  const runs: { job: RunningJob; finish(): Promise<unknown> }[] = [];
  const handler = (running: RunningJob) =>
    new Promise<void>((resolve) => {
      const finish = () => {
        resolve();
        return tick();
      };
      runs.push({ job: running, finish });
    });
  const onError = vi.fn();
  const started = worker("q", handler, { url: URL_A, onError, ...options });
  await socket().welcome();
  await deliver(...jobs);
  return { started, runs, done: outcomeOf(started.done), errors: () => onError.mock.calls.map(([error]) => error) };
}

test.each([
  ["a free slot, or else waits for the oldest accept", [job(3), job(4), job(5)], [3, 4, 5]],
  ["no slot before all accepts are confirmed if it runs alone", [job(3, { alone: true })], [2, 2, 3]],
])("a job takes %s (WK13)", async (_name, jobs, counts) => {
  const { runs } = await start({ concurrency: 3 }, job(1), job(2));
  for (const run of runs) await run.finish();
  await deliver();
  await deliver(...jobs);
  for (const [at, count] of counts.entries()) {
    expect(runs).toHaveLength(count);
    if (at < 2) await confirm(at);
  }
});

test("another record at the same position waits for the slot, and then retains it (WK11)", async () => {
  const { runs } = await start({ concurrency: 2 }, job(1, { value: "old" }));
  await deliver(job(1, { value: "new" }));
  await runs[0]!.finish();
  await confirm(0);
  await deliver();
  expect([runs.map((run) => run.job.value), sent("receive").at(-1)]).toMatchObject([["old", "new"], { max: 1 }]);
});

test.each([
  [408, 2],
  [429, 2],
  [409, 1],
])("an accept whose result has status %d is sent %d times (WK5)", async (status, count) => {
  const { runs, errors } = await start({}, job(1));
  await runs[0]!.finish();
  await confirm(0, { ok: false, problem: problem(status) });
  await tick(250);
  expect([sent("acknowledge").length, errors().length]).toEqual([count, 2 - count]);
});

test("a rejected extension or accept is only reported (WK4)", async () => {
  const { runs, errors } = await start({}, job(1, { lock_ms: 3_000 }));
  await tick(1_000);
  await confirm(0, { problem: problem(403) });
  await runs[0]!.finish();
  await confirm(1, { problem: problem(422) });
  expect([errors(), runs[0]!.job.signal.aborted]).toMatchObject([
    [{ problem: problem(403) }, { problem: problem(422) }],
    false,
  ]);
});

test.each([{ t: "error", problem: problem(403, "running") }, {}])(
  "the response %j to a receive is fatal (WK6)",
  async (response) => {
    const { done } = await start({ concurrency: 2 });
    await respond("receive", response);
    expect(["error" in done, socket().isClosed]).toEqual([true, true]);
  },
);

test("a stop that times out aborts only the jobs that still run (WK8)", async () => {
  const { started, runs } = await start({ concurrency: 2 }, job(1), job(2));
  await runs[0]!.finish();
  await expect(started.stop({ timeoutMs: -1 })).rejects.toThrow(/timeoutMs.*-1/);
  void started.stop({ timeoutMs: 5 });
  expect(await around(2_005, () => socket().isClosed)).toEqual([false, true]);
  expect(runs.map((run) => run.job.signal.reason?.name)).toEqual([undefined, "AbortError"]);
});

test("every slot may hang once, and each hung handler is reported (WK12)", async () => {
  const jobs = Array.from({ length: 101 }, (_, at) => job(at, { lock_ms: 1_000 }));
  const { done, errors } = await start({ concurrency: 101, jobTimeoutMs: 2_000 }, ...jobs);
  expect(await around(12_000, () => errors().length)).toEqual([101, 202]);
  await deliver(job(101, { lock_ms: 1_000 }));
  await tick(12_000);
  expect(done).toEqual({});
  await deliver();
  expect(done).toMatchObject({ error: { type: "/problems/hung-handlers" } });
});

/** When the task lists and polls its tables. */
import type { TaskConfig } from "@vitrine/connect/plugin";
import { afterEach, beforeEach, expect, onTestFinished, test, vi } from "vitest";
import { type Settings, configOf, fatalMessage, sqliteDatabase } from "../../../test/jdbc.ts";
import { jdbcSource } from "./jdbc-source.ts";

beforeEach(() => void vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout", "performance"] }));
afterEach(() => void vi.useRealTimers());

const tables = (...names: string[]) => names.map((name) => `CREATE TABLE ${name} AS SELECT 1 AS id`).join(";");
const plan = async (settings: Settings, maxTasks: number) =>
  jdbcSource.plan!(configOf(jdbcSource.config, settings), maxTasks, undefined as never);

async function start(url: string, settings: Settings = {}, own: TaskConfig = {}, index = 0) {
  const task = jdbcSource.task(configOf(jdbcSource.config, { "connection.url": url, ...settings }), own);
  const ending = new AbortController();
  const listed = Promise.withResolvers<void>();
  /** One entry for each listing of the tables. */
  const problems: (string | null)[] = [];
  await task.start!({
    connector: "polling",
    task: index,
    signal: ending.signal,
    log: () => undefined,
    reportConnection(problem) {
      problems.push(problem);
      listed.resolve();
    },
    reportSkipped: () => undefined,
    reportProblems: () => undefined,
    offsets: async (partitions) => partitions.map(() => null),
  });
  onTestFinished(() => task.stop!());
  /** Polls as the runtime does, pauses the task after this time, and returns the topics of the records. */
  async function run(durationMs: number) {
    const pausing = new AbortController();
    const result = { topics: "", polls: 0 };
    const loop = async () => {
      for (; !pausing.signal.aborted; result.polls++)
        for (const { topic } of (await task.poll(pausing.signal)) ?? []) result.topics += topic;
    };
    const clock = async () => {
      await listed.promise;
      await vi.advanceTimersByTimeAsync(durationMs);
      pausing.abort();
    };
    await Promise.all([loop(), clock()]);
    return result;
  }
  return { task, ending, problems, run };
}

test("each table is polled every 5 s, and the task sleeps in between", async () => {
  const { run, problems } = await start((await sqliteDatabase(tables("a", "b"))).url);
  const { topics, polls } = await run(4_999);
  expect(topics).toBe("ab");
  expect(polls).toBeLessThan(10);
  expect(await run(1)).toMatchObject({ topics: "a" });
  expect(await run(4_999)).toMatchObject({ topics: "b" });
  expect(problems).toEqual([null]);
});

test("new tables are found after a minute, and the others keep their schedule", async () => {
  const db = await sqliteDatabase(tables("a"));
  const { run, problems } = await start(db.url, { "poll.interval.ms": "100000", "table.whitelist": "a,later" });
  expect(await run(1)).toMatchObject({ topics: "a" });
  await db.run(tables("later"));
  expect(await run(59_998)).toMatchObject({ topics: "" });
  expect(await run(1)).toMatchObject({ topics: "later" });
  expect(problems).toEqual([expect.stringContaining("later"), null]);
});

test("a database without tables is a problem", async () => {
  const { run, problems } = await start((await sqliteDatabase()).url);
  expect(await run(100)).toEqual({ topics: "", polls: 1 });
  expect(problems).toEqual([expect.stringContaining("no table was found")]);
});

test("each table belongs to exactly one task", async () => {
  const { url } = await sqliteDatabase(tables("a", "b", "c", "d", "e"));
  const shares: string[] = [];
  for (const [index, own] of (await plan({}, 3)).entries())
    shares.push((await (await start(url, {}, own, index)).run(100)).topics);
  expect(shares).not.toContain("abcde");
  expect(shares.join("").split("").toSorted().join("")).toBe("abcde");
});

test.each<[Settings, number]>([
  [{}, 3],
  [{ "table.whitelist": "a,b" }, 2],
  [{ "table.whitelist": "a,b,c,d" }, 3],
  [{ query: "SELECT 1" }, 1],
])("%j uses %d of 3 tasks", async (settings, count) => {
  expect(await plan(settings, 3)).toHaveLength(count);
});

test("the rows of a read that a pause interrupted go to the next poll", async () => {
  const { task, run } = await start((await sqliteDatabase(tables("a"))).url);
  expect(await task.poll(AbortSignal.abort())).toBeUndefined();
  expect(await run(100)).toMatchObject({ topics: "a" });
});

test("a task that was stopped while it connected reads nothing", async () => {
  const { task, ending, problems } = await start((await sqliteDatabase(tables("a"))).url);
  const polling = task.poll(new AbortController().signal);
  ending.abort();
  expect(await fatalMessage(polling)).toContain("aborted");
  expect(problems).toEqual([]);
});

test("an error names its table", async () => {
  const { task, ending } = await start((await sqliteDatabase(tables("orders"))).url, { mode: "incrementing" });
  expect(await fatalMessage(task.poll(ending.signal))).toContain("table orders");
});

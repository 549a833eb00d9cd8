/** The order, retries and figures of a cut, with scripted nodes. `consistent-cut.test.ts` uses real directories. */
import { setImmediate } from "node:timers/promises";
import { beforeEach, expect, test, vi } from "vitest";
import { numbers, useFakeClock } from "../../test/sqlite/local-storage.ts";
import type { CutNode } from "./backup/cut-node.ts";
import { cutNodes } from "./consistent-cut.ts";

const OPTIONS = { isRunning: true, signal: new AbortController().signal };
const ATTEMPT = ["prepare", "logEnds", "holdSealed", "capture", "isCurrent", "resume"];

beforeEach(() => {
  useFakeClock();
  vi.spyOn(Math, "random").mockReturnValue(0);
});

/** Each of its steps takes 10 ms. */
function node(dir: string, ends: [string, number][] = []): CutNode & { readonly steps: string[] } {
  const steps: string[] = [];
  const step = async (name: string) => {
    await setImmediate();
    vi.advanceTimersByTime(10);
    steps.push(name);
  };
  return {
    dir,
    steps,
    prepare: (mayRun) => step("prepare").then(() => mayRun),
    logEnds: () => step("logEnds").then(() => ends),
    holdSealed: () => step("holdSealed"),
    capture: () => step("capture"),
    isCurrent: () => step("isCurrent").then(() => true),
    resume: () => step("resume"),
    release: () => step("release"),
  };
}

test("a cut reports its instant and its pause, which stopped nodes do not have", async () => {
  const [running, timeMs] = [node("a"), Date.now() + 40];
  expect(await cutNodes([running], OPTIONS)).toEqual({ timeMs, pausedMs: 20, unresponsive: [], lagging: [] });
  expect(running.steps).toEqual(ATTEMPT);
  expect(await cutNodes([node("b")], { ...OPTIONS, isRunning: false })).toMatchObject({
    pausedMs: 0,
    unresponsive: ["b"],
  });
});

test("a node that changed is treated as running in the next attempt, and the pauses add up (L85)", async () => {
  const changing = node("a");
  vi.spyOn(changing, "holdSealed").mockRejectedValueOnce(new Error("locked"));
  vi.spyOn(changing, "isCurrent").mockResolvedValueOnce(false);
  expect(await cutNodes([changing], { ...OPTIONS, isRunning: false })).toMatchObject({
    pausedMs: 40,
    unresponsive: [],
  });
});

test("a cut fails after eight attempts, in each of which all nodes finish their step and are released", async () => {
  const [broken, other, cause] = [node("a"), node("b"), new Error("unreadable")];
  const stepsAtResume: unknown[] = [];
  broken.capture = () => Promise.reject(cause);
  broken.resume = () => Promise.resolve(void stepsAtResume.push(other.steps.at(-1)));
  await expect(cutNodes([broken, other], OPTIONS)).rejects.toMatchObject({
    cause,
    message: expect.stringContaining("unreadable"),
  });
  expect(other.steps).toEqual(numbers(0, 8).flatMap(() => [...ATTEMPT.slice(0, 4), "resume", "release"]));
  expect(new Set(stepsAtResume)).toEqual(new Set(["capture"]));
});

test("an aborted cut pauses no node", async () => {
  const [running, abort, reason] = [node("a"), new AbortController(), new Error("interrupted")];
  const cut = cutNodes([running], { ...OPTIONS, signal: abort.signal });
  abort.abort(reason);
  await expect(cut).rejects.toBe(reason);
  expect(running.steps).toEqual([...ATTEMPT.slice(0, 3), "resume", "release"]);
});

test("replicas get 3 s to reach the log ends that the cut found first (L87)", async () => {
  const [leader, follower] = [node("a"), node("b")];
  let polls = 0;
  leader.logEnds = () =>
    Promise.resolve([
      ["slow-0 id", 3 + polls],
      ["fast-0 id", 2 + polls],
    ]);
  follower.logEnds = () => {
    vi.advanceTimersByTime(1500);
    return Promise.resolve([
      ["slow-0 id", ++polls],
      ["fast-0 id", polls],
    ]);
  };
  expect(await cutNodes([leader, follower], OPTIONS)).toMatchObject({ lagging: ["slow-0"] });
});

/** What a start reports, as its parent process and a container's log reader see it. */
import type { ChildProcess } from "node:child_process";
import { EventEmitter } from "node:events";
import { PassThrough } from "node:stream";
import { expect, onTestFinished, test, vi } from "vitest";
import { temporaryDirectory } from "../../test/temporary-directory.ts";
import { readLastFailure, recordFailure } from "../host/last-failure.ts";
import { readHostRun, saveHostRun } from "../host/last-host-run.ts";
import { reportingSlowStart } from "./slow-start.ts";
import { untilReady } from "./up-events.ts";

const line = (event: string, fields: object) => `${JSON.stringify({ event, ...fields })}\n`;

test.each([
  [line("ready", { gateway: "url" }), { ok: true, value: { event: "ready", gateway: "url" } }],
  [line("refused", { sentence: "Port in use." }), { ok: false, message: "Port in use." }],
  ["", { ok: false, message: "The cluster exited during start-up.\nout of memory" }],
])("a start that ends with %j", async (last, outcome) => {
  const child = Object.assign(new EventEmitter(), { stdout: new PassThrough(), stderr: new PassThrough() });
  const warnings: string[] = [];
  const result = untilReady(child as unknown as ChildProcess, (message) => warnings.push(message));
  child.emit("exit");
  child.stdout.end(`null\nnot JSON\n${line("progress", { text: "a" })}${line("warning", { sentence: "b" })}${last}`);
  child.stderr.write("out of ");
  child.stderr.end("memory\n");
  expect([await result, warnings]).toEqual([outcome, ["b"]]);
});

test("UW4 a slow start reports what it waits for every 10 s, and every third report is a warning", async () => {
  vi.useFakeTimers({ toFake: ["setInterval", "clearInterval", "performance"] });
  onTestFinished(() => void vi.useRealTimers());
  const reports: string[] = [];
  const report = (kind: string) => (text: string) => reports.push(`${kind} ${/for (.* s)\b[.;]/.exec(text)?.[1]}`);
  const run = { progress: { line: report("line"), warn: report("warn") }, startedAtMs: performance.now() - 2_000 };
  const work = Promise.withResolvers<string>();
  const result = reportingSlowStart(work.promise, () => `broker ${reports.length + 1}`, run);
  vi.advanceTimersByTime(35_000);
  work.resolve("done");
  expect(await result).toBe("done");
  vi.advanceTimersByTime(35_000);
  expect(reports).toEqual(["line broker 1 after 12 s", "line broker 2 after 22 s", "warn broker 3 after 32 s"]);
});

test("LR6 a host stores its options for a restart, and its last failure until a start succeeds", async () => {
  const [dir, warn] = [temporaryDirectory(), (message: string) => expect.fail(message)];
  vi.stubEnv("VITRINE_SET_NUM_PARTITIONS", "7");
  vi.stubEnv("VITRINE_SET_SSL_KEY_PASSWORD", "secret");
  const options = { allowedHost: ["a.test", "b.test"], pathPrefix: "/kafka" };
  await saveHostRun(dir, { ...options, json: true } as typeof options, [{ port: 1 }, { port: 2 }], warn);
  const stored = readHostRun(dir)!;
  expect([stored.options, stored.ports, stored.variables]).toEqual([
    options,
    [1, 2],
    { VITRINE_SET_NUM_PARTITIONS: "7", VITRINE_SET_SSL_KEY_PASSWORD: null },
  ]);
  expect(readHostRun(temporaryDirectory({ "last-host-run.json": stored }))).toBeNull();
  const failures = ["first", "second", null].map((message) => {
    recordFailure(dir, message, warn);
    return readLastFailure(dir)?.message;
  });
  expect(failures).toEqual(["first", "second", undefined]);
});

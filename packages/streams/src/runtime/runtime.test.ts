import { chmodSync, mkdtempSync, rmSync, statSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { StateDirectory } from "../state/state-directory.ts";
import { CommitCycle } from "./commit-cycle.ts";
import { checkProgressSize, decodeProgress, encodeProgress } from "./commit-metadata.ts";
import { eventTimeOf, stampedForBroker } from "./changelog-time.ts";
import { Log } from "./log.ts";
import { connectionOf, settingsOf } from "./settings.ts";

test.each([
  [99, "normal", "processing"],
  [100, "normal", "draining"],
  [0, "now", "draining"],
  [1_099, "deferred", "processing"],
  [1_100, "deferred", "draining"],
] as const)("SU1, SU2: at %i ms with urgency %s, the cycle is %s", (nowMs, urgency, phase) => {
  const cycle = new CommitCycle(100, 0);
  cycle.step(nowMs, urgency);
  expect(cycle.phase).toBe(phase);
});

test("SU1: after a commit without work the next is due early, and after one with work it is not", () => {
  const cycle = new CommitCycle(100, 0);
  cycle.onCommitted(100, false);
  expect(cycle.atMs).toBe(110);
  cycle.onCommitted(110, true);
  expect(cycle.atMs).toBe(210);
});

test.each([
  [10, "backlog", 100],
  [50, "backlog", 400],
  [5_000, "backlog", 1_000],
  [5_000, "normal", 100],
] as const)("SU25: a commit of %i ms, with urgency %s, is followed by an interval of %i ms", (tookMs, urgency, ms) => {
  const cycle = new CommitCycle(100, 0, 1_000);
  cycle.step(100, "normal");
  cycle.onCommitted(100 + tookMs);
  cycle.step(100 + tookMs + ms - 1, urgency);
  expect(cycle.phase).toBe("processing");
  cycle.step(100 + tookMs + ms, urgency);
  expect(cycle.phase).toBe("draining");
});

test.each([
  [{}, 1_000],
  [{ transactionTimeoutMs: 2_000 }, 200],
  [{ commitIntervalMs: 100 }, 100],
])("SU25: with %j, the interval grows to at most %i ms", (config, ms) => {
  expect(settingsOf({ applicationId: "a", bootstrapServers: "b:1", ...config }).commitIntervalMaxMs).toBe(ms);
});

test("SU3: the backoff doubles up to a limit, and starts again after a quiet period", () => {
  const cycle = new CommitCycle(100, 0);
  const backoffs = [0, 1, 2, 3, 4, 5, 6, 60_000].map((nowMs) => cycle.onAborted(nowMs));
  expect(backoffs).toEqual([100, 200, 400, 800, 1_600, 3_200, 5_000, 100]);
  cycle.step(60_099, "normal");
  expect(cycle.phase).toBe("aborted");
});

test("SU4: after an abort, commits cover twice as many records each time", () => {
  const cycle = new CommitCycle(100, 0);
  cycle.onAborted(0);
  cycle.step(100, "normal");
  for (let records = 1; records <= 4_096; records *= 2) {
    expect(cycle.allowance).toBe(records);
    cycle.onProcessed(records);
    cycle.step(100, "normal");
    expect(cycle.phase).toBe("draining");
    cycle.onCommitted(100);
  }
  expect(cycle.allowance).toBe(Infinity);
});

test("ST9: the commit metadata has a stable format, and foreign metadata is ignored", () => {
  const progress = { streamTimeMs: 9, metadata: new Map(Object.entries({ a: 3, b: -Infinity })) };
  const text = '[1,7,9,[["a",3],["b","-Infinity"]]]';
  expect(encodeProgress(7, progress)).toBe(text);
  expect(decodeProgress(text)).toEqual({ partitionTimeMs: 7, ...progress });
  for (const foreign of ["", "AgAAAYs=", "5", "[2,1,1,[]]"]) expect(decodeProgress(foreign)).toBeNull();
});

test("ST9: a task whose commit metadata can exceed 4 KB is rejected", () => {
  const check = (length: number) => {
    const names = Array.from({ length }, (_, at) => `KSTREAM-AGGREGATE-STATE-STORE-${1e9 + at}`);
    checkProgressSize("0_1", { streamTimeMs: -1, metadata: new Map(names.map((name) => [name, -1])) });
  };
  expect(() => check(60)).not.toThrow();
  expect(() => check(70)).toThrow(/^task 0_1 .* the limit is 4096; /);
});

test.each([
  [{ "commit.interval.ms": 5 }, "did you mean commitIntervalMs?"],
  [{ ssl: true }, "set in clientProperties"],
  [{ applicationId: undefined }, "applicationId is required"],
  [{ processingGuarantee: "exactly_once" }, "\"exactly_once_v2\"; got 'exactly_once'"],
  [{ transactionTimeoutMs: 10_000, commitIntervalMs: 10_000 }, "less than transactionTimeoutMs"],
  [{ applicationId: ".." }, "other than . and .."],
  [{ bootstrapServers: "a:b" }, "HOST:PORT"],
  [{ clientProperties: { "session.timeout.ms": "1" } }, "did you mean the setting sessionTimeoutMs?"],
])("the settings %j are rejected", (config, message) => {
  const complete = { applicationId: "app", bootstrapServers: "a:1", ...config };
  expect(() => connectionOf(settingsOf(complete as never))).toThrow(message);
});

test("the default state directory is private, and is rejected if other users could control it", () => {
  const shared = mkdtempSync(join(tmpdir(), "streams-"));
  vi.stubEnv("TMPDIR", shared);
  onTestFinished(() => {
    vi.unstubAllEnvs();
    vi.restoreAllMocks();
    rmSync(shared, { recursive: true });
  });
  const settings = () => settingsOf({ applicationId: "app", bootstrapServers: "a:1" });
  const open = () => new StateDirectory(settings()).close();
  const { stateDir } = settings();
  open();
  expect(statSync(stateDir).mode & 0o777).toBe(0o700);
  chmodSync(stateDir, 0o777);
  expect(open).toThrow("no other user can write to");
  rmSync(stateDir, { recursive: true });
  symlinkSync(shared, stateDir);
  expect(open).toThrow("must be a directory");
  vi.spyOn(process, "geteuid").mockReturnValue(process.geteuid!() + 1);
  expect(settings().stateDir).not.toBe(stateDir);
  expect(open).toThrow("that this user owns");
});

test("instances lock different slots, and a slot keeps its process id", () => {
  const settings = { stateDir: mkdtempSync(join(tmpdir(), "streams-")), applicationId: "app" };
  onTestFinished(() => rmSync(settings.stateDir, { recursive: true }));
  const [first, second] = [new StateDirectory(settings), new StateDirectory(settings)];
  expect(second.processId).not.toBe(first.processId);
  first.close();
  const third = new StateDirectory(settings);
  expect([third.path, third.processId]).toEqual([first.path, first.processId]);
  second.close();
  third.close();
});

test("each kind of warning has ten lines in ten seconds, and the next line counts the omitted ones", () => {
  const clock = vi.spyOn(performance, "now").mockReturnValue(0);
  onTestFinished(() => clock.mockRestore());
  const lines: string[] = [];
  const log = new Log({ applicationId: "app", bootstrapServers: "a:1", logger: (_level, line) => lines.push(line) });
  for (let count = 0; count < 13; count++) log.warnThrottled("retry", "retry");
  log.warnDropped("join", "no_join_match", null);
  log.warnDropped("count", "late", { topic: "in", partition: 2, offset: 7 });
  for (const nowMs of [9_999, 10_000, 10_001]) {
    clock.mockReturnValue(nowMs);
    log.warnThrottled("retry", `at ${nowMs}`);
  }
  expect(lines.slice(9)).toEqual([
    "retry",
    expect.stringContaining("operator count dropped a record because it is late (topic in, partition 2, offset 7)"),
    "at 10000 (4 earlier warnings of this kind were omitted)",
    "at 10001",
  ]);
});

test.each([
  ["window", -13, true],
  ["window", -11, false],
  ["key-value", -13, false],
  ["key-value", 0.4, false],
  ["key-value", 0.6, true],
] as const)(
  "SM11: the changelog record of a %s store, %f hours ahead, gets the clock's time: %s",
  (kind, hours, isStamped) => {
    const nowMs = 1_700_000_000_000;
    const record = {
      key: "k",
      value: "v",
      timestampMs: nowMs + hours * 3_600_000,
      headers: [{ key: "own", value: null }],
    };
    const sent = stampedForBroker(record, kind, nowMs);
    expect([sent.timestampMs, sent.headers[0]]).toEqual([isStamped ? nowMs : record.timestampMs, record.headers[0]]);
    expect(eventTimeOf(sent)).toBe(record.timestampMs);
  },
);

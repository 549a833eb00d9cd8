import { expect, test } from "vitest";
import {
  applySkipPolicy,
  formatError,
  formatFileTimes,
  formatSummary,
  NOT_RUN,
  type TestResult,
  withExitStatus,
  withFileCheck,
} from "./test-result.ts";

const passed: TestResult = { name: "a", status: "passed" };
const skipped: TestResult = { name: "b", status: "skipped", detail: "kcat is not installed" };
const failed: TestResult = { name: "c", status: "failed", detail: "expected 1" };

test("a skip with a reason is allowed locally and fails under --no-skips", () => {
  expect(applySkipPolicy(skipped, true)).toEqual(skipped);
  expect(applySkipPolicy(skipped, false)).toMatchObject({
    status: "failed",
    detail: "skipped under --no-skips: kcat is not installed",
  });
  expect(applySkipPolicy(passed, false)).toEqual(passed);
});

test("a skip without a reason always fails", () => {
  expect(applySkipPolicy({ name: "b", status: "skipped" }, true).status).toBe("failed");
});

test.each([
  ["a clean exit adds nothing", [passed], 0, ["passed"]],
  ["a reported failure is counted once", [failed], 1, ["failed"]],
  ["a crash after passed tests is a failure", [passed], 1, ["passed", "failed"]],
  ["a run without tests is a failure", [], 0, ["failed"]],
])("%s", (_title, results, exitCode, statuses) => {
  expect(withExitStatus(results, "vitest", { exitCode, output: "" }).map(({ status }) => status)).toEqual(statuses);
});

test("the summary lists skips, retries and failures, and ends with the counts", () => {
  const retried: TestResult = { name: "d", status: "passed", detail: "timed out" };
  expect(formatSummary([passed, skipped, failed, retried]).split("\n").filter(Boolean)).toEqual([
    "== skipped ==",
    "b",
    "  kcat is not installed",
    "== passed on retry ==",
    "d",
    "  timed out",
    "== failed ==",
    "c",
    "  expected 1",
    "2 passed, 1 failed, 1 skipped",
  ]);
});

test("tests that did not run are listed after every real failure", () => {
  const notRun: TestResult = { name: "e", status: "failed", detail: NOT_RUN };
  expect(formatSummary([notRun, failed]).match(/^\w$/gm)).toEqual(["c", "e"]);
});

test("an error is reported with its causes, also when they form a cycle", () => {
  const error = { stack: "TypeError: fetch failed", cause: { message: "Connect Timeout Error" } };
  expect(formatError(error)).toBe("TypeError: fetch failed\nCaused by: Connect Timeout Error");
  Object.assign(error.cause, { cause: error });
  expect(formatError(error).split("\n")).toHaveLength(6);
});

test("file times list each file once, the slowest first, up to the limit", () => {
  const of = (path: string, seconds: number): TestResult => ({ ...passed, file: { path, seconds } });
  const text = formatFileTimes([of("a", 1), of("b", 30), of("b", 30), passed, of("c", 4)], 2);
  expect(text.split("\n").slice(2)).toEqual(["   30.0 s  b", "    4.0 s  c"]);
});

test("a selected file that did not run fails the suite, and so does one that was not selected", () => {
  const ran = (path: string): TestResult => ({ name: path, status: "passed", file: { path, seconds: 1 } });
  expect(withFileCheck([ran("a"), ran("a")], ["a"])).toEqual([ran("a"), ran("a")]);
  expect(withFileCheck([ran("a"), ran("b")], ["a", "c"]).at(-1)).toMatchObject({
    status: "failed",
    detail: "b ran, but was not selected\n  c did not run",
  });
});

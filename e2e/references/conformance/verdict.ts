/** Parses the runner's output into a result for each test. Performs no I/O. */

export type Verdict = "pass" | "fail" | "skip" | "hang" | "broke-cluster";

export interface TestResult {
  readonly test: string;
  readonly verdict: Verdict;
  readonly seconds: number;
  /** The runner's message. Empty if the test passed. */
  readonly said: string;
}

export interface RunnerEnd {
  readonly output: string;
  readonly exitCode: number | null;
  readonly timedOut: boolean;
  readonly seconds: number;
}

/** `| 0001_multiobj | PASSED | 1.234s | why` of the table that the runner prints at its end. */
const SUMMARY_LINE = /^\| (\d{4}\w*) +\| +(PASSED|FAILED|SKIPPED|RUNNING) \| +([\d.]+)s \|?(.*)$/;
// oxlint-disable-next-line no-control-regex
const COLOUR = /\u001B\[[0-9;]*m/g;

/** `names` are from the plan. For a test that runs in parts, the runner prints only the text before the slash. */
export function parseResults(names: readonly string[], end: RunnerEnd): readonly TestResult[] {
  const lines = end.output.replaceAll(COLOUR, "").split("\n");
  const found = new Map<string, TestResult>();
  for (const line of lines) {
    const match = SUMMARY_LINE.exec(line);
    if (!match) continue;
    const [, test, state, seconds, rest] = match as unknown as [string, string, string, string, string];
    const verdict = state === "PASSED" ? "pass" : state === "SKIPPED" ? "skip" : "fail";
    found.set(test, { test, verdict, seconds: Number(seconds), said: toMessage(rest) });
  }
  const someFailed = [...found.values()].some((result) => result.verdict === "fail");
  return names.map((name) => {
    const [test, part] = name.split("/") as [string, string | undefined];
    const result = { ...(found.get(test) ?? missing(test, lines, end)), test: name };
    if (result.verdict !== "pass") return result;
    // The runner can fail after a test has passed, for example on leaked client threads.
    if (end.exitCode !== 0 && !someFailed)
      return {
        ...result,
        verdict: "fail",
        said: toMessage(lastFailure(lines) || `the runner ended with ${end.exitCode}`),
      };
    const isRun = part === undefined || lines.some((line) => line.includes(`[ do_test_${part}:`));
    return isRun ? result : { ...result, verdict: "skip", said: "the test has no such part, or leaves it out" };
  });
}

/** The result of a test that is missing from the summary table, because the runner was killed or aborted. */
function missing(test: string, lines: readonly string[], end: RunnerEnd): TestResult {
  const seconds = Number(end.seconds.toFixed(3));
  const failed = firstFailure(test, lines);
  const lastLine = lines.filter((line) => line.trim() !== "").at(-1) ?? "";
  if (end.timedOut) return { test, verdict: "hang", seconds, said: toMessage(failed || lastLine) };
  if (failed !== "") return { test, verdict: "fail", seconds, said: toMessage(failed) };
  const skipped = lines.find((line) => line.includes(`Skipping test ${test}`) || line.includes(`Test ${test} SKIPPED`));
  if (skipped !== undefined || end.exitCode === 0)
    return { test, verdict: "skip", seconds: 0, said: toMessage(/\(([^)]*)\)/.exec(skipped ?? "")?.[1] ?? "") };
  return { test, verdict: "fail", seconds, said: toMessage(lastFailure(lines) || lastLine) };
}

/** The message after the runner's `### Test "..." failed at ...: ###`. */
function firstFailure(test: string, lines: readonly string[]): string {
  const at = lines.findIndex((line) => line.startsWith(`### Test "${test}`) && line.includes(" failed at "));
  return at === -1 ? "" : (lines[at + 1] ?? "");
}

function lastFailure(lines: readonly string[]): string {
  const at = lines.findLastIndex((line) => /^### Test .* failed at /.test(line));
  return at === -1 ? "" : (lines[at + 1] ?? "");
}

const MESSAGE_CHARS_MAX = 300;

function toMessage(text: string): string {
  const plain = text.replaceAll(/\s+/g, " ").trim();
  return plain.length > MESSAGE_CHARS_MAX ? `${plain.slice(0, MESSAGE_CHARS_MAX)}...` : plain;
}

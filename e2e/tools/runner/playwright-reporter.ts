import { relative } from "node:path";
import type { FullConfig, Reporter, Suite, TestCase, TestError } from "@playwright/test/reporter";
import { ROOT } from "../run-command.ts";
import { Progress } from "./progress.ts";
import { writeResults } from "./results-file.ts";
import { formatError, type TestResult } from "./test-result.ts";

export default class ResultsReporter implements Reporter {
  #tests: readonly TestCase[] = [];
  #progress: Progress | undefined;
  readonly #errors: TestResult[] = [];

  onBegin(_config: FullConfig, suite: Suite): void {
    this.#tests = suite.allTests();
    this.#progress = new Progress(this.#tests.length, "browser tests");
  }

  onTestBegin(test: TestCase): void {
    this.#progress?.started(pathOf(test));
  }

  onTestEnd(test: TestCase): void {
    const willRetry = test.outcome() === "unexpected" && test.results.length <= test.retries;
    if (!willRetry) this.#progress?.finished(pathOf(test), [resultOf(test)]);
  }

  onError(error: TestError): void {
    this.#errors.push({ name: "Playwright", status: "failed", detail: formatError(error) });
  }

  onEnd(): void {
    this.#progress?.stop();
    const results = [...Map.groupBy(this.#tests, pathOf)].flatMap(([path, tests]) => {
      const seconds = tests.flatMap((test) => test.results).reduce((sum, { duration }) => sum + duration, 0) / 1000;
      return tests.map((test) => ({ ...resultOf(test), file: { path, seconds } }));
    });
    writeResults([...this.#errors, ...results]);
  }
}

function pathOf(test: TestCase): string {
  return relative(ROOT, test.location.file);
}

function resultOf(test: TestCase): TestResult {
  const name = test.titlePath().filter(Boolean).join(": ");
  const errors = test.results.flatMap((attempt) => attempt.errors.map((error) => error.stack ?? error.message));
  switch (test.outcome()) {
    case "expected":
      return { name, status: "passed" };
    case "flaky":
      return { name, status: "passed", detail: errors.join("\n") };
    case "unexpected":
      return { name, status: "failed", detail: errors.join("\n") };
    case "skipped": {
      const reason = test.annotations.find(({ type }) => type === "skip")?.description;
      return { name, status: "skipped", ...(reason !== undefined && { detail: reason }) };
    }
  }
}

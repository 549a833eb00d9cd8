import type { FullConfig, Reporter, Suite, TestCase } from "@playwright/test/reporter";
import { writeResults } from "./results-file.ts";
import type { TestResult } from "./test-result.ts";

export default class ResultsReporter implements Reporter {
  #tests: readonly TestCase[] = [];

  onBegin(_config: FullConfig, suite: Suite): void {
    this.#tests = suite.allTests();
  }

  onEnd(): void {
    writeResults(this.#tests.map(resultOf));
  }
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

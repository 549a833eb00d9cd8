import type { Reporter, TestCase, TestModule } from "vitest/node";
import { Progress } from "./progress.ts";
import { writeResults } from "./results-file.ts";
import { formatError, NOT_RUN, type TestResult } from "./test-result.ts";

type Errors = readonly { readonly message: string; readonly stack?: string; readonly diff?: string }[];

const LOG_CHARS_MAX = 8_000;

/** Used instead of vitest's JSON reporter, which omits skip reasons and errors thrown outside tests. */
export default class ResultsReporter implements Reporter {
  #progress: Progress | undefined;
  /** The end of what each test, suite and file has logged. It is printed only if the file fails. */
  readonly #logs = new Map<string | undefined, string>();
  /** The ids of the files whose results are written. A file whose worker crashed ends only with the run. */
  readonly #reported = new Set<string>();

  onTestRunStart(files: readonly unknown[]): void {
    this.#progress = new Progress(files.length, "files");
  }

  onTestModuleStart(module: TestModule): void {
    this.#progress?.started(module.relativeModuleId);
  }

  onUserConsoleLog({ taskId, content }: { readonly taskId?: string; readonly content: string }): void {
    this.#logs.set(taskId, ((this.#logs.get(taskId) ?? "") + content).slice(-LOG_CHARS_MAX));
  }

  onTestModuleEnd(module: TestModule): void {
    this.#report(module);
    if (module.ok()) return;
    for (const { id } of [module, ...module.children.allSuites(), ...module.children.allTests("failed")])
      process.stdout.write(this.#logs.get(id) ?? "");
  }

  onTestRunEnd(modules: readonly TestModule[], unhandledErrors: Errors): void {
    this.#progress?.stop();
    for (const module of modules) if (!this.#reported.has(module.id)) this.#report(module);
    writeResults(failureOf("unhandled errors", unhandledErrors));
  }

  #report(module: TestModule): void {
    const results = resultsOf(module);
    this.#reported.add(module.id);
    this.#progress?.finished(module.relativeModuleId, results);
    writeResults(results);
  }
}

function resultsOf(module: TestModule): TestResult[] {
  const file = module.relativeModuleId;
  const suites = [...module.children.allSuites()];
  const { collectDuration, duration } = module.diagnostic();
  const seconds = (collectDuration + duration) / 1000;
  return [
    ...failureOf(file, module.errors()),
    ...suites.flatMap((suite) => failureOf(`${file}: ${suite.fullName}`, suite.errors())),
    ...[...module.children.allTests()].map((test) => resultOf(`${file}: ${test.fullName}`, test)),
  ].map((result) => ({ ...result, file: { path: file, seconds } }));
}

function resultOf(name: string, test: TestCase): TestResult {
  const result = test.result();
  switch (result.state) {
    case "passed":
      return { name, status: "passed" };
    case "failed":
      return { name, status: "failed", detail: formatErrors(result.errors) };
    case "pending":
      return { name, status: "failed", detail: "did not finish" };
    case "skipped":
      // vitest also reports a test as skipped when a hook before it failed.
      if (!test.module.ok() && result.note === undefined) return { name, status: "failed", detail: NOT_RUN };
      return { name, status: "skipped", ...(result.note !== undefined && { detail: result.note }) };
  }
}

function failureOf(name: string, errors: Errors): TestResult[] {
  return errors.length === 0 ? [] : [{ name, status: "failed", detail: formatErrors(errors) }];
}

function formatErrors(errors: Errors): string {
  return errors
    .flatMap((error) => [formatError(error), ...(error.diff ? [error.diff.slice(0, LOG_CHARS_MAX)] : [])])
    .join("\n");
}

/** `pnpm check`: checks types, lint, formatting, dead code and object keys. Exits with 1 if any check fails. */
import { pathToFileURL } from "node:url";
import { GO_RUNTIME_ENV } from "../fixtures/system/go-env.ts";
import { runCommand } from "./run-command.ts";
import type { TestResult } from "./runner/test-result.ts";
import { STATIC_CHECK_FILES } from "./runner/tiers.ts";

const CHECKS: readonly (readonly [name: string, program: string, args: readonly string[]])[] = [
  // Each additional checker repeats most of the work on shared types.
  ["types: Node", "tsc", ["-p", "tsconfig.json", "--checkers", "1"]],
  ["types: state machines, without Node", "tsc", ["-p", "tsconfig.pure.json"]],
  ["types: console", "tsc", ["--noEmit", "-p", "apps/console/tsconfig.json"]],
  ["lint", "oxlint", ["--type-aware", "--quiet", "."]],
  ["format", "oxfmt", ["--check", "."]],
  ["dead code", "knip", ["--no-config-hints"]],
  ["user-chosen names as object keys", "vitest", ["run", ...STATIC_CHECK_FILES]],
];

/** `pnpm test full` runs the checks in the CPU time that the tests leave idle. */
const OPTIONS = { niceness: 19, timeoutMs: 60 * 60_000, env: GO_RUNTIME_ENV };

/** Runs the checks sequentially. `echo` prints each outcome, and the output of a failed check. */
export async function runChecks(echo: boolean): Promise<readonly TestResult[]> {
  const results: TestResult[] = [];
  for (const [name, program, args] of CHECKS) {
    const { exitCode, output, seconds } = await runCommand(program, args, OPTIONS);
    const isOk = exitCode === 0;
    if (echo) console.log(`${isOk ? "ok  " : "FAIL"} ${name} (${seconds.toFixed(1)} s)`);
    if (echo && !isOk) console.log(output.trimEnd());
    results.push(isOk ? { name, status: "passed" } : { name, status: "failed", detail: output.slice(-4000) });
  }
  return results;
}

if (import.meta.url === pathToFileURL(process.argv[1] ?? "").href) {
  const results = await runChecks(true);
  process.exitCode = results.every(({ status }) => status === "passed") ? 0 : 1;
}

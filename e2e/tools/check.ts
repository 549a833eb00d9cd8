/** `pnpm check`: checks types, lint, formatting, dead code and object keys. Exits with 1 if any check fails. */
import { execFileSync } from "node:child_process";
import { pathToFileURL } from "node:url";
import { parseArgs } from "node:util";
import { GO_RUNTIME_ENV } from "../fixtures/system/go-env.ts";
import { type CommandOptions, ROOT, runCommand } from "./run-command.ts";
import type { TestResult } from "./runner/test-result.ts";
import { STATIC_CHECK_FILES } from "./runner/tiers.ts";

type Check = readonly [name: string, program: string, args: readonly string[]];

/** The compiler stores its last result, and checks again only the files that a change can affect. */
const TYPE_CHECKS: readonly Check[] = [
  // Each additional checker repeats most of the work on shared types.
  ["types: Node", "tsc", ["-p", "tsconfig.json", "--checkers", "1"]],
  ["types: state machines, without Node", "tsc", ["-p", "tsconfig.pure.json"]],
  ["types: console", "tsc", ["--noEmit", "-p", "apps/console/tsconfig.json"]],
  ["types: pages, with the APIs of the oldest browsers", "tsc", ["-p", "tsconfig.pages.json"]],
];

export const ALL_CHECKS: readonly Check[] = [
  ...TYPE_CHECKS,
  ["lint", "oxlint", ["--type-aware", "--quiet", "."]],
  ["format", "oxfmt", ["--check", "."]],
  ["dead code", "knip", ["--no-config-hints"]],
  ["user-chosen names as object keys", "vitest", ["run", ...STATIC_CHECK_FILES]],
];

const HELP = `Usage: pnpm check [--changed] [--since COMMIT] [--json]
Checks types, lint rules, formatting, unused code and object keys. Exits with 1 if a check fails.
  --changed       only types, and the lint rules and formatting of the files that differ from HEAD or are new.
                  Unused code and object keys need the whole repository, so run all checks before you push
  --since COMMIT  the same for the files that differ from a commit or branch, such as main
  --json          print the results as JSON`;

/** The checks for a change of these files. */
export function checksOf(paths: readonly string[]): Check[] {
  const code = paths.filter((path) => /\.[cm]?[jt]sx?$/.test(path));
  // Without that flag, both tools fail if their own configuration ignores all the files, as it does generated ones.
  const mayBeIgnored = "--no-error-on-unmatched-pattern";
  const lint: Check = ["lint", "oxlint", ["--type-aware", "--quiet", mayBeIgnored, ...code]];
  const format: Check = ["format", "oxfmt", ["--check", mayBeIgnored, ...paths]];
  // A deleted file is not among the paths, and can break the types of others.
  return [...TYPE_CHECKS, ...(code.length > 0 ? [lint] : []), ...(paths.length > 0 ? [format] : [])];
}

/** The files that exist now and differ from that commit, with those that git does not track yet. */
export function filesChangedSince(commit: string, cwd = ROOT): string[] {
  const git = (...args: string[]) => execFileSync("git", args, { cwd, encoding: "utf8", stdio: "pipe" }).split("\0");
  const changed = git("diff", "--name-only", "--diff-filter=d", "-z", "--end-of-options", commit, "--");
  return [...changed, ...git("ls-files", "--others", "--exclude-standard", "-z")].filter((path) => path !== "");
}

const OPTIONS = { timeoutMs: 60 * 60_000, env: GO_RUNTIME_ENV };

/** Runs the checks sequentially. `echo` prints each outcome, and the output of a failed check. */
export async function runChecks(
  echo: boolean,
  checks = ALL_CHECKS,
  priority: Pick<CommandOptions, "niceness"> = {},
): Promise<readonly TestResult[]> {
  const results: TestResult[] = [];
  for (const [name, program, args] of checks) {
    const { exitCode, output, seconds } = await runCommand(program, args, { ...OPTIONS, ...priority });
    const isOk = exitCode === 0;
    if (echo) console.log(`${isOk ? "ok  " : "FAIL"} ${name} (${seconds.toFixed(1)} s)`);
    if (echo && !isOk) console.log(output.trimEnd());
    if (echo && !isOk && program === "oxfmt") console.log("To correct the formatting, run: pnpm format");
    results.push(isOk ? { name, status: "passed" } : { name, status: "failed", detail: output.slice(-4000) });
  }
  return results;
}

async function main(): Promise<number> {
  const flag = { type: "boolean" } as const;
  let checks = ALL_CHECKS;
  let isJson: boolean;
  try {
    const { values } = parseArgs({ options: { changed: flag, since: { type: "string" }, json: flag, help: flag } });
    if (values.help) {
      console.log(HELP);
      return 0;
    }
    if (values.changed || values.since !== undefined) checks = checksOf(filesChangedSince(values.since ?? "HEAD"));
    isJson = values.json === true;
  } catch (error) {
    console.error(`${(error as Error).message.trim()}\n\n${HELP}`);
    return 2;
  }
  const results = await runChecks(!isJson, checks);
  if (isJson) console.log(JSON.stringify(results));
  return results.every(({ status }) => status === "passed") ? 0 : 1;
}

if (import.meta.url === pathToFileURL(process.argv[1] ?? "").href) process.exitCode = await main();

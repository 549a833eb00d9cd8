/** `pnpm test`: runs test suites. The last line of its output is `N passed, N failed, N skipped`. */
import { parseArgs } from "node:util";
import { measureCpuUse } from "./runner/cpu-use.ts";
import { SUITES } from "./runner/suites.ts";
import {
  applySkipPolicy,
  countResults,
  formatCounts,
  formatFileTimes,
  formatSummary,
  type TestResult,
} from "./runner/test-result.ts";

const SLOWEST_FILES = 10;
const DEFAULT_SUITES = [...SUITES].filter(([, suite]) => suite.isDefault).map(([name]) => name);

const USAGE = `pnpm test [SUITE ...] [--no-skips] [--times] [--json]

${[...SUITES].map(([name, { description }]) => `  ${name.padEnd(12)}${description}`).join("\n")}

  --no-skips  fail when a test is skipped because a prerequisite is missing
  --times     list the time of every file, not only of the slowest ${SLOWEST_FILES}
  --json      print only one JSON object with the counts and every result

Default suites: ${DEFAULT_SUITES.join(", ")}. Exit code: 0 passed, 1 failed, 2 invalid arguments.`;

function readArguments() {
  try {
    const flag = { type: "boolean", default: false } as const;
    const parsed = parseArgs({
      allowPositionals: true,
      options: { "no-skips": flag, times: flag, json: flag, help: flag },
    });
    const unknown = parsed.positionals.find((name) => !SUITES.has(name));
    if (unknown !== undefined) throw new Error(`Unknown suite '${unknown}'`);
    return parsed;
  } catch (error) {
    console.error(`${(error as Error).message}\n\n${USAGE}`);
    process.exit(2);
  }
}

const { values: flags, positionals } = readArguments();
if (flags.help) {
  console.log(USAGE);
  process.exit(0);
}
const print = flags.json ? () => {} : console.log;

async function runSuite(name: string): Promise<readonly TestResult[]> {
  print(`\n== ${name} ==`);
  const startedMs = performance.now();
  const reported = await SUITES.get(name)!.run(!flags.json);
  const ofSuite = reported.map((result) => applySkipPolicy(result, !flags["no-skips"]));
  const seconds = Math.round((performance.now() - startedMs) / 1000);
  print(`== ${name}: ${formatCounts(countResults(ofSuite))} in ${seconds} s`);
  return ofSuite;
}

const { background = [], serial = [] } = Object.groupBy(positionals.length > 0 ? positionals : DEFAULT_SUITES, (name) =>
  SUITES.get(name)!.runsInBackground ? "background" : "serial",
);
const cpuUse = measureCpuUse();
const inBackground = Promise.all(background.map(runSuite));
const results: TestResult[] = [];
for (const name of serial) results.push(...(await runSuite(name)));
results.push(...(await inBackground).flat());
print(`== CPU time: ${cpuUse()}`);
print(formatFileTimes(results, flags.times ? Infinity : SLOWEST_FILES));
const counts = countResults(results);
console.log(flags.json ? JSON.stringify({ ...counts, results }) : formatSummary(results));
process.exitCode = counts.failed === 0 ? 0 : 1;

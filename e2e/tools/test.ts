/** `pnpm test`: runs a tier of tests. The last line of its output is `N passed, N failed, N skipped`. */
import { parseArgs } from "node:util";
import { measureCpuUse } from "./runner/cpu-use.ts";
import { runSuites } from "./runner/suites.ts";
import { applySkipPolicy, countResults, formatFileTimes, formatSummary } from "./runner/test-result.ts";
import { BUDGET_MINUTES, findTestFiles, subjectsOf, type Tier, tierOf } from "./runner/tiers.ts";

const SLOWEST_FILES = 10;
const ALL_FILES = findTestFiles();
const LONG_FOLDERS = new Set(ALL_FILES.filter((path) => tierOf(path) === "long").map((path) => subjectsOf(path)[1]));

const USAGE = `pnpm test [full | long] [SUBJECT ...] [--skip-quick] [--no-skips] [--times] [--json]

  pnpm test       fast unit tests, the curl tour, a Kafka client, and a browser that kills a broker
  pnpm test full  also static checks, slow unit tests, real clusters, earlier data, the package and other clients
  pnpm test long  everything else: Apache Kafka, other connectors and longer fault runs

A subject is a suite (check, unit, sim, processes, browser), a package, a file's name without its extensions, or a
folder of e2e/tests: ${[...LONG_FOLDERS].join(", ")}.
Subjects without a tier are taken from full.

  --skip-quick  leave out the tests of plain \`pnpm test\`
  --no-skips    fail when a test is skipped because a prerequisite is missing
  --times       list the time of every file, not only of the slowest ${SLOWEST_FILES}
  --json        print only one JSON object with the counts and every result

Exit code: 0 passed, 1 failed, 2 invalid arguments.`;

function readArguments() {
  const flag = { type: "boolean", default: false } as const;
  const { values: flags, positionals } = parseArgs({
    allowPositionals: true,
    options: { "skip-quick": flag, "no-skips": flag, times: flag, json: flag, help: flag },
  });
  const [first] = positionals;
  const subjects = first === "full" || first === "long" ? positionals.slice(1) : positionals;
  const named: Tier[] = first === undefined ? ["quick"] : first === "long" ? ["long"] : ["quick", "full"];
  const tiers = named.filter((tier) => tier !== "quick" || !flags["skip-quick"]);
  if (tiers.length === 0) throw new Error("--skip-quick needs the tier full");
  const isSelected = (names: readonly string[]) => subjects.length === 0 || names.some((it) => subjects.includes(it));
  const files = ALL_FILES.filter((path) => tiers.includes(tierOf(path)) && isSelected(subjectsOf(path)));
  const unknown = subjects.find((name) => name !== "sim" && !files.some((path) => subjectsOf(path).includes(name)));
  if (unknown !== undefined) throw new Error(`The tier ${tiers.at(-1)} has no subject '${unknown}'`);
  return { flags, selection: { tiers, files, simulates: first !== undefined && isSelected(["sim"]) } };
}

function exitWithUsage(error: unknown): never {
  console.error(`${(error as Error).message}\n\n${USAGE}`);
  process.exit(2);
}

const { flags, selection } = await Promise.resolve().then(readArguments).catch(exitWithUsage);
if (flags.help) {
  console.log(USAGE);
  process.exit(0);
}

const cpuUse = measureCpuUse();
const reported = await runSuites({ ...selection, echo: !flags.json });
const results = reported.map((result) => applySkipPolicy(result, !flags["no-skips"]));
const counts = countResults(results);
if (flags.json) console.log(JSON.stringify({ ...counts, results }));
else {
  console.log(`== CPU time: ${cpuUse()}`);
  const minutes = Math.ceil(process.uptime() / 60);
  const budgetMinutes = BUDGET_MINUTES[selection.tiers.at(-1)!] - (flags["skip-quick"] ? BUDGET_MINUTES.quick : 0);
  if (minutes > budgetMinutes) console.log(`== This run took ${minutes} min, over its budget of ${budgetMinutes} min`);
  console.log(formatFileTimes(results, flags.times ? Infinity : SLOWEST_FILES));
  console.log(formatSummary(results));
}
process.exitCode = counts.failed === 0 ? 0 : 1;

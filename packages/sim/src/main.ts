/** `pnpm sim`: runs seeds, replays one, or checks that planted bugs are caught. Exits with 1 if anything failed. */
import { availableParallelism } from "node:os";
import { readArguments, USAGE, type Arguments } from "./arguments.ts";
import { PLANTED_BUGS, seedsFor } from "./faults/planted-bugs.ts";
import { runJobs } from "./pool.ts";
import type { Profile } from "./faults/profiles.ts";
import { runSeed, type RunReport } from "./run.ts";
import type { Job } from "./worker.ts";

/** The number of failures printed in full. The rest are only counted. */
const PRINTED_FAILURES_MAX = 3;
/** Fixed, so that adding a profile does not change which seeds the others run. Further profiles share their seeds. */
const ROTATION_SEEDS = 14;

async function main(): Promise<number> {
  const args = readArguments(process.argv.slice(2), availableParallelism());
  if (args.help) {
    console.log(USAGE);
    return 0;
  }
  if (args.planted) return checkPlanted(args);
  return args.replay ? replay(args) : runAll(args);
}

function replay(args: Arguments): number {
  const profile = args.profiles[0] ?? "swarm";
  const report = runSeed({ seed: args.from, profile, onTrace: (line) => console.log(line) });
  console.log(args.json ? JSON.stringify(report) : summary(report));
  return report.failure === null ? 0 : 1;
}

function summary(report: RunReport): string {
  const outcome = report.failure === null ? "ok" : `FAILED: ${report.failure}`;
  return `seed ${report.seed} ${report.profile}: ${outcome} (${report.turns} turns, ${report.acknowledged} records acknowledged, hash ${report.hash.toString(16)})`;
}

function* jobsOf({ from, to, profiles }: Arguments): Generator<Job> {
  const period = Math.min(ROTATION_SEEDS, profiles.length);
  for (let seed = from; seed <= to; seed++)
    for (let at = seed % period; at < profiles.length; at += period) yield { seed, profile: profiles[at]!, bug: null };
}

async function runAll(args: Arguments): Promise<number> {
  const startedMs = performance.now();
  const failures: RunReport[] = [];
  let runs = 0;
  let turns = 0;
  let acknowledged = 0;
  let elections = 0;
  let damagedLogs = 0;
  await runJobs(jobsOf(args), args.threads, (report) => {
    runs += 1;
    turns += report.turns;
    acknowledged += report.acknowledged;
    elections += report.elections;
    damagedLogs += report.damagedLogs;
    if (report.failure !== null) {
      failures.push(report);
      if (failures.length <= PRINTED_FAILURES_MAX) printFailure(report);
    }
    return performance.now() - startedMs < args.withinS * 1_000 ? "continue" : "stop";
  });
  const seconds = Math.round(performance.now() - startedMs) / 1000;
  const result = {
    passed: runs - failures.length,
    failed: failures.length,
    turns,
    acknowledged,
    elections,
    damagedLogs,
    seconds,
  };
  const failed = failures.map(({ seed, profile, failure }) => ({ seed, profile, failure }));
  if (args.json) console.log(JSON.stringify({ ...result, failures: failed }));
  else
    console.log(
      `${runs} seeds, ${failures.length} failed; ${turns} turns, ${acknowledged} records acknowledged, ${elections} elections, ` +
        `${damagedLogs} logs damaged, ${seconds} s`,
    );
  return failures.length === 0 ? 0 : 1;
}

function printFailure(report: RunReport): void {
  for (const line of report.trace) console.log(`  ${line}`);
  console.log(`FAILED: ${report.failure}`);
  console.log(`replay: ${replayCommand(report.seed, report.profile)}`);
}

function replayCommand(seed: number, profile: Profile): string {
  return `pnpm sim --seed ${seed} --profile ${profile}`;
}

async function checkPlanted(args: Arguments): Promise<number> {
  let missed = 0;
  for (const planted of PLANTED_BUGS) {
    const { bug, is, profile, seeds } = planted;
    const jobs = seedsFor(planted).map((seed): Job => ({ seed, profile, bug }));
    let caught: RunReport | null = null;
    await runJobs(jobs, args.threads, (report) => {
      if (report.failure === null) return "continue";
      caught ??= report;
      return "stop";
    });
    const found = caught as RunReport | null;
    if (!found) missed += 1;
    console.log(
      found
        ? `caught  ${bug} by seed ${found.seed}: ${found.failure?.split("\n")[0]}`
        : `MISSED  ${bug} (${is}) in ${seeds} seeds`,
    );
  }
  return missed === 0 ? 0 : 1;
}

try {
  process.exitCode = await main();
} catch (error) {
  console.error(error instanceof Error ? error.message : String(error));
  process.exitCode = 1;
}

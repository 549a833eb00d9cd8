/**
 * `pnpm kills`: kills one, two or all brokers with SIGKILL during small acks=all writes. Each round is checked at its
 * end, and again after a final kill of all brokers. Exits with 1 if an acknowledged record is lost, moved, duplicated
 * or reordered, or if writes do not resume.
 */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { seededRandom } from "@vitrine/core";
import { startCluster } from "../../fixtures/cluster/cluster.ts";
import { BROKER_IDS, checkRound, killAndRestart, type Round, runRound } from "./round.ts";

const ROUND_MS = 120_000;
const PROBLEMS_SHOWN_MAX = 20;
const OUTPUT_CHARS_MAX = 4_000;
const USAGE = `pnpm kills [--minutes N] [--seed N] [--json]
--minutes  how long to kill brokers (default: 5)
--seed     seed for the victims and the delays (default: a new one for each run, which is printed)
--json     print the summary as one JSON object on standard output`;

const { values } = parseArgs({
  options: {
    minutes: { type: "string", default: "5" },
    seed: { type: "string", default: String(Date.now() % 1_000_000) },
    json: { type: "boolean", default: false },
    help: { type: "boolean", short: "h", default: false },
  },
});
const minutes = Number(values.minutes);
const seed = Number(values.seed);
if (values.help || !(minutes > 0 && Number.isFinite(minutes) && Number.isSafeInteger(seed))) {
  console.error(USAGE);
  process.exit(values.help ? 0 : 2);
}
// The exit handler of startCluster() stops the cluster.
for (const signal of ["SIGINT", "SIGTERM"] as const) process.once(signal, () => process.exit(130));

const log = (line: string) => console.error(line);
const random = seededRandom(seed);
const dataDir = mkdtempSync(join(tmpdir(), "vitrine-kills-"));
log(`seed ${seed}, data directory ${dataDir}`);
const cluster = await startCluster({ dataDir });
const rounds: Round[] = [];
let problems: string[] = [];
try {
  const endsAtMs = performance.now() + minutes * 60_000;
  while (performance.now() < endsAtMs && problems.length === 0) {
    log(`round ${rounds.length + 1}`);
    const durationMs = Math.min(ROUND_MS, endsAtMs - performance.now());
    rounds.push(await runRound(cluster, { topic: `kills-${rounds.length + 1}`, durationMs, random, log }));
    problems = await checkRound(cluster, rounds.at(-1)!);
  }
  if (problems.length === 0) {
    log("killing all brokers, and checking every round again");
    await killAndRestart(cluster, BROKER_IDS, 0);
    for (const round of rounds) problems = problems.concat(await checkRound(cluster, round));
  }
} catch (error) {
  problems.push(`${String(error)}\nThe cluster's last output:\n${cluster.output.slice(-OUTPUT_CHARS_MAX)}`);
} finally {
  await cluster.stop();
}

const kills = rounds.flatMap((round) => round.kills);
const reports = rounds.flatMap((round) => round.reports);
const summary = {
  seed,
  minutes,
  kills: kills.length,
  killsOfAllBrokers: kills.filter((victims) => victims.length === BROKER_IDS.length).length,
  acknowledged: reports.reduce((sum, report) => sum + report.acknowledged.length, 0),
  unacknowledged: reports.reduce((sum, report) => sum + report.failed.length, 0),
  problemCount: problems.length,
  problems: problems.slice(0, PROBLEMS_SHOWN_MAX),
};
if (values.json) console.log(JSON.stringify(summary));
for (const problem of summary.problems) log(`PROBLEM ${problem}`);
log(
  `${problems.length === 0 ? "no loss" : `FAILED; the data remains in ${dataDir}`}: ${summary.acknowledged} acknowledged ` +
    `records, ${summary.kills} kills (${summary.killsOfAllBrokers} of all brokers), seed ${seed}`,
);
if (problems.length === 0) rmSync(dataDir, { recursive: true, force: true, maxRetries: 20, retryDelay: 100 });
process.exit(problems.length === 0 ? 0 : 1);

/**
 * `pnpm soak`: runs a cluster under a light mixed workload, and reports how each process's memory, open files and
 * timers grow after the warm-up. Exits with 1 if something grows, and with 3 if the run was too short to decide.
 */
import { parseArgs } from "node:util";
import { startCluster } from "../fixtures/cluster.ts";
import { MixedLoad } from "./load.ts";
import {
  type Figure,
  type FigureFacts,
  figuresOf,
  processesOf,
  type Sample,
  sample,
  type Watched,
} from "./processes.ts";
import { type Slope, slopeOf, timeForMs, type Verdict, verdictOn } from "./slope.ts";

const MINUTE_MS = 60_000;
const SAMPLE_EVERY_MS = 5_000;
/** Each collection stops a process for some hundredths of a second. */
const COLLECT_EVERY_MS = 30_000;
const TOLD_EVERY_MS = MINUTE_MS;
/** A short run looks at its second half. */
const WARM_UP_MS = 10 * MINUTE_MS;
const USAGE = `pnpm soak [--minutes N] [--pace N] [--kept] [--json]
--minutes  duration (default: 60). Memory fluctuates by a few MiB, so detecting 1 MiB per hour takes about an hour
--pace     multiplies the turnover of groups and tails (default: 1), so that their leaks show sooner
--kept     collect garbage twice a minute and check retained instead of total memory; finds leaks four times faster
--json     print only one JSON object on standard output`;

const { values } = parseArgs({
  options: {
    minutes: { type: "string", default: "60" },
    pace: { type: "string", default: "1" },
    kept: { type: "boolean", default: false },
    json: { type: "boolean", default: false },
    help: { type: "boolean", short: "h", default: false },
  },
});
const [minutes, pace] = [Number(values.minutes), Number(values.pace)];
if (values.help || !(minutes > 0) || !(pace > 0)) {
  console.error(USAGE);
  process.exit(values.help ? 0 : 2);
}
if (process.platform !== "linux") {
  console.error("pnpm soak requires Linux, because it reads process memory from /proc");
  process.exit(2);
}

interface Told {
  readonly process: string;
  readonly figure: Figure;
  readonly last: number;
  readonly slope: Slope | null;
  readonly verdict: Verdict | null;
}

const say = (line: string) => console.error(line);
const labelOf = (verdict: Verdict) => (verdict === "cannot be told yet" ? "inconclusive" : verdict);
// What was started is ended on the way out.
for (const signal of ["SIGINT", "SIGTERM"] as const) process.once(signal, () => process.exit(130));

const cluster = await startCluster();
const watched = processesOf(cluster);
const figures = figuresOf(values.kept);
const everyMs = values.kept ? COLLECT_EVERY_MS : SAMPLE_EVERY_MS;
const samples = new Map<Watched, { readonly atMs: number; readonly sample: Sample }[]>(watched.map((one) => [one, []]));
const load = await MixedLoad.start({ cluster, pace });
const startedAtMs = performance.now();
const endsAtMs = startedAtMs + minutes * MINUTE_MS;
const countsFromMs = startedAtMs + Math.min(WARM_UP_MS, (minutes * MINUTE_MS) / 2);
say(
  `running for ${minutes} minutes, including ${((countsFromMs - startedAtMs) / MINUTE_MS).toFixed(1)} minutes of warm-up`,
);
try {
  for (let toldAtMs = startedAtMs, nowMs = startedAtMs; nowMs < endsAtMs; nowMs = performance.now()) {
    for (const [one, taken] of samples) taken.push({ atMs: performance.now(), sample: await sample(one, values.kept) });
    if (nowMs - toldAtMs >= TOLD_EVERY_MS) {
      toldAtMs = nowMs;
      tellProgress(nowMs);
    }
    await new Promise((resolve) => setTimeout(resolve, Math.min(everyMs, Math.max(0, endsAtMs - nowMs))));
  }
} finally {
  await load.stop();
  await cluster.stop();
}

const told = watched.flatMap((one) => figures.map((figure) => judge(one, figure)));
const lookedMs = endsAtMs - countsFromMs;
const verdicts = told.map(({ verdict }) => verdict);
const verdict: Verdict = verdicts.includes("grows")
  ? "grows"
  : verdicts.includes("cannot be told yet")
    ? "cannot be told yet"
    : "levels off";
if (values.json) console.log(JSON.stringify({ minutes, pace, verdict, counts: load.counts, figures: told }));
else for (const line of told) console.log(lineOf(line));
say(`${labelOf(verdict)} (measured for ${(lookedMs / MINUTE_MS).toFixed(0)} minutes). ${whatWasDone()}`);
process.exit(verdict === "levels off" ? 0 : verdict === "grows" ? 1 : 3);

function judge(one: Watched, { name, perHourMax }: FigureFacts): Told {
  const taken = samples.get(one)!;
  const counted = taken.filter(({ atMs }) => atMs >= countsFromMs);
  const slope = slopeOf(counted.map((each) => ({ atMs: each.atMs, value: each.sample[name] })));
  const last = taken.at(-1)?.sample[name] ?? Number.NaN;
  return {
    process: one.name,
    figure: name,
    last,
    slope,
    verdict: perHourMax === null ? null : verdictOn(slope, perHourMax),
  };
}

function lineOf({ process: name, figure, last, slope, verdict: judged }: Told): string {
  const { unit, perHourMax } = figures.find((each) => each.name === figure)!;
  const grows = slope === null ? "?" : `${signed(slope.perHour)} ± ${slope.plusMinus.toFixed(1)} per hour`;
  const needed =
    judged === "cannot be told yet" && slope !== null && perHourMax !== null
      ? `; at this noise level, a result needs ${Math.ceil((WARM_UP_MS + timeForMs(lookedMs, slope, perHourMax / 2)) / MINUTE_MS)} minutes`
      : "";
  const end = judged === null ? "" : `  ${labelOf(judged)}${needed}`;
  return `${name.padEnd(9)} ${figure.padEnd(8)} ${last.toFixed(0).padStart(5)} ${unit.padEnd(4)} ${grows.padEnd(28)}${end}`;
}

function signed(value: number): string {
  return `${value < 0 ? "" : "+"}${value.toFixed(1)}`;
}

function tellProgress(nowMs: number): void {
  const memory = [...samples].map(([{ name }, taken]) => `${name} ${taken.at(-1)!.sample.memory.toFixed(0)}`);
  say(`${((nowMs - startedAtMs) / MINUTE_MS).toFixed(0)} min, MiB: ${memory.join(", ")}. ${whatWasDone()}`);
}

function whatWasDone(): string {
  const { written, read, groups, tails, failed, lastFailure } = load.counts;
  const trouble = failed === 0 ? "" : `; ${failed} calls failed, last: ${lastFailure}`;
  return `${written} records written, ${read} reads, ${groups} groups, ${tails} tails${trouble}`;
}

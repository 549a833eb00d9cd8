/**
 * `pnpm soak`: runs a cluster under a light mixed workload, and reports how each process's memory, open files and
 * timers grow in the second half of the run. A run that ends early still reports its samples.
 */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import { startCluster } from "../../fixtures/cluster/cluster.ts";
import { createChurnTopic } from "./churn-cycles.ts";
import { fillHistories } from "./fill.ts";
import { MixedLoad } from "./load.ts";
import { figuresOf, processesOf, sampleAll } from "./processes.ts";
import { reportOf, type Round, textOf } from "./report.ts";
import { installProbe } from "./retained-memory.ts";

const MINUTE_MS = 60_000;
const SAMPLE_INTERVAL_MS = 5_000;
/** A sample's collections can pause a process for seconds. A failover would move memory and connections elsewhere. */
const PAUSE_TOLERANCE = {
  VITRINE_SET_CONTROLLER_QUORUM_FETCH_TIMEOUT_MS: "20000",
  VITRINE_SET_BROKER_SESSION_TIMEOUT_MS: "30000",
};
const KEPT_SAMPLE_INTERVAL_MS = 30_000;
/** Sampling that fails for this long means that a process has exited or hangs. */
const SAMPLE_GAP_MAX_MS = 2 * MINUTE_MS;
const LOAD_STOP_TIMEOUT_MS = 30_000;
const EXIT_CODES = { "levels off": 0, grows: 1, inconclusive: 3 };
const USAGE = `pnpm soak [--minutes N] [--fill] [--pace N] [--kept] [--json] [--out FILE]
--minutes  duration (default: 60). The first half is warm-up
--fill     first fill the bounded histories. Otherwise they fill during the soak, which looks like a leak
--pace     multiplies the turnover of connections, groups and topics (default: 1), so that their leaks show sooner
--kept     after every 30 s of load, pause it, collect garbage, and check retained instead of total memory
--json     print only one JSON object on standard output
--out      also write that object to FILE, once a minute and at the end
Exit codes: 0 everything levels off, 1 something grows or a process failed, 3 inconclusive, 130 interrupted`;

const { values } = parseArgs({
  options: {
    minutes: { type: "string", default: "60" },
    fill: { type: "boolean", default: false },
    pace: { type: "string", default: "1" },
    kept: { type: "boolean", default: false },
    json: { type: "boolean", default: false },
    out: { type: "string" },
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

const interrupt = new AbortController();
for (const signal of ["SIGINT", "SIGTERM"] as const)
  process.on(signal, () => (interrupt.signal.aborted ? process.exit(130) : interrupt.abort()));

const probeDir = values.kept ? mkdtempSync(join(tmpdir(), "vitrine-soak-")) : null;
const cluster = await startCluster({
  readyTimeoutMs: 5 * MINUTE_MS,
  env: probeDir === null ? {} : { ...installProbe(probeDir), ...PAUSE_TOLERANCE },
});
const watched = processesOf(cluster);
const figures = figuresOf(values.kept);
const rounds: Round[] = [];
await createChurnTopic(cluster);
if (values.fill)
  await fillHistories(cluster, interrupt.signal).catch(async (error: unknown) => {
    await cluster.stop();
    throw error;
  });
const load = await MixedLoad.start({ cluster, pace });
let failure: string | null = null;
console.error(`running for ${minutes} minutes; the first half is warm-up`);
try {
  await sampleUntilEnd();
} catch (error) {
  failure = error instanceof Error ? error.message : String(error);
} finally {
  await Promise.race([load.stop(), sleep(LOAD_STOP_TIMEOUT_MS)]);
  await cluster.stop();
  if (probeDir !== null) rmSync(probeDir, { recursive: true });
}

const result = saveResult();
console.log(values.json ? JSON.stringify(result) : textOf(result));
console.error(`${failure === null ? result.verdict : `failed: ${failure}`}. ${loadSummary()}`);
process.exit(interrupt.signal.aborted ? 130 : failure === null ? EXIT_CODES[result.verdict] : 1);

async function sampleUntilEnd(): Promise<void> {
  const startedAtMs = performance.now();
  const elapsedMs = () => performance.now() - startedAtMs;
  const intervalMs = values.kept ? KEPT_SAMPLE_INTERVAL_MS : SAMPLE_INTERVAL_MS;
  for (let printedMinute = -1; !interrupt.signal.aborted;) {
    const atMs = elapsedMs();
    try {
      const sample = () => sampleAll(watched, probeDir);
      const samples = await (values.kept ? load.whilePaused(sample) : sample());
      rounds.push({ atMs, written: load.counts.written, samples });
    } catch (error) {
      if (atMs - (rounds.at(-1)?.atMs ?? 0) >= SAMPLE_GAP_MAX_MS || atMs >= minutes * MINUTE_MS) throw error;
      console.error(`skipped a sample: ${String(error)}`);
    }
    if (atMs >= minutes * MINUTE_MS) return;
    if (Math.floor(atMs / MINUTE_MS) > printedMinute) {
      printedMinute = Math.floor(atMs / MINUTE_MS);
      console.error(`${printedMinute} min, MiB: ${sizesOf(rounds.at(-1)?.samples ?? {})}. ${loadSummary()}`);
      saveResult();
    }
    const pauseMs = Math.max(1, Math.min(intervalMs, minutes * MINUTE_MS - elapsedMs()));
    await sleep(pauseMs, undefined, { signal: interrupt.signal }).catch(() => {});
  }
}

function saveResult() {
  const saved = { ...reportOf(rounds, figures), pace, isFilled: values.fill, failure, counts: load.counts, rounds };
  if (values.out !== undefined) writeFileSync(values.out, `${JSON.stringify(saved)}\n`);
  return saved;
}

function sizesOf(samples: Round["samples"]): string {
  const sizes = Object.entries(samples).map(([name, { memory, kept, objects, native }]) => {
    const retained = ` (kept ${kept.toFixed(1)}, objects ${objects.toFixed(1)}, native ${native.toFixed(1)})`;
    return `${name} ${memory.toFixed(0)}${values.kept ? retained : ""}`;
  });
  return sizes.join(", ");
}

function loadSummary(): string {
  const { written, read, groups, tails, cycles, failed, lastFailure } = load.counts;
  const failures = failed === 0 ? "" : `; ${failed} calls failed, last: ${lastFailure}`;
  return `${written} records written, ${read} reads, ${groups} groups, ${tails} tails, ${cycles} churn cycles${failures}`;
}

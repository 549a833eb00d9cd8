/**
 * `pnpm bench [name ...]` runs the named benchmarks, or all, and prints one JSON object for each. `--json` prints only
 * JSON, one line each. `--write` stores the results in results.ndjson and regenerates the tables of benchmarks.md and
 * the README. `--only` selects workloads, `--peer` alternates with Apache Kafka, and `--pairs` is an alias of
 * `--repeat`. `--scale` multiplies the size or duration of the benchmarks that support it, and `--warm-up` limits how
 * long a benchmark waits for its rates to level off. `--keep` names a directory in which `aged` keeps its data for
 * later runs.
 */
import { execFileSync } from "node:child_process";
import { parseArgs } from "node:util";
import buildConsole from "../tools/runner/build-console.ts";
import { ROOT } from "../tools/run-command.ts";
import { aged } from "./aged/aged.ts";
import { consoleCost } from "./console.ts";
import { failover } from "./failover.ts";
import { interfaces } from "./interfaces/interfaces.ts";
import { kafkaReplicated } from "./kafka.ts";
import { describeOtherWork, thisMachine } from "./machine.ts";
import { keepResults, reasonNotToKeep } from "./page.ts";
import { partitionView } from "./partition-view.ts";
import { partitions } from "./partitions.ts";
import { produceHttp } from "./produce-http.ts";
import { clear } from "./clear.ts";
import { pytest } from "./pytest.ts";
import { replay } from "./replay.ts";
import { type Bench, type BenchResult, PEERS } from "./result.ts";
import { rollingUpgrade } from "./rolling-upgrade.ts";
import { startUp } from "./start-up.ts";
import { steadyLoad } from "./steady-load.ts";
import { streams } from "./streams/streams.ts";
import { curlToPage } from "./web/curl-to-page.ts";
import { conditionalWrites } from "./web/conditional-writes.ts";
import { fanOut } from "./web/fan-out.ts";
import { jobs } from "./web/jobs.ts";
import { keyHistory } from "./web/key-history.ts";
import { oneRecord } from "./web/one-record.ts";
import { subscribers } from "./web/subscribers.ts";

const BENCHES: readonly Bench[] = [
  curlToPage,
  startUp,
  pytest,
  clear,
  kafkaReplicated,
  steadyLoad,
  fanOut,
  oneRecord,
  conditionalWrites,
  subscribers,
  keyHistory,
  replay,
  interfaces,
  produceHttp,
  failover,
  rollingUpgrade,
  jobs,
  consoleCost,
  partitionView,
  partitions,
  aged,
  streams,
];
const WITH_PEER: readonly Bench[] = [kafkaReplicated, steadyLoad, replay];
const WARM_UP_SECONDS = 900;
const SHAPES = [...new Set(BENCHES.flatMap((bench) => bench.shapes ?? []))];
const USAGE = `pnpm bench [name ...] [--json] [--write] [--repeat N] [--only SHAPE,...] [--scale F]
           [--warm-up SECONDS] [--peer ${PEERS.join("|")}] [--keep DIR]
names: ${BENCHES.map((bench) => bench.name).join(", ")}
shapes: ${SHAPES.join(", ")}
Exit codes: 0 measured, 1 a result was wrong, 2 invalid arguments, 3 --write on a busy machine or with no result`;

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    json: { type: "boolean" },
    write: { type: "boolean" },
    repeat: { type: "string" },
    pairs: { type: "string" },
    only: { type: "string" },
    scale: { type: "string" },
    "warm-up": { type: "string" },
    peer: { type: "string" },
    keep: { type: "string" },
    help: { type: "boolean", short: "h" },
  },
});
const repeatText = values.repeat ?? values.pairs;
const repeat = repeatText === undefined ? null : Number(repeatText);
const only = values.only?.split(",") ?? null;
const peer = PEERS.find((name) => name === values.peer) ?? null;
const scale = Number(values.scale ?? 1);
const warmUpSeconds = Number(values["warm-up"] ?? WARM_UP_SECONDS * scale);
const wrong = usageError();
if (values.help || wrong !== null) {
  console.error(wrong === null ? USAGE : `${wrong}\n${USAGE}`);
  process.exit(values.help ? 0 : 2);
}

function usageError(): string | null {
  const unknown = positionals.filter((name) => !BENCHES.some((bench) => bench.name === name));
  if (unknown.length > 0) return `unknown benchmark ${unknown.join(", ")}`;
  if (repeat !== null && !(Number.isSafeInteger(repeat) && repeat > 0))
    return `--repeat must be a positive integer, not ${repeatText}`;
  if (!(scale > 0 && Number.isFinite(scale))) return `--scale must be a positive number, not ${values.scale}`;
  if (!(warmUpSeconds > 0 && Number.isFinite(warmUpSeconds)))
    return `--warm-up must be a positive number of seconds, not ${values["warm-up"]}`;
  const scalable = BENCHES.filter((bench) => bench.isScalable).map((bench) => bench.name);
  const isScalable = positionals.length > 0 && positionals.every((name) => scalable.includes(name));
  if (scale !== 1 && !isScalable) return `--scale works only with the benchmarks ${scalable.join(", ")}`;
  if (scale < 1 && values.write) return `--write needs a --scale of at least 1, not ${values.scale}`;
  if (values.keep !== undefined && positionals.length > 0 && !positionals.includes(aged.name))
    return `--keep works only with the benchmark ${aged.name}`;
  const unknownShapes = only?.filter((name) => !SHAPES.includes(name)) ?? [];
  if (unknownShapes.length > 0) return `unknown shape ${unknownShapes.join(", ")}`;
  if (values.peer !== undefined && peer === null) return `unknown peer ${values.peer}; use ${PEERS.join(" or ")}`;
  if (values.write && only !== null) return "--write replaces all rows of a benchmark, so it does not work with --only";
  const compared = WITH_PEER.find(({ name }) => positionals.length === 0 || positionals.includes(name));
  if (values.write && compared && peer !== "kafka")
    return `--write of ${compared.name} needs --peer kafka, because the summary compares with it`;
  return null;
}

// Otherwise each cluster starts the build, whose CPU time and memory would be measured too.
await buildConsole();
const commit = execFileSync("git", ["rev-parse", "--short=8", "HEAD"], { cwd: ROOT, encoding: "utf8" }).trim();
const results: BenchResult[] = [];
for (const bench of BENCHES.filter(({ name }) => positionals.length === 0 || positionals.includes(name))) {
  const log = (line: string) => {
    if (!values.json) console.error(line);
  };
  log(`${bench.title} (${bench.name})`);
  const machine = await thisMachine();
  const otherWork = describeOtherWork(machine);
  if (otherWork !== null && values.write) {
    console.error(`--write needs a quiet machine, but ${otherWork}. Stop that work, or run without --write.`);
    process.exit(3);
  }
  if (otherWork !== null) console.error(`  The figures will be unreliable: ${otherWork}.`);
  const startedAt = new Date().toISOString();
  const startedAtMs = performance.now();
  const measured = await bench.run({
    repeat,
    only: bench.shapes ? only : null,
    peer,
    scale,
    warmUpSeconds,
    keepDir: values.keep ?? null,
    log,
  });
  const tookSeconds = Math.round((performance.now() - startedAtMs) / 1000);
  const command = [
    `pnpm bench ${bench.name}`,
    ...(repeat === null ? [] : [`--repeat ${repeat}`]),
    ...(bench.shapes && only !== null ? [`--only ${only.join(",")}`] : []),
    ...(WITH_PEER.includes(bench) && peer !== null ? [`--peer ${peer}`] : []),
    ...(scale === 1 ? [] : [`--scale ${scale}`]),
    ...(measured.warmUps && values["warm-up"] ? [`--warm-up ${warmUpSeconds}`] : []),
  ].join(" ");
  const result: BenchResult = { name: bench.name, command, commit, startedAt, tookSeconds, machine, ...measured };
  results.push(result);
  console.log(values.json ? JSON.stringify(result) : JSON.stringify(result, null, 2));
  if (values.write && reasonNotToKeep(result) === null) keepResults([result]);
}
const unwritten = values.write ? results.filter((result) => reasonNotToKeep(result) !== null) : [];
for (const result of unwritten)
  console.error(`The stored results of ${result.name} are unchanged. ${reasonNotToKeep(result)}`);
if (results.some((result) => result.rows.some((row) => Number(row.figures["wrong"] ?? 0) > 0))) process.exit(1);
process.exit(unwritten.length > 0 ? 3 : 0);

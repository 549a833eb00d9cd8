/** `pnpm churn`: creates and removes connections, groups and topics at full speed, and shows what processes retain. */
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { readlink } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { parseArgs } from "node:util";
import { startCluster } from "../../fixtures/cluster/cluster.ts";
import { createChurnTopic, CYCLES, runCycles } from "./churn-cycles.ts";
import { grownOwners, type HeapSnapshot, ownersOf } from "./heap-owners.ts";
import { processesOf, type Watched } from "./processes.ts";
import { installProbe, retainedMemory } from "./retained-memory.ts";

const OWNERS_SHOWN = 25;
const USAGE = `pnpm churn [--rounds N] [--warm-up N] [--cycles N] [--only KIND]... [--snapshots DIR]
--rounds     number of measurements (default: 5)
--warm-up    how many of them are warm-up (default: 1). The bounded histories take about 30,000 cycles to fill
--cycles     cycles of each kind per round (default: 200)
--only       ${[...CYCLES.keys()].join(", ")}
--snapshots  write heap snapshots of the gateway and broker 1 after the warm-up and the last round, and list what
             grew. A snapshot itself raises the figure "native"
Requires Linux. Sizes are in KiB after garbage collection. "native" is anonymous memory outside the main thread's heap and
buffers: worker threads, SQLite and the C library.`;

const { values } = parseArgs({
  options: {
    rounds: { type: "string", default: "5" },
    "warm-up": { type: "string", default: "1" },
    cycles: { type: "string", default: "200" },
    only: { type: "string", multiple: true, default: [...CYCLES.keys()] },
    snapshots: { type: "string" },
    help: { type: "boolean", short: "h", default: false },
  },
});
const [rounds, cycles] = [Math.floor(Number(values.rounds)), Number(values.cycles)];
const warmUpRounds = Math.floor(Number(values["warm-up"]));
const isValid =
  warmUpRounds >= 1 && rounds > warmUpRounds && cycles > 0 && values.only.every((kind) => CYCLES.has(kind));
if (values.help || !isValid || process.platform !== "linux") {
  console.error(USAGE);
  process.exit(values.help ? 0 : 2);
}

const dir = resolve(values.snapshots ?? mkdtempSync(join(tmpdir(), "vitrine-churn-")));
mkdirSync(dir, { recursive: true });
const cluster = await startCluster({
  env: { ...installProbe(dir), VITRINE_SET_LOG_RETENTION_CHECK_INTERVAL_MS: "1000" },
});
const watched = processesOf(cluster);
const withSnapshots = values.snapshots === undefined ? [] : [watched.at(-1)!, watched[0]!];
try {
  await createChurnTopic(cluster);
  printRow(["round", "process", "objects", "code", "buffers", "heap", "native", "timers", "sockets", "files"]);
  for (let round = 1; round <= rounds; round++) {
    for (const kind of values.only) await runCycles(cluster, { kind, round, cycles });
    for (const one of watched) await measure(one, round);
  }
} finally {
  await cluster.stop();
  if (values.snapshots === undefined) rmSync(dir, { recursive: true });
}
for (const one of withSnapshots) {
  const ownersAfter = (round: number) =>
    ownersOf(JSON.parse(readFileSync(snapshotPath(one, round), "utf8")) as HeapSnapshot);
  console.log(`\n${one.name}: bytes and objects added in ${(rounds - warmUpRounds) * cycles} cycles, by owner`);
  for (const { owner, objects, bytes } of grownOwners(ownersAfter(warmUpRounds), ownersAfter(rounds)).slice(
    0,
    OWNERS_SHOWN,
  ))
    printRow([bytes, objects, `  ${owner}`]);
}

async function measure(one: Watched, round: number): Promise<void> {
  const { name, pid } = one;
  const path = join(dir, String(pid));
  const takesSnapshot = withSnapshots.includes(one) && (round === warmUpRounds || round === rounds);
  if (takesSnapshot) writeFileSync(`${path}.heapsnapshot`, "");
  const { objectBytes, codeBytes, bufferBytes, heapBytes, nativeBytes, timers } = await retainedMemory(dir, pid);
  if (takesSnapshot) renameSync(`${path}.heapsnapshot`, snapshotPath(one, round));
  const sizes = [objectBytes, codeBytes, bufferBytes, heapBytes, nativeBytes];
  // A descriptor may close before its link is read.
  const links = await Promise.allSettled(readdirSync(`/proc/${pid}/fd`).map((fd) => readlink(`/proc/${pid}/fd/${fd}`)));
  const open = links.flatMap((link) => (link.status === "fulfilled" ? link.value : []));
  const sockets = open.filter((target) => target.startsWith("socket:")).length;
  printRow([round, name, ...sizes.map((bytes) => Math.round(bytes / 1024)), timers, sockets, open.length - sockets]);
}

function snapshotPath({ name }: Watched, round: number): string {
  return join(dir, `${name.replace(" ", "-")}-round-${round}.heapsnapshot`);
}

function printRow(cells: readonly (string | number)[]): void {
  console.log(cells.map((cell) => String(cell).padStart(10)).join(""));
}

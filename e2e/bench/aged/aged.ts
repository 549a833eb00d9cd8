/**
 * Whether accumulated state slows a broker: the same measurements on a new directory and on two with a history. The
 * previous release takes its turns on a copy of the oldest, because figures from separate runs differ too much to show
 * a regression.
 */
import { cpSync, mkdtempSync, readdirSync, rmSync, statSync, utimesSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { RunningCluster } from "../../fixtures/cluster/cluster.ts";
import { PREVIOUS_RELEASE } from "@vitrine/core";
import { bundledEntry, earlierRelease } from "../../fixtures/cluster/earlier-release.ts";
import { vitrineEntry } from "../../fixtures/cluster/vitrine-entry.ts";
import { anonymousMemoryBytes, childrenOf } from "../../fixtures/system/process-memory.ts";
import { CpuMeter, type CpuSeconds } from "../cpu-seconds.ts";
import { median, quantile } from "../percentiles.ts";
import { type Bench, type BenchRow, skipped } from "../result.ts";
import { settle } from "../settle.ts";
import { directoryWith, startBroker } from "./build-directory.ts";
import { aboveNew, atMost, type Goal, rowOf, timesNew } from "./goals.ts";
import { dataFilesOf, type History, PARTITIONS, SAMPLES, verifyHistory } from "./history.ts";
import { AROUND_FILE_CHANGE_MS, fileChangePauseMs, IDLE_MS, idleLoad, latenciesMs, startMs } from "./measurements.ts";

const OLD: History = { files: 1_000, groups: 10_000 };
const ROUNDS = 3;
/** Room for the scrub's progress file. One copy of the partitions' state would exceed it. */
const HOUSEKEEPING_KIB = 100;
const MEMORY_GOAL = aboveNew(150);

/** One column of the table. */
interface Subject {
  readonly history: History;
  readonly dataDir: string;
  /** The `vitrine` command that runs on it. */
  readonly entry: string;
}

interface Run {
  readonly rounds: number;
  readonly log: (line: string) => void;
  readonly report: (shape: string, values: readonly number[], goal?: Goal) => void;
}

export const aged: Bench = {
  name: "aged",
  title: "An old data directory",
  isScalable: true,
  async run(options) {
    if (process.platform !== "linux") return skipped("it reads /proc, which needs Linux", options);
    const previous = earlierRelease(PREVIOUS_RELEASE);
    if (!previous.ok) return skipped(previous.reason, options);
    const currentEntry = await vitrineEntry();
    // `share` is the size of the history, relative to the old one.
    const columns = [
      { share: 0, entry: currentEntry },
      { share: 0.1, entry: currentEntry },
      { share: 1, entry: currentEntry },
      { share: 1, entry: bundledEntry(previous.entry) },
    ];
    const startedAtMs = performance.now();
    const rows: BenchRow[] = [];
    const run: Run = {
      rounds: options.repeat ?? ROUNDS,
      log: (line) => options.log(`${((performance.now() - startedAtMs) / 1_000).toFixed(0).padStart(5)} s  ${line}`),
      report(shape, values, goal) {
        const row = rowOf(shape, values, goal);
        rows.push(row);
        const figures = Object.entries(row.figures).map(([name, value]) => `${name} ${value}`);
        run.log(`${shape}: ${figures.join(", ")}`);
      },
    };
    const workDir = mkdtempSync(join(tmpdir(), "vitrine-aged-"));
    try {
      const subjects: Subject[] = [];
      for (const { share, entry } of columns) {
        const history = {
          files: Math.ceil(OLD.files * share * options.scale),
          groups: Math.ceil(OLD.groups * share * options.scale),
        };
        const built = await directoryWith(history, options.keepDir ?? workDir, run.log);
        // The measurements write, so they get a copy.
        const copy = join(workDir, `copy-${subjects.length}`);
        cpSync(built, copy, { recursive: true });
        markAsRead(copy);
        subjects.push({ history, dataDir: copy, entry });
      }
      const cpuSeconds = await measure(subjects, run);
      return { method: methodOf(run), cpuSeconds, rows };
    } finally {
      rmSync(workDir, { recursive: true, force: true, maxRetries: 20, retryDelay: 100 });
    }
  },
};

/** Linux stores a file's access time at its first read after a copy, and counts that as a write of the broker. */
function markAsRead(dir: string): void {
  const afterCopy = new Date(Date.now() + 60_000);
  for (const name of readdirSync(dir, { recursive: true, encoding: "utf8" }))
    utimesSync(join(dir, name), afterCopy, statSync(join(dir, name)).mtime);
}

async function measure(subjects: readonly Subject[], run: Run): Promise<CpuSeconds> {
  const { rounds, log, report } = run;
  const histories = subjects.map(({ history }) => history);
  report(
    "remembered Idempotency-Keys",
    histories.map(({ files }) => files * PARTITIONS),
  );
  report(
    "groups with offsets",
    histories.map(({ groups }) => groups),
  );
  const starts = await alternate(subjects, rounds, ({ dataDir, entry }) => startMs(dataDir, entry));
  report("start to first write ms", starts.map(median), timesNew(3));

  log(`leaving the brokers idle for ${IDLE_MS / 1_000} s`);
  await using running = new AsyncDisposableStack();
  const clusters: RunningCluster[] = [];
  const cpu = new CpuMeter();
  const idling = [];
  for (const { dataDir, entry } of subjects) {
    const cluster = running.use(await startBroker(dataDir, entry));
    clusters.push(cluster);
    cpu.watch(cluster.ready.brokers[0]!.pid, true);
    idling.push(idleLoad(cluster));
  }
  const idle = await Promise.all(idling);
  report(
    "idle CPU, % of a core",
    idle.map(({ cores }) => cores * 100),
    timesNew(2),
  );
  report(
    "idle disk writes KiB",
    idle.map(({ writtenBytes }) => writtenBytes / 1024),
    aboveNew(HOUSEKEEPING_KIB),
  );
  report(
    "data files created or deleted while idle",
    idle.map(({ changedFiles }) => changedFiles),
    atMost(0),
  );
  report(
    "data files",
    subjects.map(({ dataDir }) => dataFilesOf(dataDir).length),
  );
  report("idle memory MiB", clusters.map(memoryMib), MEMORY_GOAL);
  report(
    "the broker's part of it MiB",
    clusters.map(({ ready }) => anonymousMemoryBytes(ready.brokers[0]!.pid) / 2 ** 20),
  );

  await measureWrites(clusters, run);

  for (const [index, cluster] of clusters.entries()) {
    const mismatches = await verifyHistory(cluster, histories[index]!);
    if (mismatches.length > 0)
      throw new Error(`${mismatches.length} checks of old data failed; first, ${mismatches[0]}`);
  }
  log("the sampled records, keys and group offsets are all served");
  return { brokers: cpu.total(), gateway: null, client: null, reason: "only the broker processes are measured" };
}

async function measureWrites(clusters: readonly RunningCluster[], { rounds, log, report }: Run): Promise<void> {
  log("warming up");
  await alternate(clusters, 1, (cluster) => latenciesMs(cluster, { hasKeys: false }));
  for (const hasKeys of [false, true]) {
    const latencies = await alternate(clusters, rounds, (cluster) => latenciesMs(cluster, { hasKeys }));
    const p99s = latencies.map((ofRounds) => quantile(ofRounds.flat(), 0.99));
    report(`write p99 ms${hasKeys ? ", with an Idempotency-Key" : ""}`, p99s, timesNew(2));
  }
  report("memory after these writes MiB", clusters.map(memoryMib), MEMORY_GOAL);
  const pauses = await alternate(clusters, rounds, fileChangePauseMs);
  report(
    "longest write at a file change ms",
    pauses.map((ofRounds) => Math.max(...ofRounds)),
    atMost(250),
  );
}

/**
 * The resident set size would also count the pages of Node's executable, once per process. A kernel that reclaims idle
 * file pages varies those by about 15 MiB per process, which looks like a difference between two releases.
 */
function memoryMib({ ready }: RunningCluster): number {
  return [ready, ...childrenOf(ready.pid)].reduce((sum, { pid }) => sum + anonymousMemoryBytes(pid), 0) / 2 ** 20;
}

/** Returns each subject's results. They take turns, so that a slow period of the machine affects all of them. */
async function alternate<Measured, Result>(
  subjects: readonly Measured[],
  rounds: number,
  measureOne: (subject: Measured) => Promise<Result>,
): Promise<Result[][]> {
  const results = subjects.map((): Result[] => []);
  for (let round = 0; round < rounds; round++) {
    for (const [index, subject] of subjects.entries()) {
      await settle([]);
      results[index]!.push(await measureOne(subject));
    }
  }
  return results;
}

function methodOf({ rounds }: Run): string {
  return (
    `One broker on each of three directories. All have the same ${PARTITIONS.toLocaleString("en-US")} partitions, and ` +
    "the new one has no history. In the others, each sealed data file holds one batch of every partition, each with " +
    "its own `Idempotency-Key`, so there are about as many segments as keys. These files are far smaller " +
    "than full ones, so the broker may empty a few; the table counts the rest. " +
    `Release ${PREVIOUS_RELEASE} runs on a copy of the old directory. ` +
    `The four brokers alternate for ${rounds} rounds. Start: the median, ` +
    "after a clean shutdown. Writes: sequential HTTP requests, one per partition and round. File change: one client " +
    "fills the active file, and the figure is another client's longest write within " +
    `${AROUND_FILE_CHANGE_MS / 1_000} s of any change. Idle: ${IDLE_MS / 1_000} s that include the scrub and one ` +
    "retention check, with the last minute's CPU time extended to five minutes. Idle figures are the broker's, and " +
    "omit the writes of access times and of Node's compile cache. Disk writes are an upper bound, because " +
    "Linux counts every modified page cache folio in full, and on recent kernels one can be 2 MiB. " +
    "Memory is the anonymous resident memory of the broker, gateway and supervisor, which excludes file pages. " +
    `Finally, ${SAMPLES} old records, keys and group offsets each must be served correctly.`
  );
}

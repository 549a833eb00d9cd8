/** `vitrine/streams` beside Java's Kafka Streams, on one broker and the same inputs; and recovery with large state. */
import { execFileSync } from "node:child_process";
import { KAFKA_VERSION, streamsJars } from "../../fixtures/kafka/kafka-jars.ts";
import { median } from "../percentiles.ts";
import { type Bench, type BenchOptions, type BenchRow, type Measured, rounded } from "../result.ts";
import { PARTITIONS } from "./bench-cluster.ts";
import { Instance } from "./instance.ts";
import { COMMIT_INTERVAL_MS, neighbour, NO_CPU, setUp } from "./set-up.ts";
import { DOCUMENT_BYTES, documentRecord, type Workload, WORKLOADS } from "./workloads.ts";

const ROUNDS = 3;
const RECOVERY = "streams-recovery";
const STATE_SIZES_MB = [100, 1_000];
/** Records per restart: enough that the process is still busy when it is killed. */
const RECOVERY_RECORDS = 50_000;

export const streams: Bench = { name: "streams", title: "Streams", shapes: WORKLOADS.map(({ name }) => name), run };
export const streamsRecovery: Bench = { name: RECOVERY, title: "Streams recovery", run: runRecovery };

async function run(options: BenchOptions): Promise<Measured> {
  const jars = streamsJars();
  if (!jars.ok) throw new Error(jars.reason);
  const rows: BenchRow[] = [];
  for (const workload of WORKLOADS)
    if (options.only?.includes(workload.name) ?? true) rows.push(await compare(workload, jars.classPath, options));
  const method =
    `One process of each library reads a backlog in ${PARTITIONS} partitions from the same Vitrine broker, with one ` +
    `processing thread and a 10 MiB record cache. Java is Kafka Streams ${KAFKA_VERSION} with RocksDB. Both runtimes ` +
    `have their default heap settings. Both commit every ${COMMIT_INTERVAL_MS.exactly_once_v2} ms with exactly-once, or every ` +
    `${COMMIT_INTERVAL_MS.at_least_once} ms with at-least-once. After a warm-up round in the same process, they ` +
    `alternate for ${options.repeat ?? ROUNDS} rounds; rates are medians of input records (words, for word count), from ` +
    "the state RUNNING to the last commit. Memory is the peak resident size. `wrong` is 1 if the outputs differ.";
  return { method, cpuSeconds: NO_CPU, rows };
}

async function compare(workload: Workload, classPath: string, options: BenchOptions): Promise<BenchRow> {
  await using running = new AsyncDisposableStack();
  const { dir, cluster, argsOf, node } = await setUp(running);
  execFileSync("javac", ["-cp", classPath, "-d", dir, neighbour("StreamsBench.java")], { stdio: "inherit" });
  const java = ["java", "-cp", `${dir}:${classPath}`, "StreamsBench"];
  for (const topic of workload.topics) await cluster.createTopic(topic);
  await cluster.load(0, workload.count, (index) => workload.record(index));
  const records = workload.count * Math.max(1, workload.fanOut);
  const [ours, theirs] = Object.entries({ vitrine: node, java }).map(([name, command]) => {
    const instance = running.use(new Instance([...command, ...argsOf(name, workload)]));
    return { name, instance, rates: [] as number[], cpuUs: [] as number[], digest: "" };
  });
  if (ours === undefined || theirs === undefined) throw new Error("both libraries are needed");
  for (let round = 0; round <= (options.repeat ?? ROUNDS); round++)
    for (const side of [ours, theirs]) {
      const { instance } = side;
      const id = `${side.name}${round}`;
      await cluster.createTopic(`${id}-out`);
      const startMs = await instance.start(id);
      const cpuBefore = instance.cpuSeconds;
      const rate = (records * 1000) / ((await cluster.untilCommitted(instance, id, workload.count)) - startMs);
      const cpuUs = ((instance.cpuSeconds - cpuBefore) * 1e6) / records;
      await instance.close(id);
      options.log(`  ${workload.name}, ${id}: ${rounded(rate)} records/s, ${rounded(cpuUs)} µs of CPU each`);
      if (round === 0) side.digest = await cluster.digest(`${id}-out`, workload.isTable);
      else {
        side.rates.push(rate);
        side.cpuUs.push(cpuUs);
      }
    }
  options.log(`  outputs: ${ours.digest}; Java: ${theirs.digest}`);
  const figures = {
    "records/s": rounded(median(ours.rates)),
    "Java records/s": rounded(median(theirs.rates)),
    "rate ratio": rounded(median(ours.rates) / median(theirs.rates)),
    "CPU µs/record": `${rounded(median(ours.cpuUs))} / ${rounded(median(theirs.cpuUs))}`,
    MiB: rounded(ours.instance.peakMemoryMib),
    "Java MiB": rounded(theirs.instance.peakMemoryMib),
    "memory ratio": rounded(ours.instance.peakMemoryMib / theirs.instance.peakMemoryMib),
    wrong: Number(ours.digest !== theirs.digest),
  };
  return { shape: workload.title, figures };
}

async function runRecovery(options: BenchOptions): Promise<Measured> {
  const rows: BenchRow[] = [];
  for (const sizeMb of STATE_SIZES_MB) rows.push(await recover(sizeMb, options));
  const method =
    `An exactly-once application stores ${DOCUMENT_BYTES}-byte values under random keys. Once its state has the given ` +
    `size, it is killed with SIGKILL while it processes more, and restarted, ${options.repeat ?? ROUNDS} times. The ` +
    "time is from starting the process to its first processed record, so it includes loading Node, joining the group " +
    "and replaying the changelog's tail. Memory is the peak resident size.";
  return { method, cpuSeconds: NO_CPU, rows };
}

async function recover(sizeMb: number, options: BenchOptions): Promise<BenchRow> {
  await using running = new AsyncDisposableStack();
  const { cluster, argsOf, node } = await setUp(running);
  const command = [...node, ...argsOf("state", { topology: "large-state", guarantee: "exactly_once_v2" })];
  let count = (sizeMb * 1e6) / DOCUMENT_BYTES;
  await cluster.createTopic("documents");
  await cluster.load(0, count, documentRecord);
  let instance = running.use(new Instance(command));
  const startMs = await instance.start(RECOVERY);
  const buildMs = (await cluster.untilCommitted(instance, RECOVERY, count)) - startMs;
  const buildMib = instance.peakMemoryMib;
  const resumeMs: number[] = [];
  const resumedMib: number[] = [];
  for (let round = 0; round < (options.repeat ?? ROUNDS); round++) {
    await cluster.load(count, count + RECOVERY_RECORDS / 2, documentRecord);
    await instance[Symbol.asyncDispose]();
    await cluster.load(count + RECOVERY_RECORDS / 2, (count += RECOVERY_RECORDS), documentRecord);
    const spawnedMs = performance.now();
    instance = running.use(new Instance(command));
    await instance.start(RECOVERY);
    resumeMs.push((await instance.printed(`processed ${RECOVERY}`)) - spawnedMs);
    await cluster.untilCommitted(instance, RECOVERY, count);
    resumedMib.push(instance.peakMemoryMib);
    options.log(`  ${sizeMb} MB: resumed after ${rounded(resumeMs.at(-1)!)} ms`);
  }
  const figures = {
    "build MB/s": rounded((sizeMb * 1000) / buildMs),
    "MiB while building": rounded(buildMib),
    "resume ms, median": rounded(median(resumeMs)),
    "resume ms, max": rounded(Math.max(...resumeMs)),
    "MiB after restart": rounded(median(resumedMib)),
  };
  return { shape: `${sizeMb} MB of state`, figures };
}

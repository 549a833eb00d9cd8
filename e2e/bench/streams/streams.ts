/** `vitrine/streams` beside Java's Kafka Streams, on one broker and the same inputs. */
import { execFileSync } from "node:child_process";
import { KAFKA_VERSION, streamsJars } from "../../fixtures/kafka/kafka-jars.ts";
import { median } from "../percentiles.ts";
import { type Bench, type BenchOptions, type BenchRow, type Measured, rounded } from "../result.ts";
import { PARTITIONS } from "./bench-cluster.ts";
import { Instance } from "./instance.ts";
import { COMMIT_INTERVAL_MS, neighbour, NO_CPU, setUp } from "./set-up.ts";
import { type Workload, WORKLOADS } from "./workloads.ts";

const ROUNDS = 3;

export const streams: Bench = { name: "streams", title: "Streams", shapes: WORKLOADS.map(({ name }) => name), run };

async function run(options: BenchOptions): Promise<Measured> {
  const jars = streamsJars();
  if (!jars.ok) throw new Error(jars.reason);
  const rows: BenchRow[] = [];
  for (const workload of WORKLOADS)
    if (options.only?.includes(workload.name) ?? true) rows.push(await compare(workload, jars.classPath, options));
  const method =
    `One process of each library reads a backlog in ${PARTITIONS} partitions from the same Vitrine broker, with one ` +
    `processing thread and a 10 MiB record cache. Java is Kafka Streams ${KAFKA_VERSION} with RocksDB. Both runtimes ` +
    `have their default heap settings, and commit every ${COMMIT_INTERVAL_MS} ms with exactly-once. After one ` +
    `warm-up round in the same process, they alternate for ${options.repeat ?? ROUNDS} rounds; rates are medians of ` +
    "input records (words, for word count), from the state RUNNING to the last commit. Memory is the peak resident " +
    "size. `wrong` is 1 if the outputs differ.";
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

/**
 * The time ten Java consumers with `group.protocol=consumer` need to be assigned 900 new partitions. `--peer kafka`
 * also measures Apache Kafka.
 */
import { spawn } from "node:child_process";
import { createInterface } from "node:readline";
import { JAVA_FLAGS, javaProgram } from "../references/clients/available.ts";
import { KAFKA_VERSION } from "../fixtures/kafka/kafka-jars.ts";
import { CpuMeter } from "./cpu-seconds.ts";
import { startKafkaPeer, startVitrine, type Target } from "./kafka-targets.ts";
import { median } from "./percentiles.ts";
import { type Bench, type BenchOptions, type BenchRow, rounded } from "./result.ts";

const ROUNDS = 5;
/** The first rounds compile the client and the brokers. */
const WARM_UP_ROUNDS = 2;
const MEMBERS = 10;
const PARTITIONS = 100;
const NEW_PARTITIONS = 900;

interface Growth {
  readonly createdMs: number;
  readonly sharedMs: number;
}

export const growingGroup: Bench = {
  name: "growing-group",
  title: "Rebalance after adding partitions",
  shapes: ["new-partitions"],
  async run(options) {
    const program = javaProgram("GrowingGroup.java");
    if (!program.ok) {
      options.log(`  skipped: ${program.reason}`);
      const nothing = { brokers: null, gateway: null, client: null };
      return { method: `Not measured here: ${program.reason}.`, cpuSeconds: nothing, rows: [] };
    }
    const rounds = options.repeat ?? ROUNDS;
    const ours = await measure(await startVitrine(3), program.classPath, rounds, options);
    const rows: BenchRow[] = [ours.row];
    const peer = options.peer === null ? null : await startKafkaPeer(options.peer, 3);
    if (peer?.ok === true) rows.push((await measure(peer.target, program.classPath, rounds, options)).row);
    else if (peer !== null) options.log(`  without Apache Kafka: ${peer.reason}`);
    return {
      method:
        `${MEMBERS} Java ${KAFKA_VERSION} consumers with \`group.protocol=consumer\` read a topic of ${PARTITIONS} partitions, and ` +
        `${NEW_PARTITIONS} are added. Time runs from the request to its response (created) and until every partition has an ` +
        `owner (assigned). Medians of ${rounds} rounds after ${WARM_UP_ROUNDS} warm-up rounds.`,
      cpuSeconds: { brokers: ours.cpuSeconds, gateway: null, client: null },
      rows,
    };
  },
};

/** Stops the target at the end. */
async function measure(target: Target, classPath: string, rounds: number, options: BenchOptions) {
  try {
    const cpu = new CpuMeter();
    for (const pid of target.pids) cpu.watch(pid);
    const growths: Growth[] = [];
    for await (const growth of grow(target, classPath, WARM_UP_ROUNDS + rounds)) {
      growths.push(growth);
      const isWarmUp = growths.length <= WARM_UP_ROUNDS;
      options.log(`  ${target.name}${isWarmUp ? " (warm-up)" : ""}: shared after ${growth.sharedMs} ms`);
    }
    const counted = growths.slice(WARM_UP_ROUNDS);
    const shared = counted.map(({ sharedMs }) => sharedMs);
    const figures = {
      "assigned median ms": rounded(median(shared)),
      "min ms": Math.min(...shared),
      "max ms": Math.max(...shared),
      "created median ms": rounded(median(counted.map(({ createdMs }) => createdMs))),
      rounds: counted.length,
    };
    return { cpuSeconds: cpu.total(), row: { shape: target.name, figures } };
  } finally {
    await target.stop();
  }
}

async function* grow({ bootstrapServers }: Target, classPath: string, rounds: number): AsyncIterable<Growth> {
  const args = [bootstrapServers, MEMBERS, PARTITIONS, NEW_PARTITIONS, rounds].map(String);
  const child = spawn("java", [...JAVA_FLAGS, "-cp", classPath, "GrowingGroup", ...args], {
    stdio: ["ignore", "pipe", "pipe"],
  });
  const ended = new Promise<number | null>((resolve) => child.once("close", resolve));
  let diagnostics = "";
  child.stderr.on("data", (chunk: Buffer) => (diagnostics = (diagnostics + chunk.toString()).slice(-2_000)));
  try {
    for await (const line of createInterface({ input: child.stdout })) {
      const [createdMs, sharedMs] = line.split(" ").map(Number);
      yield { createdMs: createdMs!, sharedMs: sharedMs! };
    }
    const code = await ended;
    if (code !== 0) throw new Error(`the consumers ended with code ${code}:\n${diagnostics}`);
  } finally {
    child.kill("SIGKILL");
  }
}

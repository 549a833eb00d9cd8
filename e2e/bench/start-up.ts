/** The time from the start command to the first acknowledged record, for Vitrine and Apache Kafka. */
import { spawn } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { Kafka, logLevel } from "kafkajs";
import { untilKnown } from "../references/clients/kafka-requests.ts";
import type { ReadyFile } from "../fixtures/cluster/cluster.ts";
import { KAFKA_VERSION, kafkaJars } from "../fixtures/kafka/kafka-jars.ts";
import { startKafka } from "../fixtures/kafka/kafka-peer.ts";
import { childrenOf, proportionalMemoryBytes } from "../fixtures/system/process-memory.ts";
import { vitrineEntry } from "../fixtures/cluster/vitrine-entry.ts";
import { ROOT } from "../tools/run-command.ts";
import { addCpu, cpuSecondsOf, type CpuSeconds } from "./cpu-seconds.ts";
import { median } from "./percentiles.ts";
import { type Bench, type BenchRow, rounded } from "./result.ts";

const REPEATS = 5;
const MEBIBYTE = 1024 * 1024;

interface Start {
  readonly readyMs: number;
  readonly acknowledgedMs: number;
  readonly memoryMib: number;
  readonly cpu: CpuSeconds;
}

/** One way to start a cluster. `dir` is empty, or holds the data from the round's previous start. */
interface Shape {
  readonly name: string;
  start(dir: string): Promise<Start>;
}

export const startUp: Bench = {
  name: "start-up",
  title: "Start-up",
  async run(options) {
    const repeats = options.repeat ?? REPEATS;
    const jars = kafkaJars();
    if (!jars.ok) options.log(`  without Apache Kafka: ${jars.reason}`);
    const shapes = [...vitrineShapes(), ...(jars.ok ? kafkaShapes(jars.classPath) : [])];
    // Fills the caches of compiled code.
    for (const brokers of ["1", "3"]) await startVitrine(["--ephemeral", "--brokers", brokers], "warm");
    const starts = new Map<string, Start[]>(shapes.map(({ name }) => [name, []]));
    for (let round = 1; round <= repeats; round++) {
      const dir = mkdtempSync(join(tmpdir(), "vitrine-start-"));
      try {
        for (const shape of shapes) {
          const one = await shape.start(dir);
          starts.get(shape.name)!.push(one);
          options.log(`  ${round} of ${repeats}: ${shape.name} ${Math.round(one.acknowledgedMs)} ms`);
        }
      } finally {
        rmSync(dir, { recursive: true, force: true, maxRetries: 20, retryDelay: 100 });
      }
    }
    return {
      method:
        `From process start to the first acknowledged record of a new topic, ${repeats} starts each, with warm compile ` +
        "caches. The ephemeral cluster is one process without fsync. " +
        (jars.ok
          ? `Apache Kafka ${KAFKA_VERSION} has a 512 MB heap and preformatted storage.`
          : `Without Apache Kafka: ${jars.reason}.`),
      cpuSeconds: addCpu([...starts].flatMap(([name, all]) => (isKafka(name) ? [] : all.map((one) => one.cpu)))),
      rows: [...starts].map(([name, all]) => rowOf(name, all)),
    };
  },
};

const isKafka = (name: string) => name.startsWith("Apache Kafka");

function vitrineShapes(): Shape[] {
  const shape = (name: string, topic: string, args: (dir: string) => readonly string[]): Shape => ({
    name,
    start: (dir) => startVitrine(args(dir), topic),
  });
  const dataDirArgs = (dir: string) => ["--data-dir", join(dir, "data")];
  return [
    shape("1 broker, ephemeral", "first", () => ["--brokers", "1", "--ephemeral"]),
    shape("3 brokers, new cluster", "first", dataDirArgs),
    shape("3 brokers, second start", "second", dataDirArgs),
  ];
}

function kafkaShapes(classPath: string): Shape[] {
  return [1, 3].map((brokers) => ({
    name: `Apache Kafka, ${brokers} ${brokers === 1 ? "broker" : "brokers"}`,
    start: () => startPeer(classPath, brokers),
  }));
}

async function startVitrine(args: readonly string[], topic: string): Promise<Start> {
  const entry = await vitrineEntry();
  const startedAtMs = performance.now();
  const child = spawn(process.execPath, [entry, "up", "--port", "0", "--json", ...args], {
    cwd: ROOT,
    // The IPC channel makes the cluster exit with this process, even after a kill.
    stdio: ["ignore", "pipe", "inherit", "ipc"],
  });
  const ended = new Promise<void>((resolve) => child.once("exit", () => resolve()));
  try {
    const ready = await untilReady(createInterface({ input: child.stdout! }));
    const readyMs = performance.now() - startedAtMs;
    const reply = await fetch(`${ready.gateway}/topics/${topic}/values?acks=all`, { method: "POST", body: "first" });
    const acknowledgedMs = performance.now() - startedAtMs;
    if (reply.status !== 201) throw new Error(`the first write returned ${reply.status}: ${await reply.text()}`);
    const pids = [ready.pid, ...childrenOf(ready.pid).map(({ pid }) => pid)];
    return { readyMs, acknowledgedMs, memoryMib: memoryOf(pids), cpu: cpuOf(ready) };
  } finally {
    child.kill("SIGTERM");
    const timer = setTimeout(() => child.kill("SIGKILL"), 15_000);
    await ended;
    clearTimeout(timer);
  }
}

async function untilReady(lines: AsyncIterable<string>): Promise<ReadyFile> {
  let last = "";
  for await (const line of lines) {
    last = line;
    const event = JSON.parse(line) as ReadyFile & { readonly event: string };
    if (event.event === "ready") return event;
  }
  throw new Error(`the cluster did not become ready: ${last}`);
}

async function startPeer(classPath: string, brokers: number): Promise<Start> {
  await using kafka = await startKafka(classPath, { brokers, productionJvm: true });
  const readyMs = performance.now() - kafka.startedAtMs;
  const client = new Kafka({ brokers: kafka.bootstrapServers.split(","), logLevel: logLevel.NOTHING });
  const admin = client.admin();
  const producer = client.producer();
  await Promise.all([admin.connect(), producer.connect()]);
  await admin.createTopics({ topics: [{ topic: "first", replicationFactor: brokers }], waitForLeaders: false });
  await untilKnown(kafka.bootstrapServers.split(","), "first", 1);
  await producer.send({ topic: "first", acks: -1, messages: [{ value: "first" }] });
  const acknowledgedMs = performance.now() - kafka.startedAtMs;
  const pids = kafka.brokers.map((broker) => broker.process.pid!);
  const cpu = { brokers: sum(pids.map((pid) => cpuSecondsOf(pid) ?? Number.NaN)), gateway: null, client: null };
  await Promise.all([admin.disconnect(), producer.disconnect()]);
  return { readyMs, acknowledgedMs, memoryMib: memoryOf(pids), cpu };
}

const sum = (values: readonly number[]) => values.reduce((total, value) => total + value, 0);

/** NaN where there is no /proc. */
function memoryOf(pids: readonly number[]): number {
  return process.platform === "linux" ? sum(pids.map(proportionalMemoryBytes)) / MEBIBYTE : Number.NaN;
}

function cpuOf(ready: ReadyFile): CpuSeconds {
  if (process.platform !== "linux")
    return { brokers: null, gateway: null, client: null, reason: "/proc/PID/stat cannot be read on this system" };
  const brokers = sum(ready.brokers.map((broker) => cpuSecondsOf(broker.pid) ?? Number.NaN));
  const gateway = childrenOf(ready.pid).find((child) => child.command.includes("gateway"))?.pid;
  // A single-process cluster has no separate gateway.
  return { brokers: rounded(brokers), gateway: gateway === undefined ? 0 : cpuSecondsOf(gateway), client: null };
}

function rowOf(shape: string, starts: readonly Start[]): BenchRow {
  const ms = starts.map((one) => one.acknowledgedMs);
  const memoryMib = median(starts.map((one) => one.memoryMib));
  return {
    shape,
    figures: {
      "first record median ms": rounded(median(ms)),
      "min ms": rounded(Math.min(...ms)),
      "max ms": rounded(Math.max(...ms)),
      "ready median ms": rounded(median(starts.map((one) => one.readyMs))),
      "broker CPU-s per start":
        starts[0]?.cpu.brokers === null ? null : rounded(median(starts.map((one) => one.cpu.brokers ?? 0))),
      "memory MiB": Number.isNaN(memoryMib) ? null : Math.round(memoryMib),
      starts: starts.length,
    },
  };
}

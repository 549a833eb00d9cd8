/**
 * Controls a long-lived open-loop producer: native/paced-producer.c or PacedProducer.java. Its arguments are pairs of a
 * producer property and its value. Each input line, `SERVERS TOPIC PARTITIONS RATE RECORDS VALUE_BYTES`, starts a run;
 * with 0 partitions, the client's partitioner chooses. Each output line has the microseconds from every sent record's
 * scheduled time to its acknowledgement, or -1 if the record failed.
 */
import { type ChildProcessWithoutNullStreams, spawn } from "node:child_process";
import { createInterface } from "node:readline";
import { build, type Histogram } from "hdr-histogram-js";
import { javaProgram } from "../references/clients/available.ts";
import { KAFKA_VERSION } from "../fixtures/kafka/kafka-jars.ts";
import { pacedProducerTool } from "../references/native/performance-tool.ts";
import type { ClientRun } from "./kafka-client.ts";
import { RECORD_BYTES } from "./kafka-shapes.ts";

export const PACED_CLIENTS = ["librdkafka", "java"] as const;
export type PacedClientName = (typeof PACED_CLIENTS)[number];

export interface PacedClient {
  /** With its version. */
  readonly title: string;
  readonly command: readonly [string, ...string[]];
}

export interface PacedTopic {
  readonly bootstrapServers: string;
  readonly topic: string;
  readonly partitions: number;
}

export interface Pace {
  /** Records per second. */
  readonly rate: number;
  readonly seconds: number;
  /** Sends each record to the next partition, instead of using the client's sticky partitioner. */
  readonly isRoundRobin?: boolean;
}

export interface PacedRun extends ClientRun {
  /** From the first record's scheduled time to the last acknowledgement, and at least the scheduled duration. */
  readonly seconds: number;
  readonly latencyUs: Histogram;
}

/** An open loop that reaches less than this share of its rate measures its backlog, not the broker's latency. */
export const RATE_SHARE_MIN = 0.95;

const JVM_FLAGS = ["-Xms512m", "-Xmx512m", "-XX:+UseSerialGC", "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn"];
const ERROR_CHARS_MAX = 2_000;

/** Builds the client if necessary. */
export async function findPacedClient(
  name: PacedClientName,
  log: (line: string) => void,
): Promise<({ readonly ok: true } & PacedClient) | { readonly ok: false; readonly reason: string }> {
  if (name === "librdkafka") {
    const tool = await pacedProducerTool(log);
    return tool.ok ? { ok: true, title: `librdkafka ${tool.version}`, command: [tool.path] } : tool;
  }
  const program = javaProgram("../../bench/PacedProducer.java");
  if (!program.ok) return program;
  const command = ["java", ...JVM_FLAGS, "-cp", program.classPath, "PacedProducer"] as const;
  return { ok: true, title: `Java producer ${KAFKA_VERSION}`, command };
}

export class PacedProducer {
  readonly title: string;
  readonly #child: ChildProcessWithoutNullStreams;
  readonly #lines: AsyncIterator<string>;
  readonly #closed: Promise<unknown>;
  #errors = "";

  constructor({ title, command: [program, ...args] }: PacedClient, properties: Readonly<Record<string, string>>) {
    this.title = title;
    this.#child = spawn(program, [...args, ...Object.entries(properties).flat()]);
    this.#lines = createInterface({ input: this.#child.stdout })[Symbol.asyncIterator]();
    this.#closed = new Promise((resolve) => this.#child.once("close", resolve));
    const logError = (error: Error | Buffer) => (this.#errors = (this.#errors + String(error)).slice(-ERROR_CHARS_MAX));
    this.#child.on("error", logError);
    this.#child.stdin.on("error", logError);
    this.#child.stderr.on("data", logError);
  }

  /** Writes a record to each partition, so that later runs include no metadata lookup or connection setup. */
  async connect(to: PacedTopic): Promise<void> {
    await this.#send(to, to.partitions, to.partitions * 10, to.partitions);
  }

  run(to: PacedTopic, { rate, seconds, isRoundRobin = false }: Pace): Promise<PacedRun> {
    return this.#send(to, isRoundRobin ? to.partitions : 0, rate, Math.ceil(rate * seconds));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#child.kill("SIGKILL");
    await this.#closed;
  }

  async #send(to: PacedTopic, partitions: number, rate: number, records: number): Promise<PacedRun> {
    this.#child.stdin.write(`${[to.bootstrapServers, to.topic, partitions, rate, records, RECORD_BYTES].join(" ")}\n`);
    const line = await this.#lines.next();
    if (line.done) {
      await this.#closed;
      throw new Error(`${this.title} exited while producing to ${to.topic}:\n${this.#errors}`);
    }
    const latenciesUs = line.value.trimEnd().split(" ").map(Number);
    const latencyUs = newHistogram();
    let seconds = records / rate;
    for (const [index, us] of latenciesUs.entries()) {
      if (us < 0) continue;
      latencyUs.recordValue(us);
      seconds = Math.max(seconds, index / rate + us / 1e6);
    }
    return toRun(latencyUs, latenciesUs.length - latencyUs.totalCount, seconds);
  }
}

/** Combines runs, so that percentiles are those of all their records. */
export function mergeRuns(runs: readonly PacedRun[]): PacedRun {
  const latencyUs = newHistogram();
  for (const run of runs) latencyUs.add(run.latencyUs);
  const sum = (of: (run: PacedRun) => number) => runs.reduce((total, run) => total + of(run), 0);
  return toRun(
    latencyUs,
    sum((run) => run.failed),
    sum((run) => run.seconds),
  );
}

function toRun(latencyUs: Histogram, failed: number, seconds: number): PacedRun {
  const records = latencyUs.totalCount;
  return { records, failed, seconds, recordsPerSecond: records / seconds, latencyUs };
}

function newHistogram(): Histogram {
  return build({ highestTrackableValue: 120_000_000, numberOfSignificantValueDigits: 3 });
}

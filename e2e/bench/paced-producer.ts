/**
 * Controls the open-loop producer native/paced-producer.c. Its arguments are pairs of a producer property and its
 * value. Each input line, `SERVERS TOPIC PARTITIONS RATE RECORDS VALUE_BYTES`, starts a run; with 0 partitions, the
 * client's partitioner chooses. Each output line has the microseconds from every sent record's scheduled time to its
 * acknowledgement, or -1 if the record failed.
 */
import { type ChildProcessWithoutNullStreams, spawn } from "node:child_process";
import { createInterface } from "node:readline";
import { build } from "hdr-histogram-js";
import type { ClientRun } from "./kafka-client.ts";
import { RECORD_BYTES } from "./kafka-shapes.ts";

export interface PacedTopic {
  readonly bootstrapServers: string;
  readonly topic: string;
  readonly partitions: number;
}

export interface Pace {
  /** Records per second. */
  readonly rate: number;
  readonly seconds: number;
  /** Each record goes to the next partition, much as with keys. Otherwise the client fills one batch at a time. */
  readonly isSpread?: true;
}

/** An open loop that reaches less than this share of its rate measures its backlog, not the broker's latency. */
export const RATE_SHARE_MIN = 0.95;

const ERROR_CHARS_MAX = 2_000;

export class PacedProducer {
  readonly #child: ChildProcessWithoutNullStreams;
  readonly #lines: AsyncIterator<string>;
  readonly #closed: Promise<unknown>;
  #errors = "";

  constructor(program: string, properties: Readonly<Record<string, string>>) {
    this.#child = spawn(program, Object.entries(properties).flat());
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

  run(to: PacedTopic, { rate, seconds, isSpread }: Pace): Promise<ClientRun> {
    return this.#send(to, isSpread ? to.partitions : 0, rate, Math.ceil(rate * seconds));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#child.kill("SIGKILL");
    await this.#closed;
  }

  async #send(to: PacedTopic, partitions: number, rate: number, records: number): Promise<ClientRun> {
    this.#child.stdin.write(`${[to.bootstrapServers, to.topic, partitions, rate, records, RECORD_BYTES].join(" ")}\n`);
    const line = await this.#lines.next();
    if (line.done) {
      await this.#closed;
      throw new Error(`the paced producer exited while producing to ${to.topic}:\n${this.#errors}`);
    }
    const latenciesUs = line.value.trimEnd().split(" ").map(Number);
    const latencyUs = build({ highestTrackableValue: 120_000_000, numberOfSignificantValueDigits: 3 });
    let seconds = records / rate;
    for (const [index, us] of latenciesUs.entries()) {
      if (us < 0) continue;
      latencyUs.recordValue(us);
      seconds = Math.max(seconds, index / rate + us / 1e6);
    }
    const delivered = latencyUs.totalCount;
    return {
      records: delivered,
      failed: latenciesUs.length - delivered,
      recordsPerSecond: delivered / seconds,
      latencyUs,
    };
  }
}

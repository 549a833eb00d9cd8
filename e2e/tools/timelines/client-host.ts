/**
 * A process of `timeline_clients.py` or `TimelineConsumers.java`. It takes one command per line, with options as
 * `key=value`:
 *
 * - `consume NAME` runs a consumer in a thread, and prints `ended NAME` when it has closed. `stop NAME` closes it.
 * - `produce TOPIC` (librdkafka only) prints `delivered TOPIC OFFSET` for each record of a transaction.
 */
import { type ChildProcessWithoutNullStreams, spawn } from "node:child_process";
import { createInterface } from "node:readline";

/** Keys with a dot are settings of the client. */
export interface ConsumerOptions extends Record<`${string}.${string}`, string | number | boolean> {
  /** Replaces the scenario's topic with one that does not exist. */
  readonly topic?: string;
  /** The milliseconds that each record takes. */
  readonly work?: number;
  /** What the value `poison` does to the application. Only librdkafka's can `exit`. */
  readonly poison?: "hang" | "close" | "exit";
  /** Reads partition 0 without joining the group. */
  readonly assign?: true;
  /** Commits each record (librdkafka only). */
  readonly commit?: true;
}

export interface ProduceOptions {
  readonly count: number;
  readonly partition?: number;
  readonly value?: "poison";
  readonly bytes?: number;
  readonly transaction?: true;
}

export interface RunningConsumer {
  readonly ended: Promise<void>;
  stop(): Promise<void>;
}

const LOG_CHARS_MAX = 2_000;

export class ClientHost {
  readonly ready: Promise<void>;
  /** The offsets of transactional records, by topic. */
  readonly delivered = new Map<string, Set<number>>();
  readonly #child: ChildProcessWithoutNullStreams;
  readonly #ends = new Map<string, () => void>();

  constructor([program, ...args]: readonly string[], bootstrapServers: string) {
    const ready = Promise.withResolvers<void>();
    this.ready = ready.promise;
    this.#child = spawn(program!, [...args, bootstrapServers]);
    // The clients log the faults that the scenarios cause, so only a failed start is of interest.
    let log = "";
    this.#child.stderr.on("data", (chunk: Buffer) => (log = (log + chunk.toString()).slice(-LOG_CHARS_MAX)));
    this.#child.stdin.on("error", () => {});
    this.#child.on("exit", (code) => {
      ready.reject(new Error(`${program} exited with ${code}: ${log}`));
      for (const end of this.#ends.values()) end();
    });
    createInterface({ input: this.#child.stdout }).on("line", (line) => {
      const [word, name = "", offset] = line.split(" ");
      if (word === "ready") ready.resolve();
      if (word === "ended") this.#ends.get(name)?.();
      if (word === "delivered") this.delivered.set(name, (this.delivered.get(name) ?? new Set()).add(Number(offset)));
    });
  }

  consume(options: ConsumerOptions): RunningConsumer {
    const name = String(this.#ends.size);
    const { promise: ended, resolve } = Promise.withResolvers<void>();
    this.#ends.set(name, resolve);
    this.#send(`consume ${name}`, options);
    const stop = () => {
      this.#send(`stop ${name}`, {});
      return ended;
    };
    return { ended, stop };
  }

  produce(topic: string, options: ProduceOptions): void {
    this.#send(`produce ${topic}`, { partition: 0, ...options });
  }

  kill(): void {
    this.#child.kill("SIGKILL");
  }

  #send(command: string, options: object): void {
    const words = Object.entries(options).map(([key, value]) => `${key}=${String(value)}`);
    this.#child.stdin.write(`${[command, ...words].join(" ")}\n`);
  }
}

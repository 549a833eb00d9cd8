/**
 * A producer and a group consumer with their library's default settings, in one process: `PROGRAM BOOTSTRAP_SERVERS
 * TOPIC`.
 *
 * It produces 0, 1, 2, ... until a line arrives on its input, and exits when its input ends. It prints `acknowledged
 * N`, `read N`, `failed REASON` for an error that reaches the application, and `sent COUNT` once the producer has
 * flushed.
 */
import { type ChildProcess, spawn } from "node:child_process";
import { createInterface } from "node:readline";

const LOG_CHARS_MAX = 4_000;

export class DefaultClient {
  readonly acknowledged = new Set<number>();
  readonly read = new Set<number>();
  readonly failures = new Set<string>();
  /** null while it is still producing. */
  sentCount: number | null = null;
  /** The end of its standard error. */
  log = "";
  readonly #child: ChildProcess;

  constructor([program, ...args]: readonly string[], bootstrapServers: string, topic: string) {
    this.#child = spawn(program!, [...args, bootstrapServers, topic]);
    createInterface({ input: this.#child.stdout! }).on("line", (line) => this.#take(line));
    this.#child.stderr!.on("data", (chunk: Buffer) => (this.log = (this.log + chunk.toString()).slice(-LOG_CHARS_MAX)));
    this.#child.stdin!.on("error", () => {});
    this.#child.on("error", (error) => this.failures.add(error.message));
    this.#child.on("exit", (code, signal) => this.failures.add(`exited with ${signal ?? code}`));
  }

  stopProducing(): void {
    this.#child.stdin!.write("\n");
  }

  kill(): void {
    this.#child.kill("SIGKILL");
  }

  #take(line: string): void {
    const [word, number] = line.split(" ");
    if (word === "acknowledged") this.acknowledged.add(Number(number));
    else if (word === "read") this.read.add(Number(number));
    else if (word === "sent") this.sentCount = Number(number);
    else this.failures.add(line);
  }
}

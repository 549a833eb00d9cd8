/**
 * A worker consumes records, produces one for each and commits its offsets, all in one transaction. Each client has its
 * own worker program (`clients/*worker*`). A worker receives its job once, prints its progress as one JSON object per
 * line, and exits when its input closes.
 */
import { spawn, type ChildProcess } from "node:child_process";
import { createInterface } from "node:readline";

export interface TransformJob {
  readonly input: string;
  readonly output: string;
  readonly outputPartitions: number;
  readonly group: string;
  readonly groupProtocol: "classic" | "consumer";
  readonly sessionTimeoutMs: number;
  /** Null for a dynamic member. */
  readonly instanceId: string | null;
  readonly transactionalId: string;
  readonly transactionTimeoutMs: number;
  /** The maximum number of records per transaction. */
  readonly batch: number;
  /** Each worker deliberately aborts its first transaction and every nth after it, and marks their records. */
  readonly abortEvery: number;
}

export interface ReadJob {
  readonly topic: string;
  readonly isolation: "read_committed" | "read_uncommitted";
}

type WorkerEvent =
  | { readonly event: "ready" }
  | { readonly event: "committed"; readonly records: number }
  /** A null reason means that the abort was deliberate. */
  | { readonly event: "aborted"; readonly reason: string | null }
  | { readonly event: "read"; readonly values: readonly string[] };

const DIAGNOSTIC_LINES_MAX = 30;

export class WorkerProcess<Event extends { readonly event: string } = WorkerEvent> {
  readonly #child: ChildProcess;
  readonly #diagnostics: string[] = [];
  readonly #ready = Promise.withResolvers<void>();
  /** Resolves with null after a clean exit, and otherwise with the worker's output. */
  readonly ended: Promise<string | null>;

  constructor(
    command: readonly string[],
    bootstrapServers: string,
    job: TransformJob | ReadJob | { readonly queue: string },
    onEvent: (event: Event) => void,
  ) {
    const [program, ...args] = command as [string, ...string[]];
    this.#child = spawn(program, [...args, bootstrapServers, JSON.stringify(job)], { stdio: "pipe" });
    createInterface({ input: this.#child.stdout! }).on("line", (line) => {
      const event = JSON.parse(line) as Event;
      if (event.event === "ready") this.#ready.resolve();
      onEvent(event);
    });
    createInterface({ input: this.#child.stderr! }).on("line", (line) => {
      this.#diagnostics.push(line.slice(0, 300));
      if (this.#diagnostics.length > DIAGNOSTIC_LINES_MAX) this.#diagnostics.shift();
    });
    this.#child.stdin!.on("error", () => {});
    // Prevents an orphaned worker if this process exits early.
    const kill = () => this.kill();
    process.once("exit", kill);
    this.ended = new Promise((resolve) => {
      this.#child.once("error", (error) => resolve(error.message));
      this.#child.once("close", (code, signal) => {
        process.off("exit", kill);
        resolve(code === 0 ? null : `ended (${signal ?? code}): ${this.#diagnostics.join("\n")}`);
      });
    });
  }

  /** Resolves when the worker has its producer id or has exited. */
  async ready(): Promise<void> {
    await Promise.race([this.#ready.promise, this.ended]);
  }

  kill(): void {
    this.#child.kill("SIGKILL");
  }

  /** Suspends the process until `thaw`. */
  freeze(): void {
    this.#child.kill("SIGSTOP");
  }

  thaw(): void {
    this.#child.kill("SIGCONT");
  }

  /** Lets the worker complete its transaction and leave its group. Kills it on timeout. */
  async finish(timeoutMs: number): Promise<string | null> {
    this.#child.stdin!.end();
    const timer = setTimeout(() => this.kill(), timeoutMs);
    const output = await this.ended;
    clearTimeout(timer);
    return output;
  }
}

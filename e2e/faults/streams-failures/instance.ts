/** Controls one instance process of the failure test. */
import { type ChildProcessWithoutNullStreams, spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { waitFor } from "../../fixtures/cluster/cluster.ts";

export const SESSION_TIMEOUT_MS = 3_000;
export const TRANSACTION_TIMEOUT_MS = 3_000;
const LOG_LINES_MAX = 30;

export interface InstanceOptions {
  readonly applicationId: string;
  readonly bootstrapServers: string;
  readonly stateDir: string;
  readonly processingGuarantee: "at_least_once" | "exactly_once_v2";
}

export interface InstanceReport {
  readonly state: string;
  readonly active: readonly string[];
  readonly standby: readonly string[];
}

export class Instance {
  readonly options: InstanceOptions;
  /** Null while the process is starting, frozen or dead. */
  report: InstanceReport | null = null;
  /** Set if the process has exited on its own. */
  failure: string | null = null;
  readonly #log: string[] = [];
  #child!: ChildProcessWithoutNullStreams;
  #isEnding = false;
  #hasSignalled = false;

  constructor(options: InstanceOptions) {
    this.options = options;
    this.start();
  }

  get description(): string {
    return [`${this.options.stateDir}: ${this.failure ?? JSON.stringify(this.report)}`, ...this.#log].join("\n  ");
  }

  start(): void {
    // A restart should be quicker than the session timeout, or it would never test static membership.
    const env = { NODE_COMPILE_CACHE: join(this.options.stateDir, "..", "compile-cache"), ...process.env };
    const args = [join(import.meta.dirname, "application.ts"), JSON.stringify(this.options)];
    const child = spawn(process.execPath, args, { env });
    this.#child = child;
    this.#isEnding = false;
    const kill = () => void child.kill("SIGKILL");
    process.once("exit", kill);
    child.stdin.on("error", () => {});
    createInterface({ input: child.stdout }).on("line", (line) => {
      if (line === "signalling") this.#hasSignalled = true;
      this.report = line.startsWith("{") ? (JSON.parse(line) as InstanceReport) : null;
    });
    createInterface({ input: child.stderr }).on("line", (line) => {
      if (this.#log.push(line) > LOG_LINES_MAX) this.#log.shift();
    });
    child.once("close", (code, signal) => {
      process.off("exit", kill);
      if (!this.#isEnding) this.failure = `exited with ${signal ?? code}`;
    });
  }

  /** The process sends itself the signal from inside a stateful operator, so it is certain to be processing. */
  async signalWhileProcessing(signal: "SIGKILL" | "SIGSTOP"): Promise<void> {
    const child = this.#child;
    this.#hasSignalled = false;
    this.#isEnding = signal === "SIGKILL";
    const closed = this.#isEnding ? once(child, "close") : null;
    child.stdin.write(`${signal}\n`);
    await waitFor(() => this.#hasSignalled, {
      what: () => `a record to be processed by ${this.description}`,
      everyMs: 10,
    });
    await closed;
  }

  resume(): void {
    this.#child.kill("SIGCONT");
  }

  /** With SIGTERM the application closes, and must exit with code 0. */
  async end(signal: "SIGTERM" | "SIGKILL"): Promise<void> {
    const child = this.#child;
    if (child.exitCode !== null || child.signalCode !== null) return;
    this.#isEnding = true;
    child.kill(signal);
    await waitFor(() => child.exitCode !== null || child.signalCode !== null, {
      what: () => `the exit of ${this.description}`,
    });
    if (signal === "SIGTERM" && child.exitCode !== 0) throw new Error(`closing failed in ${this.description}`);
  }
}

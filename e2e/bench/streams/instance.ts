/** A process of application.ts or StreamsBench.java. */
import { type ChildProcessWithoutNullStreams, spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createInterface } from "node:readline";
import { waitFor } from "../../fixtures/cluster/cluster.ts";
import { cpuSecondsOf } from "../cpu-seconds.ts";

const OUTPUT_CHARS_KEPT = 4_000;

export class Instance {
  readonly #child: ChildProcessWithoutNullStreams;
  readonly #exited: Promise<unknown>;
  /** When each line was first printed. */
  readonly #printedAtMs = new Map<string, number>();
  #errors = "";

  constructor([program, ...args]: readonly string[]) {
    this.#child = spawn(program!, args);
    this.#exited = once(this.#child, "exit");
    this.#child.stderr.on("data", (chunk) => (this.#errors = (this.#errors + chunk).slice(-OUTPUT_CHARS_KEPT)));
    createInterface(this.#child.stdout).on("line", (line) => {
      if (!this.#printedAtMs.has(line)) this.#printedAtMs.set(line, performance.now());
    });
  }

  /** Resolves with the time at which the application's tasks began to run. */
  start(id: string): Promise<number> {
    this.#child.stdin.write(`${id}\n`);
    return this.printed(`RUNNING ${id}`);
  }

  async close(id: string): Promise<void> {
    this.#child.stdin.write("\n");
    await this.printed(`closed ${id}`);
  }

  async printed(line: string): Promise<number> {
    const hasPrinted = () => this.checkAlive() && this.#printedAtMs.has(line);
    await waitFor(hasPrinted, { what: () => `"${line}":\n${this.#errors}`, timeoutMs: 120_000 });
    return this.#printedAtMs.get(line)!;
  }

  checkAlive(): true {
    if (this.#child.exitCode === null) return true;
    throw new Error(`the application exited with code ${this.#child.exitCode}:\n${this.#errors}`);
  }

  get cpuSeconds(): number {
    return cpuSecondsOf(this.#child.pid!) ?? 0;
  }

  get peakMemoryMib(): number {
    return Number(/^VmHWM:\s+(\d+)/m.exec(readFileSync(`/proc/${this.#child.pid}/status`, "utf8"))?.[1]) / 1024;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#child.kill("SIGKILL");
    await this.#exited;
  }
}

/** Runs test files in a child process, which is replaced after it hangs or crashes. */
import { type ChildProcess, fork } from "node:child_process";
import { chmodSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { TaskMeta } from "vitest";
import { ROOT } from "../run-command.ts";

export interface RunRequest {
  readonly file: string;
  /** Defaults to all tests of the file. */
  readonly testIds?: readonly string[];
  readonly mutantId: number;
}

export interface RunResult {
  readonly outcome: "passed" | "failed" | "timed-out";
  readonly failure?: string;
  /** The tests that passed. */
  readonly tests: readonly { id: string; durationMs: number; probes: TaskMeta["probes"] }[];
  readonly durationMs: number;
}

export type TestProcessMessage = "loaded" | RunResult;

const LOAD_TIMEOUT_MS = 120_000;
const KEPT_OUTPUT_CHARACTERS = 1000;

export class TestRunner {
  readonly #sandbox: string;
  readonly #args: string[];
  #running: { child: ChildProcess; temporaryDir: string; output: string } | undefined;

  constructor(sandbox: string, stateSlots: number, mode: "record" | "detect") {
    this.#sandbox = sandbox;
    this.#args = [String(stateSlots), mode];
  }

  /** `timeoutMs` begins when the file is loaded. */
  run(request: RunRequest, timeoutMs: number): Promise<RunResult> {
    const running = (this.#running ??= this.#start());
    const { child } = running;
    return new Promise((resolve) => {
      const finish = (result: RunResult) => {
        clearTimeout(timer);
        child.off("message", onMessage).off("exit", onExit);
        resolve(result);
      };
      const abort = (outcome: RunResult["outcome"], failure: string) => {
        finish({ outcome, failure, tests: [], durationMs: 0 });
        this.stop();
      };
      const onExit = () => abort("failed", `the test process ended: ${running.output}`);
      const onTimeout = () => abort("timed-out", "the tests did not finish");
      const onMessage = (message: TestProcessMessage) => {
        clearTimeout(timer);
        if (message === "loaded") timer = setTimeout(onTimeout, timeoutMs);
        else finish(message);
      };
      let timer = setTimeout(onTimeout, LOAD_TIMEOUT_MS);
      child.on("message", onMessage).on("exit", onExit);
      child.send(request, (error) => error && onExit());
    });
  }

  /** The next run loads all modules again. */
  readonly stop = (): void => {
    if (this.#running === undefined) return;
    const { child, temporaryDir } = this.#running;
    this.#running = undefined;
    process.off("exit", this.stop);
    try {
      // The whole group, because tests start processes.
      process.kill(-child.pid!, "SIGKILL");
    } catch {
      child.kill("SIGKILL");
    }
    rmSync(temporaryDir, { recursive: true, force: true, maxRetries: 5 });
  };

  #start() {
    // Killed tests do not remove their files.
    const temporaryDir = mkdtempSync(join(tmpdir(), "mutant-"));
    // Under root, a test starts PostgreSQL as another user.
    chmodSync(temporaryDir, 0o711);
    const child = fork(join(import.meta.dirname, "test-process.ts"), this.#args, {
      cwd: this.#sandbox,
      env: { ...process.env, TMPDIR: temporaryDir, NODE_COMPILE_CACHE: join(ROOT, "node_modules/.cache/mutate") },
      execArgv: [],
      detached: true,
      serialization: "advanced",
      stdio: ["ignore", "ignore", "pipe", "ipc"],
    });
    const running = { child, temporaryDir, output: "" };
    child.stderr!.on("data", (chunk: Buffer) => {
      running.output = (running.output + chunk.toString()).slice(-KEPT_OUTPUT_CHARACTERS);
    });
    process.prependListener("exit", this.stop);
    return running;
  }
}

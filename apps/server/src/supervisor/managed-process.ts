/**
 * One broker or controller process under the supervisor, from start to exit and on to the next start.
 *
 *   exited -> starting -> running <-> frozen
 *                 |         |  ^
 *                 |         v  |  isolate / rejoin
 *                 |       isolated
 *                 `-> stopping -> exited          (kill, crash: any -> exited)
 */
import { type ChildProcess, fork } from "node:child_process";
import { closeSync, fstatSync, mkdirSync, openSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import type { ProcessRow, ProcessState } from "@vitrine/api";
import { errorMessageOf } from "@vitrine/core";
import { removeFile } from "../data-directory/atomic-file.ts";
import { readFromChild, type ToGateway, type ToNode } from "./control-messages.ts";
import { exitReason } from "./exit-reason.ts";
import { heapFlags } from "./heap-flags.ts";
import type { NodeSpec } from "../layout/layout.ts";
import { unsupportedOn, actionsAllowedIn } from "./process-actions.ts";

export interface ManagedProcessHooks {
  onChange(): void;
  onExit(process: ManagedProcess): void;
  /** The child received a signal directly. */
  onSignal(process: ManagedProcess, signal: string): void;
}

export interface NodeLaunch {
  /** apps/server/src/node/main.ts */
  readonly entry: string;
  readonly env: NodeJS.ProcessEnv;
}

/** How the supervisor ended the process; null if it did not. The API reports these values. */
type ExitReason = "asked" | "killed" | null;

export class ManagedProcess {
  readonly spec: NodeSpec;
  readonly name: string;
  readonly #launch: NodeLaunch;
  readonly #hooks: ManagedProcessHooks;
  #child: ChildProcess | null = null;
  #current: ProcessState = "exited";
  #sinceMs = Date.now();
  #exit: ProcessRow["exit"] = null;
  #reason: ExitReason = null;
  #outputStartByte = 0;
  #failure: string | null = null;
  #startedAtMs = 0;
  /** The state to restore when the process is unfrozen. */
  #beforeFreeze: ProcessState = "running";
  #waiters: { done: (state: ProcessState) => boolean; resolve: () => void }[] = [];

  constructor(spec: NodeSpec, launch: NodeLaunch, hooks: ManagedProcessHooks) {
    this.spec = spec;
    this.name = `${spec.kind} ${spec.id}`;
    this.#launch = launch;
    this.#hooks = hooks;
  }

  get state(): ProcessState {
    return this.#current;
  }

  get pid(): number | null {
    return this.#child?.pid ?? null;
  }

  /** The error message of the last start; null if it succeeded. */
  get failedWith(): string | null {
    return this.#failure;
  }

  get uptimeMs(): number {
    return performance.now() - this.#startedAtMs;
  }

  row(): ProcessRow {
    return {
      kind: this.spec.kind,
      id: this.spec.id,
      roles: [...this.spec.roles],
      pid: this.pid,
      state: this.#current,
      since_ms: this.#sinceMs,
      exit: this.#exit,
      verbs: actionsAllowedIn(this.#current, process.platform),
      unsupported: unsupportedOn(process.platform),
    };
  }

  start(): void {
    if (this.#child) return;
    this.#startedAtMs = performance.now();
    this.#exit = null;
    this.#reason = null;
    this.#failure = null;
    const config = join(this.spec.dir, "broker.json");
    let output: number;
    try {
      writeConfig(config, this.spec);
      output = openSync(this.#outputFile, "a", 0o600);
    } catch (error) {
      this.#failure = `${this.name} could not be started: ${errorMessageOf(error)}`;
      return this.#onExit(null, null, null);
    }
    this.#outputStartByte = fstatSync(output).size;
    const child = fork(this.#launch.entry, ["--config", config], {
      stdio: ["ignore", output, output, "ipc"],
      env: this.#launch.env,
      execArgv: [...heapFlags(this.#launch.env)],
    });
    closeSync(output);
    this.#child = child;
    child.on("message", (message) => this.#onMessage(child, message));
    child.on("exit", (code, signal) => this.#onExit(child, code, signal));
    child.on("error", (error) => this.#onSpawnError(child, error));
    this.#enter("starting");
  }

  send(message: ToNode | ToGateway): void {
    // A send fails only if the process is exiting, which the exit handler covers.
    if (this.#child?.connected) this.#child.send(message, () => {});
  }

  signal(signal: NodeJS.Signals): void {
    this.#child?.kill(signal);
  }

  requestStop(transferLeadership: boolean, withinMs: number): void {
    this.#reason = "asked";
    this.#enter("stopping");
    this.send({ type: "stop", transferLeadership, withinMs });
  }

  kill(reason: "asked" | "killed"): void {
    this.#reason = reason;
    this.signal("SIGKILL");
  }

  freeze(): void {
    this.#beforeFreeze = this.#current;
    this.signal("SIGSTOP");
    this.#enter("frozen");
  }

  unfreeze(): void {
    this.signal("SIGCONT");
    this.#enter(this.#beforeFreeze);
  }

  /** Resolves with true when the state is reached, or false on timeout. */
  waitFor(done: (state: ProcessState) => boolean, withinMs: number): Promise<boolean> {
    if (done(this.#current)) return Promise.resolve(true);
    return new Promise((resolve) => {
      const waiter = {
        done,
        resolve: () => {
          clearTimeout(timer);
          resolve(true);
        },
      };
      const timer = setTimeout(() => {
        this.#waiters = this.#waiters.filter((other) => other !== waiter);
        resolve(false);
      }, withinMs);
      this.#waiters.push(waiter);
    });
  }

  get #outputFile(): string {
    const dataDir = dirname(this.spec.dir);
    return join(dataDir, "logs", `${this.spec.kind}-${this.spec.id}.out`);
  }

  #onMessage(child: ChildProcess, raw: unknown): void {
    const message = readFromChild(raw);
    if (!message || child !== this.#child) return;
    switch (message.type) {
      case "ready":
        if (this.#current === "starting") this.#enter("running");
        return;
      case "failed":
        this.#failure = message.message;
        return;
      case "isolation":
        if (this.#current === "running" && message.isolated) this.#enter("isolated");
        if (this.#current === "isolated" && !message.isolated) this.#enter("running");
        return;
      case "signal":
        this.#hooks.onSignal(this, message.signal);
        return;
      case "command":
      case "admin-password":
      case "stop-workers":
      case "report-services":
      case "full-disk":
      case "damage-lab-replica":
        return;
    }
  }

  #onExit(child: ChildProcess | null, code: number | null, signal: NodeJS.Signals | null): void {
    if (child !== this.#child) return;
    this.#child = null;
    const output = { file: this.#outputFile, startByte: this.#outputStartByte };
    this.#exit = {
      code,
      signal,
      reason: this.#reason ?? `crashed: ${this.#failure ?? exitReason(output, code, signal)}`,
    };
    this.#enter("exited");
    this.#hooks.onExit(this);
  }

  #onSpawnError(child: ChildProcess, error: Error): void {
    // A process that failed to spawn has no exit event.
    if (child.pid !== undefined) return;
    this.#failure = `${this.name} could not be started: ${error.message}`;
    this.#onExit(child, null, null);
  }

  #enter(state: ProcessState): void {
    this.#current = state;
    this.#sinceMs = Date.now();
    this.#hooks.onChange();
    const reached = this.#waiters.filter((waiter) => waiter.done(state));
    this.#waiters = this.#waiters.filter((waiter) => !reached.includes(waiter));
    for (const waiter of reached) waiter.resolve();
  }
}

/** Replaces an outdated or damaged file. A current one is left alone, because the disk may be full. */
function writeConfig(file: string, { dir, properties }: NodeSpec): void {
  const text = `${JSON.stringify(properties, null, 2)}\n`;
  try {
    if (readFileSync(file, "utf8") === text) return;
  } catch {
    mkdirSync(dir, { recursive: true, mode: 0o700 });
  }
  removeFile(file);
  writeFileSync(file, text, { mode: 0o600 });
}

/**
 * One broker or controller process under the supervisor, from start to exit and on to the next start.
 *
 *   exited -> starting -> running <-> frozen
 *                 |         |  ^
 *                 |         v  |  isolate / rejoin
 *                 |       isolated
 *                 `-> stopping -> exited          (kill, crash: any -> exited)
 */
import type { ChildProcess } from "node:child_process";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import type { ProcessRow, ProcessState } from "@vitrine/api";
import { errorMessageOf } from "@vitrine/core";
import { removeFile } from "../data-directory/atomic-file.ts";
import { assertOwner } from "../data-directory/node-directory.ts";
import { readFromChild, type ToGateway, type ToNode } from "./control-messages.ts";
import type { ExitHistory } from "./exit-history.ts";
import { diagnoseExit, exitReason, type ProcessOutput } from "./exit-reason.ts";
import { forkChild } from "./fork-child.ts";
import { HoldChannel } from "./hold-channel.ts";
import type { NodeSpec } from "../layout/layout.ts";
import { unsupportedOn, actionsAllowedIn } from "./process-actions.ts";
import { RestartBackoff } from "./restart-backoff.ts";

export type NodeIdentity = Pick<NodeSpec, "kind" | "id" | "roles">;

export interface ManagedProcessHooks<Spec extends NodeIdentity> {
  onChange(): void;
  onExit(process: ManagedProcess<Spec>): void;
  /** The child received a signal directly. */
  onSignal(process: ManagedProcess<Spec>, signal: string): void;
  onStandby?(message: string): void;
}

export interface NodeLaunch {
  /** apps/server/src/node/main.ts */
  readonly entry: string;
  readonly env: NodeJS.ProcessEnv;
  readonly exits: ExitHistory;
}

interface NodeFiles {
  /** Returns the path of the configuration file. Called before each start. */
  readonly prepareConfig: () => string;
  /** Standard output and error; null shares the supervisor's. */
  readonly outputFile: string | null;
}

/** Time for a process to exit after its own deadline, or after SIGKILL. */
const EXIT_WITHIN_MS = 2_000;

/** How the supervisor ended the process; null if it did not. The API reports these values. */
type ExitReason = "asked" | "killed" | null;

export class ManagedProcess<Spec extends NodeIdentity = NodeSpec> {
  readonly spec: Spec;
  readonly name: string;
  readonly hold = new HoldChannel();
  readonly #launch: NodeLaunch & NodeFiles;
  readonly #hooks: ManagedProcessHooks<Spec>;
  readonly #backoff = new RestartBackoff();
  #child: ChildProcess | null = null;
  #current: ProcessState = "exited";
  #sinceMs = Date.now();
  #exit: ProcessRow["exit"] = null;
  #reason: ExitReason = null;
  #output: ProcessOutput | null = null;
  #failure: string | null = null;
  #startedAtMs = 0;
  /** The state to restore when the process is unfrozen. */
  #beforeFreeze: ProcessState = "running";
  #waiters: { done: (state: ProcessState) => boolean; resolve: () => void }[] = [];

  constructor(spec: Spec, launch: NodeLaunch & NodeFiles, hooks: ManagedProcessHooks<Spec>) {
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

  /** Call it once after each crash. */
  restartDelayMs(): number {
    return this.#backoff.delayMs(this.uptimeMs);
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
    const { entry, env, prepareConfig, outputFile } = this.#launch;
    let child: ChildProcess;
    try {
      ({ child, output: this.#output } = forkChild(entry, ["--config", prepareConfig()], env, outputFile));
    } catch (error) {
      this.#failure = `${this.name} could not be started: ${errorMessageOf(error)}`;
      return this.#onExit(null, null, null);
    }
    this.#child = child;
    this.hold.attach(child);
    this.#launch.exits.attach(child);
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

  /** A controlled shutdown. The process is killed if it does not exit in time. */
  async stop(withinMs: number, transferLeadership = true): Promise<void> {
    if (this.#current === "exited") return;
    this.requestStop(transferLeadership, withinMs);
    if (await this.waitFor((state) => state === "exited", withinMs + EXIT_WITHIN_MS)) return;
    this.kill("asked");
    await this.waitFor((state) => state === "exited", EXIT_WITHIN_MS);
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

  /** Resolves with true when the state is reached, or false after a time or when a promise resolves. */
  waitFor(done: (state: ProcessState) => boolean, limit: number | Promise<unknown>): Promise<boolean> {
    if (done(this.#current)) return Promise.resolve(true);
    return new Promise((resolve) => {
      const waiter = {
        done,
        resolve: () => {
          clearTimeout(timer);
          resolve(true);
        },
      };
      const giveUp = () => {
        this.#waiters = this.#waiters.filter((other) => other !== waiter);
        resolve(false);
      };
      const timer = typeof limit === "number" ? setTimeout(giveUp, limit) : void limit.then(giveUp);
      this.#waiters.push(waiter);
    });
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
      case "standby":
        this.#hooks.onStandby?.(message.message);
        return;
      case "isolation":
        if (this.#current === "running" && message.isolated) this.#enter("isolated");
        if (this.#current === "isolated" && !message.isolated) this.#enter("running");
        return;
      case "signal":
        this.#hooks.onSignal(this, message.signal);
        return;
      case "command":
      case "resize":
      case "registry-outage":
      case "admin-password":
      case "stop-workers":
      case "reset-hold":
      case "report-services":
      case "full-disk":
      case "damage-lab-replica":
        return;
    }
  }

  #onExit(child: ChildProcess | null, code: number | null, signal: NodeJS.Signals | null): void {
    if (child !== this.#child) return;
    this.#child = null;
    const identity = { type: this.spec.kind, id: String(this.spec.id), name: this.name };
    if (this.#reason === null && this.#failure === null)
      this.#launch.exits.record(identity, diagnoseExit(this.#output, code, signal));
    this.#exit = {
      code,
      signal,
      reason: this.#reason ?? `crashed: ${this.#failure ?? exitReason(this.#output, code, signal)}`,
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

/** The files of a node of `vitrine up`. */
export function nodeFilesOf(spec: NodeSpec): NodeFiles {
  const config = join(spec.dir, "broker.json");
  return {
    prepareConfig() {
      // ND2: the file in a foreign directory may be the only record of its owner.
      assertOwner(spec.dir, { clusterId: spec.properties["cluster.id"]!, nodeId: spec.id });
      writeConfig(config, spec);
      return config;
    },
    outputFile: join(dirname(spec.dir), "logs", `${spec.kind}-${spec.id}.out`),
  };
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

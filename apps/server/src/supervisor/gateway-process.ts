/** Supervises the gateway process: restarts it when it exits, and receives the console's process commands from it. */
import { type ChildProcess, fork } from "node:child_process";
import { closeSync, fstatSync, openSync } from "node:fs";
import { randomBytes } from "node:crypto";
import type { ProcessRow, ServiceReport } from "@vitrine/api";
import type { ProcessCommand, ProcessResult } from "@vitrine/operations";
import { type GatewayStart, readFromChild, type ToGateway } from "./control-messages.ts";
import { exitReason } from "./exit-reason.ts";
import { heapFlags } from "./heap-flags.ts";

export interface GatewayPlan {
  /** gateway-main.ts */
  readonly entry: string;
  /** Standard output and error. */
  readonly outputFile: string;
  readonly start: Omit<GatewayStart, "ticket" | "rows">;
  /** One-time ticket for the first console URL. */
  readonly ticket: string;
  readonly stopWorkers: () => Promise<void>;
  readonly serviceReports: () => Promise<readonly ServiceReport[]>;
  readonly onAdminPassword: (password: string | null) => void;
}

export interface GatewayHooks {
  rows(): readonly ProcessRow[];
  run(command: ProcessCommand): Promise<ProcessResult>;
  playFullDisk(broker: number, forMs: number): void;
  damageLabReplica(broker: number): void;
  onExit(): void;
  onRestart(ticket: string): void;
}

const RESTART_AFTER_MS = 200;

export class GatewayProcess {
  readonly #plan: GatewayPlan;
  readonly #env: NodeJS.ProcessEnv;
  readonly #hooks: GatewayHooks;
  #child: ChildProcess | null = null;
  #ready = false;
  #failure: string | null = null;
  #stopping = false;
  /** Resolves when the first start has succeeded or failed. */
  readonly #started = Promise.withResolvers<void>();

  constructor(plan: GatewayPlan, env: NodeJS.ProcessEnv, hooks: GatewayHooks) {
    this.#plan = plan;
    this.#env = env;
    this.#hooks = hooks;
  }

  get pid(): number | null {
    return this.#child?.pid ?? null;
  }

  start(ticket: string = this.#plan.ticket): void {
    const output = openSync(this.#plan.outputFile, "a", 0o600);
    const log = { file: this.#plan.outputFile, startByte: fstatSync(output).size };
    const child = fork(this.#plan.entry, [], {
      stdio: ["ignore", output, output, "ipc"],
      env: this.#env,
      execArgv: [...heapFlags(this.#env)],
    });
    closeSync(output);
    this.#child = child;
    this.#ready = false;
    child.on("message", (message) => this.#onMessage(child, message));
    child.on("exit", (code, signal) => this.#onExit(child, exitReason(log, code, signal)));
    child.on("error", () => {});
    const start = { ...this.#plan.start, ticket, rows: this.#hooks.rows() };
    this.send({ type: "start", start, awaitQuorum: ticket === this.#plan.ticket });
  }

  send(message: ToGateway): void {
    if (this.#child?.connected) this.#child.send(message, () => {});
  }

  /** Resolves with null when the gateway is ready, or with an error message. */
  async waitUntilReady(withinMs: number): Promise<string | null> {
    const timer = setTimeout(this.#started.resolve, withinMs);
    await this.#started.promise;
    clearTimeout(timer);
    if (this.#ready) return null;
    return this.#failure ?? `the gateway is not ready after ${withinMs / 1000} s; see ${this.#plan.outputFile}`;
  }

  async stop(withinMs: number): Promise<void> {
    this.#stopping = true;
    const child = this.#child;
    if (!child) return;
    const exited = new Promise<void>((resolve) => child.once("exit", () => resolve()));
    this.send({ type: "stop", transferLeadership: false, withinMs });
    const timer = setTimeout(() => child.kill("SIGKILL"), withinMs);
    await exited;
    clearTimeout(timer);
  }

  kill(): void {
    this.#stopping = true;
    this.#child?.kill("SIGKILL");
  }

  #onMessage(child: ChildProcess, raw: unknown): void {
    const message = readFromChild(raw);
    if (!message || child !== this.#child) return;
    switch (message.type) {
      case "ready":
        this.#ready = true;
        this.#started.resolve();
        return;
      case "failed":
        this.#failure = message.message;
        this.#started.resolve();
        return;
      case "command": {
        const { requestId, command } = message;
        void this.#hooks.run(command).then((result) => this.send({ type: "result", requestId, result }));
        return;
      }
      case "stop-workers":
        void this.#plan.stopWorkers().then(() => this.send({ type: "workers-stopped" }));
        return;
      case "report-services":
        void this.#plan.serviceReports().then((reports) => this.send({ type: "service-reports", reports }));
        return;
      case "admin-password":
        this.#plan.onAdminPassword(message.password);
        return;
      case "damage-lab-replica":
        this.#hooks.damageLabReplica(message.broker);
        return;
      case "full-disk":
        this.#hooks.playFullDisk(message.broker, message.forMs);
        return;
      case "signal":
      case "isolation":
        return;
    }
  }

  #onExit(child: ChildProcess, reason: string): void {
    if (child !== this.#child) return;
    this.#child = null;
    this.#hooks.onExit();
    const wasReady = this.#ready;
    this.#ready = false;
    if (this.#stopping) return;
    if (!wasReady) {
      this.#failure ??= `the gateway exited during start-up: ${reason}; see ${this.#plan.outputFile}`;
      this.#started.resolve();
      return;
    }
    // Browser sessions end with the process, so users need a new ticket to sign in.
    const ticket = randomBytes(24).toString("base64url");
    setTimeout(() => {
      if (this.#stopping) return;
      this.start(ticket);
      this.#hooks.onRestart(ticket);
    }, RESTART_AFTER_MS);
  }
}

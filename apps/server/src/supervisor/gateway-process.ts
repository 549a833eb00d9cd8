/** Supervises the gateway process: restarts it when it exits, and receives the console's process commands from it. */
import type { ChildProcess } from "node:child_process";
import { randomBytes } from "node:crypto";
import type { ServiceReport } from "@vitrine/api";
import { errorMessageOf } from "@vitrine/core";
import type { ProcessControl } from "@vitrine/operations";
import type { SetHold } from "../init/startup-hold.ts";
import { whenInstalled } from "../replaced-installation.ts";
import { type GatewayStart, readFromChild, type ToGateway } from "./control-messages.ts";
import type { ExitHistory } from "./exit-history.ts";
import { diagnoseExit, exitReason } from "./exit-reason.ts";
import { forkChild } from "./fork-child.ts";
import { HoldChannel } from "./hold-channel.ts";
import { RestartBackoff } from "./restart-backoff.ts";

const GATEWAY = { type: "gateway", id: "", name: "the gateway" } as const;

export interface GatewayPlan {
  /** gateway-main.ts */
  readonly entry: string;
  /** Standard output and error; null shares the supervisor's. */
  readonly outputFile: string | null;
  readonly exits: ExitHistory;
  readonly start: Omit<GatewayStart, "ticket" | "rows">;
  /** One-time ticket for the first console URL. */
  readonly ticket: string | null;
  readonly stopWorkers: () => Promise<void>;
  readonly serviceReports: () => Promise<readonly ServiceReport[]>;
  readonly onAdminPassword: (password: string | null) => void;
}

export interface GatewayHooks {
  /** Absent if the console has no process control. */
  readonly control?: Required<Omit<ProcessControl, "onChange" | "useFaultRules">>;
  /** For a reset. Absent if the cluster cannot be ephemeral. */
  readonly setHold?: SetHold;
  onExit(): void;
  onCrash?(reason: string, restartDelayMs: number): void;
  onRestart(ticket: string): void;
}

export class GatewayProcess {
  readonly hold = new HoldChannel();
  readonly #plan: GatewayPlan;
  readonly #env: NodeJS.ProcessEnv;
  readonly #hooks: GatewayHooks;
  #child: ChildProcess | null = null;
  readonly #backoff = new RestartBackoff();
  #startedAtMs = 0;
  #wasReady = false;
  #failure: string | null = null;
  #stopping = false;
  #holdsForReset = false;
  readonly #started = Promise.withResolvers<string | null>();

  constructor(plan: GatewayPlan, env: NodeJS.ProcessEnv, hooks: GatewayHooks) {
    this.#plan = plan;
    this.#env = env;
    this.#hooks = hooks;
  }

  get pid(): number | null {
    return this.#child?.pid ?? null;
  }

  get wasReady(): boolean {
    return this.#wasReady;
  }

  /** Resolves with null when the first start has succeeded, or with an error message. */
  get started(): Promise<string | null> {
    return this.#started.promise;
  }

  start(ticket = this.#plan.ticket): void {
    this.#startedAtMs = performance.now();
    this.#failure = null;
    try {
      const { child, output } = forkChild(this.#plan.entry, [], this.#env, this.#plan.outputFile);
      this.#child = child;
      this.hold.attach(child);
      this.#plan.exits.attach(child);
      child.on("message", (message) => this.#onMessage(child, message));
      child.on("exit", (code, signal) => {
        if (this.#wasReady && !this.#stopping && this.#failure === null)
          this.#plan.exits.record(GATEWAY, diagnoseExit(output, code, signal));
        this.#onExit(child, exitReason(output, code, signal));
      });
      // A process that failed to spawn has no exit event.
      child.on("error", (error) => child.pid === undefined && this.#onExit(child, error.message));
    } catch (error) {
      return this.#onExit(null, errorMessageOf(error));
    }
    const start = { ...this.#plan.start, ticket, rows: this.#hooks.control?.rows() ?? null };
    this.send({ type: "start", start, awaitQuorum: !this.#wasReady });
  }

  send(message: ToGateway): void {
    if (this.#child?.connected) this.#child.send(message, () => {});
  }

  /** Resolves with null when the gateway is ready, or with an error message. */
  waitUntilReady(expired: Promise<string>): Promise<string | null> {
    void expired.then((reason) => this.#started.resolve(`the gateway ${reason}; see ${this.#outputName}`));
    return this.started;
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

  get #outputName(): string {
    return this.#plan.outputFile ?? "its output";
  }

  #onMessage(child: ChildProcess, raw: unknown): void {
    const message = readFromChild(raw);
    if (!message || child !== this.#child) return;
    switch (message.type) {
      case "ready":
        this.#wasReady = true;
        this.#started.resolve(null);
        return;
      case "failed":
        this.#failure = message.message;
        this.#started.resolve(message.message);
        return;
      case "command":
      case "resize": {
        const { control } = this.#hooks;
        const done = message.type === "resize" ? control?.resize(message.command) : control?.run(message.command);
        void done?.then((result) => this.send({ type: "result", requestId: message.requestId, result }));
        return;
      }
      case "registry-outage": {
        const done = this.#hooks.control?.setRegistryOutage(message.command);
        void done?.then(() => this.send({ type: "result", requestId: message.requestId, result: null }));
        return;
      }
      case "stop-workers":
        void this.#plan.stopWorkers().then(() => this.send({ type: "workers-stopped" }));
        return;
      case "reset-hold":
        void this.#holdForReset(message.waitingFor).then(() => this.send({ type: "reset-hold-set" }));
        return;
      case "report-services":
        void this.#plan.serviceReports().then((reports) => this.send({ type: "service-reports", reports }));
        return;
      case "admin-password":
        this.#plan.onAdminPassword(message.password);
        return;
      case "damage-lab-replica":
        this.#hooks.control?.damageLabReplica(message.broker);
        return;
      case "full-disk":
        this.#hooks.control?.playFullDisk(message.broker, message.forMs);
        return;
      case "signal":
      case "isolation":
      case "standby":
        return;
    }
  }

  async #holdForReset(waitingFor: string | null): Promise<void> {
    this.#holdsForReset = waitingFor !== null;
    await this.#hooks.setHold?.(waitingFor === null ? null : { waitingFor, only: null });
  }

  #onExit(child: ChildProcess | null, reason: string): void {
    if (child !== this.#child) return;
    this.#child = null;
    // The reset has ended with the process.
    if (this.#holdsForReset) void this.#holdForReset(null);
    this.#hooks.onExit();
    if (this.#stopping) return;
    if (!this.#wasReady)
      return this.#started.resolve(`the gateway exited during start-up: ${reason}; see ${this.#outputName}`);
    const delayMs = this.#backoff.delayMs(performance.now() - this.#startedAtMs);
    this.#hooks.onCrash?.(this.#failure ?? reason, delayMs);
    // Browser sessions end with the process, so users need a new ticket to sign in.
    const ticket = randomBytes(24).toString("base64url");
    const restart = () => {
      if (this.#stopping) return;
      this.start(this.#plan.ticket && ticket);
      this.#hooks.onRestart(ticket);
    };
    setTimeout(() => whenInstalled("the gateway", restart), delayMs);
  }
}

/**
 * Starts a cluster's processes, runs process actions on them, and shuts them down in order. No child outlives the
 * supervisor: children exit when their IPC channel closes, and first resume any frozen siblings, whose pids they know.
 */
import { type ProcessRow, type ProcessAction, RECOVERY_ACTIONS } from "@vitrine/api";
import type { OutageMode } from "@vitrine/core";
import type { ProcessCommand, ProcessResult, ResizeCommand, ResizeResult } from "@vitrine/operations";
import { replacementMessage, whenInstalled } from "../replaced-installation.ts";
import { GatewayProcess, type GatewayPlan } from "./gateway-process.ts";
import type { Hold } from "../init/client-hold.ts";
import type { Layout, NodeSpec } from "../layout/layout.ts";
import { ManagedProcess, nodeFilesOf, type NodeLaunch } from "./managed-process.ts";
import { unsupportedOn, actionConflict } from "./process-actions.ts";
import { StartupWatch } from "./startup-watch.ts";

export interface SupervisorOptions {
  readonly layout: Layout;
  readonly launch: NodeLaunch;
  readonly gateway: GatewayPlan;
  readonly restartOnCrash: boolean;
  readonly resize: (command: ResizeCommand) => Promise<ResizeResult>;
  readonly setRegistryOutage: (mode: OutageMode | null) => Promise<void>;
  /** A process started, exited or changed state. */
  onChange(process: ManagedProcess | null): void;
  /** The set of pids changed. */
  onPids(pids: readonly number[]): void;
  /** The gateway was restarted, with a new ticket. */
  onGatewayRestart(ticket: string): void;
}

/** Time for a controlled shutdown. The broker is then killed, which loses no acknowledged records. */
const STOP_WITHIN_MS = 10_000;
/** Shorter, because no leadership is transferred when the whole cluster stops. */
const STOP_ALL_WITHIN_MS = 5_000;
const ISOLATE_WITHIN_MS = 5_000;

export class Supervisor {
  processes: readonly ManagedProcess[];
  readonly gateway: GatewayProcess;
  /** The nodes that the cluster started without, each with its error message. */
  readonly startFailures = new Map<ManagedProcess, string>();
  readonly #options: SupervisorOptions;
  readonly #restarts = new Set<NodeJS.Timeout>();
  /** Processes that a lab scenario has frozen, isolated or stopped. They are restored if the gateway exits. */
  readonly #faulted = new Set<ManagedProcess>();
  /** Ends the waits of the restarts in progress. */
  readonly #onQuorumLost = new Set<() => void>();
  #stopping = false;
  #hold: Hold | null = null;

  constructor(options: SupervisorOptions) {
    this.#options = options;
    this.processes = options.layout.nodes.map((spec) => this.#manage(spec));
    const brokerOf = (id: number) => this.processes.find(({ spec }) => spec.kind === "broker" && spec.id === id);
    this.gateway = new GatewayProcess(options.gateway, options.launch.env, {
      control: {
        rows: () => this.rows(),
        run: (command) => this.run(command),
        resize: options.resize,
        setRegistryOutage: options.setRegistryOutage,
        playFullDisk: (broker, forMs) => brokerOf(broker)?.send({ type: "full-disk", forMs }),
        damageLabReplica: (broker) => brokerOf(broker)?.send({ type: "damage-lab-replica" }),
      },
      setHold: (hold) => this.setHold(hold),
      onExit: () => {
        this.#changed(null);
        void this.#revertFaults();
        void options.setRegistryOutage(null);
      },
      onRestart: (ticket) => options.onGatewayRestart(ticket),
    });
  }

  rows(): ProcessRow[] {
    return this.processes.map((process) => process.row());
  }

  /** The processes that have not become ready yet. */
  starting(): { readonly name: string; readonly pid: number | null }[] {
    const gateway = this.gateway.wasReady ? [] : [{ name: "the gateway", pid: this.gateway.pid }];
    return [...this.processes.filter(({ state }) => state === "starting"), ...gateway];
  }

  /** Resolves when the processes that serve clients have applied the hold. The others apply it before they do. */
  async setHold(hold: Hold | null): Promise<void> {
    this.#hold = hold;
    const applied = this.processes.map((process) => {
      const confirmed = process.hold.set(hold);
      return process.state === "running" || process.state === "isolated" ? confirmed : Promise.resolve();
    });
    await Promise.all([...applied, this.gateway.hold.set(hold)]);
  }

  /**
   * Starts all processes concurrently. Resolves with null when the cluster is ready, or with an error message. It
   * starts without the nodes whose failure `tolerates` accepts, as long as a broker and a majority of voters remain.
   */
  async start(tolerates: (process: ManagedProcess, message: string) => boolean): Promise<string | null> {
    for (const process of this.processes) process.start();
    this.gateway.start();
    const watch = new StartupWatch({ pids: () => this.starting().map(({ pid }) => pid) });
    const served = [
      ...this.processes.map(async (process) => {
        const message = await this.#waitUntilReady(process, watch);
        if (message === null || !tolerates(process, message)) return message;
        this.startFailures.set(process, message);
        return this.#canServe() ? null : message;
      }),
      this.gateway.waitUntilReady(watch.expired),
    ];
    const settled = Promise.withResolvers<string | null>();
    // Reports the first failure immediately: the other nodes could wait for the failed one until they time out.
    for (const each of served) void each.then((message) => message !== null && settled.resolve(message));
    void Promise.all(served).then((messages) => settled.resolve(messages.find((one) => one !== null) ?? null));
    return settled.promise.finally(() => watch.stop());
  }

  /** Runs one process action. Never rejects. */
  async run(command: ProcessCommand): Promise<ProcessResult> {
    const process = this.processes.find(({ spec }) => spec.kind === command.kind && spec.id === command.id);
    if (!process)
      return { ok: false, reason: "unknown", detail: `there is no ${command.kind} ${command.id} in this cluster` };
    const missing = unsupportedOn(globalThis.process.platform)[command.verb];
    if (missing !== undefined) return { ok: false, reason: "unsupported", detail: missing };
    const conflict = this.#stopping
      ? "the cluster is stopping"
      : actionConflict(command.verb, process.state, process.name);
    if (conflict !== null) return { ok: false, reason: "conflict", detail: conflict };
    if (command.lent) this.#faulted.add(process);
    else this.#faulted.delete(process);
    const failure = await this.#perform(command.verb, process).catch((error: unknown) => String(error));
    if (failure !== null) return { ok: false, reason: "failed", detail: failure };
    return { ok: true, reply: { verb: command.verb, process: process.row() } };
  }

  /** Resolves with null when the new node is ready, or with an error message. It stays supervised either way. */
  add(spec: NodeSpec): Promise<string | null> {
    const process = this.#manage(spec);
    void process.hold.set(this.#hold);
    this.processes = [...this.processes, process];
    process.start();
    const watch = new StartupWatch({ pids: () => [process.pid] });
    return this.#waitUntilReady(process, watch).finally(() => watch.stop());
  }

  /** For a broker without replicas, which has nothing to hand over or flush. */
  async remove(process: ManagedProcess): Promise<void> {
    this.processes = this.processes.filter((other) => other !== process);
    process.kill("asked");
    await process.waitFor((state) => state === "exited", STOP_WITHIN_MS);
    this.#changed(null);
  }

  /** Stops brokers, then controllers, then the gateway. A process that does not exit in time is killed. */
  async stopAll(): Promise<void> {
    this.#stopping = true;
    for (const timer of this.#restarts) clearTimeout(timer);
    // Leadership is not transferred, because no broker would remain to take it.
    await this.#stopEach(this.processes.filter(({ spec }) => spec.kind === "broker"));
    await this.#stopEach(this.processes.filter(({ spec }) => spec.kind === "controller"));
    await this.gateway.stop(STOP_ALL_WITHIN_MS);
  }

  /** Kills all processes immediately, when a graceful shutdown has failed or cannot wait. */
  killAll(): void {
    this.#stopping = true;
    for (const process of this.processes) process.kill("asked");
    this.gateway.kill();
  }

  #manage(spec: NodeSpec): ManagedProcess {
    const launch = { ...this.#options.launch, ...nodeFilesOf(spec) };
    return new ManagedProcess(spec, launch, {
      onChange: () => this.#changed(null),
      onExit: (process) => this.#onExit(process),
      onSignal: (process) => this.#onChildSignal(process),
    });
  }

  #canServe(): boolean {
    const isLeft = (process: ManagedProcess) => !this.startFailures.has(process);
    const voters = this.processes.filter(({ spec }) => spec.roles.includes("controller"));
    const brokers = this.processes.filter(({ spec }) => spec.kind === "broker");
    return brokers.some(isLeft) && 2 * voters.filter(isLeft).length > voters.length;
  }

  async #perform(action: ProcessAction, process: ManagedProcess): Promise<string | null> {
    switch (action) {
      case "stop":
        return this.#stopOne(process);
      case "kill":
        process.kill("killed");
        return this.#waitForState(process, "exited", STOP_WITHIN_MS);
      case "restart":
        return this.#restart(process);
      case "freeze":
        // The other children get the pid first, so that they can resume the process if the supervisor dies.
        this.#broadcastFrozen(process.pid);
        process.freeze();
        return null;
      case "unfreeze":
        process.unfreeze();
        this.#broadcastFrozen(null);
        return null;
      case "isolate":
        process.send({ type: "isolate" });
        return this.#waitForState(process, "isolated", ISOLATE_WITHIN_MS);
      case "rejoin":
        process.send({ type: "rejoin" });
        return this.#waitForState(process, "running", ISOLATE_WITHIN_MS);
    }
  }

  /** Reverts the faults of a lab scenario that the gateway's exit interrupted. */
  async #revertFaults(): Promise<void> {
    const faulted = [...this.#faulted];
    this.#faulted.clear();
    for (const { state, spec } of faulted) {
      const action = RECOVERY_ACTIONS[state];
      if (action !== undefined) await this.run({ verb: action, kind: spec.kind, id: spec.id, lent: false });
    }
  }

  async #stopOne(process: ManagedProcess): Promise<string | null> {
    await process.stop(STOP_WITHIN_MS);
    return process.state === "exited" ? null : `${process.name} did not exit`;
  }

  /** Whether a majority of the voters can reach each other, now or once they have started. */
  #canFormQuorum(): boolean {
    const voters = this.processes.filter(({ spec }) => spec.roles.includes("controller"));
    return 2 * voters.filter(({ state }) => state === "running" || state === "starting").length > voters.length;
  }

  /** Without a quorum, this returns before the node is ready, so that the caller can restart the others (UW5). */
  async #restart(process: ManagedProcess): Promise<string | null> {
    // Before the stop, or a healthy process would stay down.
    const obstacle = replacementMessage();
    if (obstacle !== null) return `${process.name} was not restarted, because ${obstacle}`;
    const { state } = process;
    if (state === "frozen") process.kill("asked");
    // Without a controller, the transfer of leaderships could only time out.
    else if (state === "running" || state === "isolated")
      await process.stop(STOP_WITHIN_MS, state === "running" && this.#canFormQuorum());
    if (!(await process.waitFor((now) => now === "exited" || now === "starting", 2 * STOP_WITHIN_MS)))
      return `${process.name} did not exit`;
    if (!this.processes.includes(process)) return `${process.name} was removed`;
    if (this.#stopping) return "the cluster is stopping";
    process.start();
    const starting = this.processes.filter((other) => other.state === "starting");
    const watch = new StartupWatch({ pids: () => starting.map(({ pid }) => pid) });
    const quorumLost = Promise.withResolvers<void>();
    this.#onQuorumLost.add(quorumLost.resolve);
    try {
      if (this.#canFormQuorum())
        await Promise.race([Promise.all(starting.map((one) => this.#waitUntilReady(one, watch))), quorumLost.promise]);
      return process.state === "starting" && !this.#canFormQuorum() ? null : await this.#waitUntilReady(process, watch);
    } finally {
      this.#onQuorumLost.delete(quorumLost.resolve);
      watch.stop();
    }
  }

  async #waitUntilReady(process: ManagedProcess, { expired }: StartupWatch): Promise<string | null> {
    const settled = await process.waitFor((state) => state !== "starting", expired);
    if (process.state === "exited")
      return process.failedWith ?? `${process.name} exited during start-up (${process.row().exit?.reason ?? "?"})`;
    return settled ? null : `${process.name} ${await expired}; see the logs in the data directory`;
  }

  async #waitForState(
    process: ManagedProcess,
    state: ManagedProcess["state"],
    withinMs: number,
  ): Promise<string | null> {
    const done = await process.waitFor((now) => now === state || now === "exited", withinMs);
    if (done && process.state === state) return null;
    return `${process.name} is ${process.state}, not ${state}, after ${withinMs / 1000} s`;
  }

  async #stopEach(processes: readonly ManagedProcess[]): Promise<void> {
    await Promise.all(
      processes.map(async (process) => {
        if (process.state === "exited") return;
        if (process.state === "frozen") process.signal("SIGCONT");
        process.requestStop(false, STOP_ALL_WITHIN_MS);
        if (await process.waitFor((state) => state === "exited", STOP_ALL_WITHIN_MS)) return;
        process.kill("asked");
        await process.waitFor((state) => state === "exited", 2_000);
      }),
    );
  }

  #onExit(process: ManagedProcess): void {
    if (!this.#options.restartOnCrash || this.#stopping || process.row().exit?.reason === "asked") return;
    const timer = setTimeout(() => {
      this.#restarts.delete(timer);
      whenInstalled(process.name, () => {
        if (!this.#stopping && process.state === "exited" && this.processes.includes(process)) process.start();
      });
    }, process.restartDelayMs());
    this.#restarts.add(timer);
  }

  /**
   * Stops a child that received a signal. The delay lets a signal to the whole process group reach the supervisor,
   * which then stops the cluster in order.
   */
  #onChildSignal(process: ManagedProcess): void {
    setTimeout(() => {
      if (!this.#stopping && process.state !== "exited" && process.state !== "stopping") void this.#stopOne(process);
    }, 100);
  }

  #broadcastFrozen(freezing: number | null): void {
    const pids = this.processes.filter(({ state }) => state === "frozen").map(({ pid }) => pid);
    const frozen = [...pids, freezing].filter((pid) => pid !== null);
    for (const process of this.processes) process.send({ type: "frozen", pids: frozen });
    this.gateway.send({ type: "frozen", pids: frozen });
  }

  #changed(process: ManagedProcess | null): void {
    this.#options.onPids([...this.processes.map(({ pid }) => pid), this.gateway.pid].filter((pid) => pid !== null));
    this.gateway.send({ type: "processes", rows: this.rows() });
    this.#options.onChange(process);
    if (!this.#canFormQuorum()) for (const resolve of this.#onQuorumLost) resolve();
  }
}

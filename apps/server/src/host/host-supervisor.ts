/** Keeps the processes of one host running: a node, and optionally a gateway with its services. */
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { upperFirst } from "@vitrine/core";
import { ESTABLISHED_VARIABLE, establishedFileOf } from "../data-directory/established.ts";
import { type GatewayLaunch, openGatewayServices } from "../gateway/gateway-plan.ts";
import type { Hold } from "../init/client-hold.ts";
import { INSTALLATION } from "../installation.ts";
import type { NodeKind } from "../layout/layout.ts";
import { whenInstalled } from "../replaced-installation.ts";
import { topicCheck } from "../secure/node-access.ts";
import type { OpenServices } from "../services/open-services.ts";
import type { ServiceAddresses } from "../services/services.ts";
import { ExitHistory } from "../supervisor/exit-history.ts";
import { GatewayProcess } from "../supervisor/gateway-process.ts";
import { ManagedProcess, type NodeIdentity } from "../supervisor/managed-process.ts";

export interface HostPlan {
  readonly node: { readonly id: number; readonly roles: readonly NodeKind[]; readonly configFile: string };
  readonly gateway: GatewayLaunch | null;
  /** The name by which the other hosts reach this one. */
  readonly hostName: string;
  /** Holds the logs, the chart data and the SQL state. */
  readonly dataDir: string;
  /** The node and the gateway write to this process's output instead of files. */
  readonly inheritsOutput: boolean;
  readonly env: NodeJS.ProcessEnv;
  /** Receives exits, restarts and warnings. */
  readonly onLine: (text: string) => void;
  /** `pids` or `adminPassword` may have changed. */
  readonly onChange: () => void;
  /** Receives the reason when a node that has been ready exits, and null when it is ready again. */
  readonly onNodeFailure?: (reason: string | null) => void;
}

/** Tasks and queries get 5 s to commit, and then leave their groups. The three limits fit in a pod's 30 s. */
const SERVICES_STOP_WITHIN_MS = 10_000;
const NODE_STOP_WITHIN_MS = 10_000;
const GATEWAY_STOP_WITHIN_MS = 5_000;
/** Lets a signal to the whole process group reach this process, which then stops its children in order. */
const SIGNAL_DELAY_MS = 100;

export class HostSupervisor {
  readonly node: ManagedProcess<NodeIdentity>;
  /** The password in the administrator file; null if there is none, or it has been changed. */
  adminPassword: string | null = null;
  /** The node runs on a copy of another's directory, and has said so. */
  isCopy = false;
  readonly #plan: HostPlan;
  readonly #exits: ExitHistory;
  readonly #nodeStarted = Promise.withResolvers<string | null>();
  #gateway: GatewayProcess | null = null;
  #services: OpenServices | undefined;
  #hold: Hold | null = null;
  #wasNodeReady = false;
  #stopping = false;

  constructor(plan: HostPlan) {
    this.#plan = plan;
    const { id, roles, configFile } = plan.node;
    this.#exits = new ExitHistory({ dataDir: plan.dataDir, host: plan.hostName, hostNode: id, warn: plan.onLine });
    const kind = roles.includes("broker") ? "broker" : "controller";
    const files = { prepareConfig: () => configFile, outputFile: this.#logFile(`${kind}-${id}.out`) };
    const env = { ...plan.env, [ESTABLISHED_VARIABLE]: establishedFileOf(plan.dataDir) };
    this.node = new ManagedProcess<NodeIdentity>(
      { kind, id, roles },
      { entry: INSTALLATION.brokerEntry, env, exits: this.#exits, ...files },
      {
        onChange: () => this.#onNodeChange(),
        onExit: () => this.#onNodeExit(),
        onStandby: (message) => {
          this.isCopy = true;
          plan.onLine(`${upperFirst(message)}.`);
        },
        onSignal: () => void setTimeout(() => this.#stopping || this.node.stop(NODE_STOP_WITHIN_MS), SIGNAL_DELAY_MS),
      },
    );
  }

  get pids(): number[] {
    return [this.node.pid, this.#gateway?.pid ?? null].filter((pid) => pid !== null);
  }

  get services(): ServiceAddresses {
    return this.#services?.addresses ?? {};
  }

  /**
   * Resolves with null when the node and the gateway are ready, or with the error of a first start; the caller must
   * then call `stop`. It has no time limit, because the other hosts may start much later.
   */
  async start(): Promise<string | null> {
    const { dataDir, gateway } = this.#plan;
    mkdirSync(join(dataDir, "logs"), { recursive: true, mode: 0o700 });
    this.node.start();
    const starts = [this.#nodeStarted.promise, ...(gateway === null ? [] : [this.#startGateway(gateway)])];
    const error = (await Promise.race(starts)) ?? (await Promise.all(starts)).find((one) => one !== null) ?? null;
    if (error === null) this.#exits.watchOwnProcess();
    return error;
  }

  /** Resolves when the node and the gateway have applied the hold. */
  async setHold(hold: Hold | null): Promise<void> {
    this.#hold = hold;
    await Promise.all([this.node.hold.set(hold), this.#gateway?.hold.set(hold)]);
  }

  /** The services stop first, while they can still commit and leave their groups. */
  async stop(): Promise<void> {
    this.#stopping = true;
    this.#exits.close();
    await this.#services?.close(SERVICES_STOP_WITHIN_MS);
    await this.#gateway?.stop(GATEWAY_STOP_WITHIN_MS);
    await this.node.stop(NODE_STOP_WITHIN_MS);
  }

  async #startGateway(launch: GatewayLaunch): Promise<string | null> {
    const { dataDir, env, onLine, onChange } = this.#plan;
    const services = await openGatewayServices(launch, dataDir, onLine, this.#exits);
    this.#services = services;
    if (this.#stopping) return null;
    const files = {
      logFile: this.#logFile("gateway.log"),
      chartsFile: join(dataDir, "charts.ndjson"),
      problemsDirectory: join(dataDir, "problem-state"),
    };
    this.#gateway = new GatewayProcess(
      {
        entry: INSTALLATION.gatewayEntry,
        outputFile: this.#logFile("gateway.out"),
        exits: this.#exits,
        start: { ...launch.start, ...files, services: this.services, hostNodeId: this.node.spec.id },
        ticket: launch.start.ticket,
        stopWorkers: async () => services?.stopWorkers(),
        serviceReports: async () => services?.reports() ?? [],
        onAdminPassword: (password) => {
          this.adminPassword = password;
          onChange();
        },
      },
      env,
      {
        onExit: onChange,
        onCrash: (reason, delayMs) => this.#reportRestart("the gateway", reason, delayMs),
        onRestart: onChange,
      },
    );
    void this.#gateway.hold.set(this.#hold);
    this.#gateway.start();
    onChange();
    const error = await this.#gateway.started;
    if (error === null) void services?.watchForWork(topicCheck(launch.url, launch.start));
    return error;
  }

  #onNodeChange(): void {
    if (this.node.state === "running") {
      if (this.#wasNodeReady) {
        this.#plan.onNodeFailure?.(null);
        this.#plan.onLine(`Restarted ${this.node.name}.`);
      }
      this.#wasNodeReady = true;
      this.#nodeStarted.resolve(null);
    }
    this.#plan.onChange();
  }

  #onNodeExit(): void {
    if (this.#stopping) return;
    const { node } = this;
    const { reason } = node.row().exit!;
    // A node that stops deliberately, as after a conflict of histories, has not crashed.
    const cause = reason.replace(/^crashed: (?:Error: |InvariantViolation: )+/, "");
    const failure = `${node.name} exited during start-up (${cause})`;
    if (!this.#wasNodeReady) return this.#nodeStarted.resolve(node.failedWith ?? failure);
    if (reason !== "asked") this.#plan.onNodeFailure?.(`${node.name} exited (${cause})`);
    const delayMs = node.restartDelayMs();
    this.#reportRestart(node.name, reason === "asked" ? "it received a signal" : reason, delayMs);
    setTimeout(() => whenInstalled(node.name, () => this.#stopping || node.start()), delayMs);
  }

  #reportRestart(name: string, reason: string, delayMs: number): void {
    this.#plan.onLine(`Restarting ${name} in ${delayMs / 1000} s (${reason}).`);
  }

  #logFile(name: string): string | null {
    return this.#plan.inheritsOutput ? null : join(this.#plan.dataDir, "logs", name);
  }
}

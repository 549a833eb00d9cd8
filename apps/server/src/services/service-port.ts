/**
 * The port of a service that starts on demand. The port is open from the start; the first connection starts the
 * service's process and is passed to it. If the process dies, the next connection starts a new one. A connection alone
 * leaves the service dormant: its work begins with an accepted request, or with `startProcess`.
 */
import { createServer, type Server, type Socket } from "node:net";
import type { ServiceReport, ServiceWork } from "@vitrine/api";
import { errorMessageOf, type OutageMode } from "@vitrine/core";
import { PortOutage } from "@vitrine/kafka-connections/port-outage";
import { REPLACED_BRIEFLY, whenInstalled } from "../replaced-installation.ts";
import { checkInstallation } from "../installation-watch.ts";
import { errorCodeOf } from "../outcome.ts";
import type { ServicePlan, ServiceProcess } from "./service-process.ts";

/** The restart backoff doubles after each failed start, to avoid a tight crash loop. */
const RESTART_BACKOFF_MS = 1_000;
const RESTART_BACKOFF_MAX_MS = 30_000;
const UNREACHABLE_AFTER_MS = 5_500;
/** Only a request starts a service without work again, so its failed start is reported for a limited time. */
const FAILED_START_SHOWN_MS = 60_000;

type ProcessModule = typeof import("./service-process.ts");

export class ServicePort {
  readonly #plan: ServicePlan;
  readonly #server = createServer({ pauseOnConnect: true });
  readonly #injected = new PortOutage(this.#server, (socket) => void this.#take(socket));
  #process: ServiceProcess | null = null;
  #stoppedProcess: ServiceProcess | null = null;
  #closed = false;
  #port = 0;
  #hasWork = false;
  /** The work was not stopped on purpose, so any new process resumes it, even one that a connection starts. */
  #mustResume = false;
  #hasDeclined = false;
  #backoffMs = RESTART_BACKOFF_MS;
  #restartTimer: NodeJS.Timeout | undefined;
  #work: ServiceWork = {};
  /** Why the last process ended, unless it was stopped or its exit affects nothing. */
  #outage: { readonly reason: string; readonly untilMs: number } | null = null;

  constructor(plan: ServicePlan, guardServer?: (server: Server) => void) {
    this.#plan = plan;
    guardServer?.(this.#server);
  }

  /** Resolves with the bound port, or with the system error code. */
  listen(port: number, host: string): Promise<{ readonly port: number } | { readonly error: string }> {
    return new Promise((resolve) => {
      // The handler stays installed, because a later accept error, such as EMFILE, must not crash this process.
      this.#server.on("error", (error) => resolve({ error: errorCodeOf(error) || error.message }));
      this.#server.listen({ port, host }, () => {
        const address = this.#server.address();
        this.#port = address !== null && typeof address === "object" ? address.port : port;
        resolve({ port: this.#port });
      });
    });
  }

  /** null while the service is not running. */
  get pid(): number | null {
    return this.#process?.pid ?? null;
  }

  /** Whether the service is not running, is not due to restart, and has not left its work to other software. */
  get isIdle(): boolean {
    const isAtRest = this.#process?.ended !== false || this.#process.phase === "dormant";
    return isAtRest && !this.#hasWork && !this.#hasDeclined;
  }

  /** It never starts the service. */
  async report(): Promise<Omit<ServiceReport, "name" | "title">> {
    const process = this.#process;
    const latest = process?.ended === false && process.phase !== "starting" ? await process.report() : null;
    const phase = process === this.#process && process?.ended === false ? process.phase : null;
    if (latest !== null && phase === "running") {
      this.#outage = null;
      this.#work = { ...this.#work, ...latest.work };
      return latest.overdueMs < UNREACHABLE_AFTER_MS
        ? { ...this.#work, state: "running", reason: null }
        : { ...this.#work, state: "unreachable", reason: "its process does not respond" };
    }
    if (this.#outage !== null && performance.now() < this.#outage.untilMs)
      return { ...this.#work, state: "stopped", reason: this.#outage.reason };
    // It counts the requests that it has rejected.
    if (phase === "dormant" && !this.#mustResume) return { ...latest?.work, state: "idle", reason: null };
    if (this.#process?.ended === false) return { state: "starting", reason: null };
    return { state: "idle", reason: null };
  }

  /** Starts the process without waiting for a connection, so that it resumes its background work. */
  async startProcess(): Promise<void> {
    const module = await import("./service-process.ts");
    this.#hasWork = this.#mustResume = true;
    if (this.#closed) return;
    try {
      this.#running(module).resume();
    } catch {
      this.#outage = {
        reason: checkInstallation() ? REPLACED_BRIEFLY : "its process cannot be started",
        untilMs: Infinity,
      };
      this.#restartLater(() => whenInstalled(this.#plan.title, () => void this.startProcess()));
    }
  }

  /** Resolves when the port is closed and the process has exited. */
  async close(withinMs?: number): Promise<void> {
    this.#closed = true;
    void this.#injected.close();
    await this.#process?.stop(withinMs);
  }

  /** Starts or changes an injected outage, which closes the open connections; null ends it. */
  async setOutage(mode: OutageMode | null): Promise<void> {
    this.#injected.set(mode);
    if (mode !== null) await this.#process?.disconnectClients();
    // Node binds the port on the next tick.
    await new Promise(setImmediate);
  }

  /** Stops the process without restarting it. The port stays open. */
  async stopProcess(): Promise<void> {
    const process = this.#process;
    // Otherwise a restart that is still due from a crash would run the service during the reset that stops it.
    clearTimeout(this.#restartTimer);
    this.#stoppedProcess = process ?? this.#stoppedProcess;
    this.#process = null;
    this.#hasWork = this.#mustResume = false;
    this.#outage = null;
    this.#work = {};
    await process?.stop();
  }

  #restartLater(restart: () => void): void {
    clearTimeout(this.#restartTimer);
    this.#restartTimer = setTimeout(restart, this.#backoffMs).unref();
  }

  async #take(socket: Socket): Promise<void> {
    // A client may disconnect before the service has started.
    socket.on("error", () => socket.destroy());
    this.#pass(socket, await import("./service-process.ts"));
  }

  #pass(socket: Socket, module: ProcessModule): void {
    if (this.#closed) return void socket.destroy();
    try {
      this.#running(module).take(socket);
    } catch (error) {
      // The caller is not authenticated, and the message names directories.
      const brief = checkInstallation() ? REPLACED_BRIEFLY : errorCodeOf(error);
      const reason = this.#plan.start.security === undefined ? errorMessageOf(error) : brief;
      void module.rejectConnection(this.#plan, socket, `cannot start: ${reason}`);
    }
  }

  #noteExit({ phase, exitStatus }: ServiceProcess, hasWork: boolean | null): void {
    const wasReady = phase !== "starting";
    const reason = `its process ${wasReady ? "ended" : "failed to start"} with ${exitStatus}`;
    if (this.#hasWork) this.#outage = { reason, untilMs: Infinity };
    // A worker that leaves the work to Apache Kafka's workers reports that it has none, and exits.
    else if (wasReady || hasWork === false) this.#outage = null;
    else this.#outage = { reason, untilMs: performance.now() + FAILED_START_SHOWN_MS };
  }

  /** Throws if there is no process, and none can be started. */
  #running(module: ProcessModule): ServiceProcess {
    if (this.#process?.ended === false) return this.#process;
    const process = new module.ServiceProcess(this.#plan, this.#port);
    // A process that has just ended may not have been accounted for yet.
    if (this.#process?.hasWork ?? this.#mustResume) process.resume();
    this.#process = process;
    void process.exited().then((hasWork) => {
      // A process that failed to start, for example because the brokers are down, leaves the earlier value unchanged.
      // The work of one that a reset has stopped is gone.
      if (process !== this.#stoppedProcess) this.#hasWork = hasWork ?? this.#hasWork;
      if (process.phase !== "dormant") this.#hasDeclined = process.phase === "starting" && hasWork === false;
      if (this.#process === process) this.#mustResume = this.#hasWork;
      this.#backoffMs = hasWork === null ? Math.min(2 * this.#backoffMs, RESTART_BACKOFF_MAX_MS) : RESTART_BACKOFF_MS;
      if (this.#process === process && !this.#closed) this.#noteExit(process, hasWork);
      for (const socket of process.reclaimSockets()) this.#pass(socket, module);
      if (this.#hasWork && this.#process === process) this.#restartLater(() => void this.startProcess());
    });
    return process;
  }
}

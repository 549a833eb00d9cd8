/**
 * The port of a service that starts on demand. The port is open from the start; the first connection starts the
 * service's process and is passed to it. If the process dies, the next connection starts a new one.
 */
import { createServer, type Socket } from "node:net";
import { errorCodeOf } from "../outcome.ts";
import type { ServicePlan, ServiceProcess } from "./service-process.ts";

/** The restart backoff doubles after each failed start, to avoid a tight crash loop. */
const RESTART_BACKOFF_MS = 1_000;
const RESTART_BACKOFF_MAX_MS = 30_000;

export class ServicePort {
  readonly #plan: ServicePlan;
  readonly #server = createServer({ pauseOnConnect: true }, (socket) => void this.#take(socket));
  #process: ServiceProcess | null = null;
  #closed = false;
  #port = 0;
  #hasWork = false;
  #backoffMs = RESTART_BACKOFF_MS;

  constructor(plan: ServicePlan) {
    this.#plan = plan;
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

  /** Starts the process without waiting for a connection, so that it resumes its background work. */
  async startProcess(): Promise<void> {
    const { ServiceProcess: Process } = await import("./service-process.ts");
    this.#hasWork = true;
    if (!this.#closed) this.#running(Process);
  }

  /** Resolves when the port is closed and the process has exited. */
  async close(): Promise<void> {
    this.#closed = true;
    this.#server.close();
    await this.#process?.stop();
  }

  /** Stops the process without restarting it. The port stays open. */
  async stopProcess(): Promise<void> {
    const process = this.#process;
    this.#process = null;
    await process?.stop();
  }

  async #take(socket: Socket): Promise<void> {
    // A client may disconnect before the service has started.
    socket.on("error", () => socket.destroy());
    const { ServiceProcess: Process } = await import("./service-process.ts");
    if (this.#closed) {
      socket.destroy();
      return;
    }
    this.#running(Process).take(socket);
  }

  #running(Process: typeof ServiceProcess): ServiceProcess {
    if (this.#process?.ended === false) return this.#process;
    const process = new Process(this.#plan, this.#port);
    this.#process = process;
    void process.exited().then((hasWork) => {
      // A process that failed to start, for example because the brokers are down, leaves the earlier value unchanged.
      this.#hasWork = hasWork ?? this.#hasWork;
      this.#backoffMs = hasWork === null ? Math.min(2 * this.#backoffMs, RESTART_BACKOFF_MAX_MS) : RESTART_BACKOFF_MS;
      for (const socket of process.reclaimSockets())
        if (this.#closed) socket.destroy();
        else this.#running(Process).take(socket);
      if (this.#hasWork && this.#process === process)
        setTimeout(() => void this.startProcess(), this.#backoffMs).unref();
    });
    return process;
  }
}

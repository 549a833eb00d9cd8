/** One run of a service's process. Connections are queued while it starts, and their sockets are then passed to it. */
import type { ChildProcess } from "node:child_process";
import { closeSync, fstatSync, mkdirSync, openSync } from "node:fs";
import type { Socket } from "node:net";
import { dirname } from "node:path";
import type { ServiceWork } from "@vitrine/api";
import type { HttpSecurity } from "@vitrine/http-server";
import { diagnoseExit, type ExitDiagnosis, exitReason } from "../supervisor/exit-reason.ts";
import { forkProgram } from "../replaced-installation.ts";
import { heapFlags } from "../supervisor/heap-flags.ts";
import { rotateOutput } from "../supervisor/output-rotation.ts";
import { StartupWatch } from "../supervisor/startup-watch.ts";
import { acceptTls, relay } from "./early-tls.ts";
import { failedStartReason, unavailableBody } from "./failed-start.ts";
import type { FromService, RelayedClient, ServiceStart, ToService } from "./service-messages.ts";

/** Connections that may wait for the process to start. Further ones get a 503 response. */
const WAITING_MAX = 1_000;
/** A start needs two seconds of CPU time, which an overloaded machine supplies slowly. The gateway waits for 90 s. */
const START_STALL_MS = 80_000;
const STOP_WITHIN_MS = 2_000;
const DISCONNECT_WITHIN_MS = 2_000;
/** Time for the process to exit after its own deadline. */
const EXIT_WITHIN_MS = 1_000;
/** How long a rejected client has to read its error response. */
const FINAL_OUTPUT_MS = 2_000;
/** A busy service responds later, and its previous report is used meanwhile. */
const REPORT_WAIT_MS = 500;

/** Shared by all runs, because a socket that one run did not take goes to the next. */
const RELAYED = new WeakMap<Socket, RelayedClient>();

/** A dormant process accepts connections, but has not begun its work. It is starting again while it begins that. */
export type ServicePhase = "starting" | "dormant" | "running";

export class ServiceProcess {
  readonly #plan: ServicePlan;
  readonly #child: ChildProcess;
  readonly #exited: Promise<void>;
  #startup: StartupWatch;
  /** Connections that wait for the process; null while it is ready. */
  #waiting: Socket[] | null = [];
  #handshakes = 0;
  #ended = false;
  #isStopping = false;
  #hasWork: boolean | null = null;
  /** Sockets that were sent but not acknowledged. They are unread, so after a crash the next process can serve them. */
  readonly #unacknowledged = new Map<number, Socket>();
  #connections = 0;
  readonly #onDisconnected: (() => void)[] = [];
  #failure: string | null = null;
  #phase: ServicePhase = "starting";
  #work: ServiceWork | null = null;
  /** When the first report since the last successful one was requested. */
  #reportDueMs: number | null = null;
  /** Set while a request for a report is in flight. */
  #onReport: (() => void) | null = null;

  /** Throws if no process can be started. */
  constructor(plan: ServicePlan, port: number) {
    this.#plan = plan;
    const output = openOutput(plan.outputFile);
    const log = output === null ? null : { file: plan.outputFile!, startByte: fstatSync(output).size };
    let child: ChildProcess;
    try {
      child = forkProgram(plan.entry, [], {
        // The service must not write to this process's standard output, which may carry `--json` events.
        stdio: output === null ? ["ignore", "ignore", "inherit", "ipc"] : ["ignore", output, output, "ipc"],
        env: plan.env,
        execArgv: [...heapFlags(plan.env, plan.semiSpaceMib)],
      });
    } finally {
      if (output !== null) closeSync(output);
    }
    if (log !== null) rotateOutput(child, log);
    this.#child = child;
    const exited = Promise.withResolvers<void>();
    this.#exited = exited.promise;
    const end = () => {
      this.#end();
      exited.resolve();
    };
    child.on("message", (message: FromService) => this.#onMessage(message));
    // Waiting connections are rejected at the exit, when the reason is known.
    child.once("disconnect", () => (this.#ended = true));
    child.once("exit", (code, signal) => {
      if (code !== 0 && !this.#isStopping && this.#failure === null) plan.onCrash?.(diagnoseExit(log, code, signal));
      this.#failure ??= exitReason(log, code, signal) + (log === null ? "" : `; see ${log.file}`);
      end();
    });
    child.once("error", (error) => {
      this.#failure = error.message;
      if (child.pid === undefined) end();
    });
    this.#startup = this.#watchStartup();
    this.#send({ type: "start", start: { ...plan.start, port }, title: plan.title });
  }

  get pid(): number | null {
    return this.#child.pid ?? null;
  }

  /** After the exit, its last phase. */
  get phase(): ServicePhase {
    return this.#phase;
  }

  /** null until the process has reported it. */
  get hasWork(): boolean | null {
    return this.#hasWork;
  }

  /** Makes the service begin its work without a request, unless it has begun. */
  resume(): void {
    this.#send({ type: "resume" });
  }

  /** Unlike the failure's message, it names no files or settings. */
  get exitStatus(): string {
    const { exitCode, signalCode } = this.#child;
    return signalCode === null ? `exit code ${exitCode}` : `signal ${signalCode}`;
  }

  /** The latest report, and how long a newer one has been outstanding. */
  async report(): Promise<{ readonly work: ServiceWork | null; readonly overdueMs: number }> {
    if (this.#onReport === null) {
      this.#reportDueMs ??= performance.now();
      const { promise, resolve } = Promise.withResolvers<void>();
      const timer = setTimeout(resolve, REPORT_WAIT_MS);
      this.#onReport = resolve;
      this.#send({ type: "report" });
      await promise;
      clearTimeout(timer);
    }
    return { work: this.#work, overdueMs: this.#reportDueMs === null ? 0 : performance.now() - this.#reportDueMs };
  }

  /** Resolves on exit with whether the process had background work; null if it never reported that. */
  async exited(): Promise<boolean | null> {
    await this.#exited;
    return this.#hasWork;
  }

  /** After the exit, returns the unacknowledged connections for the next process. */
  reclaimSockets(): readonly Socket[] {
    const untaken = [...this.#unacknowledged.values()];
    this.#unacknowledged.clear();
    return untaken;
  }

  /** Whether the process can no longer accept connections. */
  get ended(): boolean {
    return this.#ended;
  }

  take(socket: Socket): void {
    if (this.#waiting === null) this.#transfer(socket);
    else if (this.#waiting.length + this.#handshakes >= WAITING_MAX)
      void rejectConnection(
        this.#plan,
        socket,
        "too many connections are waiting for the service to start; retry shortly",
      );
    else if (isEncrypted(this.#plan, socket)) void this.#takeDecrypted(socket);
    else this.#waiting.push(socket);
  }

  /** Waits for the confirmation, unless the process is stuck. */
  async disconnectClients(): Promise<void> {
    for (const socket of this.#waiting?.splice(0) ?? []) socket.destroy();
    if (this.#waiting !== null) return;
    this.#send({ type: "disconnect" });
    await new Promise<void>((resolve) => {
      this.#onDisconnected.push(resolve);
      setTimeout(resolve, DISCONNECT_WITHIN_MS).unref();
    });
  }

  /** Resolves when the process has exited. Kills it after a timeout. */
  async stop(withinMs = STOP_WITHIN_MS): Promise<void> {
    if (this.#child.exitCode !== null || this.#child.signalCode !== null) return;
    this.#isStopping = true;
    this.#send({ type: "stop", withinMs });
    const timer = setTimeout(() => this.#child.kill("SIGKILL"), withinMs + EXIT_WITHIN_MS);
    await this.#exited;
    clearTimeout(timer);
  }

  #watchStartup(): StartupWatch {
    const startup = new StartupWatch({ pids: () => [this.pid], stallMs: START_STALL_MS });
    void startup.expired.then((reason) => {
      this.#failure = `the process ${reason}`;
      this.#child.kill("SIGKILL");
    });
    return startup;
  }

  async #takeDecrypted(connection: Socket): Promise<void> {
    const { tls, nodeTls, supportsHttp2 } = this.#plan;
    const { remoteAddress } = connection;
    if (remoteAddress === undefined) return void connection.destroy();
    const ALPNProtocols = supportsHttp2 ? ["h2", "http/1.1"] : ["http/1.1"];
    this.#handshakes++;
    const client = await acceptTls(connection, { ...tls?.options, ALPNProtocols }, nodeTls?.options).catch(() => null);
    const socket = client && (await relay(client).catch(() => null));
    this.#handshakes--;
    if (client === null || socket === null) return void (client ?? connection).destroy();
    RELAYED.set(socket, { remoteAddress, alpnProtocol: client.alpnProtocol });
    if (this.#ended) await rejectConnection(this.#plan, socket, "failed to start: see its log");
    else this.take(socket);
  }

  #onMessage(message: FromService): void {
    if (message.type === "disconnected") return this.#onDisconnected.shift()?.();
    if (message.type === "failed") {
      this.#failure = message.message;
      // It may still be responding to its own clients, but the next connection needs a new process.
      this.#ended = true;
      return;
    }
    if (message.type === "beginning") {
      this.#phase = "starting";
      // An exit may be noticed before the last messages.
      if (this.#ended) return;
      this.#waiting ??= [];
      this.#startup = this.#watchStartup();
      return;
    }
    if (message.type === "taken") {
      // The service now owns the connection; this closes only the parent's descriptor.
      this.#unacknowledged.get(message.id)?.destroy();
      this.#unacknowledged.delete(message.id);
      return;
    }
    if (message.type === "work") {
      this.#hasWork = message.hasWork;
      return;
    }
    if (message.type === "report") {
      if (message.work !== null) [this.#work, this.#reportDueMs] = [message.work, null];
      this.#onReport?.();
      this.#onReport = null;
      return;
    }
    this.#phase = message.isDormant ? "dormant" : "running";
    this.#startup.stop();
    const waiting = this.#waiting ?? [];
    this.#waiting = null;
    for (const socket of waiting) this.#transfer(socket);
  }

  #transfer(socket: Socket): void {
    const id = ++this.#connections;
    this.#unacknowledged.set(id, socket);
    this.#send({ type: "connection", id, relayed: RELAYED.get(socket) }, socket);
  }

  #send(message: ToService, socket?: Socket): void {
    // A send fails only if the process is exiting, which the exit handler covers.
    this.#child.send(message, socket, { keepOpen: true }, () => {});
  }

  #end(): void {
    this.#ended = true;
    this.#startup.stop();
    const reason = failedStartReason(this.#failure, this.#plan.start.security !== undefined);
    for (const socket of this.#waiting ?? []) void rejectConnection(this.#plan, socket, reason);
    this.#waiting = [];
  }
}

const isEncrypted = ({ tls }: ServicePlan, socket: Socket) => tls !== undefined && !RELAYED.has(socket);

/** Responds with 503. */
export async function rejectConnection(plan: ServicePlan, connection: Socket, reason: string): Promise<void> {
  const { tls, nodeTls } = plan;
  setTimeout(() => connection.destroy(), FINAL_OUTPUT_MS).unref();
  const socket = isEncrypted(plan, connection)
    ? await acceptTls(connection, tls!.options, nodeTls?.options)
    : connection;
  if (socket === null) return;
  const body = unavailableBody(plan.title, reason);
  if (RELAYED.get(socket)?.alpnProtocol === "h2") {
    const { performServerHandshake } = await import("node:http2");
    if (socket.destroyed) return;
    // A session does not start to read from a socket that was accepted paused.
    socket.read(0);
    const session = performServerHandshake(socket).on("error", () => socket.destroy());
    session.on("stream", (stream) => {
      if (stream.on("error", () => socket.destroy()).closed) return;
      stream.respond({ ":status": 503, "content-type": "application/json", "retry-after": "1" });
      stream.resume().end(body);
      session.close();
    });
    return;
  }
  const head = `HTTP/1.1 503 Service Unavailable\r\ncontent-type: application/json\r\ncontent-length: ${Buffer.byteLength(body)}`;
  // Closing a socket with unread input resets the connection, which would discard the response.
  socket.resume();
  socket.end(`${head}\r\nretry-after: 1\r\nconnection: close\r\n\r\n${body}`);
}

function openOutput(file: string | null): number | null {
  if (file === null) return null;
  try {
    mkdirSync(dirname(file), { recursive: true });
    return openSync(file, "a", 0o600);
  } catch {
    // On a full disk, the service uses the parent's standard error instead.
    return null;
  }
}

/** The certificates are for connections that arrive before the service is ready. */
export interface ServicePlan extends Pick<HttpSecurity, "tls" | "nodeTls"> {
  /** The name in messages, such as "Schema Registry". */
  readonly title: string;
  /** The module that calls `runService`. */
  readonly entry: URL;
  readonly start: Omit<ServiceStart, "port">;
  /** Receives standard output and error. If null, standard error is inherited. */
  readonly outputFile: string | null;
  readonly env: NodeJS.ProcessEnv;
  /** Overrides the default size of V8's young generation. */
  readonly semiSpaceMib?: number;
  readonly supportsHttp2?: boolean;
  /** The process ended without having been stopped, and without reporting a failed start. */
  readonly onCrash?: (exit: ExitDiagnosis) => void;
}

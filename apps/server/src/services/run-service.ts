/** The child process of a service. It receives connections from the parent's port, and exits with the parent. */
import { enableCompileCache } from "node:module";
import type { Socket } from "node:net";
import type { ServiceWork } from "@vitrine/api";
import { CONNECTIONS_MAX, type HttpInstance } from "@vitrine/http-server";
import { KafkaError } from "@vitrine/kafka-client";
import { limitHeapGrowth } from "../supervisor/heap-flags.ts";
import { onParentExit } from "../supervisor/parent-exit.ts";
import { failedStartReason, unavailableBody } from "./failed-start.ts";
import type { FromService, RelayedClient, ServiceStart, ToService } from "./service-messages.ts";

enableCompileCache();

const ORPHAN_STOP_WITHIN_MS = 2_000;
/** How long the clients of a service that has failed to begin its work have to read their responses. */
const FINAL_OUTPUT_MS = 2_000;

/**
 * Connections are queued until `open` resolves. If it rejects, their clients get its message, and the next connection
 * starts a new process. A service that has reported background work through `onWork` is restarted when it dies.
 *
 * Anyone can cause `open` by connecting to the port, so it must not change the cluster. It passes whatever does to
 * `deferWork`, which runs that before the first request that the server's guard accepts, or when the parent resumes
 * the service. Unknown paths are served without it. If it rejects, the start has failed.
 */
export function runService(
  open: (
    start: ServiceStart,
    onWork: (hasWork: boolean) => void,
    setReporter: (report: () => ServiceWork) => void,
    deferWork: (begin: () => Promise<void>) => void,
  ) => Promise<HttpInstance>,
  { limitsHeapGrowth = true } = {},
): void {
  const connections = new Set<Socket>();
  let app: HttpInstance | null = null;
  let isTls = false;
  let report = (): ServiceWork => ({});
  /** null once the work has begun, or if the service defers none. */
  let deferred: (() => Promise<void>) | null = null;
  /** Resolves with the message of the failure, or null. */
  let beginning: Promise<string | null> | undefined;
  let [isStarting, isResumed, hasFailed] = [true, false, false];

  const send = (message: FromService) => void process.send?.(message, undefined, {}, () => {});
  const stop = (withinMs: number) => {
    setTimeout(() => {
      process.stderr.write(`the service did not stop within ${withinMs} ms; its uncommitted work will be repeated\n`);
      process.exit(0);
    }, withinMs).unref();
    for (const socket of connections) socket.destroy();
    void Promise.resolve(isStarting ? undefined : app?.close()).finally(() => process.exit(0));
  };
  const fail = (error: unknown): string => {
    // An error from the cluster is not a bug, so its stack trace is omitted.
    const text = error instanceof KafkaError ? error.message : error instanceof Error ? error.stack : String(error);
    process.stderr.write(`${text}\n`);
    const message = error instanceof Error ? error.message : String(error);
    send({ type: "failed", message });
    hasFailed = true;
    setTimeout(() => process.exit(1), connections.size === 0 ? 0 : FINAL_OUTPUT_MS);
    return message;
  };
  const beginWork = async (begin: () => Promise<void>): Promise<string | null> => {
    send({ type: "beginning" });
    isStarting = true;
    try {
      await begin();
    } catch (error) {
      return fail(error);
    }
    [deferred, isStarting] = [null, false];
    send({ type: "ready", isDormant: false });
    return null;
  };
  /** Added after the guard's hook, so it sees only the requests that the guard has accepted. */
  const beginAtFirstRequest = (server: HttpInstance, title: string, isSecured: boolean) =>
    server.addHook("onRequest", (request, reply, done) => {
      // A health check counts, although it needs no credentials: scripts poll it to learn that the work has begun.
      if (deferred === null || request.is404) return done();
      // Replaying the service's topics can take longer than a connection may be idle.
      const idleMs = request.raw.httpVersionMajor === 1 ? request.socket.timeout : undefined;
      if (idleMs !== undefined) request.socket.setTimeout(0);
      (beginning ??= beginWork(deferred))
        .then((failure) => {
          if (idleMs !== undefined) request.socket.setTimeout(idleMs);
          // A handler would wait for the `close` event of a connection that has closed in the meantime.
          if (request.socket.destroyed) return void reply.hijack();
          if (failure === null) return done();
          if (request.raw.httpVersionMajor === 1) reply.header("connection", "close");
          const body = Buffer.from(unavailableBody(title, failedStartReason(failure, isSecured)));
          void reply.code(503).header("retry-after", "1").type("application/json").send(body);
        })
        .catch(done);
    });
  const resume = () => {
    isResumed = true;
    if (!isStarting && deferred !== null) beginning ??= beginWork(deferred);
  };
  const start = async (options: ServiceStart, title: string) => {
    try {
      app = await open(
        options,
        (hasWork) => send({ type: "work", hasWork }),
        (reporter) => (report = reporter),
        (begin) => (deferred = begin),
      );
      if (deferred !== null) beginAtFirstRequest(app, title, options.security !== undefined);
      await app.ready();
      isTls = "setSecureContext" in app.server;
      // Node starts to enforce the header timeout at this event, which a server without its own port never gets.
      if (options.security !== undefined) app.server.emit("listening");
      if (isResumed) {
        await deferred?.();
        deferred = null;
      }
      if (limitsHeapGrowth) limitHeapGrowth();
      isStarting = false;
      send({ type: "ready", isDormant: deferred !== null });
    } catch (error) {
      fail(error);
    }
  };
  const sendReport = () => {
    try {
      const work = deferred === null ? report() : {};
      send({ type: "report", work: { ...work, errors: app?.errorCounts.report(Date.now()) ?? [] } });
    } catch (error) {
      // Monitoring must not stop the work.
      process.stderr.write(`cannot report the service's state: ${String(error)}\n`);
      send({ type: "report", work: null });
    }
  };
  const accept = (socket: Socket, relayed: RelayedClient | undefined) => {
    // Node applies `maxConnections` only to connections that the server accepts itself.
    if (app === null || connections.size >= CONNECTIONS_MAX) {
      socket.destroy();
      return;
    }
    connections.add(socket);
    socket.once("close", () => {
      connections.delete(socket);
      if (hasFailed && connections.size === 0) process.exit(1);
    });
    if (relayed !== undefined) {
      for (const [name, value] of Object.entries({ ...relayed, encrypted: true }))
        Object.defineProperty(socket, name, { value });
      app.server.emit("secureConnection", socket);
      return;
    }
    app.server.emit("connection", socket);
    // The parent accepted it paused, so that no bytes are lost in the transfer. TLS reads from the handle itself.
    if (!isTls) socket.resume();
  };

  // The socket is undefined if its client has already disconnected.
  process.on("message", (message: ToService, socket: Socket | undefined) => {
    switch (message.type) {
      case "start":
        void start(message.start, message.title);
        return;
      case "resume":
        resume();
        return;
      case "connection":
        if (socket !== undefined) accept(socket, message.relayed);
        send({ type: "taken", id: message.id });
        return;
      case "disconnect":
        for (const connection of connections) connection.destroy();
        send({ type: "disconnected" });
        return;
      case "report":
        sendReport();
        return;
      case "stop":
        stop(message.withinMs);
        return;
    }
  });
  onParentExit(() => stop(ORPHAN_STOP_WITHIN_MS));
  // On a full disk the log cannot be written, but the service keeps running.
  for (const out of [process.stdout, process.stderr]) out.on("error", () => {});
  // Ctrl-C in a terminal signals the whole process group, but the parent decides when the service stops.
  for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const) process.on(signal, () => {});
}

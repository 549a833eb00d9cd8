/** The child process of a service. It receives connections from the parent's port, and exits with the parent. */
import { enableCompileCache } from "node:module";
import type { Socket } from "node:net";
import type { ServiceWork } from "@vitrine/api";
import { CONNECTIONS_MAX, type HttpInstance } from "@vitrine/http-server";
import { KafkaError } from "@vitrine/kafka-client";
import { limitHeapGrowth } from "../supervisor/heap-flags.ts";
import { onParentExit } from "../supervisor/parent-exit.ts";
import type { FromService, RelayedClient, ServiceStart, ToService } from "./service-messages.ts";

enableCompileCache();

const ORPHAN_STOP_WITHIN_MS = 2_000;

/**
 * Connections are queued until `open` resolves. If it rejects, their clients get its message, and the next connection
 * starts a new process. A service that has reported background work through `onWork` is restarted when it dies.
 */
export function runService(
  open: (
    start: ServiceStart,
    onWork: (hasWork: boolean) => void,
    setReporter: (report: () => ServiceWork) => void,
  ) => Promise<HttpInstance>,
): void {
  const connections = new Set<Socket>();
  let app: HttpInstance | null = null;
  let isTls = false;
  let report = (): ServiceWork => ({});

  const send = (message: FromService) => void process.send?.(message, undefined, {}, () => {});
  const stop = (withinMs: number) => {
    setTimeout(() => {
      process.stderr.write(`the service did not stop within ${withinMs} ms; its uncommitted work will be repeated\n`);
      process.exit(0);
    }, withinMs).unref();
    for (const socket of connections) socket.destroy();
    void Promise.resolve(app?.close()).finally(() => process.exit(0));
  };
  const start = async (options: ServiceStart) => {
    try {
      app = await open(
        options,
        (hasWork) => send({ type: "work", hasWork }),
        (reporter) => (report = reporter),
      );
      await app.ready();
      isTls = "setSecureContext" in app.server;
      // Node starts to enforce the header timeout at this event, which a server without its own port never gets.
      if (options.security !== undefined) app.server.emit("listening");
      limitHeapGrowth();
      send({ type: "ready" });
    } catch (error) {
      // An error from the cluster is not a bug, so its stack trace is omitted.
      const text = error instanceof KafkaError ? error.message : error instanceof Error ? error.stack : String(error);
      process.stderr.write(`${text}\n`);
      send({ type: "failed", message: error instanceof Error ? error.message : String(error) });
      setImmediate(() => process.exit(1));
    }
  };
  const sendReport = () => {
    try {
      send({ type: "report", work: { ...report(), errors: app?.errorCounts.report(Date.now()) ?? [] } });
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
    socket.once("close", () => connections.delete(socket));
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
        void start(message.start);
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

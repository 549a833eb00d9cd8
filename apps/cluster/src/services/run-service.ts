/** The child process of a service. It receives connections from the parent's port, and exits with the parent. */
import { createServer, type RequestListener } from "node:http";
import { enableCompileCache } from "node:module";
import type { Socket } from "node:net";
import { KafkaError } from "@vitrine/kafka-client";
import { guarded } from "./guarded.ts";
import type { FromService, ServiceStart, ToService } from "./service-messages.ts";

enableCompileCache();

/** What a service is, once it is open. */
export interface ServiceApi {
  /** Answers every request that the door let in. */
  readonly answer: RequestListener;
  close(): Promise<void> | void;
}

const CONNECTIONS_MAX = 10_000;
/** A connection on which nothing happens. Longer than a load balancer's usual 60 s, so that it and not we close idle ones. */
const SILENCE_MS = 75_000;
const STOP_WITHIN_MS = 2_000;

/**
 * `open` may take its time: callers wait meanwhile. Where it rejects, they get its message, and the next one begins anew. A service that has told of work
 * is started again when it dies.
 */
export function runService(
  open: (start: ServiceStart, tellWork: (hasWork: boolean) => void) => Promise<ServiceApi>,
): void {
  const connections = new Set<Socket>();
  let api: ServiceApi | null = null;
  let answer: RequestListener = (_request, reply) => void reply.writeHead(503).end();
  const server = createServer({ maxHeaderSize: 16 * 1024, keepAliveTimeout: SILENCE_MS }, (request, reply) =>
    answer(request, reply),
  );
  server.timeout = SILENCE_MS;

  const say = (message: FromService) => void process.send?.(message, undefined, {}, () => {});
  const end = () => {
    setTimeout(() => process.exit(0), STOP_WITHIN_MS).unref();
    for (const socket of connections) socket.destroy();
    void Promise.resolve(api?.close()).finally(() => process.exit(0));
  };
  const begin = async (start: ServiceStart) => {
    try {
      api = await open(start, (hasWork) => say({ type: "work", hasWork }));
      answer = guarded(start, api.answer);
      say({ type: "ready" });
    } catch (error) {
      // What the cluster refused is no defect: where it happened here helps nobody.
      const words = error instanceof KafkaError ? error.message : error instanceof Error ? error.stack : String(error);
      process.stderr.write(`${words}\n`);
      say({ type: "failed", sentence: error instanceof Error ? error.message : String(error) });
      setImmediate(() => process.exit(1));
    }
  };
  const take = (socket: Socket) => {
    if (connections.size >= CONNECTIONS_MAX) {
      socket.destroy();
      return;
    }
    connections.add(socket);
    socket.once("close", () => connections.delete(socket));
    server.emit("connection", socket);
    // It was accepted without reading, so that no byte is lost on the way here.
    socket.resume();
  };

  /** Our parent made these messages; the types are those of service-messages.ts. A socket whose caller is gone already comes as undefined. */
  process.on("message", (message: ToService, socket: Socket | undefined) => {
    switch (message.type) {
      case "start":
        void begin(message.start);
        return;
      case "connection":
        if (socket !== undefined) take(socket);
        say({ type: "taken", id: message.id });
        return;
      case "stop":
        end();
        return;
    }
  });
  process.once("disconnect", end);
  // On a full disk there is no room for its log, and work goes on.
  for (const out of [process.stdout, process.stderr]) out.on("error", () => {});
  // The terminal's Ctrl-C goes to the whole group; the parent says when it is time.
  for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const) process.on(signal, () => {});
}

/** Opens the port of the HTTP API for as many connections as the process can hold. */
import type { FastifyInstance } from "fastify";
import { processCapacity } from "./capacity.ts";

const WARNING_INTERVAL_MS = 60_000;

/** Rejects with the system error if the port is unavailable. */
export async function listenHttp(
  app: FastifyInstance,
  { host, port }: { readonly host: string; readonly port: number },
  warn: (message: string) => void,
): Promise<void> {
  const { server } = app;
  const { connectionsMax, advice } = processCapacity();
  server.maxConnections = connectionsMax;
  let warnedMs = -Infinity;
  server.on("drop", () => {
    if (performance.now() - warnedMs < WARNING_INTERVAL_MS) return;
    warnedMs = performance.now();
    warn(`new HTTP connections are refused, because ${server.maxConnections} are open; ${advice}`);
  });
  // After a restart all clients return together. Beyond Node's default of 511, they would wait for TCP retransmissions.
  await app.listen({ host, port, backlog: connectionsMax });
}

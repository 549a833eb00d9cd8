/** `vitrine connect`: runs a worker in its own process, alongside any existing workers. */
import { once } from "node:events";
import { createServer, type RequestListener, type Server } from "node:http";
import type { AddressInfo } from "node:net";
import type { TlsSource } from "@vitrine/security/certificates";
import { clientPropertiesOf } from "@vitrine/kafka-client/network-engine";
import { CONNECTIONS_MAX, guardTlsPort, HANDSHAKE_MS } from "@vitrine/http-server";
import { delegatedAuthentication } from "@vitrine/http-server/delegated";
import { parseServers } from "@vitrine/kafka-client/network-engine/client-properties";
import { onShutdown } from "../up/shutdown-triggers.ts";
import { hostPort, reachable } from "../layout/layout.ts";
import { errorCodeOf, failCommand } from "../outcome.ts";
import { parsePort, portErrorMessage } from "../layout/ports.ts";
import { openStandaloneSecurity } from "../services/standalone-security.ts";
import { openConnect } from "./open-connect.ts";
import { readWorkerProperties } from "../properties-file.ts";
import { accessOf, parseServerOptions, type RawServerOptions } from "../server-options.ts";

/** The default of `task.shutdown.graceful.timeout.ms`. */
const GRACE_MS = 5_000;
/** Time to write the final statuses and leave the worker group. */
const LEAVE_MS = 5_000;

export interface RawWorkerOptions extends RawServerOptions {
  readonly config?: string;
  readonly port: string;
  readonly host: string;
}

export async function runWorker(servers: string | undefined, raw: RawWorkerOptions): Promise<void> {
  const { host } = raw;
  const port = parsePort(raw.port, 0);
  if (!port.ok) return failCommand(port.message);
  const options = parseServerOptions(raw, host, port.value);
  if (!options.ok) return failCommand(options.message);
  const settings = readWorkerProperties(raw.config ?? null);
  if (!settings.ok) return failCommand(settings.message);
  const security = await openStandaloneSecurity(settings.value, raw);
  if (!security.ok) return failCommand(security.message);
  const { tls, api } = security.value;
  const authenticate = api && delegatedAuthentication({ ...api, service: "Kafka Connect", secret: null });
  const named = servers ?? settings.value.get("bootstrap.servers");
  if (named === undefined)
    return failCommand(
      "No brokers specified. Use vitrine connect host:9092, or set bootstrap.servers in the --config file.",
    );
  const bootstrap = parseServers(named);
  if (bootstrap === null) return failCommand(`Invalid broker list ${named}; use the form host:9092,host:9093.`);
  const client = clientPropertiesOf(settings.value);
  if (!client.ok) return failCommand(client.message);

  // The worker id contains the port, so the port is bound before the worker and its routes exist.
  let handle: RequestListener = (_request, response) => void response.writeHead(503, { "retry-after": "1" }).end();
  const server = await createRestServer(tls, (request, response) => handle(request, response));
  try {
    server.listen(port.value, host);
    await once(server, "listening");
  } catch (error) {
    return failCommand(portErrorMessage({ name: "Kafka Connect", port: port.value }, host, errorCodeOf(error)));
  }
  const { port: boundPort } = server.address() as AddressInfo;
  try {
    const connect = await openConnect({
      bootstrap,
      client: client.value,
      port: boundPort,
      settings: settings.value,
      security: authenticate && { authenticate },
      access: accessOf(options.value),
    });
    await connect.ready();
    handle = (request, response) => connect.routing(request, response);
    const graceMs = Number(settings.value.get("task.shutdown.graceful.timeout.ms") ?? GRACE_MS);
    onShutdown(async () => {
      // If the brokers are down, neither offsets nor statuses can be written.
      setTimeout(() => process.exit(1), graceMs + LEAVE_MS).unref();
      server.close();
      server.closeAllConnections();
      await connect.close();
    });
    process.stdout.write(
      `Kafka Connect worker listening at ${tls ? "https" : "http"}://${hostPort(reachable(host), boundPort)}\n`,
    );
  } catch (error) {
    server.close();
    failCommand(`The worker cannot start: ${(error as Error).message}`);
    process.exit(1);
  }
}

async function createRestServer(tls: TlsSource | undefined, listener: RequestListener): Promise<Server> {
  if (tls === undefined) return createServer(listener);
  const https = await import("node:https");
  const server = https.createServer({ ...tls.options, handshakeTimeout: HANDSHAKE_MS }, listener);
  guardTlsPort(server);
  tls.onChange(() => server.setSecureContext(tls.options));
  server.maxConnections = CONNECTIONS_MAX;
  return server;
}

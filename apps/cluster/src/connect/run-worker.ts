/** `vitrine connect`: runs a worker in its own process, alongside any existing workers. */
import { once } from "node:events";
import { createServer, type RequestListener } from "node:http";
import type { AddressInfo } from "node:net";
import { clientPropertiesOf } from "@vitrine/engine-kafka";
import { parseServers } from "../attached-specs.ts";
import { endWith } from "../end-with.ts";
import { hostPort, reachable } from "../layout.ts";
import { errorCodeOf } from "../outcome.ts";
import { parsePort, portSentence } from "../ports.ts";
import { guarded } from "../services/guarded.ts";
import { acceptedHosts, isLoopback, parseHttpAccessOptions, type RawHttpAccessOptions } from "../up-options.ts";
import { openConnect } from "./open-connect.ts";
import { readWorkerProperties } from "./worker-properties.ts";

/** Of tasks, where the settings do not say. */
const GRACE_MS = 5_000;
/** To write what is left to say, and to leave the other workers. */
const LEAVE_MS = 5_000;

export interface RawWorkerOptions extends RawHttpAccessOptions {
  readonly config?: string;
  readonly port: string;
  readonly host: string;
  readonly insecure?: boolean;
}

export async function runWorker(servers: string | undefined, raw: RawWorkerOptions): Promise<void> {
  const { host } = raw;
  const port = parsePort(raw.port, 0);
  if (!port.ok) return refuse(port.sentence);
  if (!isLoopback(host) && raw.insecure !== true)
    return refuse(
      `--host ${host} would accept connections from other hosts without encryption or authentication; ` +
        "pass --insecure to allow this.",
    );
  const httpAccess = parseHttpAccessOptions(raw);
  if (!httpAccess.ok) return refuse(httpAccess.sentence);
  const settings = readWorkerProperties(raw.config ?? null);
  if (!settings.ok) return refuse(settings.sentence);
  const named = servers ?? settings.value.get("bootstrap.servers");
  if (named === undefined)
    return refuse(
      "No brokers specified. Use vitrine connect host:9092, or set bootstrap.servers in the --config file.",
    );
  const bootstrap = parseServers(named);
  if (bootstrap === null) return refuse(`Invalid broker list ${named}; use the form host:9092,host:9093.`);
  const client = clientPropertiesOf(settings.value);
  if (!client.ok) return refuse(client.sentence);

  const waiting: RequestListener = (_request, reply) => void reply.writeHead(503, { "retry-after": "1" }).end();
  let answer = waiting;
  const server = createServer((request, reply) => answer(request, reply));
  try {
    server.listen(port.value, host);
    await once(server, "listening");
  } catch (error) {
    return refuse(portSentence({ name: "Kafka Connect", port: port.value }, host, errorCodeOf(error)));
  }
  const { port: served } = server.address() as AddressInfo;
  try {
    const connect = await openConnect({ bootstrap, client: client.value, port: served, settings: settings.value });
    answer = guarded(
      {
        allowedHosts: acceptedHosts({ host, httpAccess: httpAccess.value }),
        allowedOrigins: httpAccess.value.allowedOrigins,
      },
      connect.answer,
    );
    const graceMs = Number(settings.value.get("task.shutdown.graceful.timeout.ms") ?? GRACE_MS);
    endWith(async () => {
      // Where the brokers are gone, neither offsets nor states can be written.
      setTimeout(() => process.exit(1), graceMs + LEAVE_MS).unref();
      server.close();
      server.closeAllConnections();
      await connect.close();
    });
    process.stdout.write(`Kafka Connect worker listening at http://${hostPort(reachable(host), served)}\n`);
  } catch (error) {
    server.close();
    refuse(`The worker cannot start: ${(error as Error).message}`);
    process.exit(1);
  }
}

function refuse(sentence: string): void {
  process.stderr.write(`vitrine: ${sentence}\n`);
  process.exitCode = 1;
}

/**
 * `vitrine gateway`: HTTP, WebSocket and the console for a Vitrine cluster that runs elsewhere, without process
 * control.
 */
import { errorMessageOf, isLoopback } from "@vitrine/core";
import { parseServers } from "@vitrine/kafka-client/network-engine/client-properties";
import { hostPort, reachable } from "../layout/layout.ts";
import { errorCodeOf, failCommand, failure } from "../outcome.ts";
import { parsePort, portErrorMessage } from "../layout/ports.ts";
import { topicCheck } from "../secure/node-access.ts";
import { readSecret } from "../secure/secret-file.ts";
import { httpSchemeOf, protectsHttp } from "../secure/secure-settings.ts";
import { openServices } from "../services/open-services.ts";
import type { GatewayStart } from "../supervisor/control-messages.ts";
import { openGateway } from "./wire.ts";
import { readGatewayConfig } from "./gateway-config.ts";
import { parseServerOptions, type RawServerOptions } from "../server-options.ts";

export interface RawGatewayOptions extends RawServerOptions {
  readonly config?: string;
  readonly controllers?: string;
  readonly clusterId?: string;
  readonly secretFile?: string;
  readonly port?: string;
  readonly host?: string;
}

export async function startGateway(raw: RawGatewayOptions): Promise<void> {
  const plan = planGateway(raw);
  if (!plan.ok) return failCommand(plan.message);
  const { start, bootstrap } = plan.value;
  const { options, secret, security } = start;
  const { host, port } = options;
  const ownUrl = `${httpSchemeOf(security)}://${hostPort(reachable(host), port)}`;
  const secured = security && { security, secret, apiUrls: [ownUrl] };
  const context = bootstrap && { options, bootstrap, dataDir: null, commandConfig: null, ...secured };
  const services = context && (await openServices(context, (message) => process.stderr.write(`vitrine: ${message}\n`)));
  try {
    const gateway = await openGateway({
      start: { ...start, services: services?.addresses ?? {} },
      processControl: null,
      serviceReports: services?.reports,
      onFatal(reason) {
        process.stderr.write(`Error: ${reason}\n`);
        process.exit(2);
      },
    });
    process.stdout.write(`The gateway is listening on ${gateway.url}\n`);
    const close = () => Promise.all([services?.close(), gateway.close()]);
    for (const signal of ["SIGINT", "SIGTERM"] as const)
      process.once(signal, () => void close().then(() => process.exit(0)));
    void gateway.following.then(() => services?.resumeWork(topicCheck(ownUrl, start)));
  } catch (error) {
    await services?.close();
    const code = errorCodeOf(error);
    failCommand(
      code === ""
        ? `The gateway cannot start: ${errorMessageOf(error)}`
        : portErrorMessage({ name: "gateway", port }, host, code),
    );
  }
}

function planGateway(raw: RawGatewayOptions) {
  const config = readGatewayConfig(raw.config);
  if (!config.ok) return config;
  const { options: defaults, security, minInsyncReplicas } = config.value;
  const { controllers, clusterId, secretFile, host = "127.0.0.1", port = "8080" } = { ...defaults, ...raw };
  if (controllers === undefined || clusterId === undefined || secretFile === undefined)
    return failure("The gateway needs --controllers, --cluster-id and --secret-file, or a --config that has them.");
  const voters = parseVoters(controllers);
  if (!voters) return failure(`--controllers must look like 1@host:9192,2@host:9193, not ${controllers}.`);
  const parsedPort = parsePort(port, 1);
  if (!parsedPort.ok) return parsedPort;
  if (!isLoopback(host) && !raw.insecure && !protectsHttp(security)) {
    return failure(
      `--host ${host} would accept connections from other machines without encryption or authentication; ` +
        "add --insecure to allow this.",
    );
  }
  const allowedHost = [...defaults.allowedHost, ...(raw.allowedHost ?? [])];
  const options = parseServerOptions({ ...raw, allowedHost }, host, parsedPort.value);
  if (!options.ok) return options;
  const bootstrap = config.value.bootstrap === undefined ? undefined : parseServers(config.value.bootstrap);
  if (bootstrap === null)
    return failure(`${raw.config}: bootstrap.servers must look like host:8392, not ${config.value.bootstrap}.`);
  const secret = readSecret(secretFile, protectsHttp(security));
  if (secret === null)
    return failure(`Cannot read the cluster secret from ${secretFile}; a secured cluster also needs --config.`);
  const nodes = voters.map(({ nodeId: id, host: at, port: peerPort }) => ({
    id,
    roles: ["controller" as const],
    host: at,
    peerPort,
  }));
  const start: Omit<GatewayStart, "services"> = {
    options: options.value,
    spec: { host, port: parsedPort.value, clusterId, voters, nodes, minInsyncReplicas },
    secret,
    ...(security && { security }),
    token: null,
    ticket: null,
    ephemeral: false,
    attached: [],
    logFile: null,
    chartsFile: null,
    rows: [],
  };
  return { ok: true as const, value: { start, bootstrap } };
}

/** `1@127.0.0.1:9192,2@127.0.0.1:9193` */
export function parseVoters(text: string): { nodeId: number; host: string; port: number }[] | null {
  const voters = text.split(",").map((item) => {
    const match = /^(\d{1,9})@(?:\[([0-9a-fA-F:.]+)\]|([^:@\s]+)):(\d{1,5})$/.exec(item.trim());
    return match && { nodeId: Number(match[1]), host: match[2] ?? match[3]!, port: Number(match[4]) };
  });
  return voters.every((voter) => voter !== null) ? voters : null;
}

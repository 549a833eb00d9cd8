/** Plans a gateway without process control, from the options of `vitrine gateway`. */
import { dirname } from "node:path";
import { bracketed, isLoopback } from "@vitrine/core";
import type { KafkaAddress } from "@vitrine/kafka-client/network-engine";
import { parseServers } from "@vitrine/kafka-client/network-engine/client-properties";
import { recognizeDirectory } from "../data-directory/directory-kind.ts";
import { hostPort, reachable } from "../layout/layout.ts";
import { failure, type Outcome } from "../outcome.ts";
import { parsePort } from "../layout/ports.ts";
import { readSecret } from "../secure/secret-file.ts";
import { httpSchemeOf, protectsHttp } from "../secure/secure-settings.ts";
import { securityFiles } from "../secure/security-files.ts";
import { type OpenServices, openServices } from "../services/open-services.ts";
import type { ExitHistory } from "../supervisor/exit-history.ts";
import type { GatewayStart } from "../supervisor/control-messages.ts";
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

export interface GatewayLaunch {
  readonly start: Omit<GatewayStart, "services">;
  /** Where processes on this host reach the gateway. */
  readonly url: string;
  /** Where the services reach the brokers. Without it, there are no services. */
  readonly bootstrap: readonly KafkaAddress[] | undefined;
  /** This host's name in the cluster, if it is known. */
  readonly hostName: string | undefined;
}

export async function openGatewayServices(
  { start: { options, secret, security }, url, bootstrap, hostName }: GatewayLaunch,
  dataDir: string | null,
  warn: (message: string) => void,
  exits?: ExitHistory,
): Promise<OpenServices | undefined> {
  const secured = security && { security, secret, apiUrls: [url] };
  const context = { options, hostName, dataDir, commandConfig: null, ...secured };
  return bootstrap && openServices({ ...context, bootstrap }, warn, { exits });
}

export function planGateway(raw: RawGatewayOptions): Outcome<GatewayLaunch> {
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
  const allowedHost = [...defaults.allowedHost.map(bracketed), ...(raw.allowedHost ?? [])];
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
  const directory = raw.config === undefined ? null : recognizeDirectory(dirname(raw.config));
  const ofBundle = directory?.kind === "host" && { allowedHostsFile: securityFiles(directory.path).allowedHosts };
  const start: Omit<GatewayStart, "services"> = {
    options: { ...options.value, httpAccess: { ...options.value.httpAccess, ...ofBundle } },
    spec: { host, port: parsedPort.value, clusterId, voters, nodes, minInsyncReplicas },
    secret,
    ...(security && { security }),
    token: null,
    ticket: null,
    ephemeral: false,
    attached: [],
    logFile: null,
    chartsFile: null,
    problemsDirectory: null,
    rows: null,
  };
  const url = `${httpSchemeOf(security)}://${hostPort(reachable(host), parsedPort.value)}`;
  // A bundle's gateway accepts the name of its own host, but not those of the other hosts.
  const own = bootstrap?.filter((broker) => defaults.allowedHost.includes(broker.host));
  return { ok: true, value: { start, url, bootstrap, hostName: own?.length === 1 ? own[0]!.host : undefined } };
}

/** `1@127.0.0.1:9192,2@127.0.0.1:9193` */
function parseVoters(text: string): { nodeId: number; host: string; port: number }[] | null {
  const voters = text.split(",").map((item) => {
    const match = /^(\d{1,9})@(?:\[([0-9a-fA-F:.]+)\]|([^:@\s]+)):(\d{1,5})$/.exec(item.trim());
    return match && { nodeId: Number(match[1]), host: match[2] ?? match[3]!, port: Number(match[4]) };
  });
  return voters.every((voter) => voter !== null) ? voters : null;
}

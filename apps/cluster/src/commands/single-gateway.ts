/**
 * `vitrine gateway`: HTTP, WebSocket and the console for a Vitrine cluster that runs elsewhere, without process
 * control.
 */
import { readFileSync } from "node:fs";
import { secretFrom } from "@vitrine/app-broker/config";
import { INSTALLATION } from "../installation.ts";
import type { GatewaySpec } from "../layout/layout.ts";
import { errorCodeOf, failCommand } from "../outcome.ts";
import { parsePort, portSentence } from "../layout/ports.ts";
import { isLoopback, parseHttpAccessOptions, type RawHttpAccessOptions } from "../up/up-options.ts";
import { openGateway } from "../wire.ts";

export interface RawGatewayOptions extends RawHttpAccessOptions {
  readonly controllers: string;
  readonly clusterId: string;
  readonly secretFile: string;
  readonly port: string;
  readonly host: string;
  readonly insecure?: boolean;
}

export async function startGateway(raw: RawGatewayOptions): Promise<void> {
  const voters = parseVoters(raw.controllers);
  if (!voters) return failCommand(`--controllers must look like 1@host:9192,2@host:9193, not ${raw.controllers}.`);
  const asked = parsePort(raw.port, 1);
  if (!asked.ok) return failCommand(asked.sentence);
  const port = asked.value;
  if (!isLoopback(raw.host) && !raw.insecure) {
    return failCommand(
      `--host ${raw.host} would accept connections from other machines without encryption or authentication; ` +
        "add --insecure to allow this.",
    );
  }
  const httpAccess = parseHttpAccessOptions(raw);
  if (!httpAccess.ok) return failCommand(httpAccess.sentence);
  const secret = readSecret(raw.secretFile);
  if (secret === null) return failCommand(`Cannot read the cluster secret from ${raw.secretFile}.`);
  const nodes = voters.map(({ nodeId, host, port: peerPort }) => ({
    id: nodeId,
    roles: ["controller" as const],
    host,
    peerPort,
  }));
  const spec: GatewaySpec = { host: raw.host, port, clusterId: raw.clusterId, voters, nodes, minInsyncReplicas: 1 };
  try {
    const gateway = await openGateway({
      start: {
        spec,
        secret,
        token: null,
        ticket: null,
        insecure: raw.insecure ?? false,
        ephemeral: false,
        httpAccess: httpAccess.value,
        attached: [],
        services: {},
        consoleDir: INSTALLATION.consoleDir,
        docsDir: INSTALLATION.docsDir,
        logFile: null,
        chartsFile: null,
        rows: [],
      },
      processControl: null,
      onFatal(reason) {
        process.stderr.write(`Error: ${reason}\n`);
        process.exit(2);
      },
    });
    process.stdout.write(`The gateway is listening on ${gateway.url}\n`);
    for (const signal of ["SIGINT", "SIGTERM"] as const)
      process.once(signal, () => void gateway.close().then(() => process.exit(0)));
  } catch (error) {
    failCommand(portSentence({ name: "gateway", port }, raw.host, errorCodeOf(error) || String(error)));
  }
}

/** `1@127.0.0.1:9192,2@127.0.0.1:9193` */
export function parseVoters(text: string): { nodeId: number; host: string; port: number }[] | null {
  const voters = text.split(",").map((item) => {
    const match = /^(\d{1,9})@(?:\[([0-9a-fA-F:.]+)\]|([^:@\s]+)):(\d{1,5})$/.exec(item.trim());
    return match && { nodeId: Number(match[1]), host: match[2] ?? match[3]!, port: Number(match[4]) };
  });
  return voters.every((voter) => voter !== null) ? voters : null;
}

/** A cluster.json, or the bare secret. */
function readSecret(file: string): string | null {
  try {
    return secretFrom(readFileSync(file, "utf8"));
  } catch {
    return null;
  }
}

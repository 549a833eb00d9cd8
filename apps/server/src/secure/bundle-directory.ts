/** Reaches a bundle's cluster from its operator's directory or a host's, both of which have the cluster secret. */
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { errorMessageOf } from "@vitrine/core";
import { nodeFetch } from "@vitrine/security/authentication";
import { readGatewayConfig } from "../gateway/gateway-config.ts";
import { hostPort } from "../layout/layout.ts";
import { errorCodeOf } from "../outcome.ts";
import { type Bundle, portsOf } from "./bundle-plan.ts";
import { OPERATOR, parseBundle } from "./bundle.ts";
import { securityFiles } from "./security-files.ts";

export interface BundleHost {
  readonly id: number;
  readonly name: string;
  readonly kafka: string;
  readonly brokerUrl: string;
  readonly gatewayUrl: string;
}

export interface BundleDirectory {
  readonly path: string;
  readonly bundle: Bundle;
  readonly hosts: readonly BundleHost[];
  /** The host that the directory belongs to; undefined for the operator's. */
  readonly own: BundleHost | undefined;
  /** Acts as the cluster, so a changed password does not matter. Rejects with the reason unless the status is 2xx. */
  readonly send: (url: string, init: RequestInit) => Promise<Response>;
  /** Like `send`, but it resolves with any response. */
  readonly fetch: typeof fetch;
}

/** Call it if `isBundleDirectory`. Throws if a file is unreadable. */
export function openBundleDirectory(given: string): BundleDirectory {
  const path = existsSync(join(given, OPERATOR, "bundle.json")) ? join(given, OPERATOR) : given;
  const file = join(path, "bundle.json");
  const bundle = existsSync(file) ? parseBundle(readFileSync(file, "utf8"), file) : bundleOfHost(path);
  const ports = portsOf(bundle);
  const hosts = bundle.hosts.map((name, at) => ({
    id: at + 1,
    name,
    kafka: hostPort(name, ports.kafka),
    brokerUrl: `https://${hostPort(name, ports.http)}`,
    gatewayUrl: `https://${hostPort(name, bundle.port)}`,
  }));
  const files = securityFiles(path);
  const own = hosts.find(({ id }) => existsSync(files.keyStoreOf(`node-${id}`)));
  const fetch = nodeFetch({ secret: bundle.secret, ca: readFileSync(files.authority, "utf8") });
  return { path, bundle, hosts, own, fetch, send: (url, init) => fetch(url, init).then(checkStatus, explainFailure) };
}

function bundleOfHost(dir: string): Bundle {
  const path = join(dir, "gateway.json");
  const config = readGatewayConfig(path);
  if (!config.ok) throw new Error(config.message);
  const { bootstrap, options } = config.value;
  const { clusterId, controllers, secretFile, port, allowedHost } = options;
  if (!bootstrap || !clusterId || !controllers || !secretFile || !port)
    throw new Error(`${path} lacks settings that \`vitrine bundle\` wrote; use the operator's directory`);
  const hosts = bootstrap.split(",").map((server) => server.trim().replace(/^\[?(.*?)\]?:\d+$/, "$1"));
  return {
    clusterId,
    secret: readFileSync(secretFile, "utf8").trim(),
    voters: controllers.split(",").map((voter) => Number.parseInt(voter, 10)),
    hosts,
    port: Number(port),
    allowedHosts: allowedHost.filter((name) => !hosts.includes(name)),
  };
}

async function checkStatus(response: Response): Promise<Response> {
  if (response.ok) return response;
  const text = await response.text();
  if (response.status === 401)
    throw new Error(
      "it rejects this directory's cluster secret; check both clocks, and that this is its current bundle",
    );
  const isProblem = response.headers.get("content-type")?.includes("problem+json");
  throw new Error(isProblem ? (JSON.parse(text) as { detail: string }).detail : text.trim().replaceAll("\n", "; "));
}

function explainFailure(error: unknown): never {
  const code = errorCodeOf(error);
  throw new Error(`no response (${code === "ABORT_ERR" ? "timeout" : code || errorMessageOf(error)})`, {
    cause: error,
  });
}

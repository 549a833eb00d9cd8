/** Reaches a bundle's cluster from its operator's directory or a host's, both of which have the cluster secret. */
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import type { BrokerSummary, ClusterReply } from "@vitrine/api";
import { errorMessageOf } from "@vitrine/core";
import { nodeFetch } from "@vitrine/security/authentication";
import { readIfExists } from "../data-directory/atomic-file.ts";
import { readGatewayConfig } from "../gateway/gateway-config.ts";
import { hostPort } from "../layout/layout.ts";
import { readAdminFile } from "../node/security/admin-file.ts";
import { errorCodeOf } from "../outcome.ts";
import { isAdvertisable } from "../up/up-options.ts";
import { namesOfHost } from "./bundle-names.ts";
import { type Bundle, hostsOf, portsOf } from "./bundle-plan.ts";
import { OPERATOR, parseBundle } from "./bundle.ts";
import { securityFiles } from "./security-files.ts";

const DISCOVERY_TIMEOUT_MS = 5_000;
const NODE_ID_MAX = 10_000;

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
  /** `own`, and the hosts that have joined; all of them if no voter responds. */
  readonly members: readonly BundleHost[];
  /** The host that the directory belongs to; undefined for the operator's. It is not in `hosts` once removed. */
  readonly own: BundleHost | undefined;
  /** Acts as the cluster, so a changed password does not matter. Rejects with the reason unless the status is 2xx. */
  readonly send: (url: string, init: RequestInit) => Promise<Response>;
  /** Like `send`, but it resolves with any response. */
  readonly fetch: typeof fetch;
}

/** Call it if the directory `reachesHosts`. Throws if a file is unreadable. */
export async function openBundleDirectory(given: string): Promise<BundleDirectory> {
  const path = existsSync(join(given, OPERATOR, "bundle.json")) ? join(given, OPERATOR) : given;
  const file = join(path, "bundle.json");
  const stored = existsSync(file) ? parseBundle(readFileSync(file, "utf8"), file) : bundleOfHost(path);
  const files = securityFiles(path);
  const fetch = nodeFetch({ secret: stored.secret, ca: readFileSync(files.authority, "utf8") });
  const send: BundleDirectory["send"] = (url, init) => fetch(url, init).then(checkStatus, explainFailure);
  const { names, joined } = await currentHosts(stored, send);
  const bundle = { ...stored, hosts: names };
  const hosts = addressesOf(bundle);
  const ownId = nodeIdOf(path);
  const own = [...hosts, ...addressesOf(stored)].find(({ id }) => id === ownId);
  const members = [
    ...hosts.filter((host) => host !== own && (joined?.includes(host.id) ?? true)),
    ...(own ? [own] : []),
  ];
  return { path, bundle, hosts, members, own, fetch, send };
}

/** The gateway at `url` or else a ready one, with the directory's credentials; null if `url` is not the cluster's. */
export async function gatewayOfBundle(dir: string, url: string | undefined) {
  const { path, hosts, send } = await openBundleDirectory(dir);
  const urls = hosts.map(({ gatewayUrl }) => gatewayUrl);
  if (url !== undefined && !urls.includes(url)) return null;
  const signal = AbortSignal.timeout(DISCOVERY_TIMEOUT_MS);
  const ifReady = async (one: string) => (await send(`${one}/readyz`, { signal })).text().then(() => one);
  const gateway = url ?? (await Promise.any(urls.map(ifReady)).catch(() => urls[0]!));
  const { admin, trust, clientProperties } = securityFiles(path);
  const security = { ...readAdminFile(admin), ca_file: trust, client_properties: clientProperties };
  return { gateway, token: "", security };
}

function addressesOf(bundle: Bundle): BundleHost[] {
  const ports = portsOf(bundle);
  return hostsOf(bundle).map(({ id, name }) => ({
    id,
    name,
    kafka: hostPort(name, ports.kafka),
    brokerUrl: `https://${hostPort(name, ports.http)}`,
    gatewayUrl: `https://${hostPort(name, bundle.port)}`,
  }));
}

/** Hosts join and leave without a change to the files, so the first voter with a quorum is asked. */
async function currentHosts(stored: Bundle, send: BundleDirectory["send"]) {
  const done = new AbortController();
  const timer = setTimeout(() => done.abort(), DISCOVERY_TIMEOUT_MS);
  const read = async (url: string) => (await send(url, { signal: done.signal })).json();
  const voters = addressesOf(stored).filter(({ id }) => stored.voters.includes(id));
  const replies = voters.map(async ({ brokerUrl }) => {
    const { quorum, removed_brokers: removed = [] } = (await read(`${brokerUrl}/v1/cluster`)) as ClusterReply;
    if (!quorum) throw new Error("no controller quorum");
    const hosts = stored.hosts.map((name, at) => (removed.includes(at + 1) ? "" : name));
    const { data } = (await read(`${brokerUrl}/v1/brokers`)) as { data: BrokerSummary[] };
    for (const { id, http } of data) {
      const name = hostOf(http?.split("//")[1] ?? "");
      if (id <= NODE_ID_MAX && isAdvertisable(name)) hosts[id - 1] ||= name;
    }
    return { names: withoutHoles(hosts), joined: [...stored.voters, ...data.map(({ id }) => id)] };
  });
  const hosts = await Promise.any(replies).catch(() => ({ names: stored.hosts, joined: null }));
  clearTimeout(timer);
  done.abort();
  return hosts;
}

const hostOf = (address: string) => address.trim().replace(/^\[?(.*?)\]?:\d+$/, "$1");
const withoutHoles = (hosts: readonly (string | undefined)[]) => Array.from(hosts, (name) => name ?? "");

/** Undefined for the operator's directory. A host is still recognized if its settings or its certificate are broken. */
function nodeIdOf(dir: string): number | undefined {
  const found =
    /"node\.id"\s*:\s*"?(\d{1,4})\b/.exec(readIfExists(join(dir, "broker.json")) ?? "") ??
    /\bnode-(\d{1,4})\.pem/.exec(readdirSync(securityFiles(dir).directory).join());
  return found ? Number(found[1]) : undefined;
}

function bundleOfHost(dir: string): Bundle {
  const path = join(dir, "gateway.json");
  const config = readGatewayConfig(path);
  if (!config.ok) throw new Error(config.message);
  const { bootstrap, options } = config.value;
  const { clusterId, controllers, secretFile, port, allowedHost } = options;
  if (!bootstrap || !clusterId || !controllers || !secretFile || !port)
    throw new Error(`${path} lacks settings that \`vitrine bundle\` wrote; use the operator's directory`);
  const hosts = bootstrap.split(",").map(hostOf);
  // The list may end before this host.
  const ownId = nodeIdOf(dir);
  if (ownId) hosts[ownId - 1] ??= allowedHost[0] ?? "";
  return {
    clusterId,
    secret: readFileSync(secretFile, "utf8").trim(),
    voters: controllers.split(",").map((voter) => Number.parseInt(voter, 10)),
    hosts: withoutHoles(hosts),
    port: Number(port),
    ...namesOfHost(
      dir,
      allowedHost.filter((name) => !hosts.includes(name)),
    ),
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

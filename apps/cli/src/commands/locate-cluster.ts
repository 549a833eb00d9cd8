/** Finds the HTTP address and credentials of the cluster that a command should use. */
import { existsSync } from "node:fs";
import { join, resolve } from "node:path";
import { errorMessageOf } from "@vitrine/core";
import { inspectLock, runningPids, readLock } from "@vitrine/app-server/cluster-lock";
import { commandFor, quoted } from "@vitrine/app-server/command-name";
import { describeDirectory, hostCommand, ownerOf, startAdvice } from "@vitrine/app-server/directory-advice";
import { isStrayLock, type RecognizedDirectory, recognizeDirectory } from "@vitrine/app-server/directory-kind";
import { type Outcome, failure } from "@vitrine/app-server/outcome";
import type { ReadyReport } from "@vitrine/app-server/ready-file";
import type { ClusterLocation } from "@vitrine/app-server/cluster-api";

/** API and page tokens, as opposed to the start-up token. */
export const ISSUED_TOKEN = /^vitrine_(?:api|page)_/;

type Environment = Readonly<Record<string, string | undefined>>;
type Gateway = Pick<ReadyReport, "gateway" | "token" | "security">;

/** The options added by `withClusterOptions`. */
export interface ClusterOptions {
  readonly url?: string;
  readonly dataDir?: string;
  readonly token?: string;
  readonly user?: string;
  readonly caFile?: string;
}

/** Precedence: `--url`, `--data-dir`, `VITRINE_URL`, the default data directory. */
export function locateCluster(options: ClusterOptions, env = process.env, known?: Gateway): Outcome<ClusterLocation> {
  const dataDir = options.dataDir ?? "data";
  const given = options.url ?? (options.dataDir === undefined ? env.VITRINE_URL || undefined : undefined);
  if (given === undefined) return locateLocal(dataDir, options, env);
  const parsed = URL.parse(/^[a-z][a-z\d+.-]*:\/\//i.test(given) ? given : `http://${given}`);
  const source = options.url === undefined ? "VITRINE_URL" : "--url";
  if (parsed === null || !["http:", "https:"].includes(parsed.protocol))
    return failure(`${source} must be an HTTP address such as http://localhost:8080, not ${given}.`);
  if (parsed.username !== "" || parsed.password !== "")
    return failure(`${source} must not contain a user name or password; pass --user or --token.`);
  const url = `${parsed.origin}${parsed.pathname.replace(/\/+$/, "")}`;
  // A data directory's credentials are only ever sent to that directory's own gateway.
  const local = known ?? readLock(dataDir)?.ready;
  const ready = local?.gateway === url ? local : null;
  const token = options.token ?? (env.VITRINE_TOKEN || (ready?.token ?? null));
  return {
    ok: true,
    value: { url, token, ...(parsed.protocol === "https:" || options.user ? securityOf(options, env, ready) : {}) },
  };
}

/** Also accepts a bundle's directory. Without `--url`, a host's directory selects only that host. */
export async function locateClusterOrBundle(options: ClusterOptions): Promise<Outcome<ClusterLocation>> {
  const { dataDir, url } = options;
  if (dataDir === undefined || !recognizeDirectory(dataDir).reachesHosts) return locateCluster(options);
  if (url === undefined && existsSync(join(dataDir, "broker.json"))) return locateCluster(options);
  const { gatewayOfBundle } = await import("@vitrine/app-server/bundle-directory");
  const found = await gatewayOfBundle(dataDir, url).catch(errorMessageOf);
  if (typeof found === "string") return url === undefined ? failure(found) : locateCluster(options);
  return found === null
    ? locateCluster(options)
    : locateCluster({ ...options, url: found.gateway }, process.env, found);
}

function locateLocal(dataDir: string, options: ClusterOptions, env: Environment): Outcome<ClusterLocation> {
  const lock = inspectLock(dataDir);
  if (!lock.ok) return lock;
  const directory = recognizeDirectory(dataDir);
  if (lock.value === null || runningPids([lock.value]).length === 0 || isStrayLock(directory, lock.value))
    return failure(notRunningMessage(directory, dataDir));
  const { ready } = lock.value;
  if (ready === null) return failure(`The cluster in ${resolve(dataDir)} is still starting. Retry when it is ready.`);
  if (ready.gateway === "")
    return failure(
      `${resolve(dataDir)} belongs to a dedicated controller. Run the command on a broker, or pass --url.`,
    );
  if (ready.security === undefined)
    return { ok: true, value: { url: ready.gateway, token: options.token ?? ready.token } };
  const token = options.token ?? (env.VITRINE_TOKEN || ready.token);
  return { ok: true, value: { url: ready.gateway, token, ...securityOf(options, env, ready) } };
}

function notRunningMessage(directory: RecognizedDirectory, given: string): string {
  const { path, kind } = directory;
  const owner = ownerOf(directory);
  if (owner !== null) return `${describeDirectory(directory)}. Pass --data-dir ${quoted(owner.path)}.`;
  if (kind === "operator" || kind === "bundle")
    return `${describeDirectory(directory)}. Pass a host's directory as --data-dir, or a gateway's address as --url.`;
  if (directory.isMember || (kind !== "none" && kind !== "cluster" && kind !== "host"))
    return `${describeDirectory(directory)}. ${startAdvice(directory)}`;
  const start = kind === "host" ? hostCommand(given) : commandFor("up", given);
  return `No cluster is running in ${path}. Start one with \`${start}\`, or select another with --data-dir, --url or VITRINE_URL.`;
}

/** Precedence: `--user`, `--token`, an API token in `VITRINE_TOKEN`, `VITRINE_USERNAME`, the local administrator. */
function securityOf(
  options: ClusterOptions,
  env: Environment,
  ready: Gateway | null,
): Pick<ClusterLocation, "login" | "caFile"> {
  const local = ready?.security;
  const caFile = options.caFile ?? (local?.ca_file || env.VITRINE_CA_FILE || undefined);
  const trust = caFile === undefined ? {} : { caFile };
  // `vitrine exec` exports the start-up token next to a user name; an API token is always the user's own choice.
  const envToken = env.VITRINE_TOKEN || undefined;
  const prefersToken =
    envToken !== undefined && envToken !== ready?.token && (ISSUED_TOKEN.test(envToken) || !env.VITRINE_USERNAME);
  if (options.user === undefined && (options.token !== undefined || prefersToken)) return trust;
  const username = options.user ?? (env.VITRINE_USERNAME || local?.username);
  if (username === undefined) return trust;
  const isEnvUser = username === (env.VITRINE_USERNAME || options.user);
  const password = (isEnvUser && env.VITRINE_PASSWORD) || (username === local?.username && local.password) || null;
  return { ...trust, login: { username, password } };
}

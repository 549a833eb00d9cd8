/** The cluster's own secured registry, which the worker's converters reach with the node's credentials (IO150). */
import { getEnvironmentData, setEnvironmentData } from "node:worker_threads";

export interface OwnRegistry {
  /** Without a path. */
  readonly url: string;
  /** The cluster secret. */
  readonly secret: string;
  /** The cluster's CA, in PEM; null if the registry serves plain HTTP. */
  readonly ca: string | null;
}

const KEY = "vitrine.own-registry";
const LOOPBACK: ReadonlySet<string> = new Set(["localhost", "127.0.0.1", "[::1]"]);

/** Threads that start later inherit it. It is not a setting, so no configuration can redirect or display it. */
export function shareOwnRegistry(registry: OwnRegistry): void {
  setEnvironmentData(KEY, registry);
}

/**
 * The own registry, with the path of `url`, if `url` names it. Configurations from before the cluster was secured
 * have `http://localhost:8081`, so the scheme and the spelling of a loopback host do not matter.
 */
export function ownRegistryAt(url: string): OwnRegistry | null {
  const own = getEnvironmentData(KEY) as OwnRegistry | undefined;
  if (own === undefined) return null;
  const [wanted, actual] = [new URL(url), new URL(own.url)];
  const isSameHost =
    wanted.hostname === actual.hostname || [wanted, actual].every(({ hostname }) => LOOPBACK.has(hostname));
  if (!isSameHost || wanted.port !== actual.port) return null;
  return { ...own, url: actual.origin + wanted.pathname.replace(/\/$/, "") };
}

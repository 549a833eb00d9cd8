/**
 * Parses the host names, origins and path prefix under which an operator exposes Vitrine. All commands and
 * configuration files use these parsers.
 */

/** Parses a host name or IP address without scheme, port or path. Returns null if it is invalid. */
export function readHostName(text: string): string | null {
  const name = text.trim().toLowerCase();
  const isName =
    name.length <= 253 && /^[a-z0-9_](?:[a-z0-9_-]*[a-z0-9_])?(?:\.[a-z0-9_](?:[a-z0-9_-]*[a-z0-9_])?)*$/.test(name);
  return isName || /^\[[0-9a-f:.]+\]$/.test(name) ? name : null;
}

/**
 * Normalizes an origin to the form that browsers send, without a default port or trailing slash. Returns null if it is
 * invalid.
 */
export function readOrigin(text: string): string | null {
  const match = /^([a-z][a-z0-9+.-]*):\/\/(\[[^\]]*\]|[^:/]*)(?::([1-9]\d{0,4}))?\/?$/.exec(text.trim().toLowerCase());
  const host = readHostName(match?.[2] ?? "");
  if (match === null || host === null || Number(match[3] ?? 0) > 65_535) return null;
  const [, scheme, , port] = match;
  // No page has one of these origins.
  if (/^(?:file|ftp|wss?)$/.test(scheme!)) return null;
  const isOwnPort = port === undefined || ["http:80", "https:443"].includes(`${scheme}:${port}`);
  return `${scheme}://${host}${isOwnPort ? "" : `:${port}`}`;
}

/** Before an allowed origin, it lets the origin's pages use the whole API. Without it, they only reach records. */
export const ADMIN_ORIGIN = "admin:";

/**
 * Normalizes an entry of `--allow-origin`, or returns null if it is invalid. `*` stands for the subdomains of a site,
 * or for every host of an app's scheme, because Firefox and Safari give each installed extension a random one.
 */
export function readOriginRule(text: string): string | null {
  const rule = text.trim().toLowerCase();
  const grant = rule.startsWith(ADMIN_ORIGIN) ? ADMIN_ORIGIN : "";
  // The options that a data directory stores can name the default grant, `records:`.
  const pattern = rule.replace(/^(?:admin|records):/, "").replace(/^(?!https?:)[^:]+:\/\/$/, "$&localhost");
  const hasWildcard = /^(?!https?:)[^:]+:\/\/\*\/?$|:\/\/\*\.(?:.+\.[a-z]|localhost(?:[:/]|$))/.test(pattern);
  const origin = hasWildcard ? readOrigin(pattern.replace("//*", "//x"))?.replace("//x", "//*") : readOrigin(pattern);
  return origin ? grant + origin : null;
}

/** Parses a reverse proxy's path prefix, such as `/kafka`, or `""` for none. Returns null if it is invalid. */
export function readPathPrefix(text: string): string | null {
  const path = text.trim().replace(/\/+$/, "");
  return path === "" || /^(?:\/[A-Za-z0-9_~-][A-Za-z0-9._~-]*)+$/.test(path) ? path : null;
}

/** Marks the requests that create declared state, which do not wait for it as other requests do. */
export const INIT_HEADER = "vitrine-init";

/** With this header set to `off`, no fault rule selects an HTTP request. `?faults=off` does the same. */
export const FAULTS_HEADER = "vitrine-faults";

/** The names that were added to a bundle and removed from it. They override a server's own settings. */
export interface AllowedHostChanges {
  readonly allowed: readonly string[];
  readonly removed: readonly string[];
}

/** Parses a host's `allowed-hosts.json`. Returns null if it is invalid. */
export function parseAllowedHostChanges(text: string): AllowedHostChanges | null {
  try {
    const { allowed, removed } = JSON.parse(text) as AllowedHostChanges;
    const isValid = [allowed, removed].every((names) => names.every((name) => readHostName(name) === name));
    return isValid ? { allowed, removed } : null;
  } catch {
    return null;
  }
}

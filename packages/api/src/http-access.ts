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
  const match = /^(https?):\/\/(\[[^\]]*\]|[^:/]*)(?::([1-9]\d{0,4}))?\/?$/.exec(text.trim().toLowerCase());
  const host = readHostName(match?.[2] ?? "");
  if (match === null || host === null || Number(match[3] ?? 0) > 65_535) return null;
  const [, scheme, , port] = match;
  const isOwnPort = port === undefined || port === (scheme === "http" ? "80" : "443");
  return `${scheme}://${host}${isOwnPort ? "" : `:${port}`}`;
}

/** Parses a reverse proxy's path prefix, such as `/kafka`, or `""` for none. Returns null if it is invalid. */
export function readPathPrefix(text: string): string | null {
  const path = text.trim().replace(/\/+$/, "");
  return path === "" || /^(?:\/[A-Za-z0-9_~-][A-Za-z0-9._~-]*)+$/.test(path) ? path : null;
}

/** Marks the requests that create declared state, which do not wait for it as other requests do. */
export const INIT_HEADER = "vitrine-init";

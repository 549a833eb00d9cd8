/**
 * Parses the host names, origins and path prefix under which an operator exposes Vitrine. All commands and
 * configuration files use these parsers.
 */

/** A name by which this server may be called: a host name or an address, without scheme, port or path. null: it is none. */
export function readHostName(text: string): string | null {
  const name = text.trim().toLowerCase();
  const isName =
    name.length <= 253 && /^[a-z0-9_](?:[a-z0-9_-]*[a-z0-9_])?(?:\.[a-z0-9_](?:[a-z0-9_-]*[a-z0-9_])?)*$/.test(name);
  return isName || /^\[[0-9a-f:.]+\]$/.test(name) ? name : null;
}

/**
 * The origin of pages that may call this server, as browsers send it: scheme and host, and the port where it is not the scheme's own.
 * A slash at its end is taken, as in an address bar. null: it is none.
 */
export function readOrigin(text: string): string | null {
  const match = /^(https?):\/\/(\[[^\]]*\]|[^:/]*)(?::([1-9]\d{0,4}))?\/?$/.exec(text.trim().toLowerCase());
  const host = readHostName(match?.[2] ?? "");
  if (match === null || host === null || Number(match[3] ?? 0) > 65_535) return null;
  const [, scheme, , port] = match;
  const isOwnPort = port === undefined || port === (scheme === "http" ? "80" : "443");
  return `${scheme}://${host}${isOwnPort ? "" : `:${port}`}`;
}

/** The path below which a proxy serves everything: `/kafka`, `""` for none. null: it is no path. */
export function readPathPrefix(text: string): string | null {
  const path = text.trim().replace(/\/+$/, "");
  return path === "" || /^(?:\/[A-Za-z0-9_~-][A-Za-z0-9._~-]*)+$/.test(path) ? path : null;
}

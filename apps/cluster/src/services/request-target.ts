/**
 * Parses a request target. A base URL with a trailing slash plus a path with a leading one gives `//subjects`, which
 * must not be read as a host name.
 */
export function readTarget(url: string | undefined): URL {
  return new URL((url ?? "/").replace(/^\/{2,}/, "/"), "http://service");
}

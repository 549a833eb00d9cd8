/**
 * Resolves a cluster URL against the page. Without a page a path stays a path, because frameworks also load a page's
 * modules on the server. `subject` names the caller in the TypeError for an invalid URL.
 */
export function baseUrlOf(subject: string, address: string | undefined): string {
  const page = (globalThis as { location?: { readonly href: string } }).location?.href;
  if (page === undefined && /^(\.|\/|$)/.test(String(address))) return address!.replace(/\/+$/, "");
  const url = address === undefined ? null : parsed(address, page);
  if (url === null || !/^https?:$/.test(url.protocol))
    throw new TypeError(
      `${subject} requires a cluster URL such as http://localhost:8080, but got ${address ?? "nothing"}`,
    );
  return (url.origin + url.pathname).replace(/\/+$/, "");
}

/** Jest 29's jsdom has neither `URL.parse` nor `URL.canParse`. */
function parsed(address: string, page: string | undefined): URL | null {
  try {
    return new URL(address, page);
  } catch {
    return null;
  }
}

/** Call it before each use of a result of `baseUrlOf`. */
export function checkAbsolute(url: string): void {
  if (!url.startsWith("http"))
    throw new TypeError(
      `outside a browser, the client requires a cluster URL such as http://localhost:8080, but got ${url || "nothing"}`,
    );
}

/** The gateway's path prefix, such as `/kafka`; empty if there is none. The server writes it into the page. */
export const root = rootOf(globalThis.document?.querySelector('meta[name="vitrine-root"]')?.getAttribute("content"));

/** The gateway's base URL, for external clients. */
export const address = `${globalThis.location?.origin ?? ""}${root}`;

/** Vite serves the page unmodified, with the value `./`. */
export function rootOf(written: string | null | undefined): string {
  return (written ?? "").replace(/^\./, "").replace(/\/$/, "");
}

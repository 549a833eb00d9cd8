/** The gateway's path prefix, such as `/kafka`; empty if there is none. The server writes it into the page. */
export const root = rootOf(globalThis.document?.querySelector('meta[name="vitrine-root"]')?.getAttribute("content"));

/** The page's own origin and that path: what clients outside the page call. */
export const address = `${globalThis.location?.origin ?? ""}${root}`;

/** `./` is the page as it was built, served by Vite. */
export function rootOf(written: string | null | undefined): string {
  return (written ?? "").replace(/^\./, "").replace(/\/$/, "");
}

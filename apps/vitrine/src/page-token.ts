/** The page tokens of `startVitrine()`. */
import type { Send } from "./fault-injection.ts";

export interface PageGrant {
  /** Topic names, or prefixes that end in `*`. */
  readonly topics: readonly string[];
  /** Default: READ. */
  readonly operations?: readonly ("READ" | "WRITE" | "DESCRIBE")[];
  /** Limits reading and writing to the records with these keys or `keyPrefixes`. */
  readonly keys?: readonly string[];
  readonly keyPrefixes?: readonly string[];
}

/** One grant, or several. */
export type PageTokenOptions = (PageGrant | { readonly grants: readonly PageGrant[] }) & {
  /** The visitor's id, which becomes the `sender` of its records. */
  readonly subject?: string;
  /** The consumer groups that the page may join. */
  readonly groups?: readonly string[];
  /** At most 3,600. Default: 300. */
  readonly expiresInS?: number;
};

export async function createPageToken(send: Send, options: PageTokenOptions): Promise<string> {
  if (typeof options !== "object" || options === null)
    throw new TypeError(`createPageToken() needs permissions, such as { topics: ["orders"] }; got ${String(options)}`);
  const { expiresInS, ...scope } = options;
  const grants = "grants" in scope ? scope.grants.map(wireGrant) : undefined;
  const body = {
    ...wireGrant(scope as PageGrant),
    grants,
    ...(expiresInS !== undefined && { expires_in_s: expiresInS }),
  };
  return (await send<{ token: string }>("Vitrine could not create a page token", "POST", "/v1/page-tokens", body))
    .token;
}

/** Unknown options are passed on, so that the cluster rejects them and a misspelled limit is never dropped. */
function wireGrant({ keyPrefixes, ...grant }: PageGrant): object {
  return { key_prefixes: keyPrefixes, ...grant };
}

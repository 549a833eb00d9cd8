import type { IncomingMessage } from "node:http";
import { rejectRequest } from "@vitrine/operations";
import { readBody } from "../body/read-body.ts";

const BYTES_MAX = 64 * 1024;

/** Most worker requests have no body, and this avoids the cost of reading an empty stream. */
export function hasBody({ headers, httpVersionMajor }: IncomingMessage): boolean {
  // HTTP/2 needs no header to announce a body.
  if (httpVersionMajor > 1) return true;
  return headers["transfer-encoding"] !== undefined || (headers["content-length"] ?? "0") !== "0";
}

/**
 * For routes that take options only in the query, like `example`. Ignoring `{"max":1}` or `{"dry_run":true}` would do
 * more than the caller intended. Some clients always send `{}`, so that is allowed.
 */
export async function rejectOptionsInBody(request: IncomingMessage, idleMs: number, example?: string): Promise<void> {
  const text = new TextDecoder().decode(await readBody(request, { bytesMax: BYTES_MAX, idleMs })).trim();
  if (/^(\{\s*\})?$/.test(text)) return;
  rejectRequest({
    status: 422,
    slug: "invalid-body",
    title: "Invalid body",
    detail: `this endpoint takes no body, but got ${text.slice(0, 100)}`,
    hint: example === undefined ? "send the request without a body" : `put the options in the query: ${example}`,
  });
}

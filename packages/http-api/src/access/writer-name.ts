import type { IncomingHttpHeaders } from "node:http";

const NAME_CHARS_MAX = 100;

/**
 * What the data flow calls an anonymous writer: its page's origin, or else the product in its User-Agent. Versions are
 * left out, so that names are few. The client chooses it, so it is only for display. Empty if there is none.
 */
export function writerNameOf({ origin, "user-agent": agent = "" }: IncomingHttpHeaders): string {
  if (origin !== undefined && origin !== "null") return origin.slice(0, NAME_CHARS_MAX);
  const end = agent.indexOf("/");
  const product = agent.slice(0, end < 0 ? NAME_CHARS_MAX : Math.min(end, NAME_CHARS_MAX));
  return product === "Mozilla" ? "Browser" : product;
}

/**
 * Serves Vitrine under a path prefix of another server, such as `/kafka`. Some proxies strip the prefix and some do
 * not, so both forms are accepted; routes never see it. This module adds the prefix to the locations in response
 * headers and pages.
 */
import type { FastifyInstance } from "fastify";

/** Strips the prefix from a request URL, if present. */
export function withoutPrefix(url: string, prefix: string): string {
  if (prefix === "" || !url.startsWith(prefix)) return url;
  const rest = url.slice(prefix.length);
  if (rest.startsWith("/")) return rest;
  return rest === "" || rest.startsWith("?") ? `/${rest}` : url;
}

/** Adds the prefix to `Location`, `Link`, and the links and images of pages. */
export function addPrefix(app: FastifyInstance, prefix: string): void {
  if (prefix === "") return;
  app.addHook<unknown>("onSend", (_request, reply, payload, done) => {
    const location = reply.getHeader("location");
    if (typeof location === "string" && isLocalPath(location)) reply.header("location", `${prefix}${location}`);
    const link = reply.getHeader("link");
    if (typeof link === "string") reply.header("link", link.replaceAll("</", `<${prefix}/`));
    const isPage = String(reply.getHeader("content-type")).startsWith("text/html") && typeof payload === "string";
    done(null, isPage ? payload.replaceAll(/( (?:href|src|action|content)=")(?=\/(?!\/))/g, `$1${prefix}`) : payload);
  });
}

/** Whether the URL is a local path, unlike `//another.host`. */
function isLocalPath(url: string): boolean {
  return url.startsWith("/") && !url.startsWith("//");
}

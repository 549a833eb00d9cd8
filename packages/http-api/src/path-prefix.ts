/**
 * Vitrine below a path of another server, such as `/kafka`. Some proxies take the prefix off before they pass a request on, some don't, so a
 * request is served in both forms; routes know of no prefix. Whatever an answer says about where things are has it: headers and pages get it here.
 */
import type { FastifyInstance } from "fastify";

/** The address of a request without the prefix, where it has it. */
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
    if (typeof location === "string" && isOwn(location)) reply.header("location", `${prefix}${location}`);
    const link = reply.getHeader("link");
    if (typeof link === "string") reply.header("link", link.replaceAll("</", `<${prefix}/`));
    const isPage = String(reply.getHeader("content-type")).startsWith("text/html") && typeof payload === "string";
    done(null, isPage ? payload.replaceAll(/( (?:href|src|action|content)=")(?=\/(?!\/))/g, `$1${prefix}`) : payload);
  });
}

/** A path of ours, not `//another.host`. */
function isOwn(url: string): boolean {
  return url.startsWith("/") && !url.startsWith("//");
}

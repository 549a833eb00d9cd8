/** Parses and compares entity tags for all conditional requests (RFC 9110, 8.8.3 and 13). */
import type { FastifyReply, FastifyRequest } from "fastify";

const TAGS = /(?:W\/)?"[^"]*"/g;

/**
 * Whether a list of tags, or `*`, holds the present one. `weak`, for If-None-Match: W/ makes no difference. `strong`, for If-Match: a weak tag
 * equals nothing. `current`: null where there is nothing yet.
 */
export function matchesTag(header: string, current: string | null, comparison: "weak" | "strong"): boolean {
  if (current === null) return false;
  if (header.trim() === "*") return true;
  const tags: readonly string[] = header.match(TAGS) ?? [];
  if (comparison === "strong") return !current.startsWith("W/") && tags.includes(current);
  const opaque = (tag: string) => tag.replace(/^W\//, "");
  return tags.some((tag) => opaque(tag) === opaque(current));
}

/** Whether the caller has this version already: then the answer is 304, without a body. The reply has its ETag by now. */
export function isNotModified(request: FastifyRequest, reply: FastifyReply): boolean {
  const wanted = request.headers["if-none-match"];
  const etag = reply.getHeader("etag");
  return wanted !== undefined && typeof etag === "string" && matchesTag(wanted, etag, "weak");
}

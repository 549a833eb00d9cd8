/** Parses and compares entity tags for all conditional requests (RFC 9110, 8.8.3 and 13). */
import { ABSENT_VERSION } from "@vitrine/api";
import type { FastifyReply, FastifyRequest } from "fastify";

const TAGS = /(?:W\/)?"[^"]*"/g;

/**
 * Whether a tag list or `*` matches `current`, which is null if the resource does not exist. Weak comparison
 * (If-None-Match) ignores W/. In strong comparison (If-Match), a weak tag never matches.
 */
export function matchesTag(header: string, current: string | null, comparison: "weak" | "strong"): boolean {
  if (current === null) return false;
  if (header.trim() === "*") return true;
  const tags: readonly string[] = header.match(TAGS) ?? [];
  if (comparison === "strong") return !current.startsWith("W/") && tags.includes(current);
  const opaque = (tag: string) => tag.replace(/^W\//, "");
  return tags.some((tag) => opaque(tag) === opaque(current));
}

/** Whether to respond with 304. The reply's ETag must already be set. */
export function isNotModified(request: FastifyRequest, reply: FastifyReply): boolean {
  const wanted = request.headers["if-none-match"];
  const etag = reply.getHeader("etag");
  return wanted !== undefined && typeof etag === "string" && matchesTag(wanted, etag, "weak");
}

/** For a key's version. As in a write, the quotes of a single version are optional, and `*` stands for any value. */
export function hasVersion(ifNoneMatch: string | undefined, version: string): boolean {
  if (ifNoneMatch === undefined || (ifNoneMatch === "*" && version === ABSENT_VERSION)) return false;
  return ifNoneMatch === version || matchesTag(ifNoneMatch, `"${version}"`, "weak");
}

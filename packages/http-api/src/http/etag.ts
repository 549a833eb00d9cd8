/** Conditional reads (RFC 9110, If-None-Match). */
import { ABSENT_VERSION } from "@vitrine/api";
import { matchesTag } from "@vitrine/http-server";
import type { FastifyReply, FastifyRequest } from "fastify";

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

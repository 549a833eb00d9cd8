/**
 * Conditional changes (RFC 9110, If-Match): a change applies only if the resource is unchanged since the caller read
 * it. Kafka has no conditional commit or config change, so the tag is compared immediately before the change, and two
 * simultaneous changes can still both succeed.
 */
import { createHash } from "node:crypto";
import { rejectRequest } from "@vitrine/api";
import { matchesTag } from "@vitrine/http-server";
import type { FastifyRequest } from "fastify";
import Type from "typebox";

/** For the schema of a route that takes If-Match. */
export const IfMatchHeaders = Type.Object({
  "if-match": Type.Optional(
    Type.String({
      description: "expected ETags, or * for any",
    }),
  ),
});

/** A strong ETag, hashed from the content. */
export function tagOf(content: unknown): string {
  return `"${createHash("sha256").update(JSON.stringify(content)).digest("base64url").slice(0, 22)}"`;
}

/**
 * Fails with 412 unless If-Match is absent or matches `current`, which is null if the resource does not exist. `what`
 * starts the error message.
 */
export function checkIfMatch(request: FastifyRequest, current: string | null, what: string): void {
  const wanted = request.headers["if-match"];
  if (wanted === undefined) return;
  if (matchesTag(wanted, current, "strong")) return;
  const detail =
    current === null
      ? `${what} do not exist, but If-Match requires ${wanted}`
      : `${what} have changed and no longer match ${wanted}`;
  rejectRequest("precondition-failed", detail, {
    hint: "read the current state, then retry with the new ETag",
    extra: { etag: current },
  });
}

/**
 * Cache headers for reads. A range that can no longer grow gets an ETag but is always revalidated, because a topic can
 * be recreated under the same URL, compacted or truncated. Other responses are not cached.
 */
import { createHash } from "node:crypto";
import type { FastifyInstance, FastifyReply } from "fastify";
import type { TopicInfo } from "@vitrine/kafka-client/engine";
import type { DecodedRecord } from "../schemas/decoded-records.ts";
import type { ReadOptions } from "../reading/records/read-options.ts";
import type { ReadResult } from "../reading/records/read-records.ts";

/** The response may be cached, but must be revalidated before each use. */
const REVALIDATE = "no-cache";

/** Sets the cache headers, and returns whether the response has an ETag. The tag is weak for a compacted topic. */
export function cacheHeaders(
  reply: FastifyReply,
  topic: TopicInfo,
  options: ReadOptions,
  result: ReadResult,
  format: string,
): boolean {
  const part = result.parts[0];
  const named = options.start.from === "cursor" && options.until !== null && result.parts.length === 1;
  // A range that ends within the readable log cannot grow.
  const isOpen = !named || part === undefined || options.until! > part.end;
  // A browser's cache would mix the results of tokens with different keys.
  if (isOpen || reply.request.identity.recordLimit !== undefined) {
    reply.header("cache-control", "no-store");
    return false;
  }
  const compacted = topic.config.get("cleanup.policy")?.includes("compact") === true;
  const identity = [
    topic.topicId,
    part.partition,
    part.start.offset,
    part.next.offset,
    part.next.epoch,
    options.limit,
    options.bytes,
    options.isolation,
    format + decodingTag(part.records),
    // Replicas compact independently, so the tag must cover which records remain.
    ...(compacted ? part.records.map(({ offset }) => offset) : []),
  ].join("-");
  const digest = createHash("sha256").update(identity).digest("base64url").slice(0, 22);
  const etag = `"${topic.topicId}-${part.partition}-${part.start.offset}-${part.next.offset}-${part.next.epoch}-${digest}"`;
  reply.headers({
    etag: compacted ? `W/${etag}` : etag,
    "cache-control": REVALIDATE,
  });
  return true;
}

/** How stored records decode changes with the registry: a schema may be restored, or a context selected. */
export function decodingTag(records: readonly DecodedRecord[]): string {
  const results = records.flatMap(({ offset, schema, schemaError, decodedKey }) => {
    const key = decodedKey && ("fault" in decodedKey ? decodedKey.fault : decodedKey.schema);
    return (schema ?? schemaError ?? key) === undefined ? [] : [[offset, schema ?? schemaError, key]];
  });
  if (results.length === 0) return "";
  return `-${createHash("sha256").update(JSON.stringify(results)).digest("base64url").slice(0, 22)}`;
}

/** The record at an offset changes only if the topic is recreated or the log is truncated after an election. */
export function recordCacheHeaders(
  reply: FastifyReply,
  topic: TopicInfo,
  at: { readonly partition: number; readonly offset: number; readonly epoch: number },
  format: string,
): void {
  reply.headers({
    etag: `"${topic.topicId}-${at.partition}-${at.offset}-${at.epoch}-${format}"`,
    "cache-control": REVALIDATE,
  });
}

/** Marks a secured server's responses as private. Proxies do not infer that for cookie-authenticated requests. */
export function preventSharedCaching(app: FastifyInstance): void {
  app.addHook("onSend", (request, reply, payload, done) => {
    const current = reply.getHeader("cache-control");
    if (request.routeOptions.config.permission !== "public" && current !== "no-store")
      reply.header("cache-control", current === REVALIDATE ? `private, ${REVALIDATE}` : "no-store");
    done(null, payload);
  });
}

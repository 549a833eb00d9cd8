/**
 * Conditional changes of a subject, or of the registry's defaults. Confluent's API has none, so its clients see no
 * difference. The condition is checked on the state that decides the change, so no other change can come between.
 */
import { createHash } from "node:crypto";
import { matchesTag } from "@vitrine/http-server";
import type { FastifyReply, FastifyRequest } from "fastify";
import { registryErrors } from "../registry-error.ts";
import type { Registry } from "../state/registry.ts";
import { type Call, resolvedSubject, scopeOf } from "./exchange.ts";
import type { RouteRule } from "./route-rules.ts";

/** One ETag covers a subject's versions and its settings. */
function tagOf(registry: Registry, call: Call): string {
  const scope = scopeOf(call);
  const versions = scope === null ? [] : registry.state.versions(resolvedSubject(registry, call));
  const content = [
    versions.map(({ version, id, isDeleted }) => [version, id, isDeleted]),
    registry.state.settings(scope),
    scope === null ? null : registry.settingsFor(scope),
  ];
  return `"${createHash("sha256").update(JSON.stringify(content)).digest("base64url").slice(0, 22)}"`;
}

/** Sets the ETag of the state from which the response is computed. */
export function tagging(reply: FastifyReply): Pick<RouteRule, "within"> {
  return {
    within(call, registry) {
      reply.header("etag", tagOf(registry, call));
      return null;
    },
  };
}

/** `If-None-Match: *` requires that the subject has no live version. */
export function conditionOf({ headers }: FastifyRequest): Pick<RouteRule, "within"> {
  const { "if-match": wanted, "if-none-match": unwanted } = headers;
  if (wanted === undefined && unwanted === undefined) return {};
  return {
    within(call, registry) {
      const scope = scopeOf(call);
      const tag = tagOf(registry, call);
      if (wanted !== undefined && !matchesTag(wanted, tag, "strong")) return registryErrors.hasChanged(scope);
      const exists = scope === null || registry.liveVersions(resolvedSubject(registry, call)).length > 0;
      const isUnwanted = unwanted !== undefined && matchesTag(unwanted, exists ? tag : null, "weak");
      return isUnwanted ? registryErrors.exists(scope) : null;
    },
  };
}

/** The stored form of the user who configured a group's dead-letter topic (BA14). */
import { ANONYMOUS, type Grant, type Principal, type SsoClaims } from "@vitrine/core";

export function encodeDeadLetterPrincipal({ type, name, host, scope, sso }: Principal): string {
  return JSON.stringify({ type, name, host, scope, sso });
}

/** Without an authorizer any client can write the config, so a malformed value is read as the anonymous user. */
export function decodeDeadLetterPrincipal(text: string): Principal {
  try {
    const { type, name, host, scope, sso } = JSON.parse(text) as Record<string, unknown>;
    if (typeof type !== "string" || typeof name !== "string") return ANONYMOUS;
    const principal = { type, name, ...(typeof host === "string" && { host }), ...(isSso(sso) && { sso }) };
    if (scope === undefined) return principal;
    return Array.isArray(scope) && scope.every(isGrant) ? { ...principal, scope } : ANONYMOUS;
  } catch {
    return ANONYMOUS;
  }
}

function isGrant(value: unknown): value is Grant {
  const { operation, resourceType, resourceName, patternType } = value as Record<string, unknown>;
  return [operation, resourceType, resourceName, patternType].every((field) => typeof field === "string");
}

function isSso(value: unknown): value is SsoClaims {
  const { groups, formerName = "" } = (value ?? {}) as Record<string, unknown>;
  return Array.isArray(groups) && [formerName, ...groups].every((field) => typeof field === "string");
}

/** Which resources a pattern covers, and which operations an allowed operation includes. */
import type { AclOperation, AclResourceType, Grant } from "@vitrine/core";

/** The operations that are checked on each type of resource. */
export const OPERATIONS_OF: Readonly<Record<AclResourceType, readonly AclOperation[]>> = {
  TOPIC: ["READ", "WRITE", "CREATE", "DELETE", "ALTER", "DESCRIBE", "DESCRIBE_CONFIGS", "ALTER_CONFIGS"],
  GROUP: ["READ", "DELETE", "DESCRIBE", "DESCRIBE_CONFIGS", "ALTER_CONFIGS"],
  CLUSTER: ["CREATE", "ALTER", "DESCRIBE", "CLUSTER_ACTION", "DESCRIBE_CONFIGS", "ALTER_CONFIGS", "IDEMPOTENT_WRITE"],
  TRANSACTIONAL_ID: ["WRITE", "DESCRIBE", "TWO_PHASE_COMMIT"],
  DELEGATION_TOKEN: ["DESCRIBE"],
  USER: ["CREATE_TOKENS", "DESCRIBE_TOKENS"],
  SUBJECT: ["READ", "WRITE", "DELETE", "DESCRIBE", "ALTER_CONFIGS"],
};

export type Pattern = Pick<Grant, "resourceName" | "patternType">;

/** Whether a literal, prefixed or wildcard pattern matches the name (AC2). */
export function covers(pattern: Pattern, name: string): boolean {
  if (pattern.patternType === "PREFIXED") return name.startsWith(pattern.resourceName);
  return pattern.resourceName === name || pattern.resourceName === "*";
}

export function coversAll({ patternType, resourceName }: Pattern): boolean {
  return patternType === "LITERAL" && resourceName === "*";
}

/** Whether allowing one operation implies the requested one (AC4). */
export function includesOperation(allowed: AclOperation, requested: AclOperation): boolean {
  if (allowed === requested || allowed === "ALL") return true;
  if (requested === "DESCRIBE_CONFIGS") return allowed === "ALTER_CONFIGS";
  if (requested !== "DESCRIBE") return false;
  return allowed === "READ" || allowed === "WRITE" || allowed === "DELETE" || allowed === "ALTER";
}

/** The topic of a subject that follows the default naming strategy, or null (AC8). */
export function topicOfSubject(subject: string): string | null {
  return /^(.+)-(?:key|value)$/.exec(subject)?.[1] ?? null;
}

/** Whether a token's scope includes the operation (AC9). */
export function isInScope(
  scope: readonly Grant[],
  operation: AclOperation,
  type: AclResourceType,
  name: string,
): boolean {
  for (const grant of scope)
    if (grant.resourceType === type && includesOperation(grant.operation, operation) && covers(grant, name))
      return true;
  const topic = type === "SUBJECT" ? topicOfSubject(name) : null;
  return topic !== null && isInScope(scope, operation, "TOPIC", topic);
}

/** What statements and queries need, and who may change or see them (XC14, XC15). */
import { type AclOperation, type Principal, principalText } from "@vitrine/core";
import { isAdministrator } from "@vitrine/security";
import type { CatalogState, StoredQuery } from "../catalog/catalog-state.ts";
import type { TopicLayout } from "../catalog/definitions.ts";
import { usesRegistry } from "../formats/check-format.ts";
import { type Position, SqlError } from "../language/errors.ts";
import type { PersistentPlan } from "../planner/plan.ts";
import { sourcesOf } from "../planner/sources.ts";
import type { Caller } from "./caller.ts";

export type Access = readonly [operation: AclOperation, type: "TOPIC" | "SUBJECT" | "CLUSTER", name: string];

export function subjectsOf({ topic, keyFormat, valueFormat, columns }: TopicLayout): string[] {
  const hasKeySchema = usesRegistry(keyFormat) && columns.some(({ role }) => role === "key");
  return [...(hasKeySchema ? [`${topic}-key`] : []), ...(usesRegistry(valueFormat) ? [`${topic}-value`] : [])];
}

export function accessTo(layout: TopicLayout, operation: "READ" | "WRITE" | "DELETE"): Access[] {
  // The Schema Registry requires DESCRIBE to read a schema.
  const onSubject = operation === "READ" ? "DESCRIBE" : operation;
  return [
    [operation, "TOPIC", layout.topic],
    ...subjectsOf(layout).map((name): Access => [onSubject, "SUBJECT", name]),
  ];
}

export function accessOfPlan({ root, sink }: PersistentPlan): Access[] {
  return [...sourcesOf(root).flatMap((source) => accessTo(source, "READ")), ...accessTo(sink, "WRITE")];
}

/** Describes the first missing permission; null if there is none. It records nothing. */
export function missingAccess({ principal, permissions }: Caller, needed: readonly Access[]): string | null {
  const missing = needed.find((access) => !permissions.allows(...access));
  if (missing === undefined) return null;
  const [operation, type, name] = missing;
  const resource = type === "CLUSTER" ? "the cluster" : `${type.toLowerCase()} ${name}`;
  return `${principalText(principal)} is not authorized to ${operation} ${resource}`;
}

export function requireAccess(caller: Caller, needed: readonly Access[], at?: Position): void {
  for (const access of needed) {
    const { isAllowed, reason } = caller.permissions.authorize(...access);
    if (isAllowed) continue;
    const fix = reason === "token-scope" ? "use a token that includes it" : "an administrator can add an ACL";
    throw new SqlError(`${missingAccess(caller, [access])}; ${fix}`, at, "forbiddenKafkaAccess");
  }
}

export function requireAdministrator({ principal, permissions }: Caller, action: string, at?: Position): void {
  if (isAdministrator(permissions)) return;
  throw new SqlError(`${principalText(principal)} cannot ${action}; it needs ALTER on the cluster`, at, "forbidden");
}

export function mayDescribe({ permissions }: Caller, topic: string): boolean {
  return permissions.allows("DESCRIBE", "TOPIC", topic);
}

/** A limited token does not stand for its user, except for what it created itself. */
export function isCreator({ principal }: Caller, creator: Principal): boolean {
  const hasSameScope =
    principal.scope === undefined || JSON.stringify(principal.scope) === JSON.stringify(creator.scope);
  return principal.type === creator.type && principal.name === creator.name && hasSameScope;
}

export function mayChange(caller: Caller, creator: Principal, topic: string | null): boolean {
  const { permissions } = caller;
  if (isCreator(caller, creator) || isAdministrator(permissions)) return true;
  return topic !== null && permissions.allows("DELETE", "TOPIC", topic);
}

/** `action` is such as "drop stream ORDERS". */
export function requireOwnership(
  caller: Caller,
  action: string,
  { creator, topic, at }: { readonly creator: Principal; readonly topic: string | null; readonly at: Position },
): void {
  if (mayChange(caller, creator, topic)) return;
  const others = topic === null ? "" : ", a user who may delete its topic,";
  const reason = `${principalText(caller.principal)} cannot ${action}; only its creator${others} or an administrator can`;
  throw new SqlError(reason, at, "forbidden");
}

export function maySeeQuery(caller: Caller, { definition, creator }: StoredQuery, state: CatalogState): boolean {
  const topics = definition.sources.map((name) => state.sources.get(name)?.definition.topic ?? "");
  return (
    isCreator(caller, creator) || [definition.plan.sink.topic, ...topics].every((topic) => mayDescribe(caller, topic))
  );
}

/** What statements and queries need, and who may change or see them (XC14, XC15). */
import { type AclOperation, CLUSTER_RESOURCE, type Principal, principalText } from "@vitrine/core";
import { authorizerOfRules, isAdministrator } from "@vitrine/security";
import type { StoredQuery } from "../catalog/catalog-state.ts";
import type { TopicLayout } from "../catalog/definitions.ts";
import { usesRegistry } from "../formats/check-format.ts";
import { type Position, SqlError } from "../language/errors.ts";
import type { PersistentPlan } from "../planner/plan.ts";
import { sourcesOf, topicsOfPlan } from "../planner/sources.ts";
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

export function accessOfPlan({ root, sink, lateTopic }: PersistentPlan): Access[] {
  const toLateTopic: Access[] = lateTopic === undefined ? [] : [["WRITE", "TOPIC", lateTopic]];
  return [...sourcesOf(root).flatMap((source) => accessTo(source, "READ")), ...accessTo(sink, "WRITE"), ...toLateTopic];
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

/** A token that is limited to records, as every page token is. Strangers may share it (XC18). */
function isVisitor({ principal: { scope } }: Caller): boolean {
  return scope?.every(({ operation }) => ["READ", "WRITE", "DESCRIBE"].includes(operation)) === true;
}

/** What a statement adds to the catalog would outlive a visitor's token. */
export function rejectVisitor(caller: Caller, at: Position): void {
  if (!isVisitor(caller)) return;
  throw new SqlError(
    "a page token, or an API token that is limited to READ and WRITE, can only query and insert rows; " +
      "use a password, or an API token that includes CREATE",
    at,
    "forbidden",
  );
}

/** Names are shared by all users, so a user who may only read cannot take one (XC18). */
export function requireWriter({ principal, permissions }: Caller, at: Position): void {
  if (authorizerOfRules(principal, permissions.rules()).allowsAny(principal, "WRITE", "TOPIC")) return;
  throw new SqlError(
    `${principalText(principal)} may not WRITE any topic, so it cannot create streams, tables or types; ` +
      "SELECT can read a topic without a declaration",
    at,
    "forbidden",
  );
}

export function isCreator(caller: Caller, creator: Principal): boolean {
  return !isVisitor(caller) && hasIdentity(caller, creator);
}

/** A limited token does not stand for its user, except for what it created itself. */
export function hasIdentity({ principal }: Caller, creator: Principal): boolean {
  const hasSameScope =
    principal.scope === undefined || JSON.stringify(principal.scope) === JSON.stringify(creator.scope);
  return principal.type === creator.type && principal.name === creator.name && hasSameScope;
}

export function shownCreator(caller: Caller, creator: Principal): string | null {
  const isShown = isCreator(caller, creator) || caller.permissions.allows("DESCRIBE", "CLUSTER", CLUSTER_RESOURCE);
  return isShown ? principalText(creator) : null;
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

export function maySeeQuery(caller: Caller, { definition, creator }: StoredQuery): boolean {
  return maySeePlan(caller, definition.plan, creator);
}

export function maySeePlan(caller: Caller, plan: PersistentPlan, creator: Principal): boolean {
  return isCreator(caller, creator) || topicsOfPlan(plan).every((topic) => mayDescribe(caller, topic));
}

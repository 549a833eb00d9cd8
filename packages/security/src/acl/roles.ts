/** Roles are presets of ordinary ACLs; nothing else stores them (AC14). */
import { type Acl, aclKey, type AclOperation, type AclResourceType, CLUSTER_RESOURCE } from "@vitrine/core";

/** From the fewest permissions to the most. */
export const ROLES = ["viewer", "operator", "admin"] as const;
export type Role = (typeof ROLES)[number];

/**
 * Kafka Connect's state, under its default names. The configurations and offsets contain secrets, writing them creates
 * or redirects connectors, and a member of the workers' group can take their tasks away. AC16 does not replace
 * these DENYs, because roles are also given on Apache Kafka and on clusters that reserve nothing.
 */
const CONNECT_RESOURCES: readonly (readonly [AclResourceType, string])[] = [
  ["TOPIC", "connect-configs"],
  ["TOPIC", "connect-offsets"],
  ["TOPIC", "connect-status"],
  ["GROUP", "vitrine-connect"],
];

/** A SQL command names the user as whom its query runs, so writing one leads to every user's permissions. */
const SQL_TOPICS = { resourceType: "TOPIC", resourceName: "_vitrine-sql-", patternType: "PREFIXED" } as const;

const INSPECT: readonly AclOperation[] = ["DESCRIBE", "DESCRIBE_CONFIGS"];
const ALL: readonly AclOperation[] = ["ALL"];

const ALLOWED: Readonly<Record<Role, Readonly<Partial<Record<AclResourceType, readonly AclOperation[]>>>>> = {
  viewer: {
    TOPIC: ["READ", "DESCRIBE_CONFIGS"],
    GROUP: INSPECT,
    TRANSACTIONAL_ID: ["DESCRIBE"],
    SUBJECT: ["READ"],
    CLUSTER: INSPECT,
  },
  operator: { TOPIC: ALL, GROUP: ALL, TRANSACTIONAL_ID: ALL, SUBJECT: ALL, CLUSTER: INSPECT },
  admin: { TOPIC: ALL, GROUP: ALL, TRANSACTIONAL_ID: ALL, SUBJECT: ALL, CLUSTER: ALL },
};

export function aclsOfRole(role: Role, principal: string): Acl[] {
  const common = { principal, host: "*", patternType: "LITERAL" } as const;
  const entries = Object.entries(ALLOWED[role]) as [AclResourceType, readonly AclOperation[]][];
  const acls = entries.flatMap(([resourceType, operations]) => {
    const resourceName = resourceType === "CLUSTER" ? CLUSTER_RESOURCE : "*";
    return operations.map((operation): Acl => ({
      ...common,
      resourceType,
      resourceName,
      operation,
      permission: "ALLOW",
    }));
  });
  if (role === "admin") return acls;
  const denied = [
    ...CONNECT_RESOURCES.map(([resourceType, resourceName]) => ({ resourceType, resourceName })),
    SQL_TOPICS,
  ];
  return [
    ...acls,
    ...denied.map((resource): Acl => ({ ...common, ...resource, operation: "ALL", permission: "DENY" })),
  ];
}

export function hasRole(acls: readonly Acl[], principal: string, role: Role): boolean {
  const keys = new Set(acls.filter((acl) => acl.principal === principal).map(aclKey));
  const isOptional = (acl: Acl) => acl.resourceType === "SUBJECT" || acl.resourceName === SQL_TOPICS.resourceName;
  return aclsOfRole(role, principal).every((acl) => isOptional(acl) || keys.has(aclKey(acl)));
}

/** The highest role that the principal has, or null. */
export function roleOf(acls: readonly Acl[], principal: string): Role | null {
  return ROLES.findLast((role) => hasRole(acls, principal, role)) ?? null;
}

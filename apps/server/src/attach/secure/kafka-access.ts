/** What Kafka has reported about one user's permissions, and the decisions that follow from it. Pure. */
import {
  type Acl,
  ACL_OPERATION_CODES,
  aclNames,
  type AclOperation,
  type AclResourceType,
  CLUSTER_RESOURCE,
  SCHEMAS_TOPIC,
} from "@vitrine/core";

export const NAMED_TYPES = ["TOPIC", "GROUP", "TRANSACTIONAL_ID"] as const;
export type NamedType = (typeof NAMED_TYPES)[number];

/** Authorized operations in Kafka's format: the bit of each allowed operation's code is set. */
export interface Access extends Readonly<Record<NamedType, ReadonlyMap<string, number>>> {
  readonly cluster: number;
}

/** The user may not describe the resource, so Kafka reports nothing else about it. */
export const HIDDEN = 0;
/** A flag: Kafka did not list the operations, so those whose bit is not set are unknown. */
export const UNREPORTED = 1 << 31;

export const NO_ACCESS: Access = { cluster: HIDDEN, TOPIC: new Map(), GROUP: new Map(), TRANSACTIONAL_ID: new Map() };

const NEED_DESCRIBE: ReadonlySet<AclOperation> = new Set(["DESCRIBE", "READ", "WRITE", "DELETE", "ALTER"]);
const OPERATIONS = aclNames(ACL_OPERATION_CODES);

export function isNamedType(type: AclResourceType): type is NamedType {
  return NAMED_TYPES.includes(type as NamedType);
}

/** "unknown": the outcome is not known until Kafka handles the request. */
export function decideAccess(
  access: Access,
  operation: AclOperation,
  type: AclResourceType,
  name: string,
): "allowed" | "denied" | "unknown" {
  const operations = type === "CLUSTER" ? access.cluster : isNamedType(type) ? access[type].get(name) : undefined;
  if (operations === undefined) return "unknown";
  if (has(operations, operation)) return "allowed";
  // Operations on the cluster can allow these too.
  if (type === "TOPIC" && (operation === "CREATE" || operation === "DELETE")) return "unknown";
  if (operations === HIDDEN) return NEED_DESCRIBE.has(operation) ? "denied" : "unknown";
  if ((operations & UNREPORTED) === 0) return "denied";
  // Only DESCRIBE reveals cached state of groups and transactions. Kafka itself checks their use.
  return (type === "GROUP" || type === "TRANSACTIONAL_ID") && NEED_DESCRIBE.has(operation) ? "allowed" : "unknown";
}

export function isSameAccess(a: Access, b: Access): boolean {
  const isSame = (type: NamedType) =>
    a[type].size === b[type].size && a[type].entries().every(([name, bits]) => b[type].get(name) === bits);
  return a.cluster === b.cluster && NAMED_TYPES.every(isSame);
}

/**
 * The permissions as ACLs, for the console and the services. They are exact for topics, subjects and the cluster, on
 * which the services rely. Creating topics and using new groups is allowed here, because Kafka decides it.
 */
export function aclsOfAccess(access: Access, principal: string): Acl[] {
  const acl = (resourceType: AclResourceType, resourceName: string, operation: AclOperation): Acl => ({
    principal,
    resourceType,
    resourceName,
    patternType: "LITERAL",
    operation,
    permission: "ALLOW",
    host: "*",
  });
  const allowed = (type: AclResourceType, name: string, operations: number) =>
    OPERATIONS.filter((operation) => has(operations, operation)).map((operation) => acl(type, name, operation));
  const deniedOnGroup = (name: string) =>
    (["DESCRIBE", "READ", "DELETE"] as const)
      .filter((operation) => name !== "*" && decideAccess(access, operation, "GROUP", name) === "denied")
      .map((operation): Acl => ({ ...acl("GROUP", name, operation), permission: "DENY" }));
  // A user with access to the registry's topic could read or change every subject without the registry.
  const schemas = access.TOPIC.get(SCHEMAS_TOPIC) ?? HIDDEN;
  const ownsSchemas = has(access.cluster, "ALTER") || (has(schemas, "READ") && has(schemas, "WRITE"));
  return [
    ...allowed("CLUSTER", CLUSTER_RESOURCE, access.cluster),
    acl("TOPIC", "*", "CREATE"),
    ...[...access.TOPIC].flatMap(([name, operations]) => allowed("TOPIC", name, operations)),
    acl("GROUP", "*", "ALL"),
    ...[...access.GROUP.keys()].flatMap(deniedOnGroup),
    acl("TRANSACTIONAL_ID", "*", "ALL"),
    ...(ownsSchemas || has(schemas, "READ") ? [acl("SUBJECT", "*", ownsSchemas ? "ALL" : "READ")] : []),
  ];
}

function has(operations: number, operation: AclOperation): boolean {
  return (operations & (1 << ACL_OPERATION_CODES[operation])) !== 0;
}

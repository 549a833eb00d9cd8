/** Kafka's ACL vocabulary: the names that users see, and the codes in requests and records. */

/** SUBJECT, a Schema Registry subject, is Vitrine's own. Its code is far from those that Kafka assigns. */
export const ACL_RESOURCE_CODES = {
  TOPIC: 2,
  GROUP: 3,
  CLUSTER: 4,
  TRANSACTIONAL_ID: 5,
  DELEGATION_TOKEN: 6,
  USER: 7,
  SUBJECT: 100,
} as const;

export const ACL_OPERATION_CODES = {
  ALL: 2,
  READ: 3,
  WRITE: 4,
  CREATE: 5,
  DELETE: 6,
  ALTER: 7,
  DESCRIBE: 8,
  CLUSTER_ACTION: 9,
  DESCRIBE_CONFIGS: 10,
  ALTER_CONFIGS: 11,
  IDEMPOTENT_WRITE: 12,
  CREATE_TOKENS: 13,
  DESCRIBE_TOKENS: 14,
  TWO_PHASE_COMMIT: 15,
} as const;

export const ACL_PATTERN_CODES = { LITERAL: 3, PREFIXED: 4 } as const;
export const ACL_PERMISSION_CODES = { DENY: 2, ALLOW: 3 } as const;

export type AclResourceType = keyof typeof ACL_RESOURCE_CODES;
export type AclOperation = keyof typeof ACL_OPERATION_CODES;
export type AclPatternType = keyof typeof ACL_PATTERN_CODES;
export type AclPermission = keyof typeof ACL_PERMISSION_CODES;

/** The name of the only resource of type CLUSTER. */
export const CLUSTER_RESOURCE = "kafka-cluster";

/** An operation on the resources that match a pattern. The literal name `*` matches all of them. */
export interface Grant {
  readonly resourceType: AclResourceType;
  readonly resourceName: string;
  readonly patternType: AclPatternType;
  readonly operation: AclOperation;
}

export interface Acl extends Grant {
  /** `User:alice`, or `User:*` for all. */
  readonly principal: string;
  /** An IP address, or `*`. */
  readonly host: string;
  readonly permission: AclPermission;
}

/** Selects ACLs. An absent field matches anything; MATCH selects the patterns that apply to `resourceName`. */
export interface AclFilter extends Partial<Omit<Acl, "patternType">> {
  readonly patternType?: AclPatternType | "MATCH";
}

/** An ACL or a filter with the field names and codes of the metadata record. */
export interface AclCodes<Text = string> {
  readonly resourceType: number;
  readonly resourceName: Text;
  readonly patternType: number;
  readonly principal: Text;
  readonly host: Text;
  readonly operation: number;
  readonly permissionType: number;
}

/** What an identity provider stated about a user, besides its name. */
export interface SsoClaims {
  /** Only the groups that the cluster's settings refer to. */
  readonly groups: readonly string[];
  /** The name that earlier releases gave to the user's JWTs. Its ACLs still apply. */
  readonly formerName?: string;
}

/** A long-lived credential for HTTP. Only a hash of its secret is stored. */
export interface ApiToken {
  readonly id: string;
  /** The user's name, without the principal type. */
  readonly owner: string;
  /** A label chosen by the owner. */
  readonly name: string;
  /** SHA-256 of the secret, in base64url. */
  readonly secretHash: string;
  /** Wall clock, milliseconds since 1970. */
  readonly createdMs: number;
  readonly expiresMs: number;
  /** null: all of the owner's permissions. */
  readonly scope: readonly Grant[] | null;
  /** Present if it was created after an OIDC sign-in. Such a token does not depend on a password. */
  readonly sso?: SsoClaims;
  /** The rate limit of a URL token, whose `secretHash` also covers its prefix. Absent for any other token. */
  readonly recordsPerSecond?: number;
}

const ANY = 1;
const MATCH = 2;

export function aclCodes(acl: Acl): AclCodes {
  return {
    resourceType: ACL_RESOURCE_CODES[acl.resourceType],
    resourceName: acl.resourceName,
    patternType: ACL_PATTERN_CODES[acl.patternType],
    principal: acl.principal,
    host: acl.host,
    operation: ACL_OPERATION_CODES[acl.operation],
    permissionType: ACL_PERMISSION_CODES[acl.permission],
  };
}

/** null if a code is unknown, or valid only in filters. */
export function aclOfCodes(codes: AclCodes): Acl | null {
  const { resourceName, principal, host } = codes;
  const resourceType = nameOfCode(ACL_RESOURCE_CODES, codes.resourceType);
  const patternType = nameOfCode(ACL_PATTERN_CODES, codes.patternType);
  const operation = nameOfCode(ACL_OPERATION_CODES, codes.operation);
  const permission = nameOfCode(ACL_PERMISSION_CODES, codes.permissionType);
  if (!resourceType || !patternType || !operation || !permission) return null;
  return { resourceType, resourceName, patternType, principal, host, operation, permission };
}

export function aclFilterCodes(filter: AclFilter): AclCodes<string | null> {
  const { resourceType, patternType, operation, permission } = filter;
  return {
    resourceType: resourceType ? ACL_RESOURCE_CODES[resourceType] : ANY,
    resourceName: filter.resourceName ?? null,
    patternType: patternType === "MATCH" ? MATCH : patternType ? ACL_PATTERN_CODES[patternType] : ANY,
    principal: filter.principal ?? null,
    host: filter.host ?? null,
    operation: operation ? ACL_OPERATION_CODES[operation] : ANY,
    permissionType: permission ? ACL_PERMISSION_CODES[permission] : ANY,
  };
}

/** null if a code is unknown. */
export function aclFilterOfCodes(codes: AclCodes<string | null>): AclFilter | null {
  const named = <Name extends string>(table: Readonly<Record<Name, number>>, code: number) =>
    code === ANY ? null : nameOfCode(table, code);
  const fields = Object.entries({
    resourceType: named(ACL_RESOURCE_CODES, codes.resourceType),
    resourceName: codes.resourceName,
    patternType: named({ ...ACL_PATTERN_CODES, MATCH }, codes.patternType),
    principal: codes.principal,
    host: codes.host,
    operation: named(ACL_OPERATION_CODES, codes.operation),
    permission: named(ACL_PERMISSION_CODES, codes.permissionType),
  });
  if (fields.some(([, value]) => value === undefined)) return null;
  return Object.fromEntries(fields.filter(([, value]) => value !== null));
}

/** Equal for equal ACLs. */
export function aclKey({
  principal,
  resourceType,
  resourceName,
  patternType,
  operation,
  permission,
  host,
}: Acl): string {
  return JSON.stringify([principal, resourceType, resourceName, patternType, operation, permission, host]);
}

/** `ALLOW User:billing READ on TOPIC prefixed orders- from 10.0.0.1` */
export function aclText(acl: Acl): string {
  const name = acl.patternType === "PREFIXED" ? `prefixed ${acl.resourceName}` : acl.resourceName;
  const from = acl.host === "*" ? "" : ` from ${acl.host}`;
  return `${acl.permission} ${acl.principal} ${acl.operation} on ${acl.resourceType} ${name}${from}`;
}

/** The names in one of the code tables. */
export function aclNames<Name extends string>(table: Readonly<Record<Name, number>>): Name[] {
  return Object.keys(table) as Name[];
}

function nameOfCode<Name extends string>(table: Readonly<Record<Name, number>>, code: number): Name | undefined {
  return aclNames(table).find((name) => table[name] === code);
}

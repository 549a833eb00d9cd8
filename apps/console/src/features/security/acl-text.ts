import type { AclRow, GrantRow } from "@vitrine/api";
import { resourceNoun } from "../../access/permission.ts";

type Resource = Omit<GrantRow, "operation">;

/** `topic orders`, `topics starting with orders-`, `all topics` or `the cluster`. */
export function resourceText({ resource_type: type, resource_name: name, pattern_type: pattern }: Resource): string {
  if (type === "CLUSTER") return "the cluster";
  const noun = resourceNoun(type);
  if (pattern === "PREFIXED") return `${noun}s starting with ${name}`;
  return name === "*" ? `all ${noun}s` : `${noun} ${name}`;
}

export function grantText(grant: GrantRow): string {
  return `${grant.operation} on ${resourceText(grant)}`;
}

/** `ALLOW User:billing READ on topic orders from 10.0.0.1` */
export function aclRowText(acl: AclRow): string {
  return `${acl.permission} ${acl.principal} ${grantText(acl)}${acl.host === "*" ? "" : ` from ${acl.host}`}`;
}

/** Equal for equal ACLs. */
export function aclRowKey(acl: AclRow): string {
  const { principal, resource_type, resource_name, pattern_type, operation, permission, host } = acl;
  return JSON.stringify([principal, resource_type, resource_name, pattern_type, operation, permission, host]);
}

/** Validates ACLs and selects them by filter. */
import { type Acl, type AclFilter, canonicalAddress, CLUSTER_RESOURCE } from "@vitrine/core";
import { covers, OPERATIONS_OF } from "./patterns.ts";

/** Why the ACL cannot be stored, or null (AC10). */
export function aclError({ resourceType, resourceName, principal }: Acl): string | null {
  if (resourceName === "") return "The resource name of an ACL must not be empty; use * for all resources.";
  if (resourceType === "CLUSTER" && resourceName !== CLUSTER_RESOURCE)
    return `The only valid name for the CLUSTER resource is ${CLUSTER_RESOURCE}, not ${resourceName}.`;
  if (!principal.includes(":")) return `The principal ${principal} has no type; write it as User:${principal}.`;
  return null;
}

/**
 * Like `aclError`, but also finds ACLs that Kafka would store although they do not do what their author means (AC15).
 */
export function aclMistake(acl: Acl): string | null {
  const { resourceType, resourceName, patternType, principal, operation, host } = acl;
  const error = aclError(acl);
  if (error !== null) return error;
  if (!/^User:./.test(principal)) return `The principal must look like User:billing, not ${principal}.`;
  if (operation !== "ALL" && !OPERATIONS_OF[resourceType].includes(operation))
    return `${operation} does not apply to a ${resourceType}; use ALL or one of ${OPERATIONS_OF[resourceType].join(", ")}.`;
  if (host !== "*" && canonicalAddress(host) === null)
    return `The host must be one IP address or *, not ${host}; names and ranges never match.`;
  if (resourceName === "*" && patternType === "PREFIXED") return "For all resources, use the name * with LITERAL.";
  if (resourceType === "TOPIC" && resourceName !== "*" && resourceName.includes("*"))
    return `No topic name contains *, so ${resourceName} never matches; use the pattern type PREFIXED without the *.`;
  return null;
}

/** Whether a filter of DescribeAcls or DeleteAcls selects the ACL (AC11). */
export function matchesFilter(acl: Acl, filter: AclFilter): boolean {
  const { resourceType, resourceName, patternType, principal, host, operation, permission } = filter;
  if (resourceType === undefined ? acl.resourceType === "SUBJECT" : resourceType !== acl.resourceType) return false;
  if (principal !== undefined && principal !== acl.principal) return false;
  if (host !== undefined && host !== acl.host) return false;
  if (operation !== undefined && operation !== acl.operation) return false;
  if (permission !== undefined && permission !== acl.permission) return false;
  if (patternType === "MATCH") return resourceName === undefined || covers(acl, resourceName);
  if (patternType !== undefined && patternType !== acl.patternType) return false;
  return resourceName === undefined || resourceName === acl.resourceName;
}

/** A compact JSON form of a token's scope, for credentials that must fit in an HTTP header. */
import { ACL_PERMISSION_CODES, aclCodes, aclOfCodes, type Grant } from "@vitrine/core";

export type PackedScope = readonly (readonly [type: number, name: string, pattern: number, operation: number])[];

export function packScope(scope: readonly Grant[]): PackedScope {
  return scope.map((grant) => {
    const codes = aclCodes({ ...grant, principal: "", host: "", permission: "ALLOW" });
    return [codes.resourceType, codes.resourceName, codes.patternType, codes.operation];
  });
}

/** Grants with codes from a newer release are dropped, which only narrows the scope. */
export function unpackScope(packed: PackedScope): Grant[] {
  return packed.flatMap(([resourceType, resourceName, patternType, operation]) => {
    const allow = { principal: "", host: "", permissionType: ACL_PERMISSION_CODES.ALLOW };
    const acl = aclOfCodes({ resourceType, resourceName, patternType, operation, ...allow });
    if (acl === null) return [];
    return [{ resourceType: acl.resourceType, resourceName, patternType: acl.patternType, operation: acl.operation }];
  });
}

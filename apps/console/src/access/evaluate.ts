/** Evaluates the signed-in user's ACLs with the brokers' own authorizer. Loaded only on a secured cluster. */
import type { AclRow, GrantRow, SessionUser } from "@vitrine/api";
import { type Acl, ANONYMOUS, type Grant, type Principal, readPrincipal } from "@vitrine/core";
import { authorizerOfRules } from "@vitrine/security/acl";
import type { Allows } from "./permission.ts";

export function allowsOf(user: SessionUser): Allows {
  const principal: Principal = {
    ...(readPrincipal(user.principal) ?? ANONYMOUS),
    ...(user.host !== null && { host: user.host }),
    ...(user.scope !== null && { scope: user.scope.map(toGrant) }),
  };
  const rules = { isSuperUser: user.super_user, allowIfNoAcl: user.allow_if_no_acl, acls: user.acls.map(toAcl) };
  const reserved = user.reserved?.map((row) => ({ resourceType: row.resource_type, resourceName: row.resource_name }));
  const authorizer = authorizerOfRules(principal, { ...rules, reserved });
  return ({ operation, type, name }) =>
    name === null
      ? authorizer.allowsAny(principal, operation, type)
      : authorizer.allows(principal, operation, type, name);
}

// The converters of @vitrine/api share a module with its schemas, which would add TypeBox to the bundle.
function toGrant(row: GrantRow): Grant {
  const { resource_type: resourceType, resource_name: resourceName, pattern_type: patternType, operation } = row;
  return { resourceType, resourceName, patternType, operation };
}

function toAcl(row: AclRow): Acl {
  return { ...toGrant(row), principal: row.principal, host: row.host, permission: row.permission };
}

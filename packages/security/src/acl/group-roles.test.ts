import { type Acl, type Principal, principalKey } from "@vitrine/core";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { Authorizer } from "./authorizer.ts";
import { groupRolesIn, groupsIn } from "./group-roles.ts";
import { authorizerOfRules } from "./permissions.ts";
import { aclsOfRole, ROLES } from "./roles.ts";

const groupRoles = groupRolesIn(new Map(ROLES.map((role) => [`vitrine.oidc.${role}.groups`, `${role}s, other`])));
const settings = { superUsers: new Set(["User:root"]), allowIfNoAcl: false, groupRoles };
const dana: Principal = { type: "User", name: "dana" };
const anyAcl: fc.Arbitrary<Acl> = fc.record({
  principal: fc.constantFrom("User:dana", "User:7f3a", "User:*", "User:bob"),
  resourceType: fc.constantFrom("TOPIC", "GROUP", "SUBJECT"),
  resourceName: fc.constantFrom("*", "a", "a-value", "connect-configs"),
  patternType: fc.constantFrom("LITERAL", "PREFIXED"),
  operation: fc.constantFrom("READ", "WRITE", "DESCRIBE", "ALL"),
  permission: fc.constantFrom("ALLOW", "DENY"),
  host: fc.constant("*"),
});

test("groups and a former name decide like the same ACLs of the user, also in exported rules (AC12 AC17 AC18)", async () => {
  const inputs = fc.tuple(fc.array(anyAcl), fc.subarray([...ROLES]), fc.boolean(), anyAcl);
  const property = fc.property(inputs, ([acls, roles, allowIfNoAcl, { operation, resourceType, resourceName }]) => {
    const decisions = (authorizer: Authorizer, principal: Principal) => [
      authorizer.allows(principal, operation, resourceType, resourceName),
      authorizer.allowsAny(principal, operation, resourceType),
      authorizer.allowsAll(principal, operation, resourceType),
    ];
    const assigned = [
      ...acls.map((acl) => ({ ...acl, principal: acl.principal.replace("7f3a", "dana") })),
      ...roles.slice(-1).flatMap((role) => aclsOfRole(role, "User:dana")),
    ];
    const expected = decisions(new Authorizer(assigned, { ...settings, allowIfNoAcl }), dana);
    const member = { ...dana, sso: { groups: ["unmapped", ...roles.map((role) => `${role}s`)], formerName: "7f3a" } };
    const authorizer = new Authorizer(acls, { ...settings, allowIfNoAcl });
    expect(decisions(authorizer, member)).toEqual(expected);
    expect(decisions(authorizerOfRules(dana, authorizer.rulesFor(member)), dana)).toEqual(expected);
  });
  await fc.assert(property, { numRuns: 500 });
});

test("AC17 a lower group does not restrict an assigned administrator, and groups do not share cached state", () => {
  const viewer = { ...dana, sso: { groups: ["viewers"] } };
  const authorizer = new Authorizer(aclsOfRole("admin", "User:dana"), settings);
  expect(authorizer.allows(viewer, "READ", "TOPIC", "connect-configs")).toBe(true);
  expect(new Set([dana, viewer, { ...dana, sso: { groups: ["admins"] } }].map(principalKey)).size).toBe(3);
});

test("AC17 a group has its highest role, and LDAP names keep their commas", () => {
  expect(groupRoles.get("other")).toBe("admin");
  expect(groupsIn("CN=ops,DC=example")).toEqual(["CN=ops,DC=example"]);
  expect(groupsIn("Sales, EMEA; ops")).toEqual(["Sales, EMEA", "ops"]);
});

test("AC18 super.users may have the former name", () => {
  expect(new Authorizer([], settings).isSuperUser({ ...dana, sso: { groups: [], formerName: "root" } })).toBe(true);
});

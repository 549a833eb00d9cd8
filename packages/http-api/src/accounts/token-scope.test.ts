import type { Grant } from "@vitrine/core";
import { Authorizer, isInScope } from "@vitrine/security";
import * as fc from "fast-check";
import { test } from "vitest";
import { affectsScope, intersectScopes } from "./token-scope.ts";

const OPERATIONS = ["READ", "WRITE", "DESCRIBE"] as const;
const TYPES = ["TOPIC", "GROUP", "SUBJECT"] as const;
const NAMES = ["a", "ab", "abc", "b", "*", "a-", "a-value", "ab-key"];
const grants = fc.array(
  fc.record<Grant>({
    resourceType: fc.constantFrom(...TYPES),
    resourceName: fc.constantFrom(...NAMES),
    patternType: fc.constantFrom("LITERAL", "PREFIXED"),
    operation: fc.constantFrom(...OPERATIONS, "ALL"),
  }),
  { maxLength: 6 },
);
const REQUESTS = OPERATIONS.flatMap((operation) =>
  TYPES.flatMap((type) => NAMES.map((name) => [operation, type, name] as const)),
);

test("HA11: an intersection allows nothing that either scope excludes, and loses no READ or WRITE on a topic", async () => {
  await fc.assert(
    fc.property(grants, grants, (first, second) => {
      const both = intersectScopes(first, second);
      return REQUESTS.every((request) => {
        const isInBoth = isInScope(first, ...request) && isInScope(second, ...request);
        const isExact = request[0] !== "DESCRIBE" && request[1] !== "SUBJECT";
        return isInScope(both, ...request) ? isInBoth : !(isInBoth && isExact);
      });
    }),
    { numRuns: 500 },
  );
});

test("the ACLs that affect a scope give the same decisions within it as all ACLs", async () => {
  const settings = { superUsers: new Set<string>(), allowIfNoAcl: false };
  await fc.assert(
    fc.property(grants, grants, grants, (allowed, denied, scope) => {
      const acls = [
        ...allowed.map((grant) => ({ ...grant, permission: "ALLOW" as const })),
        ...denied.map((grant) => ({ ...grant, permission: "DENY" as const })),
      ].map((acl) => ({ ...acl, principal: "User:a", host: "*" }));
      const all = new Authorizer(acls, settings);
      const some = new Authorizer(
        acls.filter((acl) => affectsScope(acl, scope)),
        settings,
      );
      const principal = { type: "User", name: "a", scope };
      return REQUESTS.every((request) => all.allows(principal, ...request) === some.allows(principal, ...request));
    }),
    { numRuns: 500 },
  );
});

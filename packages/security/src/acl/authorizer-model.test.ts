/** Compares the authorizer with a direct reading of SPEC.md, on generated ACLs, scopes and settings. */
import type { Acl, AclOperation, AclResourceType, Grant, Principal } from "@vitrine/core";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { Authorizer } from "./authorizer.ts";
import { authorizerOfRules } from "./permissions.ts";

type Action = readonly [AclOperation, AclResourceType, name: string];

const TYPES = ["TOPIC", "GROUP", "SUBJECT"] as const;
const NAMES = ["a", "ab", "abc", "ab-key", "ab-keys", "b", "*"];
const ADMINISTER: Action = ["ALTER", "CLUSTER", "kafka-cluster"];
const ADMIN_GRANT = {
  operation: "ALTER",
  resourceType: "CLUSTER",
  resourceName: "kafka-cluster",
  patternType: "LITERAL",
} as const;
const anyGrant = fc.oneof(
  { weight: 1, arbitrary: fc.constant<Grant>(ADMIN_GRANT) },
  {
    weight: 12,
    arbitrary: fc.record<Grant>({
      resourceType: fc.constantFrom("TOPIC", ...TYPES),
      resourceName: fc.constantFrom("*", "*", "a", "ab", "abc", "ab-key"),
      patternType: fc.constantFrom("LITERAL", "LITERAL", "PREFIXED"),
      operation: fc.constantFrom("ALL", "READ", "DESCRIBE", "CREATE"),
    }),
  },
);
const anyHolder = fc.record({
  principal: fc.constantFrom("User:alice", "User:former", "User:*", "User:bob"),
  host: fc.constantFrom("*", "*", "10.0.0.1", "10.0.0.2"),
  permission: fc.constantFrom("ALLOW", "ALLOW", "ALLOW", "DENY"),
});
const anyName = fc.constantFrom("bob", "bob", "bob", "bob", "bob", "bob", "bob", "bob", "alice", "former");
const anyCase = fc.record({
  acls: fc.array(
    fc.tuple(anyGrant, anyHolder).map(([grant, holder]): Acl => ({ ...grant, ...holder })),
    { maxLength: 12 },
  ),
  scope: fc.option(fc.array(anyGrant, { maxLength: 6 }), { freq: 2 }),
  reserved: fc.array(
    fc.record({
      resourceType: fc.constantFrom("TOPIC", "GROUP"),
      resourceName: fc.constantFrom("a*", "ab*", "ab", "b"),
    }),
    { maxLength: 3 },
  ),
  allowIfNoAcl: fc.boolean(),
  superUser: anyName,
  blocked: anyName,
});
type Case = typeof anyCase extends fc.Arbitrary<infer Value> ? Value : never;

const covers = ({ resourceType, resourceName, patternType }: Grant, [, type, name]: Action) =>
  resourceType === type &&
  (patternType === "PREFIXED" ? name.startsWith(resourceName) : [name, "*"].includes(resourceName));
const names = (grant: Grant, action: Action) => covers(grant, action) && [action[0], "ALL"].includes(grant.operation);
const permits = (grant: Grant, action: Action) =>
  names(grant, action) || (action[0] === "DESCRIBE" && names(grant, ["READ", action[1], action[2]]));
/** A subject falls back on its topic (AC8). */
const withTopic = (action: Action): Action[] =>
  action[1] === "SUBJECT" && action[2] === "ab-key" ? [action, [action[0], "TOPIC", "ab"]] : [action];

function modelOf({ acls, scope, reserved, allowIfNoAcl, superUser, blocked }: Case) {
  const own = acls.filter(({ principal, host }) => principal !== "User:bob" && host !== "10.0.0.2");
  const { ALLOW = [], DENY = [] } = Object.groupBy(own, ({ permission }) => permission);
  const byAcls = (action: Action): [boolean, string] => {
    if (superUser !== "bob") return [true, "super-user"];
    for (const one of withTopic(action)) {
      if (DENY.some((acl) => names(acl, one))) return [false, "acl"];
      if (ALLOW.some((acl) => permits(acl, one))) return [true, "acl"];
    }
    return [allowIfNoAcl && !withTopic(action).some((one) => acls.some((acl) => covers(acl, one))), "no-acl"];
  };
  const inScope = (action: Action) =>
    scope?.some((grant) => withTopic(action).some((one) => permits(grant, one))) ?? true;
  const decide = (action: Action): [boolean, string] => {
    const [, type, name] = action;
    if (blocked !== "bob") return [false, "disabled"];
    if (!inScope(action)) return [false, "token-scope"];
    const isUnder = (entry: string, text: string) => entry.endsWith("*") && text.startsWith(entry.slice(0, -1));
    const entries = reserved.flatMap(({ resourceType, resourceName: entry }) =>
      resourceType === type && (entry === name || isUnder(entry, name)) ? [entry] : [],
    );
    if (!byAcls(action)[0] || entries.length === 0) return byAcls(action);
    const isExplicit = (grant: Grant) =>
      permits(grant, action) &&
      (grant.patternType === "LITERAL"
        ? grant.resourceName === name
        : entries.every((entry) => isUnder(entry, grant.resourceName)));
    if (!inScope(ADMINISTER) && !scope?.some(isExplicit)) return [false, "token-scope"];
    return byAcls(ADMINISTER)[0] || ALLOW.some(isExplicit) ? byAcls(action) : [false, "reserved"];
  };
  // The names of the patterns, and one more name for each prefix, stand for all names.
  const readsOf = (type: AclResourceType) =>
    NAMES.flatMap((name) => [name, `${name}z`]).map((name): Action => ["READ", type, name]);
  const readsAny = (type: AclResourceType) =>
    blocked === "bob" && readsOf(type).some(inScope) && readsOf(type).some((read) => byAcls(read)[0]);
  const readsAll = (type: AclResourceType) => readsOf(type).every((read) => decide(read)[0]);
  return { decide, readsAny, readsAll };
}

const ACTIONS = TYPES.flatMap((type) =>
  NAMES.flatMap((name): Action[] => [
    ["READ", type, name],
    ["DESCRIBE", type, name],
  ]),
);

test("decisions, exported rules and summaries follow the specification (AC1 to AC9, AC12, AC16, AC18)", async () => {
  const agrees = fc.property(anyCase, (one) => {
    const { acls, scope, superUser, blocked, ...settings } = one;
    const sso = { groups: [], formerName: "former" };
    const alice: Principal = { type: "User", name: "alice", host: "10.0.0.1", sso, ...(scope && { scope }) };
    const real = new Authorizer(acls, {
      ...settings,
      superUsers: new Set([`User:${superUser}`]),
      blockedUsers: new Set([blocked]),
    });
    const [exported, model] = [authorizerOfRules(alice, real.rulesFor(alice)), modelOf(one)];
    const wrong = ACTIONS.filter((action) => {
      const [{ isAllowed, reason }, expected] = [real.decide(alice, ...action), model.decide(action)];
      return isAllowed !== expected[0] || reason !== expected[1] || exported.allows(alice, ...action) !== isAllowed;
    });
    // `allowsAll` may be cautious about the default and about reserved prefixes.
    const isCautious =
      one.allowIfNoAcl ||
      one.reserved.some((entry) => entry.resourceType === "TOPIC" && entry.resourceName.endsWith("*"));
    const readsAll = real.allowsAll(alice, "READ", "TOPIC");
    expect([wrong, real.allowsAny(alice, "READ", "TOPIC"), readsAll]).toEqual([
      [],
      model.readsAny("TOPIC"),
      model.readsAll("TOPIC") && (readsAll || !isCautious),
    ]);
  });
  await fc.assert(agrees, { numRuns: 1_000 });
});

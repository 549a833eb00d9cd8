import { type Acl, type AclOperation, type Grant, NODE_PRINCIPAL, type Principal } from "@vitrine/core";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { aclError, aclMistake, matchesFilter } from "./acl-filter.ts";
import { Authorizer } from "./authorizer.ts";
import { DenialLog, mergeDenials } from "./denial-log.ts";
import { authorizerOfRules, isAdministrator, permissionsOf, UNRESTRICTED } from "./permissions.ts";
import { aclsOfRole, roleOf, ROLES } from "./roles.ts";

const alice: Principal = { type: "User", name: "alice", host: "10.0.0.1" };

function acl(resourceName: string, fields: Partial<Acl> = {}): Acl {
  const grant = { resourceType: "TOPIC", resourceName, patternType: "LITERAL", operation: "READ" } as const;
  return { ...grant, principal: "User:alice", host: "*", permission: "ALLOW", ...fields };
}

const authorizer = (acls: readonly Acl[], allowIfNoAcl = false) =>
  new Authorizer(acls, { superUsers: new Set(["User:root"]), allowIfNoAcl });
const may = (acls: readonly Acl[], operation: AclOperation, name: string, principal = alice) =>
  authorizer(acls).allows(principal, operation, "TOPIC", name);

test("AC1 super users and nodes are allowed against a DENY, but not a user who is only named like a node", () => {
  const acls = [acl("*", { principal: "User:*", operation: "ALL", permission: "DENY" })];
  const callers = [{ type: "User", name: "root" }, NODE_PRINCIPAL, { ...NODE_PRINCIPAL, type: "User" }];
  expect(callers.map((principal) => may(acls, "READ", "t", principal))).toEqual([true, true, false]);
});

test("AC3 addresses are compared by value", () => {
  const acls = [acl("v4", { host: "10.0.0.1" }), acl("v6", { host: "::1" })];
  const local = { ...alice, host: "0:0:0:0:0:0:0:1" };
  expect([may(acls, "READ", "v4"), may(acls, "READ", "v4", local), may(acls, "READ", "v6", local)]).toEqual([
    true,
    false,
    true,
  ]);
});

test("AC4 AC5 only an ALLOW includes DESCRIBE, and a DENY wins", () => {
  const denyRead = acl("t", { permission: "DENY" });
  const acls = [acl("t"), denyRead];
  expect(may(acls, "DESCRIBE", "t")).toBe(true);
  expect(authorizer(acls).decide(alice, "READ", "TOPIC", "t")).toEqual({
    isAllowed: false,
    reason: "acl",
    acl: denyRead,
  });
});

test.each<[Partial<Acl>, Partial<Acl>, boolean]>([
  [{ resourceName: "ab" }, { resourceName: "ab" }, false],
  [{ resourceName: "ab" }, { resourceName: "a", patternType: "PREFIXED" }, false],
  [{ resourceName: "ab", patternType: "PREFIXED" }, { resourceName: "ab" }, true],
  [{ resourceName: "*" }, { resourceName: "h", patternType: "PREFIXED" }, true],
  [{ resourceName: "*" }, { resourceName: "*" }, false],
])("AC7 ALLOW %o with DENY %o leaves some topic: %s", (allow, deny, expected) => {
  const acls = [acl("", allow), acl("", { ...deny, permission: "DENY" })];
  expect(authorizer(acls).allowsAny(alice, "READ", "TOPIC")).toBe(expected);
});

test("AC8 a subject follows its topic unless one of its own ACLs matches", () => {
  const acls = [acl("orders"), acl("orders-key", { resourceType: "SUBJECT", permission: "DENY", operation: "ALL" })];
  const subjects = ["orders-value", "orders-key", "orders", "other-value"];
  expect(subjects.map((name) => authorizer(acls).allows(alice, "DESCRIBE", "SUBJECT", name))).toEqual([
    true,
    false,
    false,
    false,
  ]);
});

test("AC9 a scope limits a super user and grants nothing", () => {
  const scope = [acl("t")];
  const root = { type: "User", name: "root", scope };
  expect([may([], "DESCRIBE", "t", root), may([], "WRITE", "t", root), may([], "READ", "u", root)]).toEqual([
    true,
    false,
    false,
  ]);
  expect(may([], "READ", "t", { ...alice, scope })).toBe(false);
});

test("AC10 AC15 invalid ACLs are rejected with the fix", () => {
  for (const invalid of [acl(""), acl("c", { resourceType: "CLUSTER" }), acl("t", { principal: "alice" })])
    expect(aclError(invalid)).not.toBeNull();
  const mistakes = [
    acl("orders-*"),
    acl("*", { patternType: "PREFIXED" }),
    acl("t", { host: "10.0.0.0/8" }),
    acl("t", { principal: "user:alice" }),
    acl("t", { operation: "CLUSTER_ACTION" }),
  ];
  expect(mistakes.map(aclError)).toEqual(mistakes.map(() => null));
  expect(mistakes.map(aclMistake)).not.toContain(null);
  expect(ROLES.flatMap((role) => aclsOfRole(role, "User:a").flatMap((one) => aclMistake(one) ?? []))).toEqual([]);
});

test("AC11 MATCH selects the covering ACLs, and subjects are selected only by their type", () => {
  const acls = [
    acl("orders"),
    acl("*"),
    acl("ord", { patternType: "PREFIXED" }),
    acl("ord"),
    acl("orders", { resourceType: "SUBJECT" }),
  ];
  expect(acls.filter((one) => matchesFilter(one, { resourceName: "orders", patternType: "MATCH" }))).toEqual(
    acls.slice(0, 3),
  );
  expect(acls.filter((one) => matchesFilter(one, { resourceType: "SUBJECT" }))).toEqual(acls.slice(4));
});

const NAMES = ["a", "ab", "a-value", "b", "*"];
const OPERATIONS = ["READ", "WRITE", "DESCRIBE"] as const;
const TYPES = ["TOPIC", "SUBJECT"] as const;
const grantFields = {
  resourceType: fc.constantFrom(...TYPES),
  resourceName: fc.constantFrom(...NAMES),
  patternType: fc.constantFrom("LITERAL", "PREFIXED"),
  operation: fc.constantFrom(...OPERATIONS, "ALL"),
};
const anyAcl = fc.record<Acl>({
  ...grantFields,
  principal: fc.constantFrom("User:alice", "User:bob", "User:*"),
  host: fc.constantFrom("*", "*", "10.0.0.1", "10.0.0.2"),
  permission: fc.constantFrom("ALLOW", "ALLOW", "DENY"),
});

test("AC12 exported rules decide alike, and allowsAll never claims too much", async () => {
  const anyScope = fc.option(fc.array(fc.record<Grant>(grantFields), { maxLength: 3 }));
  await fc.assert(
    fc.property(fc.array(anyAcl, { maxLength: 8 }), fc.boolean(), anyScope, (acls, allowIfNoAcl, scope) => {
      const principal = scope === null ? alice : { ...alice, scope };
      const reserved = [{ resourceType: "TOPIC", resourceName: "ab" }] as const;
      const whole = new Authorizer(acls, { superUsers: new Set(), allowIfNoAcl, reserved });
      const exported = authorizerOfRules(principal, whole.rulesFor(principal));
      for (const type of TYPES)
        for (const operation of OPERATIONS) {
          const allowed = NAMES.map((name) => whole.allows(principal, operation, type, name));
          expect(NAMES.map((name) => exported.allows(principal, operation, type, name))).toEqual(allowed);
          expect(whole.allowsAll(principal, operation, type) && allowed.includes(false)).toBe(false);
        }
    }),
    { numRuns: 500 },
  );
});

test("AC16 a reserved resource needs an administrator or its literal name, in ACLs and in a scope", () => {
  const topic = (resourceName: string, operation: Grant["operation"] = "ALL"): Grant => ({
    resourceType: "TOPIC",
    resourceName,
    patternType: "LITERAL",
    operation,
  });
  const prefix: Grant = { ...topic("configs"), patternType: "PREFIXED" };
  const cluster: Grant = { ...topic("kafka-cluster", "ALTER"), resourceType: "CLUSTER" };
  const reserved = [{ resourceType: "TOPIC", resourceName: "configs" }] as const;
  const reason = (grants: Grant[], principal = alice, name = "configs") => {
    const acls = grants.map((one): Acl => ({ ...one, principal: "User:alice", host: "*", permission: "ALLOW" }));
    const settings = { superUsers: new Set(["User:root"]), allowIfNoAcl: true, reserved };
    return new Authorizer(acls, settings).decide(principal, "WRITE", "TOPIC", name).reason;
  };
  const administrator = [topic("*"), cluster];
  for (const grants of [[topic("*")], [prefix], [topic("*"), topic("configs", "READ")]])
    expect(reason([...grants, { ...cluster, operation: "DESCRIBE" }])).toBe("reserved");
  expect([reason([topic("*")], alice, "other"), reason([topic("configs")]), reason(administrator)]).toEqual([
    "acl",
    "acl",
    "acl",
  ]);
  const scopes = [[topic("*")], [prefix], [topic("configs")], administrator];
  expect(scopes.map((scope) => reason([], { type: "User", name: "root", scope }))).toEqual([
    "token-scope",
    "token-scope",
    "super-user",
    "super-user",
  ]);
  expect(
    reason([topic("*"), { ...cluster, operation: "DESCRIBE" }], { ...alice, scope: [topic("configs"), cluster] }),
  ).toBe("reserved");
});

test("AC13 the log counts repetitions and drops the least recent denial", () => {
  const log = new DenialLog();
  let nowMs = 0;
  const permissions = permissionsOf(
    alice,
    () => authorizer([]),
    (denied) => log.add(denied, "Fetch", ++nowMs),
  );
  permissions.allows("READ", "TOPIC", "filtered");
  for (const name of ["kept", ...Array.from({ length: 499 }, (_, at) => `t${at}`), "kept", "new"])
    permissions.authorize("READ", "TOPIC", name);
  const merged = mergeDenials([...log.list(), ...log.list()]);
  expect(merged).toHaveLength(500);
  expect(merged[1]).toMatchObject({ resourceName: "kept", count: 4, firstMs: 1, lastMs: 501 });
  expect(merged.at(-1)!.resourceName).toBe("t1");
});

test("AC13 one principal cannot displace the denials of all others", () => {
  const log = new DenialLog();
  const deny = (name: string, resourceName: string) => {
    const decision = { isAllowed: false, reason: "no-acl", acl: null } as const;
    const principal = { type: "User", name };
    log.add({ principal, operation: "READ", resourceType: "TOPIC", resourceName, decision }, "Fetch", 0);
  };
  deny("bob", "orders");
  for (let at = 0; at < 600; at++) deny("alice", `t${at}`);
  const names = log.list().map(({ resourceName }) => resourceName);
  expect([names.length, names[0], names[1]]).toEqual([500, "orders", "t101"]);
});

test.each([
  ["viewer", [true, false, false, false]],
  ["operator", [true, true, false, false]],
  ["admin", [true, true, true, true]],
] as const)("AC14 the role %s", (role, expected) => {
  const acls = aclsOfRole(role, "User:alice");
  const isAdmin = isAdministrator(permissionsOf(alice, () => authorizer(acls)));
  expect([may(acls, "READ", "t"), may(acls, "WRITE", "t"), may(acls, "READ", "connect-configs"), isAdmin]).toEqual(
    expected,
  );
  expect(may(acls, "READ", "_vitrine-sql-default_-commands")).toBe(isAdmin);
  const ofEarlierRelease = acls.filter(({ patternType }) => patternType === "LITERAL");
  expect(roleOf(ofEarlierRelease, "User:alice")).toBe(role);
  expect([roleOf(acls, "User:alice"), roleOf(acls.slice(1), "User:alice"), roleOf(acls, "User:bob")]).toEqual([
    role,
    null,
    null,
  ]);
});

test.each([
  ["viewer", "TOPIC", ["READ", "DESCRIBE_CONFIGS"]],
  ["viewer", "GROUP", ["DESCRIBE", "DESCRIBE_CONFIGS", "not vitrine-connect"]],
  ["viewer", "TRANSACTIONAL_ID", ["DESCRIBE"]],
  ["viewer", "SUBJECT", ["READ"]],
  ["operator", "TOPIC", ["ALL", "not connect-configs", "not connect-offsets", "not connect-status"]],
] as const)("the role %s has its ACLs for the type %s (AC14)", (role, type, expected) => {
  const acls = aclsOfRole(role, "User:alice");
  const ofType = acls.filter(({ resourceType }) => resourceType === type);
  const texts = ofType.map((one) => (one.permission === "DENY" ? `not ${one.resourceName}` : one.operation));
  expect(texts).toEqual(expect.arrayContaining([...expected]));
  expect(
    roleOf(
      acls.filter((one) => !ofType.includes(one)),
      "User:alice",
    ),
  ).toBe(type === "SUBJECT" ? role : null);
});

test("a principal with half of a full log still displaces the oldest denial, and long names are cut (AC13)", () => {
  const log = new DenialLog();
  const deny = (name: string, topic: string) =>
    permissionsOf(
      { ...alice, name },
      () => authorizer([acl("t")]),
      (denied) => log.add(denied, "HTTP", 0),
    ).authorize("READ", "TOPIC", topic);
  for (let at = 0; at <= 500; at++) deny(at <= 250 ? "b".repeat(600) : "alice", String(at).padEnd(600));
  deny("alice", "t");
  expect(log.list()[0]).toMatchObject({
    principal: "User:".padEnd(500, "b"),
    resourceName: "1".padEnd(500),
    host: alice.host,
  });
  expect(log.list().at(-1)!.resourceName.trim()).toBe("500");
});

test("without an authorizer everything is allowed, also by the exported rules", () => {
  expect(UNRESTRICTED.allowsAll("READ", "TOPIC")).toBe(true);
  const exported = authorizerOfRules(alice, UNRESTRICTED.rules());
  expect(exported.decide(alice, "READ", "TOPIC", "t")).toEqual(UNRESTRICTED.authorize("READ", "TOPIC", "t"));
});

import type { ApiTokenRow, DenialRow, UserRow } from "@vitrine/api";
import { createElement as h } from "react";
import { expect, test } from "vitest";
import { acl, ago, alice } from "../../../test/fixtures.ts";
import { failure, show } from "../../../test/page.ts";
import { SecurityPage } from "./security-page.tsx";

const DAY_S = 86_400;
const administrator = alice("ALL CLUSTER");
const list = (...data: object[]) => ({ data, next: null });
const showTab = (query: string, http: Record<string, unknown>, user = administrator) =>
  show(h(SecurityPage), { url: `/security?${query}`, http, user });

const user = (name: string, acl_count: number, fields: Partial<UserRow> = {}): UserRow => ({
  name,
  principal: `User:${name}`,
  mechanisms: ["SCRAM-SHA-256"],
  role: null,
  super_user: false,
  acl_count,
  disabled: false,
  ...fields,
});
const users = {
  "GET /users?limit=10000": {
    data: [user("alice", 4, { role: "admin" }), user("bob", 5, { role: "viewer" })],
    next: "b",
  },
  "GET /users?limit=10000&cursor=b": list(
    user("carl", 6, { disabled: true, mechanisms: [] }),
    user("root", 0, { super_user: true }),
  ),
};

test("the users of all pages are listed, and neither one's own user nor a super user can be removed", async () => {
  const page = await showTab("", users);
  expect(page.table("user-table").slice(1)).toEqual([
    "alice | admin | Password | 4 |",
    "bob | viewer | Password | 5 |",
    "carl | disabled | No password (SSO or certificate) | 6 |",
    "root | super user | Password | 0 |",
  ]);
  const enabled = (action: string) =>
    page.all(`user-action-${action}`).map((button) => button.getAttribute("aria-disabled") !== "true");
  expect(["role", "password", "status", "delete"].map(enabled)).toEqual([
    [true, true, true, false],
    [true, true, true, false],
    [false, true, true, false],
    [false, true, true, false],
  ]);
  await page.fill("user-search", "BO");
  expect([page.text("user-count"), page.links("user-table")]).toEqual([
    "1 of 4 users",
    ["/security?tab=acls&user=bob"],
  ]);
});

test("each dialog changes its own user, and only the field that it is about", async () => {
  const http = {
    ...users,
    "PUT /users/bob": {},
    "PUT /users/carl": {},
    "PUT /users/dora": {},
    "GET /users/bob": user("bob", 5, { role: "viewer" }),
    "GET /users/carl": user("carl", 6, { disabled: true }),
    "POST /users/bob/transfer": { queues: ["mail"], queries: [] },
  };
  const page = await showTab("", {
    ...http,
    "GET /users/bob/dependents": { queues: ["mail"], queries: ["Q1"], warnings: [] },
  });
  for (const step of [
    "Change role: bob",
    "setting-role-operator",
    "user-confirm",
    "Disable or enable: carl",
    "Enable user",
    "Set password: bob",
  ])
    await page.click(step);
  await page.fill("user-password", "long enough");
  expect(page.text("curl")).not.toContain("long enough");
  for (const step of ["user-confirm", "create-user", "setting-authentication-external"]) await page.click(step);
  await page.fill("user-name", "carl");
  expect(page.disabledReason("user-confirm")).toBe("User carl already exists.");
  await page.fill("user-name", " User:dora");
  await page.click("user-confirm");
  expect(page.lastHeaders.get("if-none-match")).toBe("*");
  await page.click("Delete user: bob");
  expect(page.lines("user-dependents").join()).toMatch(/Queue mail Query Q1$/);
  await page.fill("transfer-to", "dora");
  await page.click("transfer-confirm");
  await page.fill("delete-user-typed", "bob");
  await page.click("delete-user-confirm");
  expect(page.writes).toEqual([
    ["PUT /users/bob", { role: "operator" }],
    ["PUT /users/carl", { disabled: false }],
    ["PUT /users/bob", { password: "long enough" }],
    ["PUT /users/dora", { role: "viewer" }],
    ["POST /users/bob/transfer", { to: "dora" }],
    ["DELETE /users/bob"],
  ]);
});

const denied = acl("WRITE TOPIC pay-", {
  principal: "User:bob",
  permission: "DENY",
  pattern_type: "PREFIXED",
  host: "10.0.0.7",
});
const acls = { "GET /acls": list(acl("READ GROUP billing"), denied, acl("READ TOPIC *", { principal: "User:*" })) };

test("an ACL is deleted by all of its fields, and new ones are sent as they are previewed", async () => {
  const page = await showTab("tab=acls", { ...acls, "DELETE /acls": { acls: [denied] } });
  expect(page.table("acl-table").slice(1)).toEqual([
    "alice | ALLOW READ | group billing | any address |",
    "bob | DENY WRITE | topics starting with pay- | 10.0.0.7 |",
    "All users (*) | ALLOW READ | all topics | any address |",
  ]);
  await page.fill("acl-filter-user", "bob");
  for (const step of ["delete-acl", "delete-acl-confirm", "add-acls"]) await page.click(step);
  expect(Object.fromEntries(new URLSearchParams(page.writes[0]![0].split("?")[1]))).toEqual(denied);
  for (const [field, value] of Object.entries({
    "grant-name": "pay-",
    "grant-client-resource": "g",
    "add-acls-host": " 10.0.0.7",
  }))
    await page.fill(field, value);
  expect(page.lines("add-acls-preview")).toEqual(
    ["READ on topic pay-", "DESCRIBE on topic pay-", "READ on group g"].map(
      (grant) => `ALLOW User:bob ${grant} from 10.0.0.7`,
    ),
  );
  for (const step of ["Custom", "READ", "WRITE", "READ"]) await page.click(step);
  await page.fill("grant-pattern", "PREFIXED");
  await page.fill("add-acls-permission", "DENY");
  await page.click("add-acls-confirm");
  expect(page.writes[1]).toEqual(["POST /acls", { acls: [denied] }]);
});

test("ACLs for a user who does not exist get a warning", async () => {
  const page = await showTab("tab=acls", { ...acls, ...users });
  await page.click("add-acls");
  const warned = [];
  for (const name of ["", "bob ", "User:carl", "*", "Bob"]) {
    await page.fill("add-acls-user", name);
    if (page.has("add-acls-missing-user")) warned.push(name);
  }
  expect(warned).toEqual(["Bob"]);
});

test("a user who may not list ACLs starts with their own, and a failed list says why", async () => {
  const page = await showTab("", { ...acls, "GET /tokens": failure(501, "not here") }, alice("READ TOPIC orders"));
  expect(page.table("acl-table").slice(1)).toEqual(["alice | ALLOW READ | topic orders | any address |"]);
  await page.click("tab-tokens");
  expect(page.lines("not-supported")).toEqual(["This cluster does not support API tokens", "not here."]);
  await page.click("tab-denials");
  expect(page.lines("not-permitted")[0]).toBe("You do not have access to recent denials");
});

test("a token is revoked by its id, and created with its days and scope", async () => {
  const token = (id: string, owner: string, expiresDays: number, scope: ApiTokenRow["scope"]): ApiTokenRow => ({
    id,
    owner,
    name: `for-${owner}`,
    created_ms: ago(9 * DAY_S),
    expires_ms: ago(-expiresDays * DAY_S),
    scope,
  });
  const page = await showTab("tab=tokens", {
    "GET /tokens": list(
      token("t1", "alice", 3, null),
      token("t2", "bob", -1, [acl("READ TOPIC a"), acl("READ GROUP b")]),
    ),
    "DELETE /tokens/t2": {},
    "POST /tokens": { name: "ci", id: "t3", token: "the-secret" },
  });
  expect(page.table("token-table").slice(1)).toEqual([
    "for-alice | alice | All of the owner's permissions | 2026-06-06 | 2026-06-18 | Revoke",
    "for-bob | bob | READ on topic a, READ on group b | 2026-06-06 | expired | Revoke",
  ]);
  for (const step of ["Revoke token for-bob of bob", "revoke-token-confirm", "create-token", "Limited"])
    await page.click(step);
  for (const [field, value] of Object.entries({ "token-name": " ci", "token-days": "7", "grant-name": "orders" }))
    await page.fill(field, value);
  await page.click("create-token-confirm");
  const scope = ["READ", "DESCRIBE"].map((operation) => ({
    resource_type: "TOPIC",
    resource_name: "orders",
    pattern_type: "LITERAL",
    operation,
  }));
  expect(page.writes).toEqual([["DELETE /tokens/t2"], ["POST /tokens", { name: "ci", expires_in_days: 7, scope }]]);
  await page.poll({ "GET /tokens": failure(400, "down") });
  await page.pass(10_000);
  expect(page.text("token-secret")).toBe("the-secret");
});

test("each denial has its own remedy, and leads to a check of the same request", async () => {
  const denial = (name: string, count: number, fields: Partial<DenialRow>): DenialRow => ({
    principal: "User:bob",
    host: "10.0.0.7",
    operation: "READ",
    resource_type: "GROUP",
    resource_name: name,
    reason: "no-acl",
    acl: null,
    suggested_acl: null,
    request: "JoinGroup",
    count,
    first_ms: ago(59),
    last_ms: ago(60 - count),
    ...fields,
  });
  const suggested = acl("READ GROUP search");
  const page = await showTab("tab=denials", {
    ...acls,
    "GET /denials": {
      ...list(
        denial("search", 7, { suggested_acl: suggested }),
        denial("billing", 8, { suggested_acl: acl("READ GROUP billing") }),
        denial("pay", 9, { acl: denied }),
      ),
      missing_brokers: [2, 3],
    },
    "GET /acls/check": { allowed: false, explanation: "No ACL matches.", acl: null, suggested_acl: suggested },
  });
  expect(page.text("denial")).toMatch(
    /^bob was denied READ on group search JoinGroup from 10.0.0.7, 7 times, last at 11:59:07 /,
  );
  expect(page.texts(/^(suggested-acl|denial-remedy|denials-incomplete)$/)).toEqual([
    "The list is incomplete: brokers 2, 3 did not respond.",
    "ALLOW User:alice READ on group search",
    "The ACL for this has been added",
    "No ALLOW can override DENY User:bob WRITE on topics starting with pay- from 10.0.0.7",
  ]);
  await page.click("denial-check");
  expect(page.lines("check-result")).toEqual(["Denied bob does not have READ on group search", "No ACL matches."]);
  await page.fill("check-operation", "DELETE");
  for (const step of ["check-submit", "add-suggested-acl", "add-acls-confirm"]) await page.click(step);
  expect(page.requests.flat()).toContain(
    "GET /acls/check?principal=User:bob&operation=DELETE&resource_type=GROUP&resource_name=search&host=10.0.0.7",
  );
  expect(page.writes).toEqual([["POST /acls", { acls: [suggested] }]]);
});

/** ACLs, decisions and users on real brokers with an authorizer. The model of a filter is `Array.filter`. */
import type { AccessCheckReply, AclList, AclRow, AclsReply, DenialList, UserList } from "@vitrine/api";
import { permissionsOf } from "@vitrine/security";
import { expect, test } from "vitest";
import { SecuredCluster } from "../../../../broker/test/secured-cluster.ts";
import { GATEWAY_ID, startGateway } from "../../../test/small-gateway.ts";
import type { ApiSecurity } from "../../index.ts";

const row = (text: string): AclRow => {
  const [name, permission, operation, resource_type, pattern_type, resource_name, host] = text.split(" ");
  return {
    principal: `User:${name}`,
    permission,
    operation,
    resource_type,
    pattern_type,
    resource_name,
    host,
  } as AclRow;
};
const ACLS = [
  "alice ALLOW READ TOPIC LITERAL orders *",
  "alice ALLOW WRITE TOPIC PREFIXED ord *",
  "alice DENY WRITE TOPIC LITERAL orders 10.0.0.9",
  "alice ALLOW READ SUBJECT LITERAL orders *",
  "bob ALLOW READ GROUP LITERAL orders *",
  "bob ALLOW WRITE TOPIC LITERAL users *",
].map(row);

/** The caller is the super user, unless the header `user` names another. */
async function start({ ephemeral = false } = {}) {
  const gateway = await startGateway(new SecuredCluster(), (cluster) => {
    const { access } = cluster.broker(GATEWAY_ID);
    const security: ApiSecurity = {
      local: access,
      authenticate({ headers }) {
        const principal = { type: "User", name: String(headers["user"] ?? "admin") };
        const permissions = permissionsOf(
          principal,
          () => access.authorizer,
          (denied) => access.recordDenial(denied, "HTTP"),
        );
        return { principal, permissions, method: "password", expiresMs: null, isValid: () => true };
      },
    };
    return { security, ephemeral };
  });
  expect(await gateway.call("POST", "/acls", { acls: ACLS })).toEqual({ acls: ACLS });
  const acls = async (query = "") => new Set((await gateway.get<AclList>(`/acls?${query}`)).data);
  return { ...gateway, acls };
}

test("each parameter of a filter selects ACLs by its own field, when listing and when deleting", async () => {
  const { acls, call, status } = await start();
  for (const field of Object.keys(ACLS[0]!) as (keyof AclRow)[])
    for (const value of new Set(ACLS.map((acl) => acl[field])))
      expect(await acls(`${field}=${value}`), value).toEqual(new Set(ACLS.filter((acl) => acl[field] === value)));
  expect(await acls("resource_type=TOPIC&resource_name=orders&pattern_type=MATCH")).toEqual(new Set(ACLS.slice(0, 3)));
  expect(await status("DELETE", "/acls?operation=READ")).toBe(422);
  const deleted = await call<AclsReply>("DELETE", "/acls?principal=alice&operation=READ");
  expect(deleted.acls).toEqual([ACLS[0], ACLS[3]]);
  expect(await acls()).toEqual(new Set(ACLS).difference(new Set([ACLS[0], ACLS[3]])));
  const invalid = { acls: [ACLS[0], { ...ACLS[0], host: "no address" }] };
  expect(await status("POST", "/acls", invalid)).toBe(422);
});

test("a check names the deciding ACL, and a denial the one that would allow the request", async () => {
  const { createTopic, get, status } = await start();
  const check = async (query: string) => {
    const { allowed, reason, acl, suggested_acl } = await get<AccessCheckReply>(
      `/acls/check?resource_type=TOPIC&${query}`,
    );
    return [allowed, reason, acl, suggested_acl];
  };
  const writeOrders = "principal=alice&operation=WRITE&resource_name=orders";
  const missing = row("bob ALLOW READ TOPIC LITERAL users *");
  expect(await check(writeOrders)).toEqual([true, "acl", ACLS[1], null]);
  expect(await check(`${writeOrders}&host=10.0.0.9`)).toEqual([false, "acl", ACLS[2], null]);
  expect(await check("principal=User:bob&operation=READ&resource_name=users")).toEqual([
    false,
    "no-acl",
    null,
    missing,
  ]);
  expect(await check("principal=admin&operation=READ&resource_name=users")).toEqual([true, "super-user", null, null]);

  await createTopic("users", [1]);
  for (const user of ["bob", "bob", "carol"])
    expect(await status("GET", "/topics/users/records", undefined, { user })).toBe(403);
  const { data, missing_brokers } = await get<DenialList>("/denials");
  expect(missing_brokers).toEqual([]);
  expect(Object.fromEntries(data.map((denial) => [denial.principal, denial]))).toMatchObject({
    "User:bob": { operation: "READ", resource_type: "TOPIC", resource_name: "users", count: 2, suggested_acl: missing },
    "User:carol": { count: 1 },
  });
});

test("a role replaces the previous one and keeps other ACLs, and a deletion removes only that user's", async () => {
  const { acls, call, get, status } = await start();
  const users = async () => (await get<UserList>("/users")).data.map(({ name, role }) => `${name} ${role}`);
  expect(await status("PUT", "/users/carol", { role: "viewer" })).toBe(201);
  expect(await status("PUT", "/users/carol", { role: "admin" }, { "if-none-match": "*" })).toBe(412);
  expect(await status("PUT", "/users/dave", {})).toBe(422);
  await call("PUT", "/users/bob", { role: "admin" });
  expect(await users()).toEqual(["alice null", "bob admin", "carol viewer"]);
  expect(await call("PUT", "/users/bob", { role: "viewer" })).toMatchObject({ name: "bob", role: "viewer" });
  const viewer = [...(await acls("principal=carol"))].map((acl) => ({ ...acl, principal: "User:bob" }));
  expect(await acls("principal=bob")).toEqual(new Set([...viewer, ...ACLS.slice(4)]));
  expect(await call("PUT", "/users/bob", { role: null })).toMatchObject({ role: null, acl_count: 2 });
  expect(await status("DELETE", "/users/alice")).toBe(204);
  expect(await status("GET", "/users/alice")).toBe(404);
  expect(await users()).toEqual(["bob null", "carol viewer"]);
});

test("with If-Match, a user who has gained an ACL is not deleted, and a deleted one is not recreated", async () => {
  const { call, send, status } = await start();
  const read = async () => ({ "if-match": String((await send("GET", "/users/bob")).headers["etag"]) });
  const stale = await read();
  await call("POST", "/acls", { acls: [row("bob ALLOW READ TOPIC LITERAL users *")] });
  expect(await status("DELETE", "/users/bob", undefined, stale)).toBe(412);
  const current = await read();
  expect(await status("DELETE", "/users/bob", undefined, current)).toBe(204);
  expect(await status("PUT", "/users/bob", { role: "admin" }, current)).toBe(412);
  expect(await status("GET", "/users/bob")).toBe(404);
});

test.each([
  ["alice", ["admin", "alice"]],
  ["bob", ["admin", "bob"]],
  ["admin", ["admin"]],
])("a reset by %s leaves only the ACLs of the caller and the super user", async (user, kept) => {
  const { acls, call, status } = await start({ ephemeral: true });
  const administrators = ["admin", "alice", "bob"].map((name) =>
    row(`${name} ALLOW ALL CLUSTER LITERAL kafka-cluster *`),
  );
  await call("POST", "/acls", { acls: administrators });
  expect(await status("POST", "/reset", undefined, { user })).toBe(204);
  const expected = [...ACLS, ...administrators].filter((acl) => kept.some((name) => acl.principal === `User:${name}`));
  expect(await acls()).toEqual(new Set(expected));
});

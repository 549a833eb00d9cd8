import { aclOfRow } from "@vitrine/api";
import { aclText, type Principal } from "@vitrine/core";
import { authorizerOfRules, permissionsOf } from "@vitrine/security";
import type { FastifyRequest } from "fastify";
import { expect, test } from "vitest";
import { denialOf, firstDenial } from "./authorize-route.ts";
import { type Identity, UNSECURED } from "./security.ts";

const DENY = aclOfRow({
  principal: "User:dana",
  permission: "DENY",
  operation: "READ",
  resource_type: "TOPIC",
  resource_name: "denied",
});

function dana(fields: Partial<Principal> = {}): Identity {
  const principal = { type: "User", name: "dana", ...fields };
  const authorizer = authorizerOfRules(principal, {
    isSuperUser: false,
    allowIfNoAcl: false,
    acls: [DENY, { ...DENY, permission: "ALLOW", resourceName: "*" }],
    reserved: [{ resourceType: "TOPIC", resourceName: "internal" }],
  });
  return { ...UNSECURED, principal, permissions: permissionsOf(principal, () => authorizer) };
}

test.each([
  ["TOPIC", "topic a"],
  ["GROUP", "group a"],
  ["TRANSACTIONAL_ID", "transactional id a"],
  ["CLUSTER", "the cluster"],
] as const)("a denial on a %s has Kafka's error and the required operation", (type, resource) => {
  expect(denialOf(dana(), "ALTER", type, "a")).toMatchObject({
    status: 403,
    kafka_error: `${type}_AUTHORIZATION_FAILED`,
    detail: expect.stringMatching(`^User:dana .*ALTER ${resource}`),
    hint: expect.stringContaining("vitrine acls add"),
    required: { operation: "ALTER", resource_type: type, resource_name: "a" },
  });
});

test.each([
  ["denied", {}, aclText(DENY)],
  ["internal", {}, "vitrine.admin.resources"],
  ["open", { scope: [] }, "token"],
])("the hint for the topic %s names the cause", (name, fields, cause) => {
  const { hint, detail } = denialOf(dana(fields), "READ", "TOPIC", name)!;
  expect([hint, detail.includes("token")]).toEqual([expect.stringContaining(cause), cause === "token"]);
});

test.each([
  ["TOPIC", "_schemas", 403],
  ["TOPIC", "my-connect-offsets", 403],
  ["GROUP", "connect-sink", 403],
  ["TOPIC", "connect-status-page", undefined],
  ["GROUP", "my_group", undefined],
] as const)("for a records-only page, the %s %s has the denial %s (HS11)", (type, name, status) => {
  expect(denialOf({ ...UNSECURED, isRecordsOnly: true }, "READ", type, name)?.status).toBe(status);
  expect(denialOf(UNSECURED, "READ", type, name)).toBeNull();
});

test("every operation of a route is checked, and an unknown parameter is an error", () => {
  const request = {
    identity: dana(),
    params: { a: "open", b: "denied" },
    routeOptions: { url: "/route" },
  } as FastifyRequest;
  const check = (...params: string[]) =>
    firstDenial(
      request,
      params.map((param) => ({ operation: "READ", on: "TOPIC", param })),
    );
  expect([check("a"), check("a", "b")]).toMatchObject([null, { required: { resource_name: "denied" } }]);
  expect(() => check("c")).toThrow("/route");
});

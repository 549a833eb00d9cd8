import { type Acl, ACL_OPERATION_CODES, type AclFilter, type AclOperation } from "@vitrine/core";
import { expect, test } from "vitest";
import { aclError, aclMistake, matchesFilter } from "./acl-filter.ts";
import { includesOperation } from "./patterns.ts";

const ACL: Acl = {
  resourceType: "TOPIC",
  resourceName: "orders",
  patternType: "PREFIXED",
  operation: "READ",
  principal: "User:alice",
  host: "10.0.0.1",
  permission: "ALLOW",
};
const OPERATIONS = Object.keys(ACL_OPERATION_CODES) as AclOperation[];

test.each<AclFilter>([{}, ACL, { patternType: "MATCH" }])(
  "a filter without a differing field selects an ACL (AC11, %#)",
  (filter) => {
    expect(matchesFilter(ACL, filter)).toBe(true);
  },
);

test.each<AclFilter>([
  { resourceType: "GROUP" },
  { resourceName: "orders-eu" },
  { patternType: "LITERAL" },
  { operation: "ALL" },
  { principal: "User:*" },
  { host: "*" },
  { permission: "DENY" },
])("a filter that differs only in %j does not select an ACL (AC11)", (field) => {
  expect(matchesFilter(ACL, { ...ACL, ...field })).toBe(false);
});

test("an address and a star in a group's name are valid, but another principal type is not (AC15)", () => {
  expect([aclMistake(ACL), aclMistake({ ...ACL, resourceType: "GROUP", resourceName: "a*" })]).toEqual([null, null]);
  expect(aclMistake({ ...ACL, principal: "SuperUser:a" })).toContain("SuperUser:a");
  expect(aclMistake({ ...ACL, resourceName: "" })).toBe(aclError({ ...ACL, resourceName: "" }));
});

// Kafka's `AclEntry.supportedOperations`, and the subjects of the Schema Registry.
test.each([
  ["TOPIC", "READ WRITE CREATE DESCRIBE DELETE ALTER DESCRIBE_CONFIGS ALTER_CONFIGS"],
  ["GROUP", "READ DESCRIBE DELETE DESCRIBE_CONFIGS ALTER_CONFIGS"],
  ["CLUSTER", "CREATE CLUSTER_ACTION DESCRIBE_CONFIGS ALTER_CONFIGS IDEMPOTENT_WRITE ALTER DESCRIBE"],
  ["TRANSACTIONAL_ID", "DESCRIBE WRITE TWO_PHASE_COMMIT"],
  ["DELEGATION_TOKEN", "DESCRIBE"],
  ["USER", "CREATE_TOKENS DESCRIBE_TOKENS"],
  ["SUBJECT", "READ WRITE DESCRIBE DELETE ALTER_CONFIGS"],
] as const)("an ACL on a %s may name only its operations (AC15)", (resourceType, operations) => {
  const valid = OPERATIONS.filter(
    (operation) => aclMistake({ ...ACL, resourceType, resourceName: "kafka-cluster", operation }) === null,
  );
  expect(new Set(valid)).toEqual(new Set(["ALL", ...operations.split(" ")]));
});

test("apart from ALL, an operation implies only a way to describe (AC4)", () => {
  const implied = OPERATIONS.filter((one) => one !== "ALL").flatMap((allowed) =>
    OPERATIONS.filter((one) => one !== allowed && includesOperation(allowed, one)).map((one) => `${allowed} ${one}`),
  );
  expect(new Set(implied)).toEqual(
    new Set(["READ DESCRIBE", "WRITE DESCRIBE", "DELETE DESCRIBE", "ALTER DESCRIBE", "ALTER_CONFIGS DESCRIBE_CONFIGS"]),
  );
});

import { ACL_OPERATION_CODES, type AclOperation } from "@vitrine/core";
import { authorizerOfRules } from "@vitrine/security";
import { expect, test } from "vitest";
import { HIDDEN, NO_ACCESS, UNREPORTED } from "./kafka-access.ts";
import { KafkaPermissions } from "./kafka-permissions.ts";

const ALICE = { type: "User", name: "alice" };
const bits = (...operations: AclOperation[]) =>
  operations.reduce((sum, operation) => sum | (1 << ACL_OPERATION_CODES[operation]), 0);
const READER = bits("DESCRIBE", "READ");

/** Kafka lists `topics`, and lets the user describe every name that starts with "own". */
async function setUp(listed: Readonly<Record<string, number>>) {
  const kafka = { topics: new Map(Object.entries(listed)), probes: [] as (readonly string[])[], nowMs: 0 };
  const permissions = new KafkaPermissions(
    ALICE,
    {
      list: async () => ({ ...NO_ACCESS, TOPIC: new Map(kafka.topics) }),
      async probe(_type, names) {
        kafka.probes.push(names);
        return new Map(names.map((name) => [name, name.startsWith("own") ? UNREPORTED | bits("DESCRIBE") : HIDDEN]));
      },
    },
    () => kafka.nowMs,
  );
  await permissions.refresh();
  return { kafka, permissions };
}

test("an unknown name is left to Kafka, but shows no cached state until Kafka confirms it", async () => {
  const { kafka, permissions } = await setUp({});
  for (const name of ["own", "other"]) {
    expect(permissions.authorize("READ", "GROUP", name).isAllowed).toBe(true);
    expect(permissions.allows("DESCRIBE", "GROUP", name)).toBe(false);
  }
  await permissions.resolve("GROUP", "own");
  expect(kafka.probes).toEqual([["own", "other"]]);
  expect(permissions.allows("READ", "GROUP", "own")).toBe(true);
  expect(permissions.authorize("READ", "GROUP", "other").isAllowed).toBe(false);
});

test("reported operations decide, except those that the cluster's operations can allow", async () => {
  const { permissions } = await setUp({ orders: READER });
  const isAuthorized = (operation: AclOperation) => permissions.authorize(operation, "TOPIC", "orders").isAllowed;
  expect((["READ", "WRITE", "DELETE"] as const).map(isAuthorized)).toEqual([true, false, true]);
  expect(permissions.allows("DESCRIBE_CONFIGS", "TOPIC", "orders")).toBe(false);
  expect(permissions.authorize("ALTER", "CLUSTER", "kafka-cluster").isAllowed).toBe(false);
});

test("a deleted topic stays visible, a revoked one does not, and only changes replace the version", async () => {
  const { kafka, permissions } = await setUp({ "own-deleted": READER, revoked: READER });
  const { version } = permissions;
  await permissions.refresh();
  expect(permissions.version).toBe(version);
  kafka.topics.clear();
  await permissions.refresh();
  expect(permissions.version).not.toBe(version);
  expect(permissions.allows("DESCRIBE", "TOPIC", "own-deleted")).toBe(true);
  expect(permissions.allows("DESCRIBE", "TOPIC", "revoked")).toBe(false);
  kafka.nowMs = 11_000;
  await permissions.refresh();
  expect(kafka.probes.at(-1)).toEqual(["own-deleted"]);
});

test("internal and invalid topic names are never probed", async () => {
  const { permissions } = await setUp({});
  for (const name of ["__consumer_offsets", "*", ""]) expect(permissions.resolve("TOPIC", name)).toBeNull();
});

test("in the rules, subjects follow their topics or the registry's topic", async () => {
  const subjectsOf = async (topics: Readonly<Record<string, number>>, operation: AclOperation) => {
    const authorizer = authorizerOfRules(ALICE, (await setUp(topics)).permissions.rules());
    return ["orders-value", "payroll-value"].filter((name) => authorizer.allows(ALICE, operation, "SUBJECT", name));
  };
  expect(await subjectsOf({ orders: READER }, "DESCRIBE")).toEqual(["orders-value"]);
  expect(await subjectsOf({ orders: READER, _schemas: READER }, "WRITE")).toEqual([]);
  expect(await subjectsOf({ _schemas: READER }, "READ")).toHaveLength(2);
});

/** An external registry serves every schema to the service, which therefore applies the cluster's ACLs itself. */
import type { Principal } from "@vitrine/core";
import { fetchSchema, optional } from "@vitrine/formats/registry-client";
import { Authorizer, permissionsOf } from "@vitrine/security";
import { afterAll, expect, test } from "vitest";
import { serveRegistry } from "../../connectors/test/registry-server.ts";
import { guidOf } from "../../schema-registry/src/state/guid.ts";
import type { RegistryAccess, RegistryAddress } from "../src/formats/registry/connection.ts";
import { fetchRecordSchema, readingForCaller, readingForTopics } from "../src/formats/registry/record-schema.ts";
import { SqlError } from "../src/language/errors.ts";

const server = await serveRegistry();
afterAll(() => server[Symbol.asyncDispose]());

const RULES = [
  ["dana", "ALLOW", "READ", "TOPIC", "own"],
  ["dana", "DENY", "DESCRIBE", "SUBJECT", "Denied"],
  ["erin", "ALLOW", "DESCRIBE", "SUBJECT", "staff-value"],
] as const;
const authorizer = new Authorizer(
  RULES.map(([name, permission, operation, resourceType, resourceName]) => {
    const resource = { resourceType, resourceName, patternType: "LITERAL" } as const;
    return { ...resource, principal: `User:${name}`, host: "*", permission, operation };
  }),
  { superUsers: new Set(["User:root"]), allowIfNoAcl: false },
);
const user = (name: string): Principal => ({ type: "User", name });
const permissionsFor = (principal: Principal) => permissionsOf(principal, () => authorizer);
const external: RegistryAddress = { url: server.url, permissionsOf: async (principal) => permissionsFor(principal) };
const as = (name: string) =>
  readingForCaller(external, { principal: user(name), permissions: permissionsFor(user(name)) });

async function register(subject: string, name: string): Promise<{ id: number; guid: string }> {
  const schema = JSON.stringify({ type: "record", name, fields: [{ name: "salary", type: "int" }] });
  const [, registered] = await server.registry.call("POST", `/subjects/${subject}/versions`, { schema });
  const guid = guidOf({ type: "AVRO", text: schema, references: [], metadata: null, ruleSet: null });
  return { id: (registered as { id: number }).id, guid };
}

/** How a lookup ends: readable, confidential, unknown, or the error's code. */
function lookUp(registry: RegistryAccess, id: number | string): Promise<string> {
  return fetchRecordSchema(registry!, id, () => optional(fetchSchema(id))).then(
    (schema) =>
      schema === null ? "unknown" : "isConfidential" in schema && schema.isConfidential ? "confidential" : "readable",
    (error: unknown) => (error instanceof SqlError ? error.code : String(error)),
  );
}

const FORBIDDEN = "forbiddenKafkaAccess";
const staff = await register("staff-value", "Staff");

test.each([
  ["own-value", "Own", "readable"],
  ["own-Event", "Event", "readable"],
  ["Shared", "Shared", "readable"],
  ["Denied", "Denied", FORBIDDEN],
  ["own-archive-value", "Archive", FORBIDDEN],
  ["staff-Raise", "Raise", FORBIDDEN],
  ["staff-value", "Staff", FORBIDDEN],
])("XF19 for a reader of the topic own, the schema in %s named %s is %s", async (subject, name, outcome) => {
  const { id, guid } = await register(subject, name);
  expect([await lookUp(as("dana"), id), await lookUp(as("dana"), guid)]).toEqual([outcome, outcome]);
  expect(await lookUp(as("root"), id)).toBe("readable");
});

test("XF19 a deleted version stays readable, and an unknown id is not a denial", async () => {
  const { id } = await register("own-key", "Key");
  await server.registry.call("DELETE", "/subjects/own-key");
  expect([await lookUp(as("dana"), id), await lookUp(as("dana"), 999)]).toEqual(["readable", "unknown"]);
});

test("XF19 shared work reads its topics' schemas, and others only as its creator", async () => {
  const outcomeFor = (topic: string, creator: string, registry = external) =>
    lookUp(readingForTopics(registry, [topic], user(creator)), staff.id);
  expect(await outcomeFor("staff", "dana")).toBe("readable");
  expect(await outcomeFor("own", "dana")).toBe(FORBIDDEN);
  expect(await outcomeFor("own", "erin")).toBe("confidential");
  expect(await outcomeFor("own", "erin", { ...external, permissionsOf: async () => null })).toBe(FORBIDDEN);
  const unreachable = { ...external, permissionsOf: () => Promise.reject(new Error("no gateway")) };
  expect(await outcomeFor("own", "erin", unreachable)).toBe("serverError");
});

/** The permissions for configs, including a group's dead-letter topic (BA1, BA14). */
import { ANONYMOUS, errorCode } from "@vitrine/core";
import { DEAD_LETTER_COPY, DEAD_LETTER_PRINCIPAL, DEAD_LETTER_TOPIC } from "@vitrine/metadata";
import { expect, test } from "vitest";
import { decodeDeadLetterPrincipal, encodeDeadLetterPrincipal } from "../../src/authorization/dead-letter-principal.ts";
import { acl, ALICE } from "../secured-cluster.ts";
import { ALLOWED, authorize, CLUSTER_DENIED, GROUP_DENIED, naming, TOPIC_DENIED } from "./harness.ts";

test.each([
  [2, "TOPIC 1", TOPIC_DENIED],
  [4, "CLUSTER", CLUSTER_DENIED],
  [8, "CLUSTER", CLUSTER_DENIED],
  [16, "CLUSTER", CLUSTER_DENIED],
  [32, "GROUP 1", GROUP_DENIED],
])("the configs of resource type %i belong to %s", (resourceType, owner, error) => {
  const resource = { resourceType, resourceName: "1" };
  for (const [name, operation, response] of [
    ["DescribeConfigs", "DESCRIBE_CONFIGS", { results: [{ ...resource, ...error, configs: [] }] }],
    ["AlterConfigs", "ALTER_CONFIGS", { responses: [{ ...resource, ...error }] }],
    ["IncrementalAlterConfigs", "ALTER_CONFIGS", { responses: [{ ...resource, ...error }] }],
  ] as const) {
    const [request, needed] = [{ resources: [resource] }, [`${operation} ${owner}`]];
    expect(authorize(name, request, needed)).toMatchObject(ALLOWED);
    expect(authorize(name, request, [])).toMatchObject({ served: { resources: [] }, response, denials: needed });
  }
});

const DELETE = 1;
const UNRELATED = { name: "share.auto.offset.reset", value: "earliest" };
const COPY = { name: DEAD_LETTER_COPY, value: "true" };
const target = (value: string | null, configOperation = 0) => ({ name: DEAD_LETTER_TOPIC, value, configOperation });

function alter(configs: readonly { name: string }[], resourceType = 32) {
  const resources = [{ resourceType, resourceName: "g", configs: [UNRELATED, ...configs] }];
  const acls = ["ALTER_CONFIGS GROUP g", "ALTER_CONFIGS TOPIC g", "WRITE TOPIC mine"];
  const stored = { "group:g": { [DEAD_LETTER_TOPIC]: "other" } };
  return authorize("IncrementalAlterConfigs", { resources }, acls, { configs: stored });
}

test.each([target("other"), target(" other "), COPY])("setting %j needs WRITE on the dead-letter topic", (config) => {
  expect(alter([config])).toMatchObject({
    served: { resources: [] },
    response: { responses: [{ resourceType: 32, resourceName: "g", ...naming(TOPIC_DENIED, "WRITE", "topic") }] },
    denials: ["WRITE TOPIC other"],
  });
});

test.each([[target("mine")], [target("")], [COPY, target(null, DELETE)]])(
  "setting %j stores the user",
  (...configs) => {
    const principal = { name: DEAD_LETTER_PRINCIPAL, configOperation: 0, value: encodeDeadLetterPrincipal(ALICE) };
    expect(alter(configs).served).toMatchObject({ resources: [{ configs: [UNRELATED, ...configs, principal] }] });
  },
);

test("other changes do not replace the stored user, and a request cannot name one", () => {
  for (const result of [alter([]), alter([target(null, DELETE)]), alter([target("other")], 2)])
    expect(result).toMatchObject(ALLOWED);
  expect(alter([{ name: DEAD_LETTER_PRINCIPAL }])).toMatchObject({
    served: { resources: [] },
    response: { responses: [{ errorCode: errorCode("INVALID_CONFIG") }] },
  });
});

const BOB = { type: "User", name: "bob" };
const GRANT = acl("READ TOPIC a");

test.each([
  BOB,
  { ...ALICE, scope: [GRANT], sso: { groups: ["ops"] } },
  { ...BOB, scope: [], sso: { groups: [], formerName: "b" } },
])("a stored user retains all that decides its permissions (%#)", (principal) => {
  expect(decodeDeadLetterPrincipal(encodeDeadLetterPrincipal(principal))).toStrictEqual(principal);
});

test.each([
  [{ type: 1 }, ANONYMOUS],
  [{ name: 1 }, ANONYMOUS],
  [{ scope: {} }, ANONYMOUS],
  [{ scope: [null] }, ANONYMOUS],
  [{ scope: [GRANT, { ...GRANT, patternType: 3 }] }, ANONYMOUS],
  [{ host: 1, sso: { groups: "ops" } }, BOB],
  [{ sso: { groups: ["ops", 1] } }, BOB],
  [{ sso: { groups: [], formerName: 1 } }, BOB],
])("a malformed stored user gains no permission (%#)", (fields, principal) => {
  expect(decodeDeadLetterPrincipal(JSON.stringify({ ...BOB, ...fields }))).toStrictEqual(principal);
});

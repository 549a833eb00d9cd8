/** Each operation of `INTERNAL_OPERATIONS`, sent to a running cluster. */
import { errorFromCode, NODE_PRINCIPAL, type Principal } from "@vitrine/core";
import { encodeResponse } from "@vitrine/protocol";
import { ApiKey, FAULTS_TAG, INTERNAL_OPERATIONS, jsonTag } from "@vitrine/protocol/types";
import { expect, test } from "vitest";
import { JSON_PAYLOADS, OPERATION_NAMES, sampleOf } from "../../protocol/test/operation-samples.ts";
import { withOperationGate } from "../src/authorization/operation-gate.ts";
import type { RequestContext } from "../src/ports.ts";
import { ADMIN, ALICE, SecuredCluster } from "./secured-cluster.ts";
import { SmallCluster } from "./small-cluster.ts";

const NOT_A_NODE = ["CLUSTER_AUTHORIZATION_FAILED"];
const FOR_NODES = [
  "copyRange",
  "awaitCompaction",
  "applyAdminFile",
  "syncFaults",
  "probeFitness",
  "reportFitness",
  "reportStart",
  "reportReplicas",
  "reportDiscards",
] as const;
const FOR_NODE_CODE = ["alterApiToken", "alterUser", "dismissLosses", "dismissDiscards"] as const;
/** The ACL that the request needs, and the one that the operation adds. */
const FOR_TOPICS = [
  ["conditionalWrite", "WRITE", "READ"],
  ["previewRetention", "DESCRIBE", "DESCRIBE_CONFIGS"],
  ["searchKey", "DESCRIBE", "READ"],
  ["readKeys", "DESCRIBE", "READ"],
  ["lookUpKeys", "DESCRIBE", "READ"],
] as const;
/** Kafka requires no permission for their requests either. */
const FOR_ANYONE = ["probeQueues", "reportReleases"];

function valuesOf(value: unknown, field: string): unknown[] {
  if (typeof value !== "object" || value === null) return [];
  return Object.entries(value).flatMap(([name, inner]) => (name === field ? [inner] : valuesOf(inner, field)));
}

interface Sender {
  readonly principal?: Principal;
  readonly listener?: RequestContext["listener"];
  readonly clientId?: string;
}

function send(cluster: SmallCluster, sample: ReturnType<typeof sampleOf>, sender: Sender = {}) {
  const { apiKey, version, body } = sample;
  if (sender.principal) cluster.principal = sender.principal;
  const response = cluster.send<object>(cluster.controllerId, apiKey, body, version, sender.listener, sender.clientId);
  cluster.until(() => response.done, "the response");
  // Throws if the response cannot be sent.
  encodeResponse(apiKey, version, 0, response.body);
  const codes = new Set(valuesOf(response.body, "errorCode").filter((code) => code !== 0));
  const errors = Array.from(codes, (code) => errorFromCode(code as number).name);
  return { errors, message: valuesOf(response.body, "errorMessage").join() };
}

test("BA7 no client may use a node's operation: neither a super user, nor anyone without an authorizer", () => {
  for (const cluster of [new SecuredCluster(), new SmallCluster()])
    for (const name of [...FOR_NODES, ...FOR_NODE_CODE])
      expect(send(cluster, sampleOf(name)).errors, name).toEqual(NOT_A_NODE);
});

test("BA7 a node does not use its operations for a user, or for a client whose request it forwards", () => {
  const cluster = new SecuredCluster();
  const forAdmin = { principal: NODE_PRINCIPAL, listener: "peer", clientId: "for:10:User:admin" } as const;
  for (const name of FOR_NODES)
    for (const sender of [forAdmin, { principal: ADMIN, listener: "local" } as const])
      expect(send(cluster, sampleOf(name), sender).errors, name).toEqual(NOT_A_NODE);
  for (const name of FOR_NODE_CODE) {
    const forwarded = { ...forAdmin, clientId: `${forAdmin.clientId}client:shop` };
    expect(send(cluster, sampleOf(name), forwarded).errors, name).toEqual(NOT_A_NODE);
    expect(send(cluster, sampleOf(name), forAdmin).errors, name).not.toEqual(NOT_A_NODE);
  }
});

test.each(FOR_TOPICS)("BA7 %s needs %s and %s on the topic", (name, ofRequest, ofOperation) => {
  const cluster = new SecuredCluster();
  const errorsWith = (...operations: string[]) => {
    cluster.setAcls("WRITE TRANSACTIONAL_ID *", ...operations.map((operation) => `${operation} TOPIC *`));
    return send(cluster, sampleOf(name), { principal: ALICE }).errors;
  };
  expect(errorsWith(ofRequest)).toContain("TOPIC_AUTHORIZATION_FAILED");
  expect(errorsWith(ofRequest, ofOperation)).not.toContain("TOPIC_AUTHORIZATION_FAILED");
});

test("BA7 every operation is denied to a user without ACLs, except those that only describe the software", () => {
  const cluster = new SecuredCluster();
  const isDenied = (error: string) => error.endsWith("_AUTHORIZATION_FAILED");
  const served = OPERATION_NAMES.filter(
    (name) => !send(cluster, sampleOf(name), { principal: ALICE }).errors.some(isDenied),
  );
  expect(served).toEqual(FOR_ANYONE);
  const listed = [...FOR_NODES, ...FOR_NODE_CODE, ...FOR_TOPICS.map(([name]) => name), "recordAction"];
  const restricted = OPERATION_NAMES.filter((name) => INTERNAL_OPERATIONS[name].permission !== "request");
  expect(restricted.toSorted(), "test the new permission above").toEqual(listed.toSorted());
});

test("BA7 a malformed payload gets INVALID_REQUEST and changes nothing, also from a node", () => {
  const cluster = new SmallCluster();
  const { image } = cluster.broker(cluster.controllerId);
  const rejected = OPERATION_NAMES.filter((name) => {
    const { operation } = sampleOf(name);
    const sample = sampleOf(name, [{ tag: operation.tag, data: new TextEncoder().encode("[{") }]);
    if (operation.isValidatedByHandler || operation.read(sample.struct, operation.tag).ok) return false;
    expect(send(cluster, sample, { listener: "peer" }).errors, name).toEqual(["INVALID_REQUEST"]);
    expect(cluster.logger.at(-1)).toContain(`the internal operation ${name} (tag ${operation.tag} of`);
    return true;
  });
  expect(rejected).toEqual(expect.arrayContaining([...FOR_NODES, ...FOR_NODE_CODE, "previewRetention", "acceptLoss"]));
  expect(cluster.broker(cluster.controllerId).image).toBe(image);
});

test("BA7 the error names the operation, the field and its value", () => {
  const poll = { ...(JSON_PAYLOADS.syncFaults as object), retainedIds: [1, "two"] };
  const sample = sampleOf("syncFaults", [jsonTag(FAULTS_TAG, poll)]);
  expect(send(new SmallCluster(), sample, { listener: "peer" }).message).toBe(
    "the internal operation syncFaults (tag 10061 of DescribeCluster) is malformed: " +
      'payload.retainedIds[1] must be an integer, but is "two"',
  );
});

test("requests that carry records or jobs do not pass through the gate", () => {
  const handler = () => {};
  for (const apiKey of [ApiKey.Produce, ApiKey.ShareFetch, ApiKey.ShareAcknowledge])
    expect(withOperationGate(apiKey, handler)).toBe(handler);
});

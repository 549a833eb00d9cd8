/** The permissions are those of "Operations and Resources on Protocols" in Kafka's documentation (BA1). */
import { expect, test } from "vitest";
import { acl, ADMIN, ALICE } from "../secured-cluster.ts";
import { ALLOWED, authorize, BIT, CLUSTER_DENIED, expectNeeds, naming, OK } from "./harness.ts";

const denied = (operation: string) => naming(CLUSTER_DENIED, operation, "the cluster");

test.each([
  ["DescribeAcls", "DESCRIBE", denied("DESCRIBE")],
  ["DescribeQuorum", "DESCRIBE", denied("DESCRIBE")],
  ["DescribeLogDirs", "DESCRIBE", CLUSTER_DENIED],
  ["DescribeClientQuotas", "DESCRIBE_CONFIGS", { ...CLUSTER_DENIED, entries: null }],
  ["ListConfigResources", "DESCRIBE_CONFIGS", CLUSTER_DENIED],
  ["UpdateFeatures", "ALTER", denied("ALTER")],
  ["UnregisterBroker", "ALTER", denied("ALTER")],
] as const)("%s needs %s on the cluster", (name, operation, response) => {
  expectNeeds(name, {}, { [`${operation} CLUSTER`]: response });
});

test("a denied change of ACLs, quotas or passwords has an error for each item", () => {
  const results = [denied("ALTER")];
  expectNeeds("CreateAcls", { creations: [{}] }, { "ALTER CLUSTER": { results } });
  expectNeeds("DeleteAcls", { filters: [{}] }, { "ALTER CLUSTER": { filterResults: results } });
  expectNeeds("AlterClientQuotas", { entries: [{}] }, { "ALTER_CONFIGS CLUSTER": { entries: [CLUSTER_DENIED] } });
  expectNeeds("AlterUserScramCredentials", { deletions: [{ name: "bob" }] }, { "ALTER CLUSTER": { results } });
});

test("ElectLeaders needs ALTER, and has a top-level error from version 1", () => {
  const request = { topicPartitions: [{ topic: "mine", partitions: [3] }] };
  const replicaElectionResults = [{ topic: "mine", partitionResult: [{ partitionId: 3, ...CLUSTER_DENIED }] }];
  for (const [version, error] of [OK, CLUSTER_DENIED, CLUSTER_DENIED].entries())
    expectNeeds("ElectLeaders", request, { "ALTER CLUSTER": { ...error, replicaElectionResults } }, { version });
  expectNeeds("ElectLeaders", { topicPartitions: null }, { "ALTER CLUSTER": { replicaElectionResults: [] } });
});

test("reassignments need ALTER to change and DESCRIBE to list", () => {
  const topics = [{ name: "mine", partitions: [{ partitionIndex: 3 }] }];
  const responses = [{ name: "mine", partitions: [{ partitionIndex: 3, ...CLUSTER_DENIED }] }];
  expectNeeds("AlterPartitionReassignments", { topics }, { "ALTER CLUSTER": { ...CLUSTER_DENIED, responses } });
  const named = { topics: [{ name: "mine", partitionIndexes: [3] }] };
  expectNeeds("ListPartitionReassignments", named, { "DESCRIBE CLUSTER": { ...CLUSTER_DENIED, topics } });
  expectNeeds("ListPartitionReassignments", { topics: null }, { "DESCRIBE CLUSTER": { topics: [] } });
});

test("DescribeUserScramCredentials needs DESCRIBE", () => {
  const response = { ...CLUSTER_DENIED, results: [{ user: "", ...CLUSTER_DENIED, credentialInfos: [] }] };
  expectNeeds("DescribeUserScramCredentials", { users: [{ name: "bob" }] }, { "DESCRIBE CLUSTER": response });
  expectNeeds("DescribeUserScramCredentials", { users: null }, { "DESCRIBE CLUSTER": { results: [] } });
});

test("only a super user without a token scope changes a super user's password (BA9)", () => {
  const [admin, root, bob] = [{ name: "admin" }, { name: "root" }, { name: "bob" }];
  const change = (principal: typeof ADMIN) =>
    authorize("AlterUserScramCredentials", { deletions: [admin, bob], upsertions: [admin, root] }, ["ALTER CLUSTER"], {
      principal,
      handled: { results: [{ user: "bob" }] },
    });
  expect(change(ADMIN)).toMatchObject(ALLOWED);
  for (const principal of [ALICE, { ...ADMIN, scope: [acl("ALL CLUSTER")] }])
    expect(change(principal)).toMatchObject({
      served: { deletions: [bob], upsertions: [] },
      response: { results: [OK, { user: "admin", ...CLUSTER_DENIED }, { user: "root", ...CLUSTER_DENIED }] },
      denials: ["ALTER USER User:admin", "ALTER USER User:root"],
    });
});

test.each(["DescribeCluster", "Metadata"] as const)("%s lists cluster operations only with DESCRIBE", (name) => {
  const options = { version: name === "Metadata" ? 10 : 1 };
  const list = (...acls: string[]) => authorize(name, { includeClusterAuthorizedOperations: true }, acls, options);
  const listing = (bits: number) => ({ response: { clusterAuthorizedOperations: bits }, denials: [] });
  expect(list("CREATE CLUSTER")).toMatchObject(listing(0));
  expect(list("CREATE CLUSTER", "DESCRIBE CLUSTER")).toMatchObject(listing(BIT.CREATE | BIT.DESCRIBE));
  expect(authorize(name, {}, ["ALL CLUSTER"], options)).toMatchObject(ALLOWED);
});

test("a failed DescribeCluster lists no operations", () => {
  const request = { includeClusterAuthorizedOperations: true };
  expect(authorize("DescribeCluster", request, [], { handled: { errorCode: -1 } })).toMatchObject(ALLOWED);
});

test.each(["ApiVersions", "SaslHandshake", "SaslAuthenticate", "GetTelemetrySubscriptions", "PushTelemetry"] as const)(
  "%s needs no permission",
  (name) => expect(authorize(name, {}, [])).toMatchObject(ALLOWED),
);

test.each([
  "Vote",
  "BeginQuorumEpoch",
  "EndQuorumEpoch",
  "FetchSnapshot",
  "AlterPartition",
  "BrokerRegistration",
  "BrokerHeartbeat",
  "AllocateProducerIds",
  "ReadShareGroupState",
  "WriteShareGroupState",
  "DeleteShareGroupState",
] as const)("%s is not served even to a super user", (name) => {
  expect(authorize(name, {}, [], { principal: ADMIN })).toMatchObject({ served: null, response: "close" });
});

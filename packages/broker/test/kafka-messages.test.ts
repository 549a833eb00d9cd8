/**
 * Strings and errors exactly as Apache Kafka 4.3 sends them, because tools compare them as text. Each was obtained from
 * a broker of that version.
 */
import { errorFromCode, type ErrorName } from "@vitrine/core";
import {
  ApiKey,
  newAlterClientQuotasRequest,
  newAlterUserScramCredentialsRequest,
  newApiVersionsRequest,
  newDeleteRecordsRequest,
  newDescribeClientQuotasRequest,
  newDescribeClusterRequest,
  newDescribeGroupsRequest,
  newDescribeProducersRequest,
  newDescribeUserScramCredentialsRequest,
  newListGroupsRequest,
} from "@vitrine/protocol/types";
import { beforeEach, expect, test } from "vitest";
import { createTopic, GroupClient } from "./group-client.ts";
import { SmallCluster } from "./small-cluster.ts";
import { TestClient } from "./test-client.ts";

let cluster: SmallCluster;
let client: TestClient;
beforeEach(() => {
  const scramKeys = () => ({ storedKey: new Uint8Array(32), serverKey: new Uint8Array(32) });
  cluster = new SmallCluster({ "group.initial.rebalance.delay.ms": "0" }, { scramKeys });
  client = new TestClient(cluster);
});

const nameOf = (code: number) => errorFromCode(code).name;
const text = (value: string) => [{ key: Buffer.from("k"), value: Buffer.from(value), timestampMs: 1_700_000_000_000 }];

test("B76 group states, types and their filters", () => {
  createTopic(cluster, "t");
  const group = new GroupClient(cluster, "g");
  const at = group.coordinator();
  const listed = (filter: { statesFilter?: string[]; typesFilter?: string[] } = {}) =>
    client
      .call(at, ApiKey.ListGroups, 5, newListGroupsRequest(filter))
      .groups.map(({ groupState, groupType, protocolType }) => [groupState, groupType, protocolType]);
  const described = () =>
    client.call(at, ApiKey.DescribeGroups, 5, newDescribeGroupsRequest({ groups: ["g"] })).groups[0]!.groupState;
  const seen: unknown[] = [[described(), listed()]];
  const see = () => seen.push([described(), listed()]);
  group.commit("t", 1);
  see();
  const { memberId } = group.await(group.join(""));
  const { generationId } = group.await(group.join(memberId));
  see();
  group.await(group.sync(memberId, generationId, { [memberId]: "everything" }));
  see();
  const second = group.await(group.join("")).memberId;
  group.join(second);
  see();
  expect(seen).toEqual([
    ["Dead", []],
    ["Empty", [["Empty", "classic", ""]]],
    ["CompletingRebalance", [["CompletingRebalance", "classic", "consumer"]]],
    ["Stable", [["Stable", "classic", "consumer"]]],
    ["PreparingRebalance", [["PreparingRebalance", "classic", "consumer"]]],
  ]);
  const filters: [Parameters<typeof listed>[0], number][] = [
    [{ statesFilter: [" PREPARINGREBALANCE "] }, 1],
    [{ statesFilter: ["Stable"] }, 0],
    [{ statesFilter: ["nonsense"] }, 0],
    [{ typesFilter: ["classic"] }, 1],
    [{ typesFilter: ["Classic"] }, 1],
    [{ typesFilter: [" classic"] }, 0],
    [{ typesFilter: ["consumer"] }, 0],
    [{ typesFilter: ["nonsense"] }, 0],
  ];
  for (const [filter, count] of filters) expect(listed(filter), JSON.stringify(filter)).toHaveLength(count);
});

test("B76 quotas, credentials and features", () => {
  const entity = [
    { entityType: "user", entityName: "a" },
    { entityType: "client-id", entityName: null },
  ];
  const ops = [{ key: "producer_byte_rate", value: 1_000, remove: false }];
  client.call(1, ApiKey.AlterClientQuotas, 1, newAlterClientQuotasRequest({ entries: [{ entity, ops }] }));
  const quotas = client.call(1, ApiKey.DescribeClientQuotas, 1, newDescribeClientQuotasRequest());
  expect(quotas).toMatchObject({
    errorCode: 0,
    errorMessage: "",
    entries: [{ values: [{ key: "producer_byte_rate" }] }],
  });
  expect(quotas.entries![0]!.entity.toSorted((a, b) => (a.entityType < b.entityType ? -1 : 1))).toEqual([
    { entityType: "client-id", entityName: null },
    { entityType: "user", entityName: "a" },
  ]);

  const salt = Buffer.from("salt");
  const upsertion = { name: "al", mechanism: 2, iterations: 8_192, salt, saltedPassword: new Uint8Array(64) };
  const alter = newAlterUserScramCredentialsRequest({ upsertions: [upsertion] });
  client.call(1, ApiKey.AlterUserScramCredentials, 0, alter);
  expect(
    client.call(1, ApiKey.DescribeUserScramCredentials, 0, newDescribeUserScramCredentialsRequest()),
  ).toMatchObject({
    errorMessage: "",
    results: [{ user: "al", errorMessage: "", credentialInfos: [{ mechanism: 2, iterations: 8_192 }] }],
  });

  const versions = newApiVersionsRequest({ clientSoftwareName: "a", clientSoftwareVersion: "1" });
  expect(client.call(1, ApiKey.ApiVersions, 4, versions).finalizedFeatures).toContainEqual({
    name: "eligible.leader.replicas.version",
    maxVersionLevel: 1,
    minVersionLevel: 1,
  });
});

test("B77 DeleteRecords errors and low watermarks", () => {
  const configs = { "min.insync.replicas": "1" };
  client.createTopic("t", { configs });
  client.createTopic("compacted", { configs: { ...configs, "cleanup.policy": "compact" } });
  client.createTopic("kept", { configs: { ...configs, "cleanup.policy": "" } });
  new GroupClient(cluster, "g").coordinator();
  for (const name of ["t", "compacted", "kept"]) for (const value of ["a", "b"]) client.produce(name, text(value));
  const remove = (to: number, name: string, partitionIndex: number, offset: number): [ErrorName, number] => {
    const topics = [{ name, partitions: [{ partitionIndex, offset }] }];
    const request = newDeleteRecordsRequest({ topics, timeoutMs: 2_000 });
    const { errorCode, lowWatermark } = client.call(to, ApiKey.DeleteRecords, 2, request).topics[0]!.partitions[0]!;
    return [nameOf(errorCode), lowWatermark];
  };
  const leader = client.leaderOf("t");
  const follower = [1, 2, 3].find((id) => id !== leader)!;
  const rows: [number, string, number, number, ErrorName, number][] = [
    [leader, "t", 0, 1, "NONE", 1],
    [leader, "t", 0, 0, "NONE", 1],
    [leader, "t", 0, 3, "OFFSET_OUT_OF_RANGE", -1],
    [leader, "t", 0, -2, "OFFSET_OUT_OF_RANGE", -1],
    [leader, "t", 0, -1, "NONE", 2],
    [leader, "t", 9, 0, "UNKNOWN_TOPIC_OR_PARTITION", -1],
    [leader, "nobody", 0, 0, "UNKNOWN_TOPIC_OR_PARTITION", -1],
    [follower, "t", 0, 0, "NOT_LEADER_OR_FOLLOWER", -1],
    [client.leaderOf("compacted"), "compacted", 0, 1, "POLICY_VIOLATION", -1],
    [client.leaderOf("kept"), "kept", 0, 1, "NONE", 1],
    [client.leaderOf("__consumer_offsets"), "__consumer_offsets", 0, 0, "INVALID_TOPIC_EXCEPTION", -1],
    [leader, "__consumer_offsets", 99, 0, "UNKNOWN_TOPIC_OR_PARTITION", -1],
    [leader, "__transaction_state", 0, 0, "UNKNOWN_TOPIC_OR_PARTITION", -1],
  ];
  for (const [to, name, partition, offset, ...response] of rows)
    expect(remove(to, name, partition, offset), `${name}-${partition} before ${offset}`).toEqual(response);
});

test("B78 DescribeCluster rejects other endpoint types, and DescribeProducers invalid or unknown topics", () => {
  const endpoints = (endpointType: number) => {
    const response = client.call(1, ApiKey.DescribeCluster, 2, newDescribeClusterRequest({ endpointType }));
    return [nameOf(response.errorCode), response.endpointType, response.brokers.length];
  };
  expect([endpoints(1), endpoints(2), endpoints(7)]).toEqual([
    ["NONE", 1, 3],
    ["MISMATCHED_ENDPOINT_TYPE", 1, 0],
    ["UNSUPPORTED_ENDPOINT_TYPE", 1, 0],
  ]);
  const topics = ["a/b", "nobody"].map((name) => ({ name, partitionIndexes: [0] }));
  const producers = client.call(1, ApiKey.DescribeProducers, 0, newDescribeProducersRequest({ topics }));
  expect(producers.topics.map(({ partitions }) => nameOf(partitions[0]!.errorCode))).toEqual([
    "INVALID_TOPIC_EXCEPTION",
    "UNKNOWN_TOPIC_OR_PARTITION",
  ]);
});

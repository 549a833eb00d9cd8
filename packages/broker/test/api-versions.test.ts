import { errorFromCode } from "@vitrine/core";
import { encodeResponse, decodeResponse } from "@vitrine/protocol";
import { ApiKey, CLIENT_ADVERTISED, newApiVersionsRequest } from "@vitrine/protocol/types";
import { expect, test } from "vitest";
import { SmallCluster } from "./small-cluster.ts";
import { TestClient } from "./test-client.ts";

const cluster = new SmallCluster();
const client = new TestClient(cluster);

function send(apiVersion: number, names: { name?: string; version?: string } = {}) {
  const request = newApiVersionsRequest({
    clientSoftwareName: names.name ?? "test-client",
    clientSoftwareVersion: names.version ?? "1.0",
  });
  const body = client.call(1, ApiKey.ApiVersions, apiVersion, request);
  const frame = encodeResponse(ApiKey.ApiVersions, apiVersion, 1, body);
  return decodeResponse(ApiKey.ApiVersions, apiVersion, frame.subarray(4)).body;
}

test("B30 every version lists the same API keys, each once and in ascending order", () => {
  const expected = [...CLIENT_ADVERTISED].map(([apiKey]) => apiKey).toSorted((a, b) => a - b);
  for (const version of [0, 1, 2, 3, 4]) {
    const { errorCode, apiKeys } = send(version);
    expect(errorCode).toBe(0);
    expect(apiKeys.map(({ apiKey }) => apiKey)).toEqual(expected);
  }
});

test.each([
  ["", "1.0"],
  ["x", ""],
  ["-x", "1.0"],
  ["x-", "1.0"],
  ["x y", "1.0"],
  ["x", "1.0\n"],
  ["é", "1.0"],
])("B30 client software %j %j is rejected from version 3 on, and accepted before", (name, version) => {
  for (const apiVersion of [3, 4])
    expect(errorFromCode(send(apiVersion, { name, version }).errorCode).name).toBe("INVALID_REQUEST");
  for (const apiVersion of [0, 1, 2]) expect(send(apiVersion, { name, version }).errorCode).toBe(0);
});

test("B30 the software names of real clients are accepted", () => {
  for (const [name, version] of [
    ["apache-kafka-java", "4.3.0"],
    ["librdkafka", "2.15.1-RC1"],
    ["kafka-python", "3.1.dev0"],
    ["a", "1"],
  ] as const)
    expect(send(4, { name, version }).errorCode).toBe(0);
});

test("B31 features with minimum version 0 are returned in version 4 and omitted in version 3 (KAFKA-17011)", () => {
  expect(send(3).supportedFeatures).toEqual([{ name: "metadata.version", minVersion: 7, maxVersion: 30 }]);
  expect(send(4).supportedFeatures).toContainEqual({
    name: "eligible.leader.replicas.version",
    minVersion: 0,
    maxVersion: 1,
  });
});

test("B31 finalized features come from the metadata", () => {
  for (const version of [3, 4]) {
    const { finalizedFeatures, finalizedFeaturesEpoch, zkMigrationReady } = send(version);
    expect(finalizedFeatures).toEqual([
      { name: "metadata.version", minVersionLevel: 30, maxVersionLevel: 30 },
      { name: "eligible.leader.replicas.version", minVersionLevel: 1, maxVersionLevel: 1 },
      { name: "transaction.version", minVersionLevel: 2, maxVersionLevel: 2 },
      { name: "group.version", minVersionLevel: 1, maxVersionLevel: 1 },
      { name: "share.version", minVersionLevel: 1, maxVersionLevel: 1 },
      { name: "vitrine.version", minVersionLevel: 1, maxVersionLevel: 1 },
    ]);
    expect(finalizedFeaturesEpoch).toBeGreaterThan(0);
    expect(zkMigrationReady).toBe(false);
  }
});

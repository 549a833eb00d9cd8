import { ApiKey, newFetchRequest, newFindCoordinatorRequest, newMetadataRequest } from "@vitrine/protocol/types";
import { expect, test } from "vitest";
import { isRead } from "../../src/network-engine/read-only.ts";

test("only the APIs that describe, list or fetch are reads", () => {
  const conditional = ["Metadata", "Fetch", "FindCoordinator"];
  const reads = Object.entries(ApiKey).filter(([name, key]) => !conditional.includes(name) && isRead(key, 0, {}));
  const others = reads.map(([name]) => name).filter((name) => !/Describe|^List/.test(name));
  expect(others.toSorted()).toEqual(["ApiVersions", "OffsetFetch", "OffsetForLeaderEpoch"]);
  expect(isRead(9_999, 0, {})).toBe(false);
});

test("Metadata is a read only if it cannot create a topic", () => {
  const named = (allowAutoTopicCreation: boolean) => newMetadataRequest({ topics: [], allowAutoTopicCreation });
  expect(isRead(ApiKey.Metadata, 12, named(false))).toBe(true);
  expect(isRead(ApiKey.Metadata, 12, named(true))).toBe(false);
  expect(isRead(ApiKey.Metadata, 3, named(false))).toBe(false);
  expect(isRead(ApiKey.Metadata, 3, newMetadataRequest({ topics: null }))).toBe(true);
});

test("a follower's Fetch and the lookup of a share coordinator are not reads", () => {
  const consumer = newFetchRequest();
  expect(isRead(ApiKey.Fetch, 12, consumer)).toBe(true);
  expect(isRead(ApiKey.Fetch, 12, { ...consumer, replicaId: 2 })).toBe(false);
  expect(isRead(ApiKey.Fetch, 17, { ...consumer, replicaState: { replicaId: 2, replicaEpoch: 1 } })).toBe(false);
  expect(isRead(ApiKey.FindCoordinator, 6, newFindCoordinatorRequest({ keyType: 2 }))).toBe(false);
});

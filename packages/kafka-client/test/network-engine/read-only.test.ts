import {
  ApiKey,
  newFetchRequest,
  newFindCoordinatorRequest,
  newMetadataRequest,
  PEER_ADVERTISED,
} from "@vitrine/protocol/types";
import { expect, test } from "vitest";
import { OPERATION_NAMES, sampleOf } from "../../../protocol/test/operation-samples.ts";
import { BrokerRequests } from "../../src/network-engine/broker-requests.ts";
import { isRead } from "../../src/network-engine/read-only.ts";

const EMPTY = { topics: [], groups: [] };

test("only the APIs that describe, list or fetch are reads", () => {
  const conditional = ["Metadata", "Fetch", "FindCoordinator"];
  const reads = Object.entries(ApiKey).filter(([name, key]) => !conditional.includes(name) && isRead(key, 0, EMPTY));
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

test("a read-only engine sends only the internal operations that change nothing", async () => {
  const sent: string[] = [];
  for (const name of OPERATION_NAMES) {
    const request = (...args: unknown[]) => {
      sent.push(name);
      (args.at(-1) as (result: object) => void)({ ok: true, body: {} });
    };
    const requests = new BrokerRequests({
      engine: { isReadOnly: true },
      network: { request },
      versions: { of: async () => ({ ok: true, versions: PEER_ADVERTISED }) },
      onResponse: () => {},
    } as never);
    const { apiKey, version, body } = sampleOf(name);
    await requests.send(1, apiKey, body, { to: { node: 1 }, timeoutMs: 1_000, version });
  }
  expect(sent).toEqual([
    "copyRange",
    "previewRetention",
    "searchKey",
    "readKeys",
    "lookUpKeys",
    "fetchStarts",
    "groupStart",
    "filterProducers",
    "groupEvidence",
    "probeQueues",
    "describeQueue",
    "skipLag",
    "listDenials",
    "appliedOffset",
    "reportReleases",
  ]);
});

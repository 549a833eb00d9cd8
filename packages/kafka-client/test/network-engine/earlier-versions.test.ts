import { ZERO_UUID } from "@vitrine/core";
import {
  ApiKey,
  newDeleteTopicsRequest,
  newFindCoordinatorRequest,
  newFindCoordinatorResponse,
  newInitProducerIdRequest,
  newOffsetFetchRequest,
  newOffsetFetchResponse,
} from "@vitrine/protocol/types";
import { encodeRequest } from "@vitrine/protocol";
import { expect, test } from "vitest";
import { earlierForm } from "../../src/network-engine/earlier-versions.ts";

test("FindCoordinator is split by group before version 4, and the responses are merged", () => {
  const body = newFindCoordinatorRequest({ keyType: 0, coordinatorKeys: ["a", "b"] });
  expect(earlierForm(ApiKey.FindCoordinator, 4, body)).toBeNull();
  const form = earlierForm(ApiKey.FindCoordinator, 3, body)!;
  const header = { apiKey: ApiKey.FindCoordinator, apiVersion: 3, correlationId: 1, clientId: null };
  // The codec rejects fields that the version lacks.
  expect(() => form.bodies.map((one) => encodeRequest(header, one))).not.toThrow();
  const responses = [1, 2].map((nodeId) => newFindCoordinatorResponse({ nodeId, host: "h", port: 9092 }));
  expect(form.merge(responses)).toMatchObject({
    coordinators: [
      { key: "a", nodeId: 1, errorCode: 0 },
      { key: "b", nodeId: 2, errorCode: 0 },
    ],
  });
});

test("OffsetFetch is split by group before version 8", () => {
  const group = (groupId: string) => ({ groupId, memberId: null, memberEpoch: -1, topics: null });
  const body = newOffsetFetchRequest({ groups: [group("a"), group("b")], requireStable: true });
  const form = earlierForm(ApiKey.OffsetFetch, 7, body)!;
  expect(form.bodies).toMatchObject([
    { groupId: "a", topics: null, requireStable: true },
    { groupId: "b", topics: null },
  ]);
  const partition = { partitionIndex: 0, committedOffset: 7, committedLeaderEpoch: 1, metadata: "", errorCode: 0 };
  const response = newOffsetFetchResponse({ topics: [{ name: "t", partitions: [partition] }] });
  expect(form.merge([response, newOffsetFetchResponse({ errorCode: 16 })])).toMatchObject({
    groups: [
      { groupId: "a", errorCode: 0, topics: [{ name: "t", partitions: [{ committedOffset: 7 }] }] },
      { groupId: "b", errorCode: 16, topics: [] },
    ],
  });
});

test("a topic is deleted by its name alone before version 6", () => {
  const body = newDeleteTopicsRequest({ topics: [{ name: "t", topicId: ZERO_UUID }], topicNames: ["t"] });
  const [sent] = earlierForm(ApiKey.DeleteTopics, 5, body)!.bodies;
  const header = { apiKey: ApiKey.DeleteTopics, apiVersion: 5, correlationId: 1, clientId: null };
  expect(sent).toMatchObject({ topicNames: ["t"] });
  expect(() => encodeRequest(header, sent)).not.toThrow();
});

test("InitProducerId omits the current epoch before version 3", () => {
  const body = newInitProducerIdRequest({ transactionalId: "t", producerId: 7, producerEpoch: 2 });
  expect(earlierForm(ApiKey.InitProducerId, 3, body)).toBeNull();
  const [sent] = earlierForm(ApiKey.InitProducerId, 2, body)!.bodies;
  const header = { apiKey: ApiKey.InitProducerId, apiVersion: 2, correlationId: 1, clientId: null };
  expect(() => encodeRequest(header, body)).toThrow("producerId");
  expect(() => encodeRequest(header, sent)).not.toThrow();
});

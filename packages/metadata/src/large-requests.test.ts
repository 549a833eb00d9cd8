import { Offset, randomUuid, seededRandom } from "@vitrine/core";
import { newCreateTopicsRequest, newCreateTopicsRequestCreatableTopic } from "@vitrine/protocol/types";
import { expect, test } from "vitest";
import { Draft } from "./control/draft.ts";
import { topicRecord } from "./image/records.ts";
import { repeated } from "./repeated.ts";
import { TestCluster } from "../test/test-cluster.ts";

test("what stands more than once is told once", () => {
  expect([...repeated(["a", "b", "a", "c", "a", "b"])]).toEqual(["a", "b"]);
});

test("M41 a request that names a hundred thousand topics costs as much as its names", () => {
  const cluster = TestCluster.of(1);
  const topics = Array.from({ length: 100_000 }, (_, at) =>
    newCreateTopicsRequestCreatableTopic({ name: `t_${at}`, numPartitions: 1, replicationFactor: 1 }),
  );
  const { reply } = cluster.run({ type: "createTopics", request: newCreateTopicsRequest({ topics }) });
  expect(reply.topics).toHaveLength(topics.length);
});

test("M96 a decision copies the cluster once, however much it changes, and leaves what it began with as it was", () => {
  const { image } = TestCluster.of(1);
  const random = seededRandom(1);
  const draft = new Draft(image, { nowMs: 0, nextOffset: Offset(image.offset) }, 1);
  draft.add([topicRecord({ name: "a", topicId: randomUuid(random) })]);
  const { topicsByName } = draft.image;
  draft.add([topicRecord({ name: "b", topicId: randomUuid(random) })]);
  expect(draft.image.topicsByName).toBe(topicsByName);
  expect([[...topicsByName.keys()], [...image.topicsByName.keys()]]).toEqual([["a", "b"], []]);
});

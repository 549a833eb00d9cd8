import { errorCode, Offset, randomUuid, seededRandom } from "@vitrine/core";
import { newCreateTopicsRequest, newCreateTopicsRequestCreatableTopic } from "@vitrine/protocol/types";
import { expect, test } from "vitest";
import { BrokerSessions } from "./control/broker-sessions.ts";
import { createTopics, NEW_PARTITIONS_MAX } from "./control/create-topics.ts";
import { Draft } from "./control/draft.ts";
import { topicRecord } from "./image/records.ts";
import { repeated } from "./repeated.ts";
import { TestCluster } from "../test/test-cluster.ts";
import { LogEnds } from "./control/log-ends.ts";
import { DiskWitnesses } from "./control/disk-witnesses.ts";
import { FitnessJudge } from "./control/fitness-judge.ts";
import { StartReports } from "./control/start-reports.ts";

test("each duplicate is reported once", () => {
  expect([...repeated(["a", "b", "a", "c", "a", "b"])]).toEqual(["a", "b"]);
});

/** Counts reads of the requested names and passes over the cluster's topics, which would show quadratic work. */
function createCounting(count: number) {
  const { image, settings, random } = TestCluster.of(1);
  const draft = new Draft(image, { nowMs: 0, nextOffset: Offset(image.offset) }, 1);
  // After its first record, a draft keeps the same maps (M96).
  draft.add([topicRecord({ name: "first", topicId: randomUuid(random) })]);
  let passes = 0;
  for (const map of [draft.image.topicsByName, draft.image.topicsById])
    for (const method of ["keys", "values", "entries", "forEach", Symbol.iterator] as const) {
      const value = (...args: unknown[]): unknown => (passes++, Reflect.apply(Map.prototype[method], map, args));
      Object.defineProperty(map, method, { value });
    }
  let nameReads = 0;
  const topics = Array.from({ length: count }, (_, at) => ({
    ...newCreateTopicsRequestCreatableTopic({ numPartitions: 1, replicationFactor: 1 }),
    get name() {
      if (++nameReads > 30 * count) throw new Error("the requested names were read more than 30 times each");
      // The underscore requires the check for colliding metric names.
      return `t_${at}`;
    },
  }));
  const control = {
    settings,
    random,
    sessions: new BrokerSessions(),
    logEnds: new LogEnds(),
    fitness: new FitnessJudge(0),
    disks: new DiskWitnesses(0),
    starts: new StartReports(),
  };
  const reply = createTopics(control, draft, { type: "createTopics", request: newCreateTopicsRequest({ topics }) });
  expect(reply.topics).toHaveLength(count);
  const errorCodes = [...new Set(reply.topics.map((topic) => topic.errorCode))];
  return { errorCodes, created: draft.image.topicsByName.size - 1, passes };
}

test("M41 the work of creating topics is linear in their number", () => {
  expect(createCounting(1_000)).toEqual({ errorCodes: [0], created: 1_000, passes: 1 });
});

test("M41 a request over the partition limit is rejected with linear work", () => {
  const errorCodes = [errorCode("POLICY_VIOLATION")];
  expect(createCounting(NEW_PARTITIONS_MAX + 1)).toEqual({ errorCodes, created: 0, passes: 0 });
});

test("M96 a decision copies the image once, however much it changes, and leaves the original unmodified", () => {
  const { image } = TestCluster.of(1);
  const random = seededRandom(1);
  const draft = new Draft(image, { nowMs: 0, nextOffset: Offset(image.offset) }, 1);
  draft.add([topicRecord({ name: "a", topicId: randomUuid(random) })]);
  const { topicsByName } = draft.image;
  draft.add([topicRecord({ name: "b", topicId: randomUuid(random) })]);
  expect(draft.image.topicsByName).toBe(topicsByName);
  expect([[...topicsByName.keys()], [...image.topicsByName.keys()]]).toEqual([["a", "b"], []]);
});

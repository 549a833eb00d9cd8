import type { BrokerInfo, Engine, TopicInfo } from "@vitrine/kafka-client/engine";
import { expect, test } from "vitest";
import { listAtCoordinators, unavailableCoordinators } from "./coordinators.ts";

/** Broker 3 is down. */
const engineWith = (leaders: readonly number[]) => ({
  broker: (id: number) => ({ id, fenced: id === 3 }) as BrokerInfo,
  topic: () => ({ partitions: leaders.map((leader) => ({ leader, replicas: [2, 3] })) }) as unknown as TopicInfo,
});

test("a broker that is down is reported as unavailable only until another coordinator replaces it", () => {
  expect(unavailableCoordinators(engineWith([1, 2]), "t", [])).toEqual([]);
  expect(unavailableCoordinators(engineWith([1, 2]), "t", [2])).toEqual([2]);
  expect(unavailableCoordinators(engineWith([1, 3]), "t", [2])).toEqual([2, 3]);
  expect(unavailableCoordinators(engineWith([1, -1]), "t", [])).toEqual([3]);
});

test("a client's first listing reports a coordinator that is down, although the topic was not tracked yet", async () => {
  const loaded = engineWith([1, 3]);
  let isTracked = false;
  const engine: Pick<Engine, "topic" | "broker" | "brokers" | "loadTopics"> = {
    ...loaded,
    brokers: () => [],
    topic: () => (isTracked ? loaded.topic() : undefined),
    loadTopics: async () => (isTracked = true),
  };
  expect((await listAtCoordinators(engine as Engine, "t", async () => [])).unavailable).toEqual([3]);
});

test("a first listing during an outage is not reported as complete", async () => {
  const engine = {
    brokers: () => [{ id: 1, fenced: true }],
    topic: () => undefined,
    loadTopics: async () => false,
  } as unknown as Engine;
  expect((await listAtCoordinators(engine, "t", async () => [])).unavailable).toEqual([1]);
});

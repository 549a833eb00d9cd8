import { randomBelow, seededRandom } from "@vitrine/core";
import type { BrokerInfo, Engine, TopicInfo } from "@vitrine/kafka-client/engine";
import { expect, test } from "vitest";
import { describeAtCoordinators, listAtCoordinators, unavailableCoordinators } from "./coordinators.ts";
import { fakeEngine } from "../../test/fake-engine.ts";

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
  const engine = fakeEngine({
    brokers: () => [{ id: 1, fenced: true }],
    topic: () => undefined,
    loadTopics: async () => false,
  });
  expect((await listAtCoordinators(engine, "t", async () => [])).unavailable).toEqual([1]);
});

test("each listed entry is described once, by its own coordinator, in requests of at most 200", async () => {
  const random = seededRandom(1);
  const coordinators = [5, 9, 9, 9, 2, 2];
  const entries = Array.from({ length: 900 }, (_, id) => ({ id, coordinator: coordinators[randomBelow(random, 6)]! }));
  const sizes: number[] = [];
  const described = await describeAtCoordinators(entries, async (node, batch) => {
    sizes.push(batch.length);
    return batch.map(({ id }) => ({ id, coordinator: node }));
  });
  expect(described.toSorted((a, b) => a.id - b.id)).toEqual(entries);
  expect(Math.max(...sizes)).toBe(200);
});

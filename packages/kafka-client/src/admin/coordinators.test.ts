import type { BrokerInfo, TopicInfo } from "@vitrine/engine";
import { expect, test } from "vitest";
import { unavailableCoordinators } from "./coordinators.ts";

/** Broker 3 is down. */
const engineWith = (leaders: readonly number[]) => ({
  broker: (id: number) => ({ id, fenced: id === 3 }) as BrokerInfo,
  topic: () => ({ partitions: leaders.map((leader) => ({ leader, replicas: [2, 3] })) }) as unknown as TopicInfo,
});

test("who is down is missing in a list only while no other coordinates in its place", () => {
  expect(unavailableCoordinators(engineWith([1, 2]), "t", [])).toEqual([]);
  expect(unavailableCoordinators(engineWith([1, 2]), "t", [2])).toEqual([2]);
  expect(unavailableCoordinators(engineWith([1, 3]), "t", [2])).toEqual([2, 3]);
  expect(unavailableCoordinators(engineWith([1, -1]), "t", [])).toEqual([3]);
});

import type { LiveEvent } from "@vitrine/api";
import { expect, test } from "vitest";
import { eventMarks } from "./event-marks.ts";

const election: LiveEvent = {
  type: "leader",
  topic: "orders",
  p: 0,
  leader: 1,
  from: 2,
  epoch: 1,
  partition_epoch: 1,
  isr: [1],
  replicas: [1, 2],
};
const down = (node: number): LiveEvent => ({
  type: "process",
  node,
  state: "down",
  since: 0,
  from: "online",
  pid: null,
  reason: null,
});

test("a failure labels the mark that it shares with its elections, and a topic's first leader is not an election", () => {
  const timeline = [
    [0, { ...election, from: -1 }],
    [20_000, election],
    [20_100, down(2)],
    [21_000, election],
    [60_000, election],
    [90_000, down(101)],
  ] as const;
  const events = timeline.map(([ts, e], seq) => ({ ts, e, seq, next: "" }));
  expect(eventMarks(events, ["1", "2"]).map(({ ts, label, isFailure }) => [ts, label, isFailure])).toEqual([
    [20_100, "Broker 2 down", true],
    [60_000, "Election", false],
    [90_000, "Controller 101 down", true],
  ]);
});

import { Offset } from "@vitrine/core";
import { expect, test } from "vitest";
import { LogHost, type Settings } from "../../test/log-host.ts";
import { firstRecentArrival, markArrivals } from "./arrivals.ts";

function setUp(settings: Settings = {}) {
  const host = new LogHost();
  host.configure({ "vitrine.retention.arrival.enable": true, "retention.ms": 3_200, ...settings });
  const { log } = host.add(0);
  const arrive = (wallMs: number, batches = 1) => {
    host.append(log, batches);
    markArrivals(log, host.configOf(), wallMs);
    return log.arrivals;
  };
  return { log, arrive, recentAt: (wallMs: number) => firstRecentArrival(log, host.configOf(), wallMs, -Infinity) };
}

test("new records get one mark per 32nd of the retention time, and are retained that long after it", () => {
  const { log, arrive, recentAt } = setUp();
  expect(arrive(50, 0)).toEqual([]);
  for (const wallMs of [100, 199, 200]) arrive(wallMs);
  expect(arrive(900, 0)).toEqual([
    [2, 199],
    [3, 200],
  ]);
  expect([3_399, 3_400, 3_401].map(recentAt)).toEqual([0, 2, 3]);
  log.setLogStartOffset(Offset(2));
  expect(arrive(900)).toEqual([
    [3, 200],
    [4, 900],
  ]);
});

test("the last 64 marks are kept", () => {
  const { log, arrive } = setUp({ "retention.ms": 0 });
  for (let wallMs = 1; wallMs <= 65; wallMs++) arrive(wallMs);
  expect([log.arrivals.length, log.arrivals[0]]).toEqual([64, [2, 2]]);
});

test.each<Settings>([
  { "vitrine.retention.arrival.enable": false },
  { "cleanup.policy": "compact" },
  { "retention.ms": -1 },
])("a topic with %j has no marks", (settings) => expect(setUp(settings).arrive(100)).toEqual([]));

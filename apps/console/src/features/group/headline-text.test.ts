import { GROUP_STATUSES, type GroupStatus } from "@vitrine/api";
import { expect, test } from "vitest";
import { alarm, healthOf, trending } from "../../../../../packages/monitoring/test/measured-groups.ts";
import { headlineText } from "./headline-text.ts";

const TRENDS: Partial<Record<GroupStatus, Parameters<typeof trending>[1]>> = {
  caught_up: { pace: "current" },
  draining: { pace: "shrinking", rate: 1, lagRate: -1 },
  behind: { pace: "steady" },
  rebalancing: { reader: "changing" },
  rewound: { hasRewound: true },
  stopped: { reader: "none" },
};

/** The server's own message for a group with two partitions in this status, and a third that is idle. */
function messageOf(verdict: GroupStatus, members: number, lag = 3_012): string {
  const idle = trending(0, { reader: "none" });
  const partition = verdict === "idle" ? idle : trending(lag, TRENDS[verdict] ?? {});
  const alarms = verdict === "stalled" || verdict === "growing" ? [alarm(verdict, "warning", 0, 1)] : [];
  const health = healthOf([partition, partition, idle], alarms, { members });
  expect(health.verdict).toBe(verdict);
  return health.text;
}

test.each(GROUP_STATUSES)("the headline of a group that is %s has a short title, and no lag of its own", (verdict) => {
  for (const members of [0, 1, 2]) {
    const { title, detail } = headlineText({ verdict_text: messageOf(verdict, members), members });
    expect(title).toMatch(/^[A-Z][a-z]+(?: [a-z]+){0,3}$/);
    expect(detail).toMatch(/^\w/);
    expect(detail).not.toMatch(/6,024|9,036/);
  }
});

test("the headline stays the same when the lag of a group that keeps up touches zero", () => {
  const [none, some] = [0, 4].map((lag) => headlineText({ verdict_text: messageOf("caught_up", 2, lag), members: 2 }));
  expect(none).toEqual({ title: "Keeping up", detail: "2 members commit records as they arrive" });
  expect(some).toEqual(none);
});

test("the explanation still names the partitions that wait", () => {
  expect(headlineText({ verdict_text: messageOf("stalled", 1), members: 1 })).toEqual({
    title: "Stalled",
    detail: "records are waiting on 2 partitions, and no offsets are being committed there",
  });
});

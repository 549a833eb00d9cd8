import { evaluateGroup, GROUP_STATUSES, type GroupHealthInput, type GroupStatus } from "@vitrine/api";
import { expect, test } from "vitest";
import { headlineText } from "./headline-text.ts";

/** The server's own message for a group with two partitions in this status, and a third that keeps up. */
function messageOf(verdict: GroupStatus, members: number, lag = 3_012): string {
  const partition = (name: string, status: GroupStatus) =>
    ({ name, lag, verdict: status, rate: 1, lagRate: -1 }) as GroupHealthInput["partitions"][number];
  const partitions = [partition("orders/0", verdict), partition("orders/1", verdict), partition("orders/2", "idle")];
  const times = { stateSinceMs: 0, commitMs: 0, nowMs: 90_000 };
  return evaluateGroup({ state: "Stable", members, coordinator: 1, partitions, lag: 3 * lag, ...times }).text;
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

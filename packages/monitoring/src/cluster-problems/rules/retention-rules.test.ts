import { expect, test } from "vitest";
import { caughtUp, Scene } from "../../../test/group-scene.ts";

test("PB14: a loss outlasts the consumer's reset, until it is dismissed", () => {
  const scene = Object.assign(new Scene(), { members: 0, committed: 13 });
  scene.run(10);
  Object.assign(scene, { logStart: 100, committed: 100, members: 1 });
  scene.run(60, { commitEveryS: 1 });
  expect(scene.problems).toMatchObject([{ title: "Group billing lost up to 87 unread records of orders" }]);
  scene.dismiss();
  expect(scene.run(10, { commitEveryS: 1 })).toEqual([]);
});

test("PB14: retention that overtakes a slow consumer is a loss, but not the deletion of what it has read", () => {
  for (const [step, expected] of [
    [2, ["records-lost"]],
    [Infinity, []],
  ] as const) {
    const scene = caughtUp();
    scene.run(22, { commitEveryS: 5, step });
    scene.logStart = scene.log.length;
    expect(scene.run(20, { commitEveryS: 2 })).toEqual(expected);
  }
});

test.each([{ retentionMs: 100_000 }, { retentionBytes: 1_000 }])(
  "PB15: unread records near %o are expiring",
  (limit) => {
    const scene = Object.assign(new Scene(), { members: 0 });
    Object.assign(scene.topic, limit);
    expect([scene.run(75), scene.run(15)]).toEqual([[], ["records-expiring"]]);
    scene.members = 1;
    expect(scene.run(30, { commitEveryS: 1, step: 12 })).toEqual([]);
    expect(scene.run(60, { commitEveryS: 1, step: 2 })).toEqual(["records-expiring"]);
  },
);

test("PB14: the dismissed loss of an abandoned group returns only after the group has committed", () => {
  const scene = Object.assign(new Scene(), { members: 0 });
  const overtake = () => {
    scene.run(130);
    scene.logStart = scene.log.length;
    return scene.run(1);
  };
  overtake();
  scene.dismiss();
  expect(overtake()).toEqual([]);
  scene.run(1, { commitEveryS: 1 });
  expect(overtake()).toEqual(["records-lost"]);
});

test("unread records that a clear removed are not lost (PB14)", () => {
  const scene = Object.assign(new Scene(), { members: 0, committed: 13 });
  scene.run(10);
  Object.assign(scene, { logStart: 100, cleared: 100, committed: 100, members: 1 });
  scene.run(60, { commitEveryS: 1 });
  expect(scene.problems).toEqual([]);
});

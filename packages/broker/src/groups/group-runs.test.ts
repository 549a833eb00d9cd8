/** A run lasts while a group has members. The expected values list who joined when, in each run. */
import { expect, test } from "vitest";
import { GroupRuns } from "./group-runs.ts";

const [ANN, BOB] = [
  { clientId: "ann", host: "/one" },
  { clientId: "bob", host: "/two" },
];

test("a group's run has each client's first join, its own topics, and the memberships of earlier runs", () => {
  const runs = new GroupRuns();
  runs.addMember("billing", ANN, ["orders"], 10);
  runs.addMember("audit", BOB, ["events"], 15);
  runs.addMember("billing", BOB, ["users"], 20);
  runs.addMember("billing", ANN, ["orders"], 30);
  runs.end("billing", 40);
  const earlier = [
    { ...ANN, sinceMs: 10, untilMs: 40 },
    { ...BOB, sinceMs: 20, untilMs: 40 },
  ];
  expect(runs.of("billing")).toEqual({ memberships: earlier, topics: ["orders", "users"], mayContinue: false });
  runs.addMember("billing", BOB, ["refunds"], 50);
  expect(runs.of("billing")).toEqual({
    memberships: [...earlier, { ...BOB, sinceMs: 50 }],
    topics: ["refunds"],
    mayContinue: false,
  });
  runs.forget("billing");
  expect([runs.of("billing"), runs.of("audit")?.topics]).toEqual([null, ["events"]]);
});

test("an inherited group's run is unknown until its members have left", () => {
  const runs = new GroupRuns();
  runs.inherit("active", true);
  runs.inherit("empty", false);
  expect(runs.of("empty")).toEqual({ memberships: [], topics: [], mayContinue: true });
  for (const group of ["active", "empty"]) runs.addMember(group, ANN, [], 10);
  expect([runs.of("active"), runs.of("empty")?.mayContinue]).toEqual([null, true]);
  runs.end("active", 20);
  runs.addMember("active", BOB, [], 30);
  expect(runs.of("active")).toEqual({ memberships: [{ ...BOB, sinceMs: 30 }], topics: [], mayContinue: false });
});

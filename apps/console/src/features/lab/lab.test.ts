import { expect, test } from "vitest";
import { activityOf, lastActivityMs } from "./activity.ts";
import { isRunActive, withLine } from "./lab-runner.ts";
import type { LabRun } from "./lab-runner.ts";
import { runDisabledReason } from "./run-disabled-reason.ts";

const run: LabRun = {
  scenario: "split",
  topics: [],
  groups: [],
  steps: [],
  samples: [],
  end: null,
  startedAtMs: 0,
  error: null,
  stopping: false,
};

test("a run is updated line by line and is active until its final line", () => {
  const updated = withLine(withLine(run, { lab: "begins", scenario: "split", topics: ["lab-split"], groups: [] }), {
    lab: "step",
    at_ms: 20,
    text: "Broker 1 leads.",
  });
  expect(updated).toMatchObject({ topics: ["lab-split"], steps: [{ atMs: 20, text: "Broker 1 leads." }] });
  expect(isRunActive(updated)).toBe(true);
  const ended = withLine(updated, { lab: "ends", at_ms: 90, outcome: "done", healthy: true, clients: [], seen: [] });
  expect(isRunActive(ended)).toBe(false);
});

test("activity is the normalized difference between samples, starting at each client's first sample", () => {
  const of = (name: string, acknowledged: number, refused = 0) => ({
    name,
    about: "",
    counts: { acknowledged, refused },
  });
  const activity = activityOf([
    { atMs: 250, clients: [of("a", 10)] },
    { atMs: 500, clients: [of("a", 30), of("b", 0)] },
    { atMs: 750, clients: [of("a", 40, 5), of("b", 0, 1)] },
  ]);
  expect(activity).toEqual([
    {
      name: "a",
      activity: [
        { atMs: 500, good: 1, bad: 0 },
        { atMs: 750, good: 0.5, bad: 1 },
      ],
    },
    { name: "b", activity: [{ atMs: 750, good: 0, bad: 0.2 }] },
  ]);
  expect(lastActivityMs(activity)).toBe(750);
});

test("the Run button reports a missing sign-in before any other obstacle", () => {
  const ready = { mayControl: true, error: null, hindrance: null, needsConsent: false };
  expect(runDisabledReason(ready)).toBeNull();
  expect(runDisabledReason({ ...ready, mayControl: false, hindrance: "x" })).toContain("Sign in to run scenarios");
  expect(runDisabledReason({ ...ready, hindrance: "the cluster is not whole" })).toBe("The cluster is not whole.");
  expect(runDisabledReason({ ...ready, needsConsent: true })).toContain("Run anyway");
});

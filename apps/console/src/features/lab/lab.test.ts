import { expect, test } from "vitest";
import { beatsOf, lastBeatMs } from "./beats.ts";
import { isPlaying, withLine } from "./lab-player.ts";
import type { LabPlay } from "./lab-player.ts";
import { whyNotNow } from "./why-not-now.ts";

const play: LabPlay = {
  scenario: "split",
  topics: [],
  groups: [],
  steps: [],
  moments: [],
  end: null,
  fault: null,
  stopping: false,
};

test("a run is updated line by line and is active until its final line", () => {
  const told = withLine(withLine(play, { lab: "begins", scenario: "split", topics: ["lab-split"], groups: [] }), {
    lab: "step",
    at_ms: 20,
    text: "Broker 1 leads.",
  });
  expect(told).toMatchObject({ topics: ["lab-split"], steps: [{ atMs: 20, text: "Broker 1 leads." }] });
  expect(isPlaying(told)).toBe(true);
  const ended = withLine(told, { lab: "ends", at_ms: 90, outcome: "done", healthy: true, clients: [], seen: [] });
  expect(isPlaying(ended)).toBe(false);
});

test("activity is the normalized difference between samples, starting at each client's first sample", () => {
  const of = (name: string, acknowledged: number, refused = 0) => ({
    name,
    about: "",
    counts: { acknowledged, refused },
  });
  const beats = beatsOf([
    { atMs: 250, clients: [of("a", 10)] },
    { atMs: 500, clients: [of("a", 30), of("b", 0)] },
    { atMs: 750, clients: [of("a", 40, 5), of("b", 0, 1)] },
  ]);
  expect(beats).toEqual([
    {
      name: "a",
      beats: [
        { atMs: 500, good: 1, bad: 0 },
        { atMs: 750, good: 0.5, bad: 1 },
      ],
    },
    { name: "b", beats: [{ atMs: 750, good: 0, bad: 0.2 }] },
  ]);
  expect(lastBeatMs(beats)).toBe(750);
});

test("the Run button reports a missing sign-in before any other obstacle", () => {
  const ready = { mayControl: true, fault: null, hindrance: null, needsWord: false };
  expect(whyNotNow(ready)).toBeNull();
  expect(whyNotNow({ ...ready, mayControl: false, hindrance: "x" })).toContain("Sign in to run scenarios");
  expect(whyNotNow({ ...ready, hindrance: "the cluster is not whole" })).toBe("The cluster is not whole.");
  expect(whyNotNow({ ...ready, needsWord: true })).toContain("Run anyway");
});

import type { BrokerEvent, HistoryStep, LiveEvent, NodeState } from "@vitrine/api";
import { expect, test } from "vitest";
import { pointAfter } from "./after-event.ts";

const event = (e: LiveEvent, offset = 10) => ({ e, ts: 60_000, next: `e:${offset}@1` });
const process = (state: NodeState) =>
  ({ type: "process", node: 2, state, since: 60_000, from: null, pid: null, reason: null }) as const;
const broker = (id: number, change: BrokerEvent["change"]) =>
  ({ type: "broker", broker: id, change, epoch: 1, state: null }) as const;
const elected = { type: "controller", controller: 1, from: 2, epoch: 2, has_quorum: true } as const;
const step = (at: number, ts: number, e: LiveEvent): HistoryStep => ({ at, ts, changes: 1, events: [{ text: "", e }] });
const data = [
  step(5, 30_000, broker(2, "fenced")),
  step(11, 60_200, elected),
  step(12, 60_250, broker(3, "fenced")),
  step(15, 60_300, broker(2, "fenced")),
  step(19, 65_000, broker(2, "unfenced")),
];
const history = { data, quorum_losses: [{ at: 10, from: 60_010, to: 60_200 }] };

test.each([
  ["a kill", event(process("down")), "15"],
  ["a kill that was reported after the fencing", event(process("down"), 16), "16"],
  ["a start", event(process("online")), "19"],
  ["an election", event(elected), "11"],
  ["a metadata change", event(broker(3, "fenced"), 12), "12"],
])("%s leads to the step that records it", (_name, given, at) => {
  expect(pointAfter(given, history)).toEqual({ at, showsEffect: true });
});

test("the kill of a controller that is not fenced leads to the election that replaces it", () => {
  const elections = [
    step(11, 60_100, { ...elected, from: 3, controller: 2 }),
    step(13, 60_200, { ...elected, from: 2, controller: 1 }),
    step(17, 60_300, { ...elected, from: 1, controller: 4 }),
  ];
  const afterKill = (node: number) =>
    pointAfter(event({ ...process("down"), node }), { data: elections, quorum_losses: [] });
  expect([1, 2, 3, 4].map(afterKill)).toEqual([
    { at: "17", showsEffect: true },
    { at: "13", showsEffect: true },
    { at: "11", showsEffect: true },
    { at: "10", showsEffect: false },
  ]);
});

test("a loss of the quorum, and the kill that caused it, lead into the loss and not to the recovery", () => {
  const lost = { data: [step(15, 70_000, broker(2, "fenced"))], quorum_losses: [{ at: 10, from: 60_010, to: 70_000 }] };
  for (const e of [process("down"), { ...elected, controller: -1, has_quorum: false }])
    expect(pointAfter(event(e), lost)).toEqual({ at: "1970-01-01T00:01:01.010Z", showsEffect: true });
});

test("an event that left no trace in the metadata does not claim to show its effect", () => {
  const unchanged = { data: data.slice(0, 1), quorum_losses: [] };
  expect(pointAfter(event(process("frozen")), unchanged)).toEqual({ at: "10", showsEffect: false });
});

test("an election leads to the step of its own controller, not to an earlier election", () => {
  const elections = [step(11, 60_100, { ...elected, controller: 3 }), step(13, 60_200, elected)];
  expect(pointAfter(event(elected), { data: elections, quorum_losses: [] })?.at).toBe("13");
});

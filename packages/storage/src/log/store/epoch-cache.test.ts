import { Offset } from "@vitrine/core";
import * as fc from "fast-check";
import { describe, expect, test, vi } from "vitest";
import { EpochCache, type EpochEntry } from "./epoch-cache.ts";

const entries = (...pairs: [number, number][]): EpochEntry[] =>
  pairs.map(([epoch, start]) => ({ epoch, startOffset: Offset(start) }));
const cache = (...pairs: [number, number][]) => new EpochCache(entries(...pairs));

describe("epoch cache", () => {
  test("L20 the same epoch again changes nothing, a later epoch at a later offset is added", () => {
    const epochs = cache([1, 0]);
    epochs.assign(1, Offset(5));
    epochs.assign(3, Offset(9));
    expect(epochs.entries).toEqual(entries([1, 0], [3, 9]));
    expect(epochs.latestEpoch).toBe(3);
  });

  test("L20 an epoch without records is replaced by the next epoch at the same offset", () => {
    const epochs = cache([1, 0], [2, 9]);
    epochs.assign(4, Offset(9));
    expect(epochs.entries).toEqual(entries([1, 0], [4, 9]));
  });

  test.each([
    ["a known epoch ends where the next begins", 2, { epoch: 2, endOffset: 20 }],
    ["the latest ends at the log's end", 6, { epoch: 6, endOffset: 50 }],
    ["an epoch between two gives the lower one, with its epoch (KIP-279)", 4, { epoch: 2, endOffset: 20 }],
    ["an epoch above the latest gives the latest", 9, { epoch: 6, endOffset: 50 }],
    ["an epoch before the first gives itself and the first start", 1, { epoch: 1, endOffset: 10 }],
    ["an undefined epoch has no end offset", -1, { epoch: -1, endOffset: -1 }],
  ])("L21 %s", (_, requested, expected) => {
    expect(cache([2, 10], [5, 20], [6, 30]).endOffsetFor(requested, Offset(50))).toEqual(expected);
  });

  test("L21 an empty cache has no end offset", () => {
    expect(cache().endOffsetFor(3, Offset(50))).toEqual({ epoch: -1, endOffset: -1 });
  });

  test("L22 truncation forgets epochs that begin at or after the new end", () => {
    const epochs = cache([1, 0], [2, 10], [3, 20]);
    epochs.truncateFromEnd(Offset(10));
    expect(epochs.entries).toEqual(entries([1, 0]));
  });

  test.each([
    ["inside an epoch moves that epoch's start", 15, entries([2, 15], [3, 20])],
    ["at the start of an epoch", 20, entries([3, 20])],
    ["at the first entry", 0, entries([1, 0], [2, 10], [3, 20])],
    ["beyond all entries: the latest is retained", 99, entries([3, 99])],
  ])("L23 a log start %s", (_, start, expected) => {
    const epochs = cache([1, 0], [2, 10], [3, 20]);
    epochs.truncateFromStart(Offset(start));
    expect(epochs.entries).toEqual(expected);
  });

  test("L23 a log start before the first entry changes nothing", () => {
    const epochs = cache([1, 10]);
    epochs.truncateFromStart(Offset(4));
    expect(epochs.entries).toEqual(entries([1, 10]));
  });

  test("L20 after any operations, entries strictly increase in epoch and offset, and every change is reported", async () => {
    const step = fc.oneof(
      fc.record({ do: fc.constant("assign" as const), epoch: fc.nat(20), offset: fc.nat(50) }),
      fc.record({ do: fc.constant("end" as const), offset: fc.nat(50) }),
      fc.record({ do: fc.constant("start" as const), offset: fc.nat(50) }),
    );
    await fc.assert(
      fc.property(fc.array(step), (steps) => {
        let changes = 0;
        const epochs = new EpochCache([], () => changes++);
        for (const next of steps) {
          const held = epochs.entries;
          const before = JSON.stringify(held);
          const changesBefore = changes;
          if (next.do === "assign") epochs.assign(next.epoch, Offset(next.offset));
          else if (next.do === "end") epochs.truncateFromEnd(Offset(next.offset));
          else epochs.truncateFromStart(Offset(next.offset));
          expect(changes > changesBefore).toBe(JSON.stringify(epochs.entries) !== before);
          expect(JSON.stringify(held), "entries that a write batch holds stay as they were").toBe(before);
          // The constructor rejects entries that do not increase.
          expect(() => new EpochCache(epochs.entries)).not.toThrow();
        }
      }),
    );
  });

  test("L21 two logs find the end of their common prefix through epoch lookups", async () => {
    const growth = fc.array(
      fc.record({ epochStep: fc.integer({ min: 1, max: 3 }), length: fc.integer({ min: 1, max: 5 }) }),
      {
        minLength: 1,
        maxLength: 6,
      },
    );
    await fc.assert(
      fc.property(growth, growth, growth, (shared, ours, theirs) => {
        const build = (parts: typeof shared, startEpoch: number, parity: number) => {
          const epochs = new EpochCache();
          let [epoch, end] = [0, 0];
          for (const part of shared) {
            epochs.assign((epoch += part.epochStep), Offset(end));
            end += part.length;
          }
          // One leader per epoch: the two branches never use the same number.
          epoch = startEpoch + epoch + (epoch % 2);
          for (const part of parts) {
            epochs.assign((epoch += part.epochStep * 2) + parity, Offset(end));
            end += part.length;
          }
          return { epochs, end };
        };
        const follower = build(ours, 0, 0);
        const leader = build(theirs, 0, 1);
        const sharedEnd = shared.reduce((sum, part) => sum + part.length, 0);
        for (let round = 0; ; round++) {
          const requested = follower.epochs.latestEpoch;
          const result = leader.epochs.endOffsetFor(requested, Offset(leader.end));
          const own = follower.epochs.endOffsetFor(result.epoch, Offset(follower.end));
          const target = Math.min(result.endOffset, own.endOffset);
          if (result.epoch === requested && target >= follower.end) break;
          follower.end = Math.min(follower.end, target);
          follower.epochs.truncateFromEnd(Offset(follower.end));
          expect(round).toBeLessThan(20);
        }
        expect(follower.end).toBe(sharedEnd);
      }),
    );
  });
});

test.each([
  [1, 9],
  [2, 5],
])("stored entries must increase: epoch %i at %i cannot follow epoch 1 at 5", (epoch, start) => {
  expect(
    () =>
      new EpochCache([
        { epoch: 1, startOffset: Offset(5) },
        { epoch, startOffset: Offset(start) },
      ]),
  ).toThrow(Error);
});

test("an offset belongs to the last epoch that began at or before it, and only real changes are reported", () => {
  const onChange = vi.fn<() => void>();
  const epochs = new EpochCache(
    [2, 4].map((epoch) => ({ epoch, startOffset: Offset(epoch) })),
    onChange,
  );
  expect([1, 2, 3, 4].map((offset) => epochs.epochAt(offset))).toEqual([-1, 2, 2, 4]);
  epochs.assign(4, Offset(4));
  epochs.truncateFromStart(Offset(2));
  epochs.truncateFromEnd(Offset(5));
  epochs.clear();
  epochs.clear();
  expect(onChange).toHaveBeenCalledOnce();
});

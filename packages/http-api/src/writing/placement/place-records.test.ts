import { partitionOfKey } from "@vitrine/protocol";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { type Placed, placeRecords } from "./place-records.ts";

const KEY = Buffer.from("k");
const COUNT = 4;
const NOW_MS = 100;

interface Last {
  readonly timestampMs: number;
  readonly value: string | null;
}

const partition = fc.nat(COUNT - 1);
/** Other producers' clocks are behind, equal and ahead. */
const stored = fc.array(fc.tuple(partition, fc.integer({ min: NOW_MS - 2, max: NOW_MS + 2 }), fc.boolean()));
const tombstones = fc.array(fc.boolean(), { minLength: 1, maxLength: 5 });

function setUp(earlier: readonly [number, number, boolean][], body: readonly boolean[]) {
  const log = new Map<number, Last>(
    earlier.map(([at, timestampMs, isTombstone]) => [at, { timestampMs, value: isTombstone ? null : "old" }]),
  );
  const records = body.map((isTombstone, at): Placed => {
    const value = isTombstone ? null : Buffer.from(`v${at}`);
    return { record: { key: KEY, value, headers: [], timestampMs: NOW_MS }, partition: null };
  });
  const place = (isPinned: boolean) => {
    const holders = new Map(Array.from(log, ([at, { timestampMs }]) => [at, timestampMs]));
    return placeRecords(records, holders, { partitionCount: COUNT, isPinned }).map((placement) => placement!);
  };
  const store = ({ partitions, record: { timestampMs, value } }: ReturnType<typeof place>[number]) => {
    for (const at of partitions) log.set(at, { timestampMs, value: value && String(value) });
  };
  const state = () => [...log].toSorted(([a, x], [b, y]) => y.timestampMs - x.timestampMs || a - b)[0]![1].value;
  return { log, place, store, state };
}

test("TB2 TB9 TB10 each record becomes its key's state, and splits no key", async () => {
  await fc.assert(
    fc.property(stored, tombstones, fc.boolean(), (earlier, body, isPinned) => {
      const { log, place, store, state } = setUp(earlier, body);
      const holderCount = Math.max(1, log.size);
      for (const [at, placement] of place(isPinned).entries()) {
        store(placement);
        expect(state()).toBe(body[at] ? null : `v${at}`);
        if (isPinned) expect(placement.partitions).toEqual([partitionOfKey(KEY, COUNT)]);
        else expect(log.size).toBe(holderCount);
        if (body[at] && !isPinned) expect([...log.values()].filter(({ value }) => value !== null)).toEqual([]);
      }
    }),
  );
});

test("TB2 a repeated body has the same partitions, whichever of them stored the first attempt", async () => {
  await fc.assert(
    fc.property(stored, tombstones, fc.uniqueArray(partition), (earlier, body, storing) => {
      const { place, store } = setUp(earlier, body);
      const first = place(false);
      for (const one of first) store({ ...one, partitions: one.partitions.filter((at) => storing.includes(at)) });
      expect(place(false).map(({ partitions }) => partitions)).toEqual(first.map(({ partitions }) => partitions));
    }),
  );
});

test("TB10 a caller's own timestamp is kept", () => {
  const record = { key: KEY, value: KEY, headers: [], timestampMs: 5, hasOwnTimestamp: true } as const;
  const holders = new Map([0, 1, 2].map((at) => [at, NOW_MS]));
  const [placement] = placeRecords([{ record, partition: null }], holders, { partitionCount: COUNT, isPinned: false });
  expect(placement!.record.timestampMs).toBe(5);
});

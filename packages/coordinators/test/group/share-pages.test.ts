/** The stored pages of a share partition, against a model that has one entry per offset. */
import { randomBelow, seededRandom, Uuid } from "@vitrine/core";
import type { ShareStatePageRecord, ShareStateRange, ShareStateUpdate } from "@vitrine/protocol/types";
import { expect, test } from "vitest";
import { StoredPartition } from "../../src/group/share-group/stored-partition.ts";
import { delayed, next, range } from "./share-test.ts";

const TOPIC_ID = Uuid("t".padEnd(22, "0"));

function replayed(log: Iterable<ShareStatePageRecord>): StoredPartition {
  const stored = new StoredPartition("g", TOPIC_ID, 0);
  for (const record of log) stored.apply(record);
  return stored;
}

function run(stored: StoredPartition, records: Iterable<ShareStatePageRecord>): ShareStatePageRecord[] {
  return Array.from(records, (record) => (stored.apply(record), record));
}

function compacted(log: readonly ShareStatePageRecord[]): ShareStatePageRecord[] {
  const last = new Map(log.map((record) => [record.key.slot, record]));
  return [...last.values()].filter(({ value }) => value !== null);
}

function paint(offsets: Map<number, string>, ranges: readonly ShareStateRange[]): Map<number, string> {
  for (const { firstOffset, lastOffset, state, deliveryCount, availableAtMs, reason } of ranges)
    for (let at = firstOffset; at <= lastOffset; at++)
      offsets.set(at, `${state} ${deliveryCount} ${availableAtMs} ${reason}`);
  return offsets;
}

function textOf(offsets: ReadonlyMap<number, string>): string {
  return [...offsets].toSorted(([a], [b]) => a - b).join("\n");
}

function randomUpdate(below: (bound: number) => number, stored: StoredPartition): ShareStateUpdate {
  const { state } = stored;
  const ranges: ShareStateRange[] = [];
  let offset = Math.max(0, state.startOffset - 3 + below(150));
  for (let count = below(4) === 0 ? below(60) : below(3); count > 0; count--) {
    const last = offset + (below(8) === 0 ? below(30) : 0);
    const kinds = [
      range(offset, last),
      range(offset, last, { state: "available", deliveryCount: below(2) }),
      range(offset, last, { state: "archiving", deliveryCount: 5, reason: "x".repeat(below(2) * 600) }),
      { ...delayed(offset), lastOffset: last },
    ];
    ranges.push(kinds[below(kinds.length)]!);
    offset = last + 1 + below(2);
  }
  return next(state, { ranges, startOffset: state.startOffset + (below(5) === 0 ? below(40) : 0) });
}

test("pages match the model after any update, compaction, rewrite or partial append (GC121 GC122 GC123)", () => {
  for (let seed = 1; seed <= 8; seed++) {
    const random = seededRandom(seed);
    const below = (bound: number) => randomBelow(random, bound);
    let stored = replayed([]);
    let log = run(stored, stored.reset(1, 0));
    let rewrite: { from: number; rest: Iterator<ShareStatePageRecord> } | null = null;
    const model = new Map<number, string>();
    for (let step = 0; step < 80; step++) {
      const update = randomUpdate(below, stored);
      let records = run(stored, stored.update(update, 0));
      if (below(4) === 0) {
        log.push(...records.slice(0, below(records.length)));
        stored = replayed(log);
        rewrite = null;
        const { ranges, startOffset, sequence } = stored.state;
        const [partial, changed] = [paint(new Map(), ranges), paint(new Map(), update.ranges)];
        const wrong = [...new Set([...model.keys(), ...partial.keys()])].filter(
          (at) =>
            at >= startOffset && partial.get(at) !== model.get(at) && partial.get(at) !== (changed.get(at) ?? "none"),
        );
        expect(wrong, `seed ${seed}`).toEqual([]);
        records = sequence < update.sequence ? run(stored, stored.update(update, 0)) : [];
      }
      log.push(...records);
      for (const at of paint(model, update.ranges).keys()) if (at < update.startOffset) model.delete(at);
      if (below(40) === 0) {
        log.push(...run(stored, stored.reset(step + 2, below(100))));
        model.clear();
      }
      rewrite ??= { from: log.length, rest: stored.records()[Symbol.iterator]() };
      const piece = rewrite.rest.next();
      if (piece.done) [log, rewrite] = [log.slice(rewrite.from), null];
      else log.push(piece.value);
      const { state } = stored;
      expect(textOf(paint(new Map(), state.ranges)), `seed ${seed}`).toBe(textOf(model));
      expect(stored.completeCount).toBe([...model.values()].filter((text) => text.startsWith("complete")).length);
      expect(JSON.stringify(replayed(below(2) === 0 ? log : compacted(log)).state)).toBe(JSON.stringify(state));
    }
  }
});

test("GC125 lowering the start offset reopens only the named offsets, even if the append is cut off", () => {
  const random = seededRandom(1);
  const below = (bound: number) => randomBelow(random, bound);
  const stored = replayed([]);
  let log = run(stored, stored.reset(1, 200));
  for (let step = 0; step < 40; step++) {
    log.push(...run(stored, stored.update({ ...randomUpdate(below, stored), startOffset: 200 + step }, 0)));
    const before = stored.state;
    const startOffset = before.startOffset - 1 - below(60);
    const model = paint(new Map(), [range(startOffset, before.startOffset - 1), ...before.ranges]);
    const records = run(stored, stored.update(next(before, { startOffset, ranges: [delayed(startOffset)] }), 0));
    expect(textOf(paint(new Map(), replayed([...log, records[0]!]).state.ranges))).toBe(textOf(model));
    log = compacted([...log, ...records]);
    expect(textOf(paint(new Map(), stored.state.ranges))).toBe(textOf(paint(model, [delayed(startOffset)])));
    expect(replayed(log).state).toEqual({ ...stored.state, startOffset });
  }
});

test("GC122 a partly appended deletion leaves no state, and it can be completed or overwritten", () => {
  const stored = replayed([]);
  const log = run(stored, stored.reset(1, 0));
  const ranges = Array.from({ length: 100 }, (_, at) => delayed(at));
  log.push(...run(stored, stored.update(next(stored.state, { ranges }), 0)));
  const deletion = run(stored, stored.delete());
  expect(stored.recordCount).toBe(0);
  for (let count = 1; count < deletion.length; count++) {
    const partial = compacted([...log, ...deletion.slice(0, count)]);
    const [completed, reused] = [replayed(partial), replayed(partial)];
    expect(completed.exists).toBe(false);
    expect(compacted([...partial, ...run(completed, completed.delete())])).toEqual([]);
    const overwritten = replayed([...partial, ...run(reused, reused.reset(2, 7))]);
    expect([overwritten.recordCount, overwritten.state]).toMatchObject([1, { startOffset: 7, ranges: [] }]);
  }
});

test("GC124 among 100,000 delayed records, an accept writes one small page, and pages shrink with the state", () => {
  const stored = replayed([]);
  run(stored, stored.reset(1, 0));
  let update = next(stored.state, { ranges: Array.from({ length: 100_000 }, (_, at) => delayed(at)) });
  run(stored, stored.update(update, 0));
  const { recordCount } = stored;
  const written: ShareStatePageRecord[][] = [];
  for (let at = 0; at < 2_000; at++) {
    update = next(update, { ranges: [range(1 + ((at * 7_919) % 99_999))] });
    written.push(run(stored, stored.update(update, 0)));
  }
  expect(Math.max(...written.map((records) => records.length))).toBeLessThanOrEqual(2);
  expect(Math.max(...written.flat().map(({ value }) => value?.ranges.length ?? 0))).toBeLessThan(20);
  expect(stored.recordCount).toBeLessThan(recordCount + 200);
  run(stored, stored.update(next(update, { ranges: [range(1, 99_999)] }), 0));
  expect(stored.state.ranges).toEqual([delayed(0), range(1, 99_999)]);
  expect(stored.recordCount).toBeLessThanOrEqual(2);
});

test("GC124 a steady flow of failures reuses a few keys", () => {
  const stored = replayed([]);
  run(stored, stored.reset(1, 0));
  const slots = new Set<number>();
  let update = stored.state;
  for (let at = 100; at < 5_000; at++) {
    update = next(update, { startOffset: at - 100, ranges: [delayed(at)] });
    for (const { key } of run(stored, stored.update(update, 0))) slots.add(key.slot);
  }
  expect(slots.size).toBeLessThan(10);
});

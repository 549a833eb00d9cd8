import { randomBelow, seededRandom } from "@vitrine/core";
import { expect, test } from "vitest";
import { advanced, BEGINNING, marked, NewItems } from "./new-items.ts";
import { withoutStepsBefore } from "./overlap.ts";

const OVERLAP_MS = 30_000;

/** The server returns the whole list, and the position passes through JSON as a stored offset does. */
test.each([1, 2, 3, 4])("IO38 items that are late by less than the overlap are written once, seed %d", (seed) => {
  const random = seededRandom(seed);
  const list: { readonly id: number; readonly at: string; readonly visibleMs: number }[] = [];
  const written: unknown[] = [];
  let position = BEGINNING;
  for (let nowMs = 0; nowMs < 400_000; nowMs += randomBelow(random, 6_000)) {
    for (let count = nowMs < 300_000 ? randomBelow(random, 3) : 0; count > 0; count--) {
      const visibleMs = nowMs + randomBelow(random, 2) * randomBelow(random, OVERLAP_MS);
      list.push({ id: list.length, at: new Date(nowMs - (nowMs % 4_000)).toISOString(), visibleMs });
    }
    const found = new NewItems(position, seed % 2 === 0 ? "/id" : null);
    for (const item of list) if (item.visibleMs <= nowMs) found.add(marked(item, "/at"));
    const items = found.take();
    written.push(...items.map(({ item }) => item));
    const next = advanced(position, items, () => ({}), nowMs);
    const steps = withoutStepsBefore(next.steps ?? [], nowMs - OVERLAP_MS);
    position = JSON.parse(JSON.stringify({ ...next, steps })) as typeof position;
  }
  expect([written.length, new Set(written).size, position.steps!.length]).toEqual([list.length, list.length, 1]);
});

test("IO38 the offset of a long list stays small, and no item is written twice", () => {
  const list = Array.from({ length: 9_000 }, (_, id) => marked({ id }, "/id"));
  let position = BEGINNING;
  for (let end = 1_000; end <= list.length; end += 1_000) {
    const found = new NewItems(position, null);
    for (const item of list.slice(0, end)) found.add(item);
    const items = found.take();
    expect(items).toHaveLength(1_000);
    position = advanced(position, items, () => ({}), 0);
  }
  expect(JSON.stringify(position).length).toBeLessThan(100_000);
});

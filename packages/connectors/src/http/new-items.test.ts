import { expect, test } from "vitest";
import type { Mark } from "./marks.ts";
import { advanced, BEGINNING, type ListPosition, marked, NewItems } from "./new-items.ts";

function newItems(ids: readonly Mark[], from: ListPosition) {
  const found = new NewItems(from, null);
  for (const id of ids) found.add(marked({ id }, "/id"));
  return found.take();
}

test.each<readonly Mark[]>([
  ["8", "9", "10"],
  [-2.5, "-0.5", 1e-7, "9.5", "10.25", 9007199254740992n, "9007199254740993", 1e21],
  ["2026-01-02", "2026-01-10"],
  ["2026-01-01T12:00:00+02:00", "2026-01-01T10:30:00Z", "2026-01-01T06:00:00-0500", "2026-01-01 11:00:01"],
  ["2026-01-01T10:00:00Z", "2026-01-01T10:00:00.0000001Z", "2026-01-01T10:00:00.12Z", "2026-01-01T10:00:00.5Z"],
  ["Wed, 31 Dec 2025 23:00:00 GMT", "Thu, 1 Jan 2026 02:00:00 +0200", "Fri, 02 Jan 2026 00:00:00 GMT"],
  ["order-9", "order-10"],
  ["0a9f", "0b10", "1000", "100a"],
])("IO30 marks are sorted by their meaning: %s", (...ids) => {
  expect(newItems(ids.toReversed(), BEGINNING).map(({ mark }) => mark)).toEqual(ids);
  for (let count = 1; count < ids.length; count++) {
    const position = advanced(BEGINNING, newItems(ids.slice(0, count), BEGINNING), () => ({}), 0);
    expect(newItems(ids.toReversed(), position).map(({ mark }) => mark)).toEqual(ids.slice(count));
  }
});

test.each(["01/02/2026", "Jan 5, 2026", "3f2b8c1e-5d4a-4b6f-9c3d-2a1b0c9d8e7f"])(
  "IO30 %s cannot be sorted and is rejected",
  (id) => expect(() => marked({ id }, "/id")).toThrow("new items cannot be told from old ones"),
);

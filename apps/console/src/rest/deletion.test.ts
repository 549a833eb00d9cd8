import { expect, test } from "vitest";
import { type Deletion, deletionOf } from "./deletion.ts";

test.each([
  { name: "a burst", counts: [10, 510, 510], limits: [10, 510, 510] },
  { name: "steady writes", counts: [100, 110, 120, 120], limits: [100, 110, 170, 120] },
  { name: "a deletion by another user", counts: [100, 0, 5], limits: [100, 0, 5] },
])("the limit after $name", ({ counts, limits }) => {
  let last: Deletion | undefined;
  expect(counts.map((records) => (last = deletionOf("", { records, unavailable: [] }, last)).limit)).toEqual(limits);
});

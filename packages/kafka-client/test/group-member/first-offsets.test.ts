import { expect, test } from "vitest";
import { FirstOffsets } from "../../src/group-member/index.ts";

function joined(): FirstOffsets {
  const first = new FirstOffsets();
  first.note("orders", {
    topicId: "a",
    partitions: 3,
    ends: new Map([
      [0, 5],
      [1, 0],
    ]),
  });
  return first;
}

const at = (partition: number, topic = "orders") => ({ topic, partition });

test("GM41 latest is the end offset of the first lookup", () => {
  const first = joined();
  first.note("orders", {
    topicId: "a",
    partitions: 4,
    ends: new Map([
      [0, 99],
      [1, 99],
      [3, 99],
    ]),
  });
  expect(first.of(at(0), "a")).toEqual({ offset: 5 });
  expect(first.of(at(1), "a")).toEqual({ offset: 0 });
  expect(first.of(at(2), "a")).toBe("end unknown");
  expect(first.of(at(0, "payments"), "b")).toBe("end unknown");
});

test("GM42 added partitions and recreated topics start at their first record", () => {
  expect(joined().of(at(3), "a")).toBe("log start");
  expect(joined().of(at(0), "b")).toBe("log start");
});

import type { ActionChangeRow } from "@vitrine/api";
import { expect, test } from "vitest";
import { actionSummary, recreateTopicBody, shortSoftwareName } from "./action-labels.ts";

const change = (name: string, field: string, before: string | null, after: string | null): ActionChangeRow => ({
  of: "topic",
  name,
  field,
  before,
  after,
  is_cut: false,
});

test("an entry's summary names its resources and changes", () => {
  const summarize = (action: string, changes: ActionChangeRow[], more = 0) => actionSummary({ action, changes, more });
  expect(summarize("alter-configs", [change("orders", "retention.ms", null, "5")])).toBe(
    "orders: retention.ms (none) \u2192 5",
  );
  expect(
    summarize("delete-records", [
      change("orders", "log start of partition 0", "5", "10"),
      change("orders", "log start of partition 1", "0", "2"),
    ]),
  ).toBe("orders: 7 offsets in 2 partitions");
  const many = ["a", "b", "c", "d", "e"].map((name) => change(name, "partitions", "1", null));
  expect(summarize("delete-topics", many, 4)).toBe("a, b, c and 6 more");
  expect(summarize("delete-topics", many.slice(0, 2), 1)).toBe("a, b and 1 more");
  expect(summarize("alter-fault-rules", [change("2", "rule", "Fetch: delay by 1 s", null)])).toBe(
    "Rule 2 removed: Fetch: delay by 1 s",
  );
});

test("a deleted topic can be recreated from its audit log entry", () => {
  const gone = [
    change("t", "partitions", "6", null),
    change("t", "replication factor", "3", null),
    change("t", "retention.ms", "5", null),
  ];
  expect(recreateTopicBody(gone, "t")).toEqual({ partitions: 6, replication: 3, config: { "retention.ms": "5" } });
  expect(recreateTopicBody(gone.slice(1), "t")).toBeNull();
});

test("a user agent is shortened to the browser's name and version", () => {
  const chrome =
    "Mozilla/5.0 (X11; Linux x86_64) AppleWebKit/537.36 (KHTML, like Gecko) Chrome/131.0.0.0 Safari/537.36";
  expect([chrome, "curl/8.5.0", null].map(shortSoftwareName)).toEqual(["Chrome 131", "curl/8.5.0", ""]);
});

/** The small conversions that the server, the console and the commands share. All inputs of each case differ. */
import { expect, test } from "vitest";
import { problemRows } from "../src/health/problem-rows.ts";
import { labCell, labColumns } from "../src/lab.ts";
import { ownShare } from "../src/own-share.ts";
import { serdeParameters, serdesOf } from "../src/records/serdes.ts";
import type { ClusterProblem } from "../src/rest/cluster-problems.ts";
import { aclOfRow, aclRow } from "../src/rest/security.ts";
import { isRecentTombstone } from "../src/split-keys.ts";
import { resourceOfError } from "../src/views/client-rows.ts";
import { type Cell, columns, reorderRow, sameRow } from "../src/views/columns.ts";
import { compactionColumns, compactionKey, compactionOf, topicOfCompaction } from "../src/views/compaction.ts";

test("a topic's compaction is the sum of its leaders' reports, and dates from the latest run", () => {
  const rows = [500, 900, null].map((last_run, at) => {
    const [n, id] = [10 ** at, compactionKey(at, "orders")];
    const counts = { partitions: n, clean: 6 * n, dirty: 2 * n, won: 3 * n, uncleanable: 4 * n };
    return compactionColumns.row({
      id,
      topic: topicOfCompaction(id),
      due_ratio: 0.5,
      last_run,
      held_for: [],
      ...counts,
    });
  });
  expect(compactionColumns.get(rows[1]!, "topic")).toBe("orders");
  expect([compactionOf([]), compactionOf(rows)]).toEqual([
    null,
    {
      partitions: 111,
      clean_bytes: 666,
      dirty_bytes: 222,
      dirty_ratio: 0.25,
      due_ratio: 0.5,
      last_run_ms: 900,
      won_bytes: 333,
      uncleanable: 444,
    },
  ]);
});

test("PB77 stops without symptoms fold into one row in the place of the first, with one id for each group", () => {
  const problem = (id: string, name: string, more = {}) =>
    ({ id, resource: { name }, foldable: true, symptoms: [], ...more }) as unknown as ClusterProblem;
  const [other, expiring] = [problem("other", "x", { foldable: false }), problem("expiring", "y", { symptoms: [{}] })];
  const stops = [problem("a1", "a"), problem("a2", "a"), problem("b1", "b")];
  const folded = {
    title: "2 groups have stopped consuming",
    symptoms: stops,
    foldedIds: [expect.stringMatching(/^a/), "b1"],
  };
  expect(problemRows([other, stops[0]!, expiring, ...stops.slice(1)])).toMatchObject([other, folded, expiring]);
  expect(problemRows(stops.slice(0, 2))).toMatchObject([{ title: "Group a has stopped consuming 2 topics" }]);
  expect(problemRows([expiring, stops[0]!])).toEqual([expiring, stops[0]]);
});

test("an ACL and a topic's serdes survive their wire form, in which omitted fields have their defaults", () => {
  const row = {
    principal: "User:a",
    resource_type: "GROUP",
    resource_name: "g",
    pattern_type: "PREFIXED",
    operation: "READ",
    permission: "DENY",
    host: "10.0.0.1",
  } as const;
  expect(aclRow(aclOfRow(row))).toEqual(row);
  const brief = { principal: "User:a", resource_type: "CLUSTER", operation: "ALTER" } as const;
  const defaults = { resource_name: "kafka-cluster", pattern_type: "LITERAL", permission: "ALLOW", host: "*" };
  expect(aclRow(aclOfRow(brief))).toEqual({ ...brief, ...defaults });
  const given = { key_serde: "a", key_window: "b", value_serde: "c" };
  expect(serdeParameters(serdesOf({ key_window: "d" }, serdesOf(given)))).toEqual({ ...given, key_window: "d" });
});

test("rows are compared cell by cell, and are read by column name across versions", () => {
  const row = ["a", Number.NaN, [1, 2, 3]];
  const others = [structuredClone(row), row.with(2, [1, 2, 4]), row.with(2, [1, 2]), row.with(0, "b"), [...row, null]];
  expect(others.map((other) => sameRow(row, other))).toEqual([true, false, false, false, false]);
  expect(reorderRow([1, 0, 3], ["a", "b", "old"], ["b", "new", "a"])).toEqual([0, null, 1]);
  const ids = ["1/kafka/7/topic/orders", "gateway/http/8/queue/a/b", "2/kafka/9/cluster/"];
  expect(ids.map(resourceOfError)).toEqual([["topic", "orders"], ["group", "a/b"], null]);
});

test("a lab's table has the counters of any client, and a broker's own share omits internal topics", () => {
  const clients = [{ lost: 0, longest_wait_ms: 2_500 }, { sent: 7 }].map((counts) => ({ name: "", about: "", counts }));
  const cells = clients.map((client) => labColumns(clients).map(({ count }) => labCell(client, count)));
  expect(cells).toEqual([
    ["", "0", "2.5 s"],
    ["7", "", ""],
  ]);
  const share = (n: number) => ({
    replicas_before: 4 * n,
    replicas_after: 3 * n,
    preferred_before: 2 * n,
    preferred_after: n,
  });
  expect(ownShare({ ...share(10), internal: share(1) } as Parameters<typeof ownShare>[0])).toMatchObject(share(9));
});

test("LV9 a tombstone is recent for Kafka's default delivery.timeout.ms", () => {
  expect([120_499, 120_500].map((nowMs) => isRecentTombstone({ timestampMs: 500 }, nowMs))).toEqual([true, false]);
});

test.each<[Cell]>([[null], [0], [""], [false], [[]], ["new"]])(
  "a patch sets only its cell to %j, in a copy",
  (cell) => {
    const view = columns<{ a: Cell; b: Cell; c: Cell }>()(["a", "b", "c"]);
    const row = view.row({ a: 1, b: "old", c: true });
    expect(view.patch(row, { b: cell })).toEqual([1, cell, true]);
    expect(row).toEqual([1, "old", true]);
  },
);

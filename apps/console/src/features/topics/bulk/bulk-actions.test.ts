import { topicColumns } from "@vitrine/api";
import type { TopicFields } from "@vitrine/api";
import { expect, test } from "vitest";
import { pickAll, pickRow } from "../../../ui/table/picking.ts";
import { blankDraft, draftError, actionOf } from "./action-form.tsx";
import { runAll } from "./run-all.ts";
import type { Outcome } from "./run-all.ts";
import { curlForAll, kafkaForAll, inapplicableReason } from "./topic-action.ts";

function topic(name: string, change: Partial<TopicFields> = {}): TopicFields {
  const zeros = Object.fromEntries(topicColumns.cols.map((column) => [column, 0])) as unknown as TopicFields;
  return { ...zeros, name, partitions: 2, cleanup: "delete", ...change };
}

test("rows are selected singly, by range or all at once, skipping unselectable rows", () => {
  const keys = ["a", "b", "c", "d", "e"];
  const canPick = (key: string) => key !== "c";
  const pick = (picked: ReadonlySet<string>, key: string, anchor: string | null) => [
    ...pickRow({ picked, canPick }, keys, key, anchor),
  ];
  expect(pick(new Set(), "b", null)).toEqual(["b"]);
  expect(pick(new Set(["b"]), "b", null)).toEqual([]);
  expect(pick(new Set(["b"]), "d", "b")).toEqual(["b", "d"]);
  expect(pick(new Set(["a", "b", "d"]), "d", "e")).toEqual(["a", "b"]);
  expect(pick(new Set(), "c", null)).toEqual([]);
  expect([...pickAll({ picked: new Set(["a"]), canPick }, keys)]).toEqual(["a", "b", "d", "e"]);
  expect([...pickAll({ picked: new Set(["a", "b", "d", "e"]), canPick }, keys)]).toEqual([]);
});

test("a bulk run limits concurrency, continues after a failure and starts nothing after a stop", async () => {
  const outcomes = new Map<number, Outcome>();
  const stop = new AbortController();
  let [running, max] = [0, 0];
  const run = (items: readonly number[], stopAt: number) =>
    runAll(items, {
      execute: async (item) => {
        max = Math.max(max, ++running);
        await Promise.resolve();
        running--;
        if (item === stopAt) stop.abort();
        if (item === 2) throw new Error("no");
        return `did ${item}`;
      },
      explain: (error) => (error as Error).message,
      onOutcome: (item, outcome) => outcomes.set(item, outcome),
      concurrency: 3,
      signal: stop.signal,
    });
  await run([1, 2, 3, 4, 5], -1);
  expect([...outcomes.values()].map(({ text }) => text)).toEqual(["did 1", "no", "did 3", "did 4", "did 5"]);
  expect(max).toBe(3);
  outcomes.clear();
  await run([10, 11, 12, 13, 14, 15, 16], 10);
  expect([...outcomes.keys()]).toEqual([10, 11, 12]);
});

test("an action reports the topics that it does not apply to", () => {
  const compacted = topic("c", { cleanup: "compact", partitions: 8 });
  expect(inapplicableReason({ kind: "empty" }, compacted)).toContain("cleanup.policy is compact");
  expect(inapplicableReason({ kind: "partitions", count: 4 }, compacted)).toContain("8");
  expect(inapplicableReason({ kind: "partitions", count: 9 }, compacted)).toBeNull();
  expect(inapplicableReason({ kind: "delete" }, compacted)).toBeNull();
});

test("a setting is converted to Kafka's unit, and an invalid duration is rejected", () => {
  const draft = { ...blankDraft("config", [topic("a")]), value: "12h" };
  expect(actionOf(draft)).toEqual({ kind: "config", name: "retention.ms", value: "43200000" });
  expect(actionOf({ ...draft, isReset: true })).toEqual({ kind: "config", name: "retention.ms", value: null });
  expect(draftError({ ...draft, value: "soon" })).toContain("duration");
  expect(actionOf(blankDraft("partitions", [topic("a"), topic("b", { partitions: 5 })]))).toEqual({
    kind: "partitions",
    count: 6,
  });
});

test("one shell command covers all topics", () => {
  const topics = [topic("orders.eu"), topic("payments", { partitions: 1 })];
  const change = { kind: "config", name: "cleanup.policy", value: "compact,delete" } as const;
  expect(curlForAll({ kind: "delete" }, topics)).toMatch(/^curl -X DELETE '.*\/topics\/\{orders\.eu,payments\}'$/);
  expect(curlForAll(change, topics.slice(1))).toMatch(
    /^curl -X PATCH -d '\{"cleanup.policy":"compact,delete"\}' \S+\/topics\/payments\/config$/,
  );
  expect([
    kafkaForAll({ kind: "delete" }, topics, "b:1"),
    kafkaForAll({ kind: "partitions", count: 3 }, topics.slice(1), "b:1"),
    kafkaForAll(change, topics, "b:1"),
    kafkaForAll({ kind: "empty" }, topics.slice(1), "b:1"),
  ]).toEqual([
    "kafka-topics.sh --bootstrap-server b:1 --delete --topic 'orders\\.eu|payments'",
    "kafka-topics.sh --bootstrap-server b:1 --alter --topic payments --partitions 3",
    `for t in orders.eu payments; do kafka-configs.sh --bootstrap-server b:1 --alter --entity-type topics --entity-name "$t" --add-config 'cleanup.policy=[compact,delete]'; done`,
    `kafka-delete-records.sh --bootstrap-server b:1 --offset-json-file <(echo '{"version":1,"partitions":[{"topic":"payments","partition":0,"offset":-1}]}')`,
  ]);
});

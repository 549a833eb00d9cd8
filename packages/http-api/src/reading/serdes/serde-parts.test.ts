/** Serdes from SQL's commands, and keys and values in the formats of Kafka's serializers. */
import type { TopicSerdes } from "@vitrine/api";
import { expect, test } from "vitest";
import { DeclaredSerdes } from "./declared-serdes.ts";
import { decodedPart, hasSerde, splitPart } from "./decode-part.ts";

const source = (name: string, topic: string, [key, value]: string[], window: string | null = null) => ({
  name,
  topic,
  columns: [
    { role: "value", type: { kind: value!.split(" ")[1] } },
    { role: "key", type: { kind: key!.split(" ")[1] } },
  ],
  keyFormat: { name: key!.split(" ")[0] },
  valueFormat: { name: value!.split(" ")[0] },
  window: window && { type: window },
});

test("a topic has the serdes of the source that was declared on it last, and has not been dropped", () => {
  const serdes = new DeclaredSerdes();
  const first = source("A", "one", ["KAFKA INTEGER", "KAFKA DOUBLE"]);
  const second = source("B", "one", ["KAFKA BIGINT", "JSON INTEGER"], "SESSION");
  const sink = source("C", "two", ["JSON BIGINT", "KAFKA BIGINT"], "TUMBLING");
  const [ofFirst, ofSecond, ofSink] = [
    { key: "int", window: "none", value: "double" },
    { key: "long", window: "session", value: "auto" },
    { key: "auto", window: "time", value: "long" },
  ];
  const steps = [
    [0, { kind: "create", source: first }, ofFirst, undefined],
    // A command that lost a race has a revision that is already taken.
    [0, { kind: "create", source: second }, ofFirst, undefined],
    [1, { kind: "create", source: second }, ofSecond, undefined],
    [2, { kind: "query", query: { createsSink: false, plan: { sink } } }, ofSecond, undefined],
    [3, { kind: "query", query: { createsSink: true, plan: { sink } } }, ofSecond, ofSink],
    [4, { kind: "alter", source: first }, ofFirst, ofSink],
    [5, { kind: "drop", sources: ["A", "C"] }, ofSecond, undefined],
  ] as const;
  for (const [revision, change, one, two] of steps) {
    serdes.apply(JSON.stringify({ revision, change }));
    serdes.apply("not JSON");
    expect([serdes.of("one"), serdes.of("two")], `${revision} ${change.kind}`).toEqual([one, two]);
  }
});

test("a key and a value each use their own serde, and only a key has a window", () => {
  const decode = (hex: string, serdes: TopicSerdes, part: "key" | "value") =>
    decodedPart(splitPart(Buffer.from(hex.replaceAll(" ", ""), "hex"), serdes, part), null);
  const numbers = { key: "int", window: "session", value: "long" } as const;
  // A session key ends with the window's end, and then its start.
  const window = "00000000000007d0 00000000000003e8";
  const bounds = { start: 1_000, end: 2_000 };
  expect(decode(`0000002a ${window}`, numbers, "key")).toEqual({ json: "42", window: bounds });
  expect(decode("ffffffffffffffff", numbers, "value")).toEqual({ json: "-1" });
  expect(decode("0000002a", numbers, "value")).toBeNull();
  const text = { key: "auto", window: "session", value: "auto" } as const;
  expect(decode(`616e6e ${window}`, text, "key")).toEqual({ json: '"ann"', window: bounds });
  expect(decode(`ff ${window}`, text, "key")).toBeNull();
  const onlyValue = { key: "auto", window: "none", value: "int" } as const;
  expect([text, onlyValue].flatMap((serdes) => [hasSerde(serdes, "key"), hasSerde(serdes, "value")])).toEqual([
    true,
    false,
    false,
    true,
  ]);
});

import * as fc from "fast-check";
import { expect, test } from "vitest";
import { letterOfEnvelope } from "./dead-letter-replay.ts";
import { planSend } from "./send-plan.ts";

const PARTITIONS = 300;
const TOPICS = ["orders", "refunds", "mails"];
const partitionCountOf = (topic: string) => (topic === "gone" ? null : PARTITIONS);

const text = (partition: number) => [String(partition)];
/** As the server returns four bytes: as text if they are valid UTF-8. */
function int32(partition: number): string[] {
  const bytes = Buffer.from([0, 0, partition >> 8, partition & 255]);
  return bytes[3]! < 128 ? [bytes.toString()] : [bytes.toString("base64"), "base64"];
}

const WRITERS = [
  { prefix: "__connect.errors.", number: text, reason: "__connect.errors.exception.message" },
  { prefix: "__streams.errors.", number: text, reason: "__streams.errors.message" },
  { prefix: "__dlq.errors.", number: text, reason: "__dlq.errors.message" },
  { prefix: "kafka_dlt-original-", number: int32, reason: "kafka_dlt-exception-message" },
  { prefix: "x-original-", number: int32, reason: "x-exception-message" },
  { prefix: "dead-letter-", number: text, reason: "dead-letter-reason" },
];

const OWN_HEADERS = [["x-original-url", "/pay"]];

const anyLetter = fc.record({
  writer: fc.constantFrom(...WRITERS),
  origin: fc.constantFrom(...TOPICS, "gone", null),
  partition: fc.nat(PARTITIONS - 1),
});

function lineOf({ writer, origin, partition }: ReturnType<(typeof anyLetter)["generate"]>["value"]): string {
  const { prefix, number, reason } = writer;
  const failure = [
    [`${prefix}topic`, origin],
    [`${prefix}partition`, ...number(partition)],
    [reason, "failed"],
  ];
  return JSON.stringify({ key: "k", headers: [...OWN_HEADERS, ...(origin === null ? [] : failure)], value: 1 });
}

/** Reads "2 to orders, 1 to refunds" as a user does: orders, orders, refunds. */
function topicsIn(sentences: string, preposition: string): string[] {
  const counts = sentences.matchAll(new RegExp(`(\\d+) ${preposition} (\\w+)`, "g"));
  return [...counts].flatMap(([, count, topic]) => Array.from({ length: Number(count) }, () => topic!));
}

test("the requests do what the dialog says, for letters from several origins and any target", async () => {
  const anyTarget = fc.constantFrom(null, null, "parked", ...TOPICS);
  await fc.assert(
    fc.property(fc.array(anyLetter, { maxLength: 12 }), anyTarget, (given, target) => {
      fc.pre(given.some(({ origin }) => origin !== null));
      const lines = given.map(lineOf);
      const letters = lines.map(letterOfEnvelope);
      const plan = planSend({ target, letters, isComplete: true, keepsErrorHeaders: false, partitionCountOf });
      const said = [plan.summary, ...plan.warnings].join(" ");
      const sent = given.flatMap((letter, at) => {
        const route = plan.route(lines[at]!);
        return "topic" in route ? { ...letter, topic: route.topic, envelope: JSON.parse(route.line) as unknown } : [];
      });

      const sendable = given.filter(({ origin }) => target !== null || TOPICS.includes(origin ?? ""));
      expect(sent.map(({ topic }) => topic)).toEqual(sendable.map(({ origin }) => target ?? origin));
      for (const { topic, origin, partition, envelope } of sent)
        expect(envelope).toEqual({ key: "k", headers: OWN_HEADERS, value: 1, ...(topic === origin && { partition }) });

      expect(said.includes("Each dead letter returns")).toBe(target === null);
      expect(/written only to (\w+)/.exec(said)?.[1] ?? null).toBe(target);
      if (target === null) expect(topicsIn(said, "to")).toEqual(sent.map(({ topic }) => topic).toSorted());
      const diverted = sent.flatMap(({ origin, topic }) => (origin === null || origin === topic ? [] : origin));
      expect(topicsIn(said, "from")).toEqual(diverted.toSorted());
      expect(Number(/(\d+) records? will not be sent/.exec(said)?.[1] ?? 0)).toBe(given.length - sent.length);
      expect(plan.topics).toEqual([...new Set(sent.map(({ topic }) => topic))].toSorted());
    }),
  );
});

test("counts of an unfinished search are not stated as totals", () => {
  const letters = TOPICS.map((origin) => letterOfEnvelope(lineOf({ writer: WRITERS[0]!, origin, partition: 0 })));
  const plan = (target: string | null) =>
    planSend({ target, letters, isComplete: false, keepsErrorHeaders: null, partitionCountOf });
  expect(plan(null).summary).toContain("Of those listed: 1 to mails, 1 to orders, 1 to refunds.");
  expect(plan("orders").warnings).toEqual([
    expect.stringMatching(/^At least 2 dead letters will be written to orders/),
  ]);
  expect([null, "orders", "parked"].map((target) => plan(target).keepsErrorHeaders)).toEqual([false, false, true]);
});

test("a letter that names a partition which its topic lacks is said to be placed by its key", () => {
  const lines = [PARTITIONS - 1, PARTITIONS].map((partition) =>
    lineOf({ writer: WRITERS[0]!, origin: "orders", partition }),
  );
  const letters = lines.map(letterOfEnvelope);
  const plan = planSend({ target: null, letters, isComplete: true, keepsErrorHeaders: false, partitionCountOf });
  expect(plan.warnings).toEqual([expect.stringMatching(/^1 dead letter will be placed by key/)]);
  expect(lines.map((line) => JSON.stringify(plan.route(line)).includes("partition"))).toEqual([true, false]);
});

import type { ProduceOutcome } from "@vitrine/kafka-client";
import { expect, test } from "vitest";
import { failed, recordOf, textsOf, written } from "../../../test/write-fixtures.ts";
import { sendParts } from "./partition-batch.ts";

const [INVALID, LARGE, LOST] = [
  failed("INVALID_RECORD"),
  failed("MESSAGE_TOO_LARGE"),
  failed("REQUEST_TIMED_OUT", "possible"),
];
const naming = (...indexes: number[]) => ({
  ...INVALID,
  invalidRecords: indexes.map((index) => ({ index, failure: INVALID.failure })),
});

// Each letter is a record, and each batch has its first sequence number.
test.each<[string, ProduceOutcome[], string[], ProduceOutcome[]]>([
  ["share one batch", [written(10)], ["0 abcde"], [written(10), written(12), written(14)]],
  [
    "are resent without the one at fault",
    [naming(3), written(10)],
    ["0 abcde", "0 abe"],
    [written(10), naming(1), written(12)],
  ],
  ["are not resent if all are at fault", [naming(0, 1, 2, 4)], ["0 abcde"], [naming(0, 1), naming(0), naming(0)]],
  [
    "are bisected if no record is named",
    [LARGE, written(10), LARGE, LARGE, written(20)],
    ["0 abcde", "0 ab", "2 cde", "2 cd", "2 e"],
    [written(10), LARGE, written(20)],
  ],
  ["all fail after an unknown outcome", [LARGE, LOST], ["0 abcde", "0 ab"], [LOST, LOST, LOST]],
])("a partition's writes %s (WP2)", async (_, responses, batches, outcomes) => {
  const settled: ProduceOutcome[][] = [[], [], []];
  const parts = ["ab", "cd", "e"].map((letters, at) => ({
    records: Array.from(letters, (letter) => recordOf(letter)),
    settle: (outcome: ProduceOutcome) => void settled[at]!.push(outcome),
  }));
  const sent: string[] = [];
  await sendParts(parts, async (records, first) => responses[sent.push(`${first} ${textsOf(records).join("")}`) - 1]!);
  expect([sent, settled]).toEqual([batches, outcomes.map((outcome) => [outcome])]);
});

import { FilteredRecord, parseRecordFilter, type RecordFilter } from "@vitrine/api";
import { buildBatch, readRecords } from "@vitrine/protocol";
import { expect, test } from "vitest";
import { seededDraws } from "../../../connect/test/uneven-logs.ts";
import { RecordTexts } from "./record-texts.ts";
import { textScreenOf } from "./text-screen.ts";

const filterOf = (text: string) => (parseRecordFilter(text) as { matches: RecordFilter }).matches;

test.each([
  ["Alice", "alice"],
  ["value.n > 1 and (alice bob)", "alice"],
  ["alice or bob", undefined],
  ["not alice", undefined],
  ["not (alice bob) carol", "carol"],
  ["value.name != alice", undefined],
])("the filter %s requires the text %s", (filter, text) => expect(filterOf(filter).requiredText).toBe(text));

test("the screen rules out most records without the text, and none that the filter finds (FL1)", () => {
  const draws = seededDraws(1);
  const spellings = [
    ["a.ki", "A.KI"],
    ["a.ki", "a.\u212ai"],
    ["a.ki", "a.kİ"],
    ["a.ki", "\\u0041.ki"],
    ["a.ki", "a.\\U212Ai"],
    ["a.ki", "a.k\\u0130"],
    ["ab/cde/f", "ab\\/cde\\/f"],
    ["zoë smith", "ZO\\u00cb Smith"],
    ["zoë smith", "ZOË SMITH"],
  ] as const;
  let [ruledOut, total] = [0, 0];
  for (let round = 0; round < 300; round++) {
    const [text, spelling] = draws.pick(spellings);
    const part = () => (draws.between(0, 1_000) === 0 ? spelling : "other");
    const bytes = () => (draws.between(0, 9) === 0 ? null : Buffer.from(part()));
    const batches = Array.from({ length: 4 }, () => {
      const written = Array.from({ length: draws.pick([1, 5, 100]) }, () => {
        return { timestampMs: 0, key: bytes(), value: bytes(), headers: [{ key: part(), value: bytes() }] };
      });
      return buildBatch(written, { compression: draws.pick(["none", "none", "gzip"] as const) });
    });
    const response = Buffer.concat(batches);
    let end = 0;
    const records = batches.flatMap(({ length }) => readRecords(response.subarray(end, (end += length))));
    const matches = filterOf(`"${text}"`);
    const lacksText = textScreenOf(matches.requiredText!)!(records);
    const skipped = records.filter((_, at) => lacksText[at] === 1);
    expect(skipped.filter((record) => matches(new FilteredRecord(new RecordTexts(0, record, null))))).toEqual([]);
    ruledOut += skipped.length;
    total += records.length;
  }
  expect(ruledOut).toBeGreaterThan(total / 4);
});

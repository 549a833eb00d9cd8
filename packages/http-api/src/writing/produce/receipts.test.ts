import { kafkaProblem } from "@vitrine/api";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { failed, range, written } from "../../../test/write-fixtures.ts";
import { ReceiptQueue, Submission } from "./receipts.ts";

function setUp() {
  const receipts: object[] = [];
  const queue = new ReceiptQueue({
    written: (n, metadata) => void receipts.push({ n, ...metadata }),
    rejected: (n, problem) => void receipts.push({ n, error: `${problem.detail} ${problem.side_effects}` }),
  });
  return { queue, receipts, submissions: range(2).map((partition) => new Submission(partition)) };
}

const at = (partition: number, offset: number) => ({ partition, offset, timestamp: null });

test("each record is reported once, as soon as it and all earlier ones have their outcomes", async () => {
  // The partitions of each record: none if it is invalid, and two for a tombstone with a copy.
  const bodies = fc.array(fc.constantFrom<number[]>([], [0], [1], [0, 1]), { maxLength: 20, size: "max" });
  const responses = fc.array(fc.tuple(fc.nat(1), fc.integer({ min: 1, max: 6 })), { maxLength: 15, size: "max" });
  await fc.assert(
    fc.property(bodies, responses, (body, steps) => {
      const { queue, receipts, submissions } = setUp();
      const [ends, acknowledged] = [
        [0, 0],
        [0, 0],
      ];
      const stored = body.map((partitions) => partitions.map((partition) => at(partition, ends[partition]!++)));
      const expected = stored.map(([first, ...copies], n) =>
        first ? { n, ...first, ...(copies.length > 0 && { copies }) } : { n, error: "invalid none" },
      );
      for (const partitions of body)
        if (partitions.length === 0) queue.addError(kafkaProblem("INVALID_RECORD", "invalid"));
        else if (partitions.length === 1) queue.add(submissions[partitions[0]!]!);
        else queue.addCopies(submissions);
      for (const [partition, size] of steps) {
        const from = acknowledged[partition]!;
        const count = Math.min(size, ends[partition]! - from);
        if (count > 0) submissions[partition]!.onOutcome(from, count, written(from));
        acknowledged[partition] = from + count;
        queue.report();
        const waiting = stored.findIndex((copies) => copies.some((one) => one.offset >= acknowledged[one.partition]!));
        expect(receipts).toEqual(waiting === -1 ? expected : expected.slice(0, waiting));
        expect([queue.count, queue.pending]).toEqual([body.length, body.length - receipts.length]);
      }
    }),
  );
});

test.each([
  [written(3), written(4), { ...at(0, 3), copies: [at(1, 4)] }],
  [written(3), failed("INVALID_RECORD"), { error: "INVALID_RECORD possible" }],
  [failed("INVALID_RECORD"), failed("REQUEST_TIMED_OUT"), { error: "INVALID_RECORD none" }],
  [failed("INVALID_RECORD"), failed("REQUEST_TIMED_OUT", "possible"), { error: "REQUEST_TIMED_OUT possible" }],
])("a tombstone's receipt covers the outcomes of all its copies (TB4, %#)", (first, second, receipt) => {
  const { queue, receipts, submissions } = setUp();
  queue.addCopies(submissions);
  submissions[0]!.onOutcome(0, 1, first);
  submissions[1]!.onOutcome(0, 1, second);
  queue.report();
  expect(receipts).toEqual([{ n: 0, ...receipt }]);
});

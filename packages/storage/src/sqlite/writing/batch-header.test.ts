import { expect, test } from "vitest";
import { testBatch } from "../../../test/log/batches.ts";
import { batchOf } from "./batch-header.ts";

test.each([{}, { isControl: true }, { isTransactional: true }])("a header with %o is read as written", (flags) => {
  const producer = { producerId: 7, producerEpoch: 8, baseSequence: 9 };
  const batch = testBatch({ baseOffset: 2 ** 40, records: 3, epoch: 4, ...producer, ...flags });
  expect(batchOf(batch.bytes)).toEqual(batch);
});

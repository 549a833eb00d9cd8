/** The model is the list of records that the test put into a response. */
import { randomBelow, seededRandom } from "@vitrine/core";
import {
  buildBatch,
  buildControlBatch,
  readBinaryStringRecords,
  readRecords,
  type RecordBytes,
  stampLogAppendTime,
  type StoredRecord,
} from "@vitrine/protocol";
import { BATCH_AT } from "@vitrine/protocol/batch";
import { newFetchResponseAbortedTransaction } from "@vitrine/protocol/types";
import { describe, expect, test } from "vitest";
import { decodeRecords, type ReadBatch } from "./decode.ts";

const FIRST_OFFSET = 70;
const READERS = {
  bytes: readRecords,
  "binary strings": readBinaryStringRecords as ReadBatch<never>,
  "a function of the caller": (batch: Uint8Array) => readRecords(batch),
};

const textOf = (bytes: RecordBytes | null) =>
  bytes === null || typeof bytes === "string" ? bytes : Buffer.from(bytes).toString("latin1");
const asText = ({ key, value, headers, ...rest }: StoredRecord<RecordBytes>) => ({
  ...rest,
  key: textOf(key),
  value: textOf(value),
  headers: headers.map((header) => [header.key, textOf(header.value)]),
});

/** Batches of one to three records: plain, compressed, stamped by the broker, or in a transaction with its marker. */
function generateResponse(seed: number) {
  const random = seededRandom(seed);
  const below = (end: number) => randomBelow(random, end);
  const batches: Uint8Array[] = [];
  const visible: ReturnType<typeof asText>[] = [];
  const aborted = [];
  let endOffset = FIRST_OFFSET;
  for (let leaderEpoch = 0; leaderEpoch < 40; leaderEpoch++) {
    const kind = (["plain", "plain", "gzip", "stamped", "COMMIT", "ABORT"] as const)[below(6)]!;
    const isTransactional = kind === "COMMIT" || kind === "ABORT";
    const options = { baseOffset: endOffset, leaderEpoch, ...(isTransactional && { isTransactional, producerId: 5 }) };
    const records = Array.from({ length: 1 + below(3) }, (_, at) => ({
      offset: endOffset + at,
      leaderEpoch,
      timestampMs: 1_000 + below(9_000),
      key: below(4) === 0 ? null : `key-${endOffset + at}`,
      value: below(4) === 0 ? null : `é${"v".repeat(below(60))}`,
      headers: below(3) === 0 ? [{ key: "trace", value: Buffer.from(`id-${below(99)}`) }] : [],
    }));
    const batch = buildBatch(records, { ...options, compression: kind === "gzip" ? "gzip" : "none" });
    const stamp = kind === "stamped" ? { timestampMs: 20_000 + leaderEpoch } : null;
    if (stamp) stampLogAppendTime(batch, stamp.timestampMs);
    batches.push(batch);
    if (kind === "ABORT") aborted.push(newFetchResponseAbortedTransaction({ producerId: 5, firstOffset: endOffset }));
    else visible.push(...records.map((record) => asText({ ...record, ...stamp })));
    endOffset += records.length;
    if (isTransactional)
      batches.push(
        buildControlBatch([{ type: kind, coordinatorEpoch: 1 }], 1, { ...options, baseOffset: endOffset++ }),
      );
  }
  return { batches, visible, aborted, endOffset };
}

/** As in a response, the batches are in the middle of a larger buffer. */
const joined = (batches: readonly Uint8Array[]) =>
  Buffer.concat([Buffer.alloc(13, 1), ...batches, Buffer.alloc(7, 1)]).subarray(13, -7);

describe.each(Object.entries(READERS))("records read as %s", (_, readBatch) => {
  test("are those that were written and not aborted, from any offset", () => {
    for (let seed = 1; seed <= 20; seed++) {
      const { batches, visible, aborted, endOffset } = generateResponse(seed);
      const from = { offset: FIRST_OFFSET + seed, epoch: -1 };
      // The size limit has cut off the last batch.
      const bytes = joined([...batches, batches[0]!.subarray(0, 64)]);
      const { records, next } = decodeRecords(bytes, from, aborted, Infinity, readBatch);
      expect(records.map(asText)).toEqual(visible.filter(({ offset }) => offset >= from.offset));
      expect(next).toEqual({ offset: endOffset, epoch: 39 });
    }
  });

  test.each([1, 3])("end before a batch of two records that claims to have %d", (recordCount) => {
    const batches = [0, 2, 4].map((baseOffset) => {
      const records = [0, 1].map((at) => ({ key: null, value: `value-${baseOffset + at}`, timestampMs: 1 }));
      return Buffer.from(buildBatch(records, { baseOffset, leaderEpoch: 3 }));
    });
    batches[1]!.writeInt32BE(recordCount, BATCH_AT.recordCount);
    const { records, next } = decodeRecords(joined(batches), { offset: 0, epoch: -1 }, [], Infinity, readBatch);
    expect(records.map(({ value }) => textOf(value))).toEqual(["value-0", "value-1"]);
    expect(next).toEqual({ offset: 2, epoch: 3 });
    expect(() => decodeRecords(joined(batches.slice(1)), next, [], Infinity, readBatch)).toThrow(
      expect.objectContaining({ errorName: "CORRUPT_MESSAGE" }),
    );
  });
});

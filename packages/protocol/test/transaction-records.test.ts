/**
 * The encoding of `__transaction_state`. The test vectors were built from Kafka's schemas with Python's struct,
 * independently of this code.
 */
import { describe, expect, test } from "vitest";
import { newTransactionLogValue, type TransactionLogValue } from "../src/gen/types.ts";
import { ProtocolError } from "../src/protocol-error.ts";
import { decodeTransactionRecord, encodeTransactionRecord } from "../src/records/transaction-records.ts";
import type { TransactionRecord } from "../src/transaction-record.ts";

const KEY = "00000003706179";
const TIME_MS = 1_700_000_000_000;
const hex = (data: Uint8Array | null) => (data === null ? null : Buffer.from(data).toString("hex"));
const unhex = (digits: string) => Uint8Array.from(Buffer.from(digits, "hex"));

const record = (version: number, value: Partial<TransactionLogValue> | null): TransactionRecord => ({
  type: "TransactionLog",
  key: { transactionalId: "pay" },
  value:
    value &&
    newTransactionLogValue({
      producerId: 4_000,
      transactionTimeoutMs: 60_000,
      transactionStartTimestampMs: TIME_MS,
      ...value,
    }),
  version,
});

const VECTORS: readonly [string, TransactionRecord, string | null][] = [
  [
    "an open transaction, version 0",
    record(0, {
      producerEpoch: 7,
      transactionStatus: 1,
      transactionPartitions: [
        { topic: "orders", partitionIds: [0, 3] },
        { topic: "__consumer_offsets", partitionIds: [12] },
      ],
      transactionLastUpdateTimestampMs: TIME_MS + 5,
    }),
    "00000000000000000fa000070000ea60010000000200066f726465727300000002000000000000000300125f5f636f6e73756d65725f6f666673657473000000010000000c0000018bcfe568050000018bcfe56800",
  ],
  [
    "a producer that has begun, version 0",
    record(0, {
      transactionPartitions: null,
      transactionLastUpdateTimestampMs: TIME_MS,
      transactionStartTimestampMs: -1,
    }),
    "00000000000000000fa000000000ea6000ffffffff0000018bcfe56800ffffffffffffffff",
  ],
  [
    "a commit that exhausts the epochs, version 1",
    record(1, {
      previousProducerId: 4_000,
      nextProducerId: 4_001,
      producerEpoch: 32_767,
      transactionStatus: 2,
      transactionPartitions: [{ topic: "orders", partitionIds: [0, 3] }],
      transactionLastUpdateTimestampMs: TIME_MS + 5,
      clientTransactionVersion: 2,
    }),
    "00010000000000000fa07fff0000ea600202076f7264657273030000000000000003000000018bcfe568050000018bcfe568000300080000000000000fa001080000000000000fa102020002",
  ],
  [
    "a committed transaction, version 1",
    record(1, {
      producerId: 4_001,
      previousProducerId: 4_000,
      transactionStatus: 4,
      transactionLastUpdateTimestampMs: TIME_MS + 9,
      clientTransactionVersion: 2,
    }),
    "00010000000000000fa100000000ea6004010000018bcfe568090000018bcfe568000200080000000000000fa002020002",
  ],
  ["a transactional id that has expired", record(1, null), null],
];

describe("records of __transaction_state are Kafka's, byte for byte", () => {
  test.each(VECTORS)("%s", (_name, expected, valueHex) => {
    const encoded = encodeTransactionRecord(expected);
    expect([hex(encoded.key), hex(encoded.value)]).toEqual([KEY, valueHex]);
    expect(decodeTransactionRecord(unhex(KEY), valueHex === null ? null : unhex(valueHex))).toEqual(expected);
  });

  test("unknown types and versions are skipped, and malformed bytes throw", () => {
    expect(decodeTransactionRecord(unhex("000100086d792d67726f7570"), null)).toBeNull();
    expect(decodeTransactionRecord(unhex(KEY), unhex("0009"))).toBeNull();
    expect(() => decodeTransactionRecord(unhex("0000"), null)).toThrow(ProtocolError);
    expect(() => decodeTransactionRecord(unhex(KEY), unhex("0000"))).toThrow(ProtocolError);
  });
});

/** The functions that search a batch. The model is the list that the batch was built from. */
import type { Uuid } from "@vitrine/core";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { splitBatches } from "../batch.ts";
import { DELAY_HEADER, QUEUE_LIMITS } from "../queue-tags.ts";
import { buildBatch, type RecordToWrite } from "./build.ts";
import { buildDeadLetterBatch, type DeadLetterSpec } from "./dead-letter-batch.ts";
import { containsDelayHeader, delaysOf } from "./delays.ts";
import { findRecordByTime, newestTimestamp } from "./find-time.ts";
import { HashedBatch } from "./hashed-batch.ts";
import { hashOfKeyText } from "./key-hashes.ts";
import { readRecords } from "./read.ts";
import { isForOtherQueues, recordForQueue, redriveHeader } from "./redriven-copy.ts";
import { schemaIdsIn } from "./schema-ids.ts";

const BASE_OFFSET = 100;
const KEYS = ["a", "b", "c", "d"];
const text = (bytes: Uint8Array | null) => bytes && Buffer.from(bytes).toString();
const header = (key: string, value: string) => ({ key, value: Buffer.from(value) });
const record = (fields: Partial<RecordToWrite> = {}) => ({ key: null, value: null, timestampMs: 1, ...fields });

const batches = fc
  .record({
    compression: fc.constantFrom("none", "gzip"),
    rows: fc.array(
      fc.record({
        key: fc.option(fc.constantFrom(...KEYS)),
        timestampMs: fc.constantFrom(1_000, 1_010, 1_020, 1_030),
        delay: fc.constantFrom(null, "10", "20", "0", "soon"),
      }),
      { minLength: 1 },
    ),
  })
  .map(({ compression, rows }) => {
    const model = rows.map((row, index) => ({ ...row, offset: BASE_OFFSET + index }));
    const records = model.map(({ key, timestampMs, delay, offset }) => ({
      key: key === null ? null : Buffer.from(key),
      value: Buffer.from(`value ${offset}`),
      timestampMs,
      // The last of several headers counts.
      headers: delay === null ? [] : [header(DELAY_HEADER, "999"), header(DELAY_HEADER, delay), header("other", "5")],
    }));
    return { model, compression, bytes: buildBatch(records, { baseOffset: BASE_OFFSET, compression }) };
  });

test("a batch is searched by time, by key and for delays", async () => {
  await fc.assert(
    fc.property(
      batches,
      fc.nat(35),
      fc.nat(5),
      fc.subarray(KEYS),
      ({ model, compression, bytes }, ms, skipped, keys) => {
        const found = model.slice(skipped).find(({ timestampMs }) => timestampMs >= 1_000 + ms);
        expect(findRecordByTime(bytes, 1_000 + ms, BASE_OFFSET + skipped)).toEqual(
          found ? { offset: found.offset, timestampMs: found.timestampMs } : null,
        );
        expect(newestTimestamp(bytes)).toBe(Math.max(...model.map(({ timestampMs }) => timestampMs)));

        const selected = new HashedBatch(bytes).select([...keys.toReversed(), ...keys].map(hashOfKeyText));
        expect(
          selected === null ? [] : readRecords(selected).map(({ offset, value }) => [offset, text(value)]),
        ).toEqual(
          model
            .filter(({ key }) => key !== null && keys.includes(key))
            .map(({ offset }) => [offset, `value ${offset}`]),
        );

        const delays = delaysOf(bytes, 0).flatMap(({ firstOffset, lastOffset, availableAtMs }) =>
          Array.from({ length: lastOffset - firstOffset + 1 }, (_, index) => [firstOffset + index, availableAtMs]),
        );
        expect(delays).toEqual(
          model
            .filter(({ delay }) => Number(delay) > 0)
            .map((row) => [row.offset, row.timestampMs + Number(row.delay)]),
        );
        if (compression === "none") expect(containsDelayHeader(bytes)).toBe(model.some(({ delay }) => delay !== null));
      },
    ),
  );
});

test("a delay ends at most the longest delay from now", () => {
  const bytes = buildBatch([record({ headers: [header(DELAY_HEADER, "9".repeat(14))] })]);
  expect(delaysOf(bytes, 500)).toEqual([
    { firstOffset: 0, lastOffset: 0, availableAtMs: 500 + QUEUE_LIMITS.delayMaxMs },
  ]);
});

test("each dead letter has its own record and the headers of KIP-1191, or says why the record is omitted", () => {
  const source = Buffer.concat(
    [10, 20].map((baseOffset) =>
      buildBatch(
        [0, 1, 2].map((index) => {
          const name = String(baseOffset + index);
          const headers = [header("own", name), header("__dlq.errors.group", "earlier")];
          return record({ key: Buffer.from(`key ${name}`), value: Buffer.from(name.repeat(100)), headers });
        }),
        { baseOffset, compression: "gzip" },
      ),
    ),
  );
  const letters = [5, 10, 12, 15, 21, 30].map((offset) => ({
    offset,
    deliveryCount: offset + 1,
    reason: `why ${offset}`,
  }));
  const spec: DeadLetterSpec = {
    groupId: "mail",
    topic: "jobs",
    topicId: "id",
    partition: 3,
    letters,
    omission: "removed",
    timestampMs: 77,
    batchBytesMax: 100_000,
  };
  const build = (change: Partial<DeadLetterSpec>) => {
    const { bytes, count } = buildDeadLetterBatch(source, { ...spec, ...change });
    const rows = readRecords(bytes).map(({ key, value, timestampMs, headers }) => [
      text(key),
      text(value),
      timestampMs,
      headers.map((one) => `${one.key.replace("__dlq.errors.", "")}=${text(one.value)}`).join(),
    ]);
    expect(rows).toHaveLength(count);
    return { rows, sizeBytes: bytes.length };
  };
  const expected = letters.map(({ offset }) => {
    const position = `topic=jobs,partition=3,offset=${offset}`;
    const context = `${position},group=mail,delivery.count=${offset + 1},message=why ${offset}`;
    return [10, 12, 21].includes(offset)
      ? [`key ${offset}`, String(offset).repeat(100), 77, `own=${offset},${context}`]
      : [null, null, 77, `${context},topic.id=id,omitted=removed`];
  });
  const { rows, sizeBytes } = build({});
  expect(rows).toEqual(expected);
  expect(build({ batchBytesMax: sizeBytes }).rows).toEqual(expected);
  expect(build({ batchBytesMax: sizeBytes - 1 }).rows).toEqual(expected.slice(0, -1));
  // A record that does not fit is compressed, and omitted if that is not enough.
  expect(build({ letters: letters.slice(1), batchBytesMax: 300 }).rows).toEqual([expected[1]]);
  expect(build({ letters: letters.slice(1), batchBytesMax: 100 }).rows).toEqual([
    [null, null, 77, expect.stringMatching(/offset=10,.*omitted=too_large$/)],
  ]);
});

test("a redriven copy is for one queue of one topic", () => {
  const [topicId, otherId] = ["A".repeat(22), "B".repeat(22)] as [Uuid, Uuid];
  const own = header("own", "1");
  const copyFor = (queue: string, id = topicId) => record({ headers: [own, redriveHeader({ queue, topicId: id })] });
  const reader = { queue: "mail", topicId };
  const records = [copyFor("mail"), copyFor("audit"), copyFor("audit", otherId), record({ headers: [own] })];
  expect(
    readRecords(buildBatch(records)).map((stored) => recordForQueue(stored, reader)?.headers.map(({ key }) => key)),
  ).toEqual([["own"], undefined, ["own"], ["own"]]);
  const isSkipped = (...queues: string[]) =>
    isForOtherQueues(splitBatches(buildBatch(queues.map((queue) => copyFor(queue)))).batches[0]!, reader);
  expect([isSkipped("audit", "sms"), isSkipped("mail", "sms"), isSkipped("sms", "mail")]).toEqual([true, false, false]);
});

test("schema IDs are collected for keys and values separately, from a header before a prefix", () => {
  const id = (value: number) => Uint8Array.of(0, 0, 0, 1, value, 0xff);
  const guid = Buffer.from("01000102030405060708090a0b0c0d0e0f", "hex");
  const records = [
    record({ key: id(1), value: id(2) }),
    record({ key: id(1), value: id(3), headers: [{ key: "__value_schema_id", value: guid }] }),
    record({ key: id(4), value: Buffer.from("plain"), headers: [{ key: "__key_schema_id", value: id(2) }] }),
    record({ key: Buffer.from("plain") }),
  ];
  const idsOf = (keys: boolean, values: boolean) => {
    const found = schemaIdsIn(buildBatch(records), 61, records.length, { topic: "t", keys, values });
    return [[...found.keys].flat(), [...found.values].flat(), found.problems.map(({ batchIndex }) => batchIndex)];
  };
  expect(idsOf(true, false)).toEqual([[257, 0, 258, 2], [], [3]]);
  expect(idsOf(false, true)).toEqual([[], [258, 0, "00010203-0405-0607-0809-0a0b0c0d0e0f", 1], [2]]);
});

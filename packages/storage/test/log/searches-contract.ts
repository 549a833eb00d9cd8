/**
 * The part of the LogStore contract that covers lookups by time, size and age, in memory and on disk. Rule numbers
 * refer to SPEC.md.
 */
import { Offset } from "@vitrine/core";
import { expect, test } from "vitest";
import type { PartitionLog } from "../../src/log/partition-log.ts";
import { appendAll, testBatch } from "./batches.ts";
import type { StoreDriver } from "./store-driver.ts";

/** `open`: a log of which all but the newest batches must be read cold. */
export function testSearches(open: () => Promise<{ driver: StoreDriver; log: PartitionLog }>): void {
  test("L10 the first batch at or after a timestamp is found on disk and in memory, below the bound", async () => {
    const { driver: broker, log } = await open();
    const times = [100, 300, 200, 400, 150, 500];
    appendAll(log, ...times.map((timestampMs, i) => ({ baseOffset: i, timestampMs })));
    await broker.commit();
    const found = async (timestampMs: number, upTo = 6) =>
      (await broker.findTimestamp(log, timestampMs, upTo))?.meta.baseOffset ?? null;
    expect(await Promise.all([0, 101, 301, 401, 501].map((time) => found(time)))).toEqual([0, 1, 3, 5, null]);
    expect(await found(301, 3)).toBe(null);
    expect(log.maxTimestampMs).toBe(500);
    log.setHighWatermark(Offset(6));
    log.setLogStartOffset(Offset(2));
    await broker.commit();
    expect(await found(0)).toBe(2);
  });

  test("L10 a search can continue after a batch that had no matching record", async () => {
    const { driver: broker, log } = await open();
    appendAll(log, ...[300, 100, 300, 100, 300].map((timestampMs, i) => ({ baseOffset: i, timestampMs })));
    await broker.commit();
    const from = async (offset: number) => (await broker.findTimestamp(log, 200, 5, offset))?.meta.baseOffset ?? null;
    expect(await Promise.all([0, 1, 3, 4].map(from))).toEqual([0, 2, 4, 4]);
    expect(await broker.findTimestamp(log, 200, 4, 3)).toBe(null);
  });

  test("L60 a survey computes segments wherever the batches are stored", async () => {
    const { driver: broker, log } = await open();
    const payload = "x".repeat(39);
    appendAll(log, ...Array.from({ length: 9 }, (_, baseOffset) => ({ baseOffset, payload, timestampMs: baseOffset })));
    await broker.commit();
    const rules = { segmentBytes: 300, segmentMs: 1000 };
    const survey = await broker.survey(log, { from: Offset(1), upTo: Offset(8), rules, last: null });
    expect(survey.segments.map(({ baseOffset, endOffset, sizeBytes }) => [baseOffset, endOffset, sizeBytes])).toEqual([
      [1, 4, 300],
      [4, 7, 300],
      [7, 8, 100],
    ]);
    expect(survey.segments[0]).toMatchObject({ firstTimestampMs: 1, largestTimestampMs: 3 });
    expect(survey.upTo).toBe(8);
  });

  test("L11 size-based retention never leaves less than the requested size", async () => {
    const { driver: broker, log } = await open();
    const batches = Array.from({ length: 6 }, (_, i) => testBatch({ baseOffset: i, payload: "x".repeat(39) }));
    for (const batch of batches) log.append(batch);
    await broker.commit();
    expect(log.sizeBytes).toBe(600);
    expect(await broker.findSizeRetentionOffset(log, 250)).toBe(3);
    expect(await broker.findSizeRetentionOffset(log, 300)).toBe(3);
    expect(await broker.findSizeRetentionOffset(log, 301)).toBe(2);
    expect(await broker.findSizeRetentionOffset(log, 600)).toBe(null);
    expect(await broker.findSizeRetentionOffset(log, 10_000)).toBe(null);
  });

  test("L65 time-based retention stops at the first unexpired batch, using the append time if it has no timestamp", async () => {
    const { driver: broker, log } = await open();
    expect(await broker.findTimeRetentionOffset(log, 0)).toBe(null);
    appendAll(log, { baseOffset: 0, timestampMs: 300 }, { baseOffset: 1, records: 2, timestampMs: 100 });
    await broker.commit(1000);
    appendAll(log, { baseOffset: 3, timestampMs: -1 });
    await broker.commit(500);
    appendAll(log, { baseOffset: 4, timestampMs: -1 }, { baseOffset: 5, timestampMs: 200 });
    await broker.commit(600);
    const young = () =>
      Promise.all([300, 301, 500, 501, 600, 601].map((sinceMs) => broker.findTimeRetentionOffset(log, sinceMs)));
    expect(await young()).toEqual([null, 3, 3, 4, 4, 6]);
    // Timestamp searches ignore append times.
    expect(log.maxTimestampMs).toBe(300);
    expect(await broker.findTimestamp(log, 301, 6)).toBe(null);
    await broker.restart();
    const again = broker.log(log.descriptor.key);
    expect(await broker.findTimeRetentionOffset(again, 501)).toBe(4);
    expect(again.maxTimestampMs).toBe(300);
  });
}

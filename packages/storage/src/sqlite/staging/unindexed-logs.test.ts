import { Offset } from "@vitrine/core";
import { expect, test, vi } from "vitest";
import { makeBatch } from "../../../test/sqlite/batches.ts";
import { aborted, abortOp, LOG } from "../../../test/sqlite/local-storage.ts";
import { descriptor } from "../../../test/sqlite/open-store.ts";
import type { StagedOp } from "./entry-writer.ts";
import { type HeldQuery, UnindexedLogs } from "./unindexed-logs.ts";

const { key } = LOG;
const append = (baseOffset: number): StagedOp => ({ type: "append", key, batch: makeBatch({ baseOffset }) });

test("a query waits for the last entry that appends or aborts a record in its range (L93)", () => {
  const logs = new UnindexedLogs();
  const ran: unknown[] = [];
  const query = (upTo: number) => logs.whenIndexed(key, upTo, (isIndexed) => ran.push(isIndexed && upTo));
  const ranAfter = (sequence: number) => {
    logs.markIndexed(sequence);
    return ran.splice(0);
  };
  logs.add(1, [append(5), { type: "high-watermark", key, offset: Offset(1) }]);
  logs.add(2, [append(6), abortOp(aborted(0, 1), descriptor(1))]);
  for (const upTo of [5, 6]) query(upTo);
  expect(ranAfter(1)).toEqual([5]);
  logs.add(3, [append(9), abortOp(aborted(7, 9))]);
  for (const upTo of [7, 8]) query(upTo);
  expect([ranAfter(2), logs.hasWaiting, ranAfter(3), logs.hasWaiting]).toEqual([[6, 7], true, [8], false]);
  query(10);
  expect(ran).toEqual([10]);
});

test("after a failure, only queries for unindexed records fail, and dropped ones never run", () => {
  const logs = new UnindexedLogs();
  const query = vi.fn<HeldQuery>();
  logs.add(1, [append(5)]);
  logs.whenIndexed(key, 6, () => expect.unreachable());
  logs.dropWaiting();
  logs.whenIndexed(key, 6, query);
  logs.fail();
  for (const upTo of [5, 6]) logs.whenIndexed(key, upTo, query);
  logs.markIndexed(1);
  expect(query.mock.calls.flat()).toEqual([false, true, false]);
});

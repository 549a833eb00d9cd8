import { afterEach, expect, test, vi } from "vitest";
import type { Notice, QueryEvent, QueryResult } from "../queries/query-result.ts";
import { readAhead } from "./read-ahead.ts";

const FAILURE = new Error("unreadable record");

function rows(count: number, value = "a"): QueryEvent {
  const row = { values: [value], key: null, isDeleted: false };
  return { type: "rows", rows: Array.from({ length: count }, () => row) };
}

/** Each step is one slice of the query. */
function resultOf(...steps: (QueryEvent | Promise<QueryEvent> | Error)[]) {
  async function* events() {
    for (const step of steps) {
      if (step instanceof Error) throw step;
      yield await step;
    }
  }
  const close = vi.fn<() => void>();
  return { id: "q1", kind: "pull", columns: [], events: events(), skipped: () => [], close } satisfies QueryResult;
}

afterEach(() => void vi.useRealTimers());

test("XV9 a small result fails before its response, also if earlier slices had rows", async () => {
  const result = resultOf(rows(1), rows(998), FAILURE);
  await expect(readAhead(result)).rejects.toBe(FAILURE);
  expect(result.close).toHaveBeenCalled();
});

test("XV9 the losses of a small result are known before its response", async () => {
  const notice: Notice = { reason: "unreadable", message: "Skipped 1 record.", count: 1 };
  const events: QueryEvent[] = [rows(1), rows(2), { type: "notice", notice }];
  const result = await readAhead(resultOf(...events));
  expect(result.skipped!()).toEqual([notice]);
  expect(await Array.fromAsync(result.events)).toEqual(events);
});

test.each([
  ["many rows", rows(1_000)],
  ["a large row", rows(1, "a".repeat(1_000_000))],
])("XV9 a result with %s is not read further before its response", async (_, first) => {
  const { events } = await readAhead(resultOf(first, FAILURE));
  const iterator = events[Symbol.asyncIterator]();
  expect((await iterator.next()).value).toBe(first);
  await expect(iterator.next()).rejects.toBe(FAILURE);
});

test("XV9 a slow scan begins its response with the rows that it has, and loses none", async () => {
  vi.useFakeTimers();
  const slow = Promise.withResolvers<QueryEvent>();
  const started = readAhead(resultOf(rows(1), slow.promise, rows(3)));
  await vi.advanceTimersByTimeAsync(45_000);
  const { events } = await started;
  slow.resolve(rows(2));
  expect(await Array.fromAsync(events)).toEqual([rows(1), rows(2), rows(3)]);
});

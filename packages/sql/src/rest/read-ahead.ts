/**
 * Reads the start of a pull query's result before its response begins. A small result then gets an error status and
 * its `Vitrine-Incomplete` header wherever the query's slices and fetches happen to end (XV9).
 */
import { waitAtMost } from "@vitrine/kafka-client";
import type { QueryEvent, QueryResult } from "../queries/query-result.ts";
import { sizeOf } from "../values/size.ts";

const ROWS_MAX = 1_000;
const SIZE_MAX = 1_000_000;
/** A longer scan starts its response with the rows that it has, so that proxies do not give up. */
const WAIT_MS = 45_000;

/** Throws if the query fails within those limits. */
export async function readAhead(result: QueryResult): Promise<QueryResult> {
  const source = result.events[Symbol.asyncIterator]();
  const held: QueryEvent[] = [];
  const deadlineMs = performance.now() + WAIT_MS;
  let pending: Promise<IteratorResult<QueryEvent>> | null = null;
  let hasEnded = false;
  try {
    for (let [rowCount, size] = [0, 0]; rowCount < ROWS_MAX && size < SIZE_MAX;) {
      pending = source.next();
      const step = await waitAtMost(Math.max(0, deadlineMs - performance.now()), pending);
      if (step === null) break;
      pending = null;
      hasEnded = step.done === true;
      if (step.done === true) break;
      held.push(step.value);
      if (step.value.type === "notice") continue;
      rowCount += step.value.rows.length;
      for (const { values } of step.value.rows) size += sizeOf(values);
    }
  } catch (error) {
    result.close();
    throw error;
  }
  async function* events(): AsyncGenerator<QueryEvent> {
    while (held.length > 0) yield held.shift()!;
    for (let step = await (pending ?? source.next()); step.done !== true; step = await source.next()) yield step.value;
  }
  const close = () => {
    result.close();
    void source.return?.().catch(() => {});
  };
  const { id, kind, columns, upstream, stale } = result;
  const notices = held.flatMap((event) => (event.type === "notice" ? [event.notice] : []));
  // A query that has ended has released its tables, so it cannot be asked.
  const skipped = hasEnded ? () => notices : result.skipped;
  return { id, kind, columns, skipped, upstream, stale, close, events: events() };
}

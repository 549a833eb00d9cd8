/** The error of a write that did not store all of its records, whichever way they arrived (UP2 to UP4). */
import type { Problem } from "@vitrine/api";
import type { NewRecord } from "@vitrine/kafka-client";
import type { Envelope } from "../../body/envelope.ts";
import { ReceiptSummary } from "./receipt-summary.ts";

/** The failure is not the record's fault, so sending the record again can succeed. */
export function isOutage({ retriable, status }: Problem): boolean {
  return retriable || status >= 500;
}

/**
 * `cause` is the failure of one record, and `taken` counts the stored ones.
 *
 * Log shippers read only the status. syslog-ng sends a body again after 400 or 413, which would store its valid records
 * in an endless loop, but not after 422. It drops a body after three 504s, but retries a 503 until the outage ends.
 */
export function incompleteWrite(cause: Problem, taken: number): Problem {
  const outageStatus = cause.status < 500 || cause.status === 504 ? 503 : cause.status;
  const status = isOutage(cause) ? outageStatus : taken > 0 ? 422 : cause.status;
  if (taken === 0) return { ...cause, status };
  const detail = `only ${taken} of the records ${taken === 1 ? "was" : "were"} written; first failure: ${cause.detail}`;
  return { ...cause, status, detail, side_effects: "applied" };
}

/** The records of a body that went to one partition together: their first offset, or why they were not stored. */
export interface BatchResult {
  readonly partition: number;
  readonly group: readonly Envelope[];
  readonly result: number | Problem;
}

/** For a body whose batches were stored in some partitions, but not in others. */
export function partlyStored(body: readonly Envelope[], batches: readonly BatchResult[]): Problem {
  const failures = new Map<NewRecord, Problem>();
  const places = new Map<NewRecord, { readonly partition: number; readonly offset: number }>();
  const problems: Problem[] = [];
  for (const { partition, group, result } of batches) {
    if (typeof result === "number") {
      for (const [at, { record }] of group.entries()) places.set(record, { partition, offset: result + at });
      continue;
    }
    problems.push(result);
    // Every receipt would repeat the list of the batch's invalid records.
    const { errors: _, ...problem } = result;
    for (const { record } of group)
      if ((failures.get(record)?.side_effects ?? "none") === "none") failures.set(record, problem);
  }
  const summary = new ReceiptSummary();
  let taken = 0;
  for (const [n, { record }] of body.entries()) {
    const [problem, place] = [failures.get(record), places.get(record)];
    // A tombstone has both if only some of its copies were stored (TB4).
    if (problem !== undefined) summary.rejected(n, place ? { ...problem, side_effects: "possible" } : problem);
    else {
      summary.written(n, { ...place!, timestamp: null });
      taken++;
    }
  }
  const problem = incompleteWrite(problems.find(isOutage) ?? problems[0]!, taken);
  return { ...problem, side_effects: "applied", records: body.length, taken, receipts: summary.receipts() };
}

/** Reads a topic without a consumer group. The next page is read while the previous one is written out. */
import { setTimeout as delay } from "node:timers/promises";
import { type Cursor, formatCursor, mergeCursor, parseCursor, type ReadReply } from "@vitrine/api";
import { ownValue } from "@vitrine/core";
import { RetryPeriod } from "@vitrine/core/running-time";
import type { CallOptions } from "@vitrine/live-client";
import { ApiError, type ClusterApi, RETRY_FOR_MS, retrying, topicPath } from "@vitrine/app-server/cluster-api";
import { CommandError } from "@vitrine/app-server/command-error";
import { warn, warnOfRetry } from "../run-command.ts";
import { parseReply } from "./consumed-record.ts";
import { BACKLOG_RECORDS_MIN, copyValues, PAGE_BYTES } from "./copy-values.ts";
import type { RecordPrinter } from "./record-printer.ts";

export interface ReadPlan {
  readonly api: ClusterApi;
  readonly topic: string;
  readonly printer: RecordPrinter;
  /** Stop at these offsets; null: wait for new records. */
  readonly ends: Cursor | null;
  /** Also aborted when the command ends. */
  readonly signal: AbortSignal;
}

type Positions = Omit<ReadReply, "records">;

/** Keeps the request's address short. */
const PARTITIONS_PER_READ_MAX = 500;
const UNAVAILABLE_PAUSE_MS = 250;

export async function readPartitions(
  plan: ReadPlan,
  start: { readonly offset?: string; readonly since?: string; readonly timestamp?: string },
  partitions: string | undefined,
): Promise<void> {
  const { api, topic, printer, ends, signal } = plan;
  const path = `${topicPath(topic)}/records`;
  const read = (method: string, suffix: string, options: CallOptions) =>
    retrying(() => api.text(method, path + suffix, { ...options, signal }), { signal, onRetry: warnOfRetry });
  const isBeforeEnd = (partition: number, offset: number) =>
    ends === null || offset < (ends.get(partition)?.offset ?? 0);
  // Partitions differ in length, so one offset is often outside some of them.
  let firstOffset = /^\d+$/.test(start.offset ?? "") ? Number(start.offset) : -1;
  // Before a copy, the first page only has to resolve the start.
  const copies = printer.valuesQuery !== null;
  const firstQuery = { ...start, ...printer.query, ...(copies && { limit: BACKLOG_RECORDS_MIN }) };
  let page = read("GET", "", { query: { ...firstQuery, partitions, clamp: true } });
  let cursor: Cursor = new Map();
  const stall = new RetryPeriod(RETRY_FOR_MS);
  for (let round = 1; ; round++) {
    const { records, ...reply } = parseReply<ReadReply>(await page);
    reportGaps(topic, reply, cursor, ends !== null);
    if (round === 1 && firstOffset !== -1) reportOutside(reply, firstOffset);
    if (reply.gaps !== undefined) firstOffset = -1;
    const next = parseCursor(reply.next)!;
    // A recreated topic may have fewer partitions.
    cursor = reply.gaps === undefined ? mergeCursor(cursor, next) : next;
    const wanted = records.filter(({ partition, offset }) => offset >= firstOffset && isBeforeEnd(partition, offset));
    if (round === 1 && copies) {
      await printer.print(wanted.splice(0));
      const ranges = Array.from(cursor, ([partition, from]) => {
        const end = ends === null ? ownValue(reply.high_watermark, String(partition)) : ends.get(partition)?.offset;
        return { partition, from, end: from.offset < firstOffset ? 0 : (end ?? 0) };
      });
      cursor = mergeCursor(cursor, await copyValues(plan, ranges));
    }
    const open = [...cursor].filter(([partition, { offset }]) => isBeforeEnd(partition, offset)).map(([id]) => id);
    if (open.length === 0) return printer.print(wanted);

    const failed = reply.unavailable?.find(({ partition }) => open.includes(partition))?.problem;
    if (failed === undefined) stall.reset();
    else if (records.length === 0) {
      if (failed.retriable && !stall.hasStarted) warnOfRetry(new ApiError(failed));
      if (!failed.retriable || !stall.allowsRetry()) throw new ApiError(failed);
      await delay(UNAVAILABLE_PAUSE_MS, undefined, { signal });
    }

    // The server fills a page in the order given. Rotating it keeps a busy partition from starving the others.
    const first = round % open.length;
    const rotated = [...open.slice(first), ...open.slice(0, first)].slice(0, PARTITIONS_PER_READ_MAX).join();
    const isCaughtUp = ends === null && (reply.up_to_date || records.length === 0);
    const scope = isCaughtUp
      ? { partitions, wait: "20s" }
      : { partitions: rotated, wait: records.length > 0 ? "0s" : "1s" };
    // A page that is never printed would still be a hit of a fault rule, and count against a quota.
    if (printer.mayEndWith(wanted)) await printer.print(wanted.splice(0));
    if (printer.isDone) return;
    page = read("POST", "/read", {
      query: { ...printer.query, ...scope, max_bytes: PAGE_BYTES, clamp: true },
      json: { cursor: formatCursor(cursor) },
    });
    // It is awaited in the next round, if that comes.
    page.catch(() => {});
    await printer.print(wanted);
  }
}

function reportOutside({ log_start, high_watermark }: Positions, offset: number): void {
  const outside = Object.entries(high_watermark)
    .filter(([partition, end]) => offset > end || offset < (ownValue(log_start, partition) ?? 0))
    .map(([partition]) => partition);
  if (outside.length > 0)
    warn(`Offset ${offset} is outside the log of partition${outside.length === 1 ? "" : "s"} ${outside.join(", ")}.`);
}

function reportGaps(topic: string, reply: Positions, before: Cursor, stopsAtEnd: boolean): void {
  if (reply.gaps !== undefined) {
    if (stopsAtEnd) throw recreatedError(topic);
    return warn(`Topic ${topic} was recreated. Reading continues at its first record.`);
  }
  for (const [partition, { offset }] of before) {
    const logStart = ownValue(reply.log_start, String(partition)) ?? 0;
    if (logStart > offset) warnOfDeleted(partition, offset, logStart);
  }
}

export function warnOfDeleted(partition: number, from: number, logStart: number): void {
  warn(`Offsets ${from} to ${logStart - 1} of partition ${partition} were deleted before they were read.`);
}

export function recreatedError(topic: string): CommandError {
  return new CommandError(`Topic ${topic} was deleted and recreated while it was being read.`);
}

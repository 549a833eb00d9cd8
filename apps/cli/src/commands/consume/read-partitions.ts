/** Reads a topic without a consumer group. One page is requested at a time, after the previous one was written out. */
import { setTimeout as delay } from "node:timers/promises";
import { type Cursor, formatCursor, mergeCursor, parseCursor, type ReadReply } from "@vitrine/api";
import { ownValue } from "@vitrine/core";
import { RetryPeriod } from "@vitrine/core/running-time";
import type { CallOptions } from "@vitrine/live-client";
import { ApiError, type ClusterApi, RETRY_FOR_MS, retrying, topicPath } from "@vitrine/app-server/cluster-api";
import { CommandError } from "@vitrine/app-server/command-error";
import { warn } from "../run-command.ts";
import { parseReply } from "./consumed-record.ts";
import type { RecordPrinter } from "./record-printer.ts";

export interface ReadPlan {
  readonly api: ClusterApi;
  readonly topic: string;
  readonly printer: RecordPrinter;
  readonly isDecoded: boolean;
  /** Stop at these offsets; null: wait for new records. */
  readonly ends: Cursor | null;
  readonly signal: AbortSignal;
}

/** Keeps the request's address short. */
const PARTITIONS_PER_READ_MAX = 500;
const UNAVAILABLE_PAUSE_MS = 250;

export const warnOfRetry = ({ message }: ApiError): void => warn(`${message.replace(/\.$/, "")}. Retrying.`);

export async function readPartitions(
  { api, topic, printer, isDecoded, ends, signal }: ReadPlan,
  start: { readonly offset?: string; readonly since?: string; readonly timestamp?: string },
  partitions: string | undefined,
): Promise<void> {
  const path = `${topicPath(topic)}/records`;
  const read = (method: string, suffix: string, options: CallOptions) =>
    retrying(() => api.text(method, path + suffix, { ...options, signal }), { signal, onRetry: warnOfRetry });
  const isBeforeEnd = (partition: number, offset: number) =>
    ends === null || offset < (ends.get(partition)?.offset ?? 0);
  // Partitions differ in length, so one offset is often outside some of them.
  let firstOffset = /^\d+$/.test(start.offset ?? "") ? Number(start.offset) : -1;
  let text = await read("GET", "", { query: { ...start, ...printer.query, partitions, clamp: true } });
  let cursor: Cursor = new Map();
  const stall = new RetryPeriod(RETRY_FOR_MS);
  for (let round = 1; ; round++) {
    const { reply, records } = parseReply<ReadReply>(text, isDecoded);
    reportGaps(topic, reply, cursor, ends !== null);
    if (round === 1 && firstOffset !== -1) reportOutside(reply, firstOffset);
    if (reply.gaps !== undefined) firstOffset = -1;
    await printer.print(
      records.filter(({ partition, offset }) => offset >= firstOffset && isBeforeEnd(partition, offset)),
    );
    const next = parseCursor(reply.next)!;
    // A recreated topic may have fewer partitions.
    cursor = reply.gaps === undefined ? mergeCursor(cursor, next) : next;
    const open = [...cursor].filter(([partition, { offset }]) => isBeforeEnd(partition, offset)).map(([id]) => id);
    if (printer.isDone || open.length === 0) return;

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
    text = await read("POST", "/read", {
      query: { ...printer.query, ...scope, clamp: true },
      json: { cursor: formatCursor(cursor) },
    });
  }
}

function reportOutside({ log_start, high_watermark }: ReadReply, offset: number): void {
  const outside = Object.entries(high_watermark)
    .filter(([partition, end]) => offset > end || offset < (ownValue(log_start, partition) ?? 0))
    .map(([partition]) => partition);
  if (outside.length > 0)
    warn(`Offset ${offset} is outside the log of partition${outside.length === 1 ? "" : "s"} ${outside.join(", ")}.`);
}

function reportGaps(topic: string, reply: ReadReply, before: Cursor, stopsAtEnd: boolean): void {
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

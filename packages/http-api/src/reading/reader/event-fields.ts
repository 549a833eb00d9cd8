/** The JSON fields that WebSocket frames, server-sent events and NDJSON lines have in common. */
import { formatPosition } from "@vitrine/api";
import { lagOf } from "@vitrine/core";
import type { GapEvent, RecordsEvent } from "./reader-state.ts";

export type Gap = Omit<GapEvent, "type" | "reason"> & { readonly reason: GapEvent["reason"] | "sampled" };

/** The fields that follow the records. `next` is earlier than the event's if only some of them are sent. */
export function progressFields(event: RecordsEvent, next = event.next): string {
  const lag = lagOf(next.offset, { logStart: event.logStart, end: event.highWatermark });
  return `"next":"${formatPosition(event.partition, next)}","hw":${event.highWatermark},"lag":${lag}`;
}

/** `topicId` is null for a transport without cursors. */
export function gapFields({ partition, from, to, reason, next }: Gap, topicId: string | null): string {
  const range = `"p":${partition},"from":${from},"to":${to},"reason":"${reason}"`;
  if (topicId === null) return range;
  const topic = reason === "topic_recreated" ? `,"topic_id":"${topicId}"` : "";
  return `${range},"next":"${formatPosition(partition, next)}"${topic}`;
}

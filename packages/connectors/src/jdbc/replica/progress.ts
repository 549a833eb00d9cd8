/** Decides whether an event is new to its table, so that repeats of the source and of Kafka apply once (IO162). */
import type { TopicOffset } from "@vitrine/connect/plugin";
import type { ReplicaEvent } from "../../replica-event.ts";

export interface Delivery {
  readonly event: ReplicaEvent;
  readonly original: TopicOffset;
}

/** That of the last applied event. It is stored in the target, in the transaction that applies the event. */
export interface Progress {
  readonly topicId: string | null;
  readonly offset: number;
  readonly position: string;
  readonly read: NonNullable<ReplicaEvent["source"]["read"]>;
}

/** `gap`: events that must precede it are missing. */
export function progressAfter(
  last: Progress | undefined,
  { position, read }: Pick<ReplicaEvent["source"], "position" | "read">,
  { topicId, offset }: TopicOffset,
): Progress | "repeat" | "gap" {
  const next = { topicId: topicId ?? null, offset, position };
  const isSameTopic = last !== undefined && last.topicId === next.topicId;
  if (isSameTopic && offset <= last.offset) return "repeat";
  if (read?.index === 0 && read.id !== last?.read.id) return { ...next, read };
  if (!isSameTopic) return "gap";
  if (read === null) return position > last.position ? { ...next, read: last.read } : "repeat";
  // A task that was replaced may still write rows of its own read.
  if (read.id !== last.read.id || read.index <= last.read.index) return "repeat";
  return read.index === last.read.index + 1 ? { ...next, read } : "gap";
}

/** The events of one table that are new, and the progress after them; or the offset before which some are missing. */
export function newEvents(
  last: Progress | undefined,
  deliveries: readonly Delivery[],
): { events: ReplicaEvent[]; progress: Progress | undefined } | { gapOffset: number } {
  const events: ReplicaEvent[] = [];
  let progress = last;
  for (const { event, original } of deliveries) {
    const next = progressAfter(progress, event.source, original);
    if (next === "gap") return { gapOffset: original.offset };
    if (next === "repeat") continue;
    progress = next;
    events.push(event);
  }
  return { events, progress };
}

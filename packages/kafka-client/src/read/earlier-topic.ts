/**
 * Handles cursors from a deleted topic of the same name. Their offsets do not apply to the current topic, so reading
 * starts at its first record and the reader is notified.
 */
import { isInTopic, type Position } from "@vitrine/core";
import type { TopicInfo } from "@vitrine/engine";
import type { TailStart } from "../record-tail.ts";

/** The positions of a start that are in another topic than this one; empty where all may be in it. */
export function earlierPositions(topic: Pick<TopicInfo, "topicId">, start: TailStart): ReadonlyMap<number, Position> {
  if (start.from !== "cursor") return new Map();
  return new Map([...start.positions].filter(([, position]) => !isInTopic(position, topic.topicId)));
}

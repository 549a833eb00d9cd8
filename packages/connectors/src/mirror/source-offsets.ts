/**
 * Converts between the mirror's stored source offsets and consumer positions (IO92a). Old brokers have no topic ids,
 * and the engine's substitute is valid only while the task runs, so it is neither stored nor compared.
 */
import type { Position as SourceOffset } from "@vitrine/connect/plugin";
import type { Position } from "@vitrine/core";

/** The position after a stored offset. Earlier releases and MirrorMaker store neither an epoch nor a topic id. */
export function positionAfter(stored: SourceOffset | null, hasTopicIds: boolean): Position | null {
  const { offset, leader_epoch: epoch = -1, topic_id: topic } = stored ?? {};
  if (offset === undefined) return null;
  return {
    offset: Number(offset) + 1,
    epoch: Number(epoch),
    ...(hasTopicIds && typeof topic === "string" && { topic }),
  };
}

/** `next` is the position after the record's batch, so its epoch may be that of a later record. */
export function sourceOffsetOf(offset: number, next: Position, hasTopicIds: boolean): SourceOffset {
  return hasTopicIds
    ? { offset, leader_epoch: next.epoch, topic_id: next.topic ?? null }
    : { offset, leader_epoch: next.epoch };
}

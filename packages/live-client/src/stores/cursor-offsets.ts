/** Compares the cursors of latest stores with each other, and with the positions of records. */
import { type Cursor, parseCursor } from "@vitrine/api";
import type { RecordPosition } from "./write-model.ts";

/** Undefined if the cursor is not in that partition, or is in another topic of the same name. */
export function offsetAt(cursor: Cursor | null, { partition, topicId = "" }: RecordPosition): number | undefined {
  const position = cursor?.get(partition);
  return position?.topic?.startsWith(topicId) === false ? undefined : position?.offset;
}

export function isBeyond(cursor: Cursor | null, position: RecordPosition): boolean {
  return (offsetAt(cursor, position) ?? -1) > position.offset;
}

/** The partitions in which `cursor` is further than `other`, with its positions. */
export function furtherThan(cursor: Cursor | null, other: Cursor | null) {
  return [...(cursor ?? [])].filter(([partition, { offset, topic }]) => {
    const position = other?.get(partition);
    return position === undefined || (position.topic === topic && position.offset < offset);
  });
}

export function sumOfOffsets(cursor: string): number {
  return [...(parseCursor(cursor) ?? [])].reduce((sum, [, { offset }]) => sum + offset, 0);
}

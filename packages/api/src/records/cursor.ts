/**
 * Record cursors. A cursor holds the next offset to read for each partition, the leader epoch that validates it
 * (KIP-320), and the topic id, because a recreated topic has different records at the same offsets.
 *
 * The text form is `0:1042@7,1:998@7~dW5kX2`: comma-separated partition, offset and epoch, then `~` and a prefix of the
 * topic id. An id applies to its own part and to preceding parts without one, so cursors can be joined with commas.
 * Epochs and the id are optional. JSON `next`, SSE `id:`, `?cursor=` and WebSocket `next` all use this form.
 */
import type { Position } from "@vitrine/core";

/** Positions by partition. */
export type Cursor = ReadonlyMap<number, Position>;

/** Bounds the memory that an untrusted cursor can allocate. */
const PARTITIONS_MAX = 10_000;

/** Partitions and epochs are int32 in the Kafka protocol. */
const INT32_MAX = 2_147_483_647;

/**
 * The length of the topic id prefix. 36 random bits are enough to detect a recreated topic. Longer prefixes are
 * accepted.
 */
export const ID_CHARS = 6;
const ID = /^[A-Za-z0-9_-]{6,22}$/;

const PART = /^(\d{1,9}):(\d{1,16})(?:@(\d{1,10}))?$/;

/** Returns null if the cursor is invalid. */
export function parseCursor(text: string): Cursor | null {
  if (text.length === 0 || text.length > PARTITIONS_MAX * 40) return null;
  const cursor = new Map<number, Position>();
  let withoutTopic: number[] = [];
  for (const part of text.split(",")) {
    const { text: positionText, topic } = splitTopic(part);
    const match = positionText === null ? null : PART.exec(positionText);
    if (!match) return null;
    const partition = Number(match[1]);
    const position = { offset: Number(match[2]), epoch: match[3] === undefined ? -1 : Number(match[3]) };
    if (!fitsProtocol(partition, position) || cursor.has(partition) || cursor.size >= PARTITIONS_MAX) return null;
    cursor.set(partition, position);
    withoutTopic.push(partition);
    if (topic === undefined) continue;
    for (const row of withoutTopic) cursor.set(row, { ...cursor.get(row)!, topic });
    withoutTopic = [];
  }
  return cursor;
}

/** Splits off the `~` topic id suffix. `text` is null if the suffix is invalid. */
export function splitTopic(text: string): { readonly text: string | null; readonly topic?: string } {
  const at = text.indexOf("~");
  if (at < 0) return { text };
  // A program may append the whole topic id to a `next` that already ends with its prefix.
  const topic = text.slice(at + 1).replace(/^([\w-]{6})~(?=\1[\w-])/, "");
  return ID.test(topic) ? { text: text.slice(0, at), topic } : { text: null };
}

/** Whether a partition and position from a client fit the Kafka protocol's integer types. */
export function fitsProtocol(partition: number, { offset, epoch }: Position): boolean {
  return partition <= INT32_MAX && Number.isSafeInteger(offset) && epoch <= INT32_MAX;
}

/** Formats each topic's partitions in ascending order. `topicId` is the default for positions without one. */
export function formatCursor(cursor: Cursor, topicId?: string): string {
  return [...positionsByTopic(cursor, topicId)]
    .map(([topic, positions]) => {
      const parts = [...positions].map(([partition, position]) => formatPart(partition, position));
      return `${parts.join(",")}${topic === "" ? "" : `~${topic}`}`;
    })
    .join(",");
}

/**
 * The cursor of a newest-first read. Its mark is one more character of the topic id, because that keeps it valid
 * wherever a cursor is accepted.
 */
export function formatBackwardCursor(cursor: Cursor, topicId: string): string {
  return formatCursor(cursor, topicId) + topicId.charAt(ID_CHARS);
}

export function isBackwardCursor(text: string): boolean {
  return splitTopic(text).topic?.length === ID_CHARS + 1;
}

/** Groups positions by topic id prefix, in partition order. Positions without an id come last, under "". */
export function positionsByTopic(cursor: Cursor, topicId = ""): Map<string, Cursor> {
  const sorted = [...cursor].toSorted(([a], [b]) => a - b);
  const groups = Map.groupBy(sorted, ([, position]) => (position.topic ?? topicId).slice(0, ID_CHARS));
  return new Map(
    [...groups]
      .toSorted(([a], [b]) => Number(a === "") - Number(b === ""))
      .map(([topic, positions]) => [topic, new Map(positions)]),
  );
}

/** Formats a single-partition cursor. */
export function formatPosition(partition: number, position: Position, topicId?: string): string {
  const topic = (position.topic ?? topicId ?? "").slice(0, ID_CHARS);
  return `${formatPart(partition, position)}${topic === "" ? "" : `~${topic}`}`;
}

function formatPart(partition: number, position: Position): string {
  const epoch = position.epoch < 0 ? "" : `@${position.epoch}`;
  return `${partition}:${position.offset}${epoch}`;
}

/** Positions in `next` replace those in `cursor`. */
export function mergeCursor(cursor: Cursor, next: Cursor): Cursor {
  return new Map([...cursor, ...next]);
}

/**
 * An event cursor, opaque to clients: `e:<metadata offset>@<epoch>~<run>.<index>`. The process that issued it resumes
 * exactly at the index. Another or a restarted process resumes at the metadata offset, which may repeat events but
 * skips none.
 */
export interface EventCursor {
  /** The end offset of the applied metadata log. */
  readonly offset: number;
  readonly epoch: number;
  /** Identifies the process incarnation that issued the cursor. Empty if unknown. */
  readonly run: string;
  /** The index of that incarnation's next event. */
  readonly index: number;
}

const EVENT = /^e:(\d{1,16})@(\d{1,10})(?:~([0-9a-z]{1,16})\.(\d{1,16}))?$/;

/** Returns null if the cursor is invalid. */
export function parseEventCursor(text: string): EventCursor | null {
  const match = EVENT.exec(text);
  if (!match) return null;
  const cursor = {
    offset: Number(match[1]),
    epoch: Number(match[2]),
    run: match[3] ?? "",
    index: match[4] === undefined ? 0 : Number(match[4]),
  };
  return Number.isSafeInteger(cursor.offset) && Number.isSafeInteger(cursor.index) ? cursor : null;
}

export function formatEventCursor(cursor: EventCursor): string {
  const run = cursor.run === "" ? "" : `~${cursor.run}.${cursor.index}`;
  return `e:${cursor.offset}@${Math.max(0, cursor.epoch)}${run}`;
}

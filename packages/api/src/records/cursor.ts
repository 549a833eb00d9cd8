/**
 * Record cursors. A cursor holds the next offset to read for each partition, the leader epoch that validates it
 * (KIP-320), and the topic id, because a recreated topic has different records at the same offsets.
 *
 * The text form is `0:1042@7,1:998@7~dW5kX2`: comma-separated partition, offset and epoch, then `~` and a prefix of the
 * topic id. An id applies to its own part and to preceding parts without one, so cursors can be joined with commas.
 * Epochs and the id are optional. JSON `next`, SSE `id:`, `?cursor=` and WebSocket `next` all use this form.
 */
import type { Position } from "@vitrine/core";

/** Partition to position. */
export type Cursor = ReadonlyMap<number, Position>;

/** More than any topic has; keeps a hostile string from making a large map. */
const PARTITIONS_MAX = 10_000;

/** Partitions and epochs are int32 on the wire: a larger one would fit no request. */
const INT32_MAX = 2_147_483_647;

/** Characters of a topic's id in a cursor: 36 random bits tell a topic from the next one of its name. More are read, up to the whole id. */
const ID_CHARS = 6;
const ID = /^[A-Za-z0-9_-]{6,22}$/;

const PART = /^(\d{1,9}):(\d{1,16})(?:@(\d{1,10}))?$/;

/** Reads a cursor; null when the text is not one. */
export function parseCursor(text: string): Cursor | null {
  if (text.length === 0 || text.length > PARTITIONS_MAX * 40) return null;
  const cursor = new Map<number, Position>();
  let nameless: number[] = [];
  for (const part of text.split(",")) {
    const { text: place, topic } = splitTopic(part);
    const match = place === null ? null : PART.exec(place);
    if (!match) return null;
    const partition = Number(match[1]);
    const position = { offset: Number(match[2]), epoch: match[3] === undefined ? -1 : Number(match[3]) };
    if (!isOnTheWire(partition, position) || cursor.has(partition) || cursor.size >= PARTITIONS_MAX) return null;
    cursor.set(partition, position);
    nameless.push(partition);
    if (topic === undefined) continue;
    for (const row of nameless) cursor.set(row, { ...cursor.get(row)!, topic });
    nameless = [];
  }
  return cursor;
}

/** Takes the topic's id off the end of a written position; `text` is null where what follows `~` is none. */
export function splitTopic(text: string): { readonly text: string | null; readonly topic?: string } {
  const at = text.indexOf("~");
  if (at < 0) return { text };
  const topic = text.slice(at + 1);
  return ID.test(topic) ? { text: text.slice(0, at), topic } : { text: null };
}

/** Whether requests have room for a partition and a position that came from outside. */
export function isOnTheWire(partition: number, { offset, epoch }: Position): boolean {
  return partition <= INT32_MAX && Number.isSafeInteger(offset) && epoch <= INT32_MAX;
}

/** Writes a cursor, partitions of a topic in ascending order. `topicId`: of the topic that they are in, for positions that do not say it themselves. */
export function formatCursor(cursor: Cursor, topicId?: string): string {
  return [...positionsByTopic(cursor, topicId)]
    .map(([topic, positions]) => {
      const parts = [...positions].map(([partition, position]) => formatPlace(partition, position));
      return `${parts.join(",")}${topic === "" ? "" : `~${topic}`}`;
    })
    .join(",");
}

/** The positions of each topic, by the beginning of its id, partitions ascending; those in no certain topic come last, under an empty one. */
export function positionsByTopic(cursor: Cursor, topicId = ""): Map<string, Cursor> {
  const sorted = [...cursor].toSorted(([a], [b]) => a - b);
  const groups = Map.groupBy(sorted, ([, position]) => (position.topic ?? topicId).slice(0, ID_CHARS));
  return new Map(
    [...groups]
      .toSorted(([a], [b]) => Number(a === "") - Number(b === ""))
      .map(([topic, positions]) => [topic, new Map(positions)]),
  );
}

/** One partition of a cursor; a cursor by itself. */
export function formatPosition(partition: number, position: Position, topicId?: string): string {
  const topic = (position.topic ?? topicId ?? "").slice(0, ID_CHARS);
  return `${formatPlace(partition, position)}${topic === "" ? "" : `~${topic}`}`;
}

function formatPlace(partition: number, position: Position): string {
  const epoch = position.epoch < 0 ? "" : `@${position.epoch}`;
  return `${partition}:${position.offset}${epoch}`;
}

/** Moves a vector on: partitions that `next` names replace those of `cursor`. */
export function mergeCursor(cursor: Cursor, next: Cursor): Cursor {
  return new Map([...cursor, ...next]);
}

/**
 * Cursor of events, opaque outside: `e:<metadata offset>@<epoch>~<run>.<index>`. Within one run of one process the index resumes exactly;
 * at another process, or after a restart, the metadata offset does, and what was seen twice is seen twice, but nothing is left out.
 */
export interface EventCursor {
  /** Metadata log position that was applied, exclusive. */
  readonly offset: number;
  readonly epoch: number;
  /** Names the run of the process that made it; empty: not known. */
  readonly run: string;
  /** Count of events of that run, exclusive. */
  readonly index: number;
}

const EVENT = /^e:(\d{1,16})@(\d{1,10})(?:~([0-9a-z]{1,16})\.(\d{1,16}))?$/;

/** Reads a cursor of events; null when the text is not one. */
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

/** Writes a cursor of events. */
export function formatEventCursor(cursor: EventCursor): string {
  const run = cursor.run === "" ? "" : `~${cursor.run}.${cursor.index}`;
  return `e:${cursor.offset}@${Math.max(0, cursor.epoch)}${run}`;
}

/** Checks a stored position against the state of a Redis stream (IO62). No I/O. */

export interface StreamPosition {
  /** The id of the last entry read. */
  readonly id: string;
  /** That entry's checksum. Null for an id from the configuration or a stored offset without one. */
  readonly crc32: number | null;
  /** How many entries had been added to the stream up to that one; null if unknown. */
  readonly entriesRead: number | null;
}

/** From XINFO STREAM. Redis reports the last two since version 7. */
export interface StreamInfo {
  readonly length: number;
  readonly firstId: string | null;
  readonly lastGeneratedId: string;
  readonly entriesAdded: number | null;
  /** The greatest id removed by XDEL. */
  readonly maxDeletedId: string | null;
}

export const STREAM_START: StreamPosition = { id: "0-0", crc32: null, entriesRead: 0 };

export type StreamCheck =
  | { readonly state: "intact" | "recreated" | "uncertain" }
  | { readonly state: "trimmed"; readonly lost: number };

function compareIds(a: string, b: string): number {
  const [one, other] = [a, b].map((id) => {
    const [time = "0", sequence = "0"] = id.split("-");
    return (BigInt(time) << 64n) + BigInt(sequence);
  });
  return one! < other! ? -1 : Number(one! > other!);
}

/** `storedCrc32` is the checksum of the entry that now has the position's id, or null if there is none. */
export function checkStream(position: StreamPosition, info: StreamInfo, storedCrc32: number | null): StreamCheck {
  const { id, crc32, entriesRead } = position;
  if (compareIds(info.lastGeneratedId, id) < 0) return { state: "recreated" };
  if (storedCrc32 !== null) return { state: crc32 === null || crc32 === storedCrc32 ? "intact" : "recreated" };
  const removed = info.entriesAdded === null ? null : info.entriesAdded - info.length;
  const mayBeDeleted = info.maxDeletedId === null || compareIds(info.maxDeletedId, id) >= 0;
  // Trimming removes the oldest entries, so it cannot have removed this one and left an older one.
  if (info.firstId !== null && compareIds(info.firstId, id) < 0)
    return { state: crc32 === null || mayBeDeleted ? "intact" : "recreated" };
  if (removed === null || entriesRead === null)
    return { state: removed === 0 || info.lastGeneratedId === id ? "intact" : "uncertain" };
  if (removed < entriesRead) return { state: "recreated" };
  if (removed === entriesRead) return { state: "intact" };
  // XDEL is deliberate, and its deletions are indistinguishable from trimming.
  const hasDeletions = info.maxDeletedId !== null && compareIds(info.maxDeletedId, id) > 0;
  return hasDeletions ? { state: "uncertain" } : { state: "trimmed", lost: removed - entriesRead };
}

/** `entriesRead` after `ids`, which follow `position`, have been read. */
export function entriesReadAfter(position: StreamPosition, info: StreamInfo, ids: readonly string[]): number | null {
  if (info.entriesAdded === null) return null;
  if (ids.at(-1) === info.lastGeneratedId) return info.entriesAdded;
  const hasDeletionsAfter = (id: string) => compareIds(info.maxDeletedId ?? "0-0", id) > 0;
  if (ids[0] === info.firstId && !hasDeletionsAfter(ids.at(-1)!)) return info.entriesAdded - info.length + ids.length;
  return position.entriesRead === null || hasDeletionsAfter(position.id) ? null : position.entriesRead + ids.length;
}

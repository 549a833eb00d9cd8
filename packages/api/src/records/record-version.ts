/**
 * A record's version, for conditional writes. An unclean election and a recreated topic both reuse offsets, so it also
 * has the leader epoch of the record's batch and the start of the topic id. It is opaque to clients.
 */
import { fitsProtocol, ID_CHARS } from "./cursor.ts";

export interface RecordVersion {
  /** A parsed version has only a prefix of the id. */
  readonly topicId: string;
  readonly partition: number;
  readonly offset: number;
  readonly leaderEpoch: number;
}

/**
 * The version of a key without a value: it is new, deleted or expired. Without one, a script that copies the ETag into
 * If-Match would send an empty header, which curl drops, and the write would be unconditional.
 */
export const ABSENT_VERSION = "absent";

const VERSION = /^(\d{1,10})\.(\d{1,16})\.(-1|\d{1,10})\.([\w-]{6})$/;

/** The text needs no escaping in JSON, a URL, an ETag or a shell. */
export function formatVersion({ topicId, partition, offset, leaderEpoch }: RecordVersion): string {
  return `${partition}.${offset}.${leaderEpoch}.${topicId.slice(0, ID_CHARS)}`;
}

/** Returns null if the version is invalid. */
export function parseVersion(text: string): RecordVersion | null {
  const match = VERSION.exec(text);
  if (match === null) return null;
  const [partition, offset, leaderEpoch] = [Number(match[1]), Number(match[2]), Number(match[3])];
  if (!fitsProtocol(partition, { offset, epoch: leaderEpoch })) return null;
  return { topicId: match[4]!, partition, offset, leaderEpoch };
}

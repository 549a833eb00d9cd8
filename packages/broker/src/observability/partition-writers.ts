/** The clients that have recently written to each replica of this broker. */
import { detachedPrefix, type ReplicaWriter } from "@vitrine/core";

export const PARTITION_WRITERS_MAX = 8;
const RECENT_MS = 10_000;
const NAME_CHARS_MAX = 128;

interface Writer {
  readonly clientId: string;
  readonly acks: number;
  lastOffset: number;
  lastWriteMs: number;
}

export class PartitionWriters {
  /** By the replica's own object, so that the entry is freed with it. */
  readonly #byReplica = new WeakMap<object, Writer[]>();

  /** Runs for every batch, and allocates nothing for a known client. A new one replaces the least recent one. */
  add(replica: object, name: string, acks: number, lastOffset: number, nowMs: number): void {
    const writers = this.#byReplica.getOrInsertComputed(replica, () => []);
    const clientId = name.slice(0, NAME_CHARS_MAX);
    let leastRecent = 0;
    for (let at = 0; at < writers.length; at++) {
      const writer = writers[at]!;
      if (writer.clientId === clientId && writer.acks === acks) {
        writer.lastOffset = lastOffset;
        writer.lastWriteMs = nowMs;
        return;
      }
      if (writer.lastWriteMs < writers[leastRecent]!.lastWriteMs) leastRecent = at;
    }
    const at = writers.length < PARTITION_WRITERS_MAX ? writers.length : leastRecent;
    writers[at] = { clientId: detachedPrefix(clientId, NAME_CHARS_MAX), acks, lastOffset, lastWriteMs: nowMs };
  }

  /** Latest first. */
  recent(replica: object, nowMs: number): ReplicaWriter[] {
    return (this.#byReplica.get(replica) ?? [])
      .filter(({ lastWriteMs }) => nowMs - lastWriteMs < RECENT_MS)
      .toSorted((a, b) => b.lastWriteMs - a.lastWriteMs || b.lastOffset - a.lastOffset)
      .map(({ clientId, acks, lastOffset, lastWriteMs }) => ({
        clientId,
        acks: acks === 0 ? "0" : acks === 1 ? "1" : "all",
        lastOffset,
        ageMs: Math.round(nowMs - lastWriteMs),
      }));
  }
}

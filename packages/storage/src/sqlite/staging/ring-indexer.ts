/** The storage thread's side of staging: moves the ring's entries into the data files. */
import type { PostedWrites } from "../transfer/messages.ts";
import type { Storage } from "../writing/storage.ts";
import { EntryReader } from "./entry-reader.ts";
import type { Ring } from "./ring.ts";

/**
 * Commits all entries in the ring, then the group. Every entry precedes every queued write batch, because nothing is
 * staged while a direct commit is in flight (L91).
 */
export function commitAfterRing(storage: Storage, ring: Ring, group: readonly PostedWrites[]): void {
  let position = ring.indexed;
  let reader: EntryReader | null = null;
  // Fixed first, so that a busy writer cannot prolong the loop.
  const { written } = ring;
  while (((written - position) | 0) > 0) {
    const span = ring.spanFrom(position)!;
    (reader ??= new EntryReader(ring.memory)).read(span.start, span.end);
    position = span.next;
  }
  if (!reader && group.length === 0) return;
  storage.commit(group, reader?.finish());
  if (!storage.failed) ring.markIndexed(position);
}

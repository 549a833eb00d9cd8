import type { Window, Windowed } from "../api/record.ts";
import type { Entries, SessionStore } from "../api/stores.ts";
import { type BinaryString, int64At, int64String } from "../serdes/binary-string.ts";
import { SegmentedStore } from "./segmented-store.ts";
import { checkedTime, decodeOrNull } from "./store-codecs.ts";

/** A session store, with the additional methods that built-in operators use. */
export class TypedSessionStore<K, V> extends SegmentedStore<K, V> implements SessionStore<K, V> {
  windowOf(rowKey: BinaryString): Window {
    return { startMs: int64At(rowKey, rowKey.length - 8), endMs: this.segments.timeOf(rowKey) };
  }

  putEncoded(key: BinaryString, { startMs, endMs }: Window, value: V | null): void {
    if (checkedTime("the session start", startMs) > checkedTime("the session end", endMs))
      throw new RangeError(`the session start (${startMs}) must not be after its end (${endMs})`);
    this.putRow(this.segments.rowKey(key, endMs, int64String(startMs)), endMs, this.values.encode(value));
  }

  /** Ordered by end, then start. */
  findEncoded(key: BinaryString, earliestEndMs: number, latestStartMs: number): Entries<Windowed<K>, V> {
    return this.entriesOf(
      this.select({ fromKey: key, toKey: key, fromMs: earliestEndMs, toMs: Infinity, latestStartMs }),
    );
  }

  put(session: Windowed<K>, value: V | null): void {
    this.putEncoded(this.keys.encode(session.key), session.window, value);
  }

  remove(session: Windowed<K>): void {
    this.put(session, null);
  }

  fetchSession(key: K, startMs: number, endMs: number): V | null {
    if (!Number.isSafeInteger(startMs) || !Number.isSafeInteger(endMs)) return null;
    const rowKey = this.segments.rowKey(this.keys.encode(key), endMs, int64String(startMs));
    return decodeOrNull(this.values, this.rows.get(rowKey));
  }

  fetch(key: K): Entries<Windowed<K>, V> {
    return this.findSessions(key, 0, Infinity);
  }

  fetchRange(from: K | null, to: K | null): Entries<Windowed<K>, V> {
    return this.entriesOf(
      this.select({ fromKey: this.encodeBound(from), toKey: this.encodeBound(to), fromMs: 0, toMs: Infinity }),
    );
  }

  findSessions(key: K, earliestEndMs: number, latestStartMs: number): Entries<Windowed<K>, V> {
    return this.findEncoded(this.keys.encode(key), earliestEndMs, latestStartMs);
  }
}

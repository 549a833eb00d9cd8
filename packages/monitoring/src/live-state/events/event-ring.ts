import { type EventCursor, formatEventCursor, type LiveEvent, parseEventCursor } from "@vitrine/api";
import type { MetadataPosition, Visibility } from "@vitrine/kafka-client/engine";

export interface RingEntry {
  /** The event's sequence number since process start. */
  readonly index: number;
  readonly ts: number;
  readonly e: LiveEvent;
  /** Cursor to resume after this event. */
  readonly next: string;
  /** `"ts":..,"next":..,"e":{..}`: encoded once for all subscribers. */
  readonly body: string;
  readonly offset: number;
  /** For an event whose fields do not determine who may see it. */
  readonly audience?: (viewer: Visibility) => boolean;
}

/** A reader's start index, and the gap to report first if events are missing. */
export interface RingStart {
  readonly index: number;
  readonly gap: "expired" | "restarted" | null;
}

/** A few megabytes at most. Readers of evicted events get a gap. */
const EVENTS_RETAINED = 10_000;

/** A ring buffer of recent cluster events, shared by all readers. The only state per reader is an index. */
export class EventRing {
  /** The event with index `i` is at `i % capacity`. */
  readonly #entries: RingEntry[] = [];
  readonly #capacity: number;
  readonly #run: string;
  #end = 0;
  #position: MetadataPosition;
  /** The ring has all events after this metadata offset. */
  #floor: number;

  /** `run` consists of lower-case letters and digits, and must differ at every process start. */
  constructor(options: { readonly run: string; readonly position: MetadataPosition; readonly capacity?: number }) {
    this.#run = options.run;
    this.#position = options.position;
    this.#floor = options.position.offset;
    this.#capacity = options.capacity ?? EVENTS_RETAINED;
  }

  /** Index after the newest event. */
  get end(): number {
    return this.#end;
  }

  /** The index of the oldest retained event. */
  get begin(): number {
    return this.#end - this.#entries.length;
  }

  /** The cursor after the newest event. */
  get cursor(): string {
    return formatEventCursor({ ...this.#position, run: this.#run, index: this.#end });
  }

  /** Sets the applied metadata position, which later events carry in their cursors. */
  advance(position: MetadataPosition): void {
    this.#position = position;
  }

  /** Call after loading state without events. Earlier cursors then get a gap. */
  restartAt(position: MetadataPosition): void {
    this.#position = position;
    if (this.#entries.length === 0) this.#floor = position.offset;
  }

  push(e: LiveEvent, ts: number, audience?: RingEntry["audience"]): RingEntry {
    const index = this.#end++;
    const next = formatEventCursor({ ...this.#position, run: this.#run, index: this.#end });
    // `join` makes one flat string. A template would retain each of its parts, and a node for each concatenation.
    const body = ['"ts":', ts, ',"next":', JSON.stringify(next), ',"e":', JSON.stringify(e)].join("");
    const entry = { index, ts, e, next, body, offset: this.#position.offset, ...(audience && { audience }) };
    const slot = index % this.#capacity;
    this.#floor = this.#entries[slot]?.offset ?? this.#floor;
    this.#entries[slot] = entry;
    return entry;
  }

  at(index: number): RingEntry | undefined {
    return index >= this.begin && index < this.#end ? this.#entries[index % this.#capacity] : undefined;
  }

  /** Events from an index on, oldest first. */
  *from(index: number): Generator<RingEntry> {
    for (let i = Math.max(index, this.begin); i < this.#end; i = Math.max(i + 1, this.begin)) yield this.at(i)!;
  }

  /** Resolves a cursor, `earliest` or `-N` to a start index. Returns null if the text is invalid. */
  resume(text: string): RingStart | null {
    if (text === "earliest") return { index: this.begin, gap: null };
    const last = /^-(\d{1,6})$/.exec(text);
    if (last) return { index: Math.max(this.begin, this.#end - Number(last[1])), gap: null };
    const cursor = parseEventCursor(text);
    if (cursor === null) return null;
    return cursor.run === this.#run ? this.#resumeHere(cursor) : this.#resumeElsewhere(cursor);
  }

  #resumeHere(cursor: EventCursor): RingStart {
    if (cursor.index > this.#end) return { index: this.#end, gap: "restarted" };
    return cursor.index < this.begin ? { index: this.begin, gap: "expired" } : { index: cursor.index, gap: null };
  }

  /** In a cursor from another process or an earlier run, only the metadata offset is meaningful. */
  #resumeElsewhere(cursor: EventCursor): RingStart {
    // The cursor is ahead of this process, so it is from another cluster or a more current gateway, and cannot be
    // resumed exactly.
    if (cursor.offset > this.#position.offset) return { index: this.#end, gap: "restarted" };
    if (cursor.offset < this.#floor) return { index: this.begin, gap: "restarted" };
    return { index: this.from(0).find(({ offset }) => offset > cursor.offset)?.index ?? this.#end, gap: null };
  }
}

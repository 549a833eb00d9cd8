import { type Cursor, parseCursor } from "@vitrine/api";

/**
 * Tracks the topic ids for positions in frames. Positions do not carry the id; it is sent once in `subbed` or
 * `assigned`, and in the `gap` frame for a recreated topic. Stored cursors must include it so that a recreated topic is
 * also detected on the next connection.
 */
export class TopicIds {
  readonly #ids = new Map<string, string>();

  /** Stores a frame's `topic_ids`. */
  learn(ids: Readonly<Record<string, string>> = {}): void {
    for (const [topic, id] of Object.entries(ids)) this.#ids.set(topic, id);
  }

  /** Stores the new id if the topic was recreated. */
  follow(topic: string, id: string | undefined): void {
    if (id !== undefined) this.#ids.set(topic, id);
  }

  /** Parses a cursor and adds the current topic id. Returns null if it is invalid. */
  read(topic: string, text: string): Cursor | null {
    const cursor = parseCursor(text);
    const id = this.#ids.get(topic);
    if (cursor === null || id === undefined) return cursor;
    return new Map(Array.from(cursor, ([partition, position]) => [partition, { topic: id, ...position }]));
  }
}

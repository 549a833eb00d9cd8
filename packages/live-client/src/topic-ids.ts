import { type Cursor, parseCursor } from "@vitrine/api";

/**
 * Tracks the topic ids for positions in frames. Positions do not carry the id; it is sent once in `subbed` or
 * `assigned`, and in the `gap` frame for a recreated topic. Stored cursors must include it so that a recreated topic is
 * also detected on the next connection.
 */
export class TopicIds {
  readonly #ids = new Map<string, string>();

  /** Topic to id, as a frame tells them. */
  learn(ids: Readonly<Record<string, string>> = {}): void {
    for (const [topic, id] of Object.entries(ids)) this.#ids.set(topic, id);
  }

  /** Another topic has the name now; undefined: the same. */
  follow(topic: string, id: string | undefined): void {
    if (id !== undefined) this.#ids.set(topic, id);
  }

  /** The positions of a frame that arrives now; null when the text is no cursor. */
  read(topic: string, text: string): Cursor | null {
    const cursor = parseCursor(text);
    const id = this.#ids.get(topic);
    if (cursor === null || id === undefined) return cursor;
    return new Map(Array.from(cursor, ([partition, position]) => [partition, { topic: id, ...position }]));
  }
}

/** The source offsets in the offsets topic, which maps `["NAME",{partition}]` to `{offset}`, in JSON. */
import type { Position } from "../plugin/record.ts";

export interface SourceOffset {
  readonly partition: Position;
  readonly offset: Position;
}

interface StoredOffset extends SourceOffset {
  /** The key as written. Compaction would treat a different serialization as a different key. */
  readonly keyText: string;
}

export interface OffsetTexts {
  parse(text: string): unknown;
  /** A canonical key for a partition, independent of field order. */
  keyOf(partition: Position): string;
}

export class OffsetTable {
  readonly #texts: OffsetTexts;
  readonly #connectors = new Map<string, Map<string, StoredOffset>>();

  constructor(texts: OffsetTexts) {
    this.#texts = texts;
  }

  of(connector: string): readonly SourceOffset[] {
    const stored = this.#connectors.get(connector)?.values().toArray() ?? [];
    return stored.map(({ partition, offset }) => ({ partition, offset }));
  }

  offset(connector: string, partition: Position): Position | null {
    return this.#connectors.get(connector)?.get(this.#texts.keyOf(partition))?.offset ?? null;
  }

  /** The record key for a partition's offset. */
  keyText(connector: string, partition: Position): string {
    const key = this.#texts.keyOf(partition);
    return this.#connectors.get(connector)?.get(key)?.keyText ?? `[${JSON.stringify(connector)},${key}]`;
  }

  apply(keyText: string, value: string | null): void {
    const key = this.#parsed(keyText);
    if (!Array.isArray(key) || typeof key[0] !== "string" || !isPosition(key[1])) return;
    const [connector, partition]: [string, Position] = [key[0], key[1]];
    const offsets = this.#connectors.get(connector) ?? new Map<string, StoredOffset>();
    const offset = value === null ? null : this.#parsed(value);
    if (isPosition(offset)) offsets.set(this.#texts.keyOf(partition), { partition, offset, keyText });
    else offsets.delete(this.#texts.keyOf(partition));
    if (offsets.size > 0) this.#connectors.set(connector, offsets);
    else this.#connectors.delete(connector);
  }

  clear(): void {
    this.#connectors.clear();
  }

  #parsed(text: string): unknown {
    try {
      return this.#texts.parse(text);
    } catch {
      return null;
    }
  }
}

function isPosition(value: unknown): value is Position {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

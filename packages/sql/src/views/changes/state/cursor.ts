/** A subscriber's position in a table. Clients store its text, so the format is versioned. */
export interface Cursor {
  /** Identifies the table's definition and topic. */
  readonly identity: string;
  /** Wall clock: the changes that the subscriber lacks were written after this time. */
  readonly completeAtMs: number;
  /** By partition, the first offset that the subscriber lacks. */
  readonly offsets: readonly number[];
}

const CURSOR_PATTERN = /^1\.([\da-f]{1,32})\.([\da-z]{1,10})\.([\da-z]{1,10}(?:-[\da-z]{1,10})*)$/;

export function formatCursor({ identity, completeAtMs, offsets }: Cursor): string {
  return `1.${identity}.${completeAtMs.toString(36)}.${offsets.map((offset) => offset.toString(36)).join("-")}`;
}

export function parseCursor(text: string): Cursor | null {
  const [, identity, time, offsets] = CURSOR_PATTERN.exec(text) ?? [];
  if (identity === undefined) return null;
  const parse = (digits: string) => Number.parseInt(digits, 36);
  return { identity, completeAtMs: parse(time!), offsets: offsets!.split("-").map(parse) };
}

/** A temporary copy of a table's topic, which finds the rows that a rebuild has not written again (XB7, XB18, XB19). */
import type { Engine } from "@vitrine/kafka-client/engine";
import type { ProducerRecord } from "@vitrine/kafka-client";
import { partitionOfKey } from "@vitrine/protocol";
import Database from "better-sqlite3";
import { partitionsOf, TopicReader } from "../transient/topic-reader.ts";

const POLL_MS = 100;
const PAGE_ROWS = 1_000;

/** The last record of each key in each partition. Only a new row has its value, and `newestMs` is of all records. */
const SCHEMA = `
  CREATE TABLE latest (
    key BLOB, part INTEGER, offs INTEGER, isNew INTEGER, isLive INTEGER, timestampMs INTEGER, newestMs INTEGER,
    headers TEXT, value BLOB, UNIQUE (key, part))`;
const PUT = `
  INSERT INTO latest VALUES (@key, @part, @offs, @isNew, @isLive, @timestampMs, @timestampMs, @headers, @value)
  ON CONFLICT (key, part) DO UPDATE SET offs = @offs, isNew = @isNew, isLive = @isLive, timestampMs = @timestampMs,
    newestMs = MAX(newestMs, @timestampMs), headers = @headers, value = @value`;
const OBSOLETE = "SELECT rowid AS id, * FROM latest WHERE isLive AND NOT isNew";
const MISPLACED = "SELECT rowid AS id, * FROM latest WHERE (isLive OR isNew) AND part <> partitionOfKey(key)";
/** Pairs each new row with its key's records in other partitions, which a reader could apply after it. */
const MOVED_FROM = `
  FROM latest AS moved JOIN latest AS former ON former.key = moved.key AND former.part <> moved.part
  WHERE moved.isNew AND moved.isLive AND moved.part = partitionOfKey(moved.key)`;
const MOVED = `
  SELECT moved.rowid AS id, moved.key, moved.part, moved.headers, moved.value,
    MAX(moved.timestampMs, MAX(former.newestMs) + 1) AS timestampMs ${MOVED_FROM}`;

interface StoredRow {
  readonly id: number;
  readonly key: Buffer;
  readonly part: number;
  readonly timestampMs: number;
  readonly headers: string;
  readonly value: Buffer | null;
}

/** The copy is in a temporary database, so a large table does not fill the memory. */
export class ObsoleteRows implements Disposable {
  readonly #database = new Database("");
  readonly #engine: Engine;
  readonly #topic: string;
  readonly #starts: readonly number[] | null;
  readonly #positions: number[] = [];

  /** The new computation has written the records from `starts` on, or with null none. `hashedPart` omits a window. */
  constructor(engine: Engine, topic: string, starts: readonly number[] | null, hashedPart = (key: Uint8Array) => key) {
    this.#engine = engine;
    this.#topic = topic;
    this.#starts = starts;
    this.#database.exec(SCHEMA);
    this.#database.function("partitionOfKey", (key: Buffer) => partitionOfKey(hashedPart(key), this.#positions.length));
  }

  /** Continues to these offsets. It waits for open transactions, whose rows may yet be committed. */
  async read(ends: readonly number[], signal: AbortSignal): Promise<void> {
    const database = this.#database;
    const inputs = await partitionsOf(this.#engine, { topic: this.#topic, from: "earliest" });
    for (const input of inputs) input.position = Math.max(input.position, this.#positions[input.partition] ?? 0);
    const put = database.prepare(PUT);
    const reader = TopicReader.forScan(this.#engine, inputs, { isBulk: true });
    try {
      while (inputs.some(({ partition, position }) => position < (ends[partition] ?? 0))) {
        const batches = await reader.read(POLL_MS);
        signal.throwIfAborted();
        database.transaction(() => {
          for (const { input, records, reset } of batches) {
            const { partition } = input;
            if (reset !== null) throw new Error(`topic ${this.#topic} lost records while it was being read`);
            for (const { key, value, offset, timestampMs, headers } of records) {
              if (key === null) continue;
              const isNew = this.#starts !== null && offset >= (this.#starts[partition] ?? 0);
              put.run({
                key: Buffer.from(key, "latin1"),
                part: partition,
                offs: offset,
                isNew: Number(isNew),
                isLive: Number(value !== null),
                timestampMs,
                headers: encodeHeaders(headers),
                value: isNew && value !== null ? Buffer.from(value, "latin1") : null,
              });
            }
          }
        })();
      }
      for (const { partition, position } of reader.inputs) this.#positions[partition] = position;
    } finally {
      reader.close();
    }
  }

  count(): number {
    return this.#database.prepare<[], number>(`SELECT COUNT(*) FROM (${OBSOLETE})`).pluck().get()!;
  }

  /**
   * A tombstone has the headers of its row, in which the JDBC sink finds the key's types and the window. It has the
   * row's timestamp too: the current time would outrank the results that follow, which have the times of their events.
   */
  tombstones(): Generator<ProducerRecord[]> {
    return this.#pages(`${OBSOLETE} AND rowid > ? ORDER BY rowid`);
  }

  /** Whether a row, or a new tombstone, is in another partition than the one that its key belongs in now. */
  hasMisplaced(): boolean {
    return this.#database.prepare(`${MISPLACED} LIMIT 1`).get() !== undefined;
  }

  /** Those of `tombstones` whose keys belong in another partition now. */
  misplacedTombstones(): Generator<ProducerRecord[]> {
    return this.#pages(`${MISPLACED} AND NOT isNew AND rowid > ? ORDER BY rowid`);
  }

  /** For each partition that a row has moved from, the offset after the last record of such a row. */
  formerEnds(): Map<number, number> {
    const select = `SELECT former.part, MAX(former.offs) + 1 ${MOVED_FROM} GROUP BY former.part`;
    return new Map(this.#database.prepare<[], [number, number]>(select).raw().all());
  }

  /** The new rows whose keys were in another partition, with timestamps that outrank the records there (XV2). */
  movedRows(): Generator<ProducerRecord[]> {
    return this.#pages(`${MOVED} AND moved.rowid > ? GROUP BY moved.rowid ORDER BY moved.rowid`);
  }

  *#pages(selectAfterId: string): Generator<ProducerRecord[]> {
    const page = this.#database.prepare<[number], StoredRow>(`${selectAfterId} LIMIT ${PAGE_ROWS}`);
    for (let rows = page.all(0); rows.length > 0; rows = page.all(rows.at(-1)!.id))
      yield rows.map(({ key, part: partition, value, timestampMs, headers }) => ({
        topic: this.#topic,
        partition,
        key,
        value,
        timestampMs,
        headers: decodeHeaders(headers),
      }));
  }

  [Symbol.dispose](): void {
    this.#database.close();
  }
}

type Headers = NonNullable<ProducerRecord["headers"]>;

function encodeHeaders(headers: Headers): string {
  return JSON.stringify(headers.map(({ key, value }) => [key, value && Buffer.from(value).toString("base64")]));
}

function decodeHeaders(text: string): Headers {
  const pairs = JSON.parse(text) as [string, string | null][];
  return pairs.map(([key, value]) => ({ key, value: value === null ? null : Buffer.from(value, "base64") }));
}

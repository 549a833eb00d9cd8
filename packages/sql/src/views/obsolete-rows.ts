/** A temporary copy of a table's keys, which finds the rows that a rebuild has not written again (XB7). */
import type { Engine } from "@vitrine/kafka-client/engine";
import type { ProducerRecord } from "@vitrine/kafka-client";
import Database from "better-sqlite3";
import { partitionsOf, TopicReader } from "../transient/topic-reader.ts";

const POLL_MS = 100;
const PAGE_ROWS = 1_000;

const SCHEMA = `
  CREATE TABLE earlier (key BLOB, part INTEGER, timestampMs INTEGER, headers TEXT, UNIQUE (key, part));
  CREATE TABLE written (key BLOB PRIMARY KEY) WITHOUT ROWID;`;
const OBSOLETE = "FROM earlier WHERE key NOT IN (SELECT key FROM written)";

interface EarlierRow {
  readonly id: number;
  readonly key: Buffer;
  readonly part: number;
  readonly timestampMs: number;
  readonly headers: string;
}

/** The keys are in a temporary database, so a large table does not fill the memory. */
export class ObsoleteRows implements Disposable {
  readonly #database = new Database("");
  readonly #engine: Engine;
  readonly #topic: string;
  readonly #starts: readonly number[];
  readonly #positions: number[] = [];

  /** The new computation has written the records from `starts` on. */
  constructor(engine: Engine, topic: string, starts: readonly number[]) {
    this.#engine = engine;
    this.#topic = topic;
    this.#starts = starts;
    this.#database.exec(SCHEMA);
  }

  /** Continues to these offsets. It waits for open transactions, whose rows may yet be committed. */
  async read(ends: readonly number[], signal: AbortSignal): Promise<void> {
    const database = this.#database;
    const inputs = await partitionsOf(this.#engine, { topic: this.#topic, from: "earliest" });
    for (const input of inputs) input.position = Math.max(input.position, this.#positions[input.partition] ?? 0);
    const put = database.prepare("INSERT OR REPLACE INTO earlier VALUES (?, ?, ?, ?)");
    const remove = database.prepare("DELETE FROM earlier WHERE key = ? AND part = ?");
    const markWritten = database.prepare("INSERT OR IGNORE INTO written VALUES (?)");
    const reader = TopicReader.forScan(this.#engine, inputs, { isBulk: true });
    try {
      while (inputs.some(({ partition, position }) => position < (ends[partition] ?? 0))) {
        const batches = await reader.read(POLL_MS);
        signal.throwIfAborted();
        database.transaction(() => {
          for (const { input, records, reset } of batches) {
            const { partition } = input;
            if (reset !== null) throw new Error(`topic ${this.#topic} lost records while it was being read`);
            for (const { key: text, value, offset, timestampMs, headers } of records) {
              if (text === null) continue;
              const key = Buffer.from(text, "latin1");
              if (offset >= (this.#starts[partition] ?? 0)) markWritten.run(key);
              else if (value === null) remove.run(key, partition);
              else put.run(key, partition, timestampMs, encodeHeaders(headers));
            }
          }
        })();
      }
      for (const { partition, position } of inputs) this.#positions[partition] = position;
    } finally {
      reader.close();
    }
  }

  count(): number {
    return this.#database.prepare<[], number>(`SELECT COUNT(*) ${OBSOLETE}`).pluck().get()!;
  }

  /**
   * A tombstone has the headers of its row, in which the JDBC sink finds the key's types and the window. It has the
   * row's timestamp too: the current time would outrank the results that follow, which have the times of their events.
   */
  *tombstones(): Generator<ProducerRecord[]> {
    const page = this.#database.prepare<[number], EarlierRow>(
      `SELECT rowid AS id, * ${OBSOLETE} AND rowid > ? ORDER BY rowid LIMIT ${PAGE_ROWS}`,
    );
    for (let rows = page.all(0); rows.length > 0; rows = page.all(rows.at(-1)!.id))
      yield rows.map(({ key, part: partition, timestampMs, headers }) => ({
        topic: this.#topic,
        partition,
        key,
        value: null,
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

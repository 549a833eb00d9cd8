/**
 * The read-only connections of one reading thread. A few files stay open, and every batch is verified before it is
 * returned.
 */
import { Offset } from "@vitrine/core";
import { type AbortedTransaction, NO_TIME_MS } from "@vitrine/log";
import Database from "better-sqlite3";
import { findDamage } from "./find-damage.ts";
import type { Fault, ReadPlace } from "../transfer/messages.ts";
import { type AbortedRow, SELECT_ABORTED } from "../files/statements.ts";
import { TIMES_VERSION, timesVersionOf } from "../recovery/times-version.ts";

/** Bound on files kept open. */
const FILES_OPEN_MAX = 16;

export interface BatchRow {
  readonly base_offset: number;
  readonly last_offset: number;
  readonly size_bytes: number;
  readonly max_timestamp_ms: number;
  readonly bytes: Buffer;
}

export interface PlaceRow {
  readonly base_offset: number;
  readonly last_offset: number;
  readonly size_bytes: number;
  readonly max_timestamp_ms: number;
}

export interface ReadFile {
  readonly db: Database.Database;
  readonly floor: Database.Statement<[number, number], { base_offset: number }>;
  readonly batches: Database.Statement<[number, number, number, number], BatchRow>;
  /** The same from the index alone. */
  readonly places: Database.Statement<[number, number, number, number], PlaceRow>;
  readonly byTimestamp: Database.Statement<[number, number, number, number, number], BatchRow>;
  readonly firstPlace: Database.Statement<[number, number, number, number], PlaceRow>;
  readonly lastPlace: Database.Statement<[number, number, number, number], PlaceRow>;
  /** The last two are a time and the same below zero (`isYoung` of packages/log). */
  readonly firstYoung: Database.Statement<[number, number, number, number, number, number], PlaceRow>;
  /**
   * False while a file of an earlier version may have batches indexed under the wrong timestamp (recovery/timestamp-repair.ts).
   * All its batches then count as young.
   */
  readonly hasTrueTimes: boolean;
  /** null: a file of an earlier version, in which there are none. */
  readonly aborted: Database.Statement<[number, number, number], AbortedRow> | null;
  readonly sizesBackwards: Database.Statement<
    [number, number, number, number],
    { base_offset: number; size_bytes: number }
  >;
}

export type Place = ReadPlace & { readonly path: string };

/** A corrupt batch. The message gives its location and the fix. */
export class DamagedBatch extends Error {}

export class ReadFiles {
  readonly #files = new Map<string, ReadFile>();
  /** The file that was asked last. */
  #reading = "";

  open(path: string): ReadFile {
    this.#reading = path;
    const known = this.#files.get(path);
    if (known) {
      this.#files.delete(path);
      this.#files.set(path, known);
      return known;
    }
    for (const oldest of this.#files.keys()) {
      if (this.#files.size < FILES_OPEN_MAX) break;
      this.forget(oldest);
    }
    const file = openFile(path);
    this.#files.set(path, file);
    return file;
  }

  forget(path: string): void {
    this.#files.get(path)?.db.close();
    this.#files.delete(path);
  }

  forgetAll(): void {
    for (const path of this.#files.keys()) this.forget(path);
  }

  /** Rows of the batches with last offset in [from, upTo), place by place, in order of offsets; not checked yet. */
  *batches(id: number, places: readonly Place[], from: number, upTo: number): Generator<[BatchRow, Place]> {
    for (const [place, at, until] of clipped(places, from, upTo)) {
      const file = this.open(place.path);
      for (const row of file.batches.iterate(id, floorOf(file, id, at), at, until)) yield [row, place];
    }
  }

  /** The same without their bytes. */
  *places(id: number, places: readonly Place[], from: number, upTo: number): Generator<PlaceRow> {
    for (const [place, at, until] of clipped(places, from, upTo)) {
      const file = this.open(place.path);
      yield* file.places.iterate(id, floorOf(file, id, at), at, until);
    }
  }

  /** Aborted transactions with records in [from, upTo), in the order of their markers. */
  aborted(id: number, places: readonly Place[], from: number, upTo: number): AbortedTransaction[] {
    const found: AbortedTransaction[] = [];
    for (const { path, fromOffset, untilOffset, abortedFrom } of places) {
      if (untilOffset <= from || abortedFrom >= upTo) continue;
      const { aborted } = this.open(path);
      const rows = aborted?.iterate(id, Math.max(from, fromOffset), Math.min(untilOffset, Number.MAX_SAFE_INTEGER));
      for (const row of rows ?? []) {
        if (row.first_offset < upTo) found.push(abortedOf(row));
        if (row.last_stable_offset >= upTo) return found;
      }
    }
    return found;
  }

  /** Damage in one sentence, or null where the error is another. */
  damageOf(key: string, error: unknown): Fault | null {
    if (error instanceof DamagedBatch) return { type: "corrupt", reason: error.message };
    const isDamage = error instanceof Database.SqliteError && /^SQLITE_(?:CORRUPT|NOTADB)/.test(error.code);
    if (!isDamage) return null;
    const reason = `A page that ${key} needs is damaged in ${this.#reading} (${error.message}); fetch these batches from another replica.`;
    return { type: "corrupt", reason };
  }
}

/** Where to look from for batches that reach an offset. */
export function floorOf(file: ReadFile, id: number, offset: number): number {
  return file.floor.get(id, offset)?.base_offset ?? offset;
}

/** Throws DamagedBatch where a row's bytes are not the batch that it says. */
export function checkRow(key: string, place: Place, row: BatchRow): void {
  const damage = findDamage(row.bytes, row.base_offset);
  if (damage)
    throw new DamagedBatch(
      `The batch at offset ${row.base_offset} of ${key} in ${place.path} is damaged: ${damage}. Other ` +
        "batches are not affected; fetch this one from another replica.",
    );
}

/** The part of each place that a range touches. */
function* clipped(places: readonly Place[], from: number, upTo: number): Generator<[Place, number, number]> {
  for (const place of places) {
    const at = Math.max(from, place.fromOffset);
    const until = Math.min(upTo, place.untilOffset);
    if (at < until) yield [place, at, until];
  }
}

function abortedOf(row: AbortedRow): AbortedTransaction {
  return {
    producerId: row.producer_id,
    firstOffset: Offset(row.first_offset),
    lastOffset: Offset(row.last_offset),
    lastStableOffset: Offset(row.last_stable_offset),
  };
}

function hasAborted(db: Database.Database): boolean {
  return db.prepare("SELECT 1 FROM sqlite_schema WHERE name = 'aborted_transactions'").get() !== undefined;
}

function openFile(path: string): ReadFile {
  const db = new Database(path, { readonly: true, fileMustExist: true, timeout: 1000 });
  db.pragma("trusted_schema=OFF");
  db.pragma("cell_size_check=ON");
  db.pragma("cache_size=-1024");
  // The signs: SQLite plans a statement anew for each value that is bound to a bare parameter of a range, which takes several times as long as the search.
  const where = "WHERE partition_id = +? AND base_offset >= +? AND last_offset >= +? AND last_offset < +?";
  const facts = "base_offset, last_offset, size_bytes, max_timestamp_ms";
  return {
    db,
    floor: db.prepare(
      "SELECT base_offset FROM batches WHERE partition_id = +? AND base_offset <= +? ORDER BY base_offset DESC LIMIT 1",
    ),
    batches: db.prepare(`SELECT ${facts}, bytes FROM batches ${where} ORDER BY base_offset`),
    places: db.prepare(`SELECT ${facts} FROM batches ${where} ORDER BY base_offset`),
    byTimestamp: db.prepare(
      `SELECT ${facts}, bytes FROM batches ${where} AND max_timestamp_ms >= +? ORDER BY base_offset LIMIT 1`,
    ),
    firstPlace: db.prepare(`SELECT ${facts} FROM batches ${where} ORDER BY base_offset LIMIT 1`),
    lastPlace: db.prepare(`SELECT ${facts} FROM batches ${where} ORDER BY base_offset DESC LIMIT 1`),
    firstYoung: db.prepare(
      `SELECT ${facts} FROM batches ${where}
       AND (max_timestamp_ms >= +? OR max_timestamp_ms = ${NO_TIME_MS} OR max_timestamp_ms <= +?) ORDER BY base_offset LIMIT 1`,
    ),
    get hasTrueTimes() {
      return timesVersionOf(db) >= TIMES_VERSION;
    },
    aborted: hasAborted(db) ? db.prepare(SELECT_ABORTED) : null,
    sizesBackwards: db.prepare(`SELECT base_offset, size_bytes FROM batches ${where} ORDER BY base_offset DESC`),
  };
}

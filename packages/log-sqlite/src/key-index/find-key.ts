/** Finds the batches that may contain a key, using each file's key index or, if it has none, scanning its batches. */
import { rmSync } from "node:fs";
import { Offset } from "@vitrine/core";
import type { KeyPlaces, OffsetRange } from "@vitrine/log";
import { eachKeyHash, ProtocolError } from "@vitrine/protocol";
import { keyIndexPath } from "../files/file-names.ts";
import { findDamage } from "../reading/find-damage.ts";
import { DamagedKeyIndex, KeyIndex } from "./key-index.ts";
import type { KeyMessage } from "../transfer/messages.ts";
import { CorruptData, isDamage } from "../disk/disk-errors.ts";
import type { Place } from "../reading/place-reader.ts";
import type { ReadFiles } from "../reading/read-files.ts";
import { type BatchRow, floorOf } from "../reading/read-statements.ts";

/** What one answer looks through at most, so that compaction and others wait no longer. */
const LOOKED_BYTES_MAX = 16 * 1024 * 1024;
const SPANS_MAX = 1_000;

interface PlacedRow {
  readonly partition_id: number;
  readonly base_offset: number;
  readonly last_offset: number;
}

export function findKey(files: ReadFiles, message: KeyMessage): KeyPlaces {
  const { partitionId, search } = message;
  const isNewest = search.order === "newest";
  const found = new FoundSpans(message);
  let lookedBytes = 0;
  const scanUntilFull = (place: Place) => {
    for (const row of batchesOf(files, message, place)) {
      if (mayHold(row, search.hash)) found.add(row);
      found.reach(row, false);
      lookedBytes += row.size_bytes;
      if (found.isFull || lookedBytes >= LOOKED_BYTES_MAX) return true;
    }
    return false;
  };
  for (const place of isNewest ? message.places.toReversed() : message.places) {
    if (place.untilOffset <= search.from || place.fromOffset >= search.upTo) continue;
    const rows = indexedRows(place.path, partitionId, search.hash);
    const reader = files.reader(partitionId, place);
    if (rows !== null) {
      for (const row of reader.locating(search.from, search.upTo, () => placed(files, message, place, rows))) {
        found.add(row);
        found.reach(row, true);
        if (found.isFull) return found.places;
      }
      found.reachEndOf(place, true);
      continue;
    }
    if (!reader.isComplete) reader.entries(search.from, search.upTo).forEach(() => {});
    if (reader.locating(search.from, search.upTo, () => scanUntilFull(place))) return found.places;
    found.reachEndOf(place, false);
  }
  return found.wholePlaces;
}

/** null: the file has no index. One that is damaged goes, and is made again after the next start. */
function indexedRows(path: string, partitionId: number, hash: number): number[] | null {
  let index: KeyIndex | null = null;
  try {
    index = KeyIndex.open(path);
    return index?.rowsOf(partitionId, hash) ?? null;
  } catch (error) {
    if (!(error instanceof DamagedKeyIndex) && !isDamage(error)) throw error;
    rmSync(keyIndexPath(path), { force: true });
    return null;
  } finally {
    index?.close();
  }
}

/** Those that are live there, in the order of the search. The data file is only opened where there are any. */
function placed(
  files: ReadFiles,
  { partitionId, search }: KeyMessage,
  place: Place,
  rows: readonly number[],
): PlacedRow[] {
  if (rows.length === 0) return [];
  const statement = files
    .open(place.path)
    .db.prepare<[number], PlacedRow>("SELECT partition_id, base_offset, last_offset FROM batches WHERE id = +?");
  const live = rows.flatMap((id) => {
    const row = statement.get(id);
    if (!row) throw new CorruptData("a batch in the key index is missing from the file");
    const isLive =
      row.partition_id === partitionId &&
      row.last_offset >= Math.max(place.fromOffset, search.from) &&
      row.last_offset < place.untilOffset &&
      row.base_offset < search.upTo;
    return isLive ? [row] : [];
  });
  const sign = search.order === "newest" ? -1 : 1;
  return live.toSorted((a, b) => sign * (a.base_offset - b.base_offset));
}

function batchesOf(files: ReadFiles, { partitionId, search }: KeyMessage, place: Place): IterableIterator<BatchRow> {
  const file = files.open(place.path);
  const from = Math.max(place.fromOffset, search.from);
  const statement = file.db.prepare<[number, number, number, number, number], BatchRow>(
    `SELECT base_offset, last_offset, size_bytes, max_timestamp_ms, leader_epoch, bytes FROM batches
     WHERE partition_id = +? AND base_offset >= +? AND base_offset < +? AND last_offset >= +? AND last_offset < +?
     ORDER BY base_offset ${search.order === "newest" ? "DESC" : "ASC"}`,
  );
  const until = Math.min(place.untilOffset, Number.MAX_SAFE_INTEGER);
  return statement.iterate(partitionId, floorOf(file, partitionId, from), search.upTo, from, until);
}

/** Who cannot be looked into may hold any key: the reader finds out what is wrong with it. */
function mayHold({ bytes, base_offset }: BatchRow, wanted: number): boolean {
  if (findDamage(bytes, base_offset) !== null) return true;
  let holds = false;
  try {
    eachKeyHash(bytes, (hash) => {
      holds = hash === wanted;
      return !holds;
    });
  } catch (error) {
    if (!(error instanceof ProtocolError)) throw error;
    return true;
  }
  return holds;
}

class FoundSpans {
  readonly #search: KeyMessage["search"];
  readonly #isNewest: boolean;
  readonly #spans: OffsetRange[] = [];
  #reached: number;
  #indexed = 0;

  constructor({ search }: KeyMessage) {
    this.#search = search;
    this.#isNewest = search.order === "newest";
    this.#reached = this.#isNewest ? search.upTo : search.from;
  }

  get isFull(): boolean {
    return this.#spans.length >= SPANS_MAX;
  }

  get places(): KeyPlaces {
    return { spans: this.#spans, reached: Offset(this.#reached), indexed: this.#indexed };
  }

  /** Where nothing is left to be looked at. */
  get wholePlaces(): KeyPlaces {
    return { ...this.places, reached: this.#isNewest ? this.#search.from : this.#search.upTo };
  }

  /** Neighbours become one. */
  add({ base_offset, last_offset }: Pick<PlacedRow, "base_offset" | "last_offset">): void {
    const from = Offset(Math.max(base_offset, this.#search.from));
    const upTo = Offset(Math.min(last_offset + 1, this.#search.upTo));
    const last = this.#spans.at(-1);
    if (last && (this.#isNewest ? last.from === upTo : last.upTo === from))
      this.#spans[this.#spans.length - 1] = this.#isNewest ? { from, upTo: last.upTo } : { from: last.from, upTo };
    else this.#spans.push({ from, upTo });
  }

  reach({ base_offset, last_offset }: Pick<PlacedRow, "base_offset" | "last_offset">, isIndexed: boolean): void {
    this.#reach(this.#isNewest ? base_offset : last_offset + 1, isIndexed);
  }

  reachEndOf({ fromOffset, untilOffset }: Place, isIndexed: boolean): void {
    this.#reach(this.#isNewest ? fromOffset : untilOffset, isIndexed);
  }

  #reach(offset: number, isIndexed: boolean): void {
    const to = Math.min(this.#search.upTo, Math.max(this.#search.from, offset));
    if (isIndexed) this.#indexed += Math.abs(to - this.#reached);
    this.#reached = to;
  }
}

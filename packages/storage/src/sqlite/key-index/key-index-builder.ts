/** Builds a data file's key index in steps, so that other work can use the thread in between. */
import { statSync } from "node:fs";
import { eachKeyHash, ProtocolError } from "@vitrine/protocol";
import { findDamage } from "../reading/find-damage.ts";
import { KeyIndexWriter } from "./key-index.ts";
import type { ReadFiles } from "../reading/read-files.ts";

const STEP_BYTES = 4 * 1024 * 1024;
/** An index larger than this share of its data file is discarded, because scanning such small records is fast. */
const SHARE_MAX = 0.5;

interface KeyedRow {
  readonly id: number;
  readonly partition_id: number;
  readonly base_offset: number;
  readonly record_count: number;
  readonly size_bytes: number;
  readonly bytes: Buffer;
}

export class KeyIndexBuilder {
  readonly path: string;
  readonly #files: ReadFiles;
  readonly #writer: KeyIndexWriter;
  #doneRow = 0;

  constructor(files: ReadFiles, path: string, omitted: readonly number[]) {
    this.path = path;
    this.#files = files;
    this.#writer = new KeyIndexWriter(path, statSync(path).size * SHARE_MAX, omitted);
  }

  /** Returns true once the index is complete. */
  step(): boolean {
    const rows = this.#files
      .open(this.path)
      .db.prepare<[number], KeyedRow>(
        "SELECT id, partition_id, base_offset, record_count, size_bytes, bytes FROM batches WHERE id > +? ORDER BY id",
      );
    let bytes = 0;
    for (const row of rows.iterate(this.#doneRow)) {
      this.#add(row);
      this.#doneRow = row.id;
      bytes += row.size_bytes;
      if (bytes >= STEP_BYTES) return false;
    }
    this.#writer.finish();
    return true;
  }

  abandon(): void {
    this.#writer.abandon();
  }

  #add({ id, partition_id, base_offset, record_count, bytes }: KeyedRow): void {
    const writer = this.#writer;
    if (!writer.begin(id, partition_id, record_count)) return;
    if (findDamage(bytes, base_offset) !== null) return writer.addAny(id);
    try {
      eachKeyHash(bytes, (hash) => {
        writer.add(id, partition_id, hash);
        return true;
      });
    } catch (error) {
      if (!(error instanceof ProtocolError)) throw error;
      writer.addAny(id);
    }
  }
}

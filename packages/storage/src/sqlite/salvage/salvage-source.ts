/** Reads whatever is intact in a data file whose state is damaged. A part that cannot be trusted is null (DF18). */
import { existsSync, rmSync } from "node:fs";
import { Uuid } from "@vitrine/core";
import { type LogDescriptor, type LogKey, ProducerState } from "@vitrine/storage/log";
import { isIntact, verifiedRow } from "../damage/row-checksums.ts";
import { CorruptData, unlessDamaged } from "../disk/disk-errors.ts";
import { requireContents } from "../files/open-existing.ts";
import type { FileEntry } from "../files/shards.ts";
import type { AbortedRow, MetaRow, PartitionRow, SegmentRow } from "../files/statements.ts";
import { findRowDamage } from "../reading/find-damage.ts";
import { type BatchRow, floorOf, prepareReads, type ReadFile } from "../reading/read-statements.ts";
import { Inspection, metaOf } from "../recovery/inspect-file.ts";
import { loadSideTables, packedStatesIn, rowsOf, segmentOf, SIDE_TABLES, stateOf } from "../recovery/load-logs.ts";
import { type LogState, NO_SIDE_TABLES, type SideTables } from "../writing/log-state.ts";
import { loadBlocks } from "../recovery/load-blocks.ts";
import { type PackedState, producerBlocksOf } from "../writing/log-blocks.ts";
import { type Segment, segmentsIn } from "../writing/segments.ts";
import { hasFormat4Tables } from "../files/schema.ts";

export const NO_END = Number.MAX_SAFE_INTEGER;
const LOG_KEY = /^([\w-]{22})-(\d+)$/;

/** One log, as far as the file describes it. */
export interface SourceLog {
  readonly id: number;
  readonly descriptor: LogDescriptor;
  /** Its `partitions` row, without segments. */
  readonly row: LogState | null;
}

/** Adds the packed producers. Salvage works on rows, which the start packs again afterwards. */
export function withPacked(side: SideTables, packed: PackedState | undefined): SideTables {
  if (!packed) return side;
  return {
    ...side,
    producers: new ProducerState(side.producers, () => {}, { blocks: producerBlocksOf(packed) }).entries,
  };
}

export class SalvageSource {
  readonly entry: FileEntry;
  readonly meta: MetaRow | null;
  readonly logs = new Map<string, SourceLog>();
  /** Whether `logs` has every log of the file. */
  readonly hasAllLogs: boolean;
  readonly #inspection: Inspection;
  readonly #file: ReadFile;
  readonly #segments: ReadonlyMap<number, readonly SegmentRow[]> | null;
  readonly #side: ReadonlyMap<number, SideTables> | null;
  readonly #packed: ReadonlyMap<number, PackedState> | null;
  #hasIntactBatches: boolean | null = null;

  /** Throws if not even the schema is readable. */
  constructor(entry: FileEntry, pathOf: (fileNo: number) => string) {
    this.entry = entry;
    requireContents(entry.path);
    const inspection = (this.#inspection = new Inspection(entry.path));
    try {
      this.#file = prepareReads(inspection.db);
      const stored = unlessDamaged(() => rowsOf<MetaRow>(inspection, "meta"))?.[0];
      // Only a damaged row is tolerated. An intact one that names another file rejects this one.
      this.meta = stored ? metaOf(inspection, entry) : null;
      const segments = inspection.read(["segments"], () => rowsOf<SegmentRow>(inspection, "segments"));
      this.#segments = segments && Map.groupBy(segments, (row) => row.partition_id);
      this.#side = inspection.read(SIDE_TABLES, () => loadSideTables(inspection));
      const lacksTables = this.meta?.format_version === 4 && !hasFormat4Tables(inspection.db);
      this.#packed = lacksTables ? null : inspection.read(["packed_state"], () => packedStatesIn(inspection));
      loadBlocks(this.#packed?.values() ?? [], (fileNo) => (fileNo === entry.fileNo ? inspection.db : pathOf(fileNo)));
      this.hasAllLogs = this.#identifyLogs();
    } catch (error) {
      this.close();
      throw error;
    }
  }

  segmentsOf(id: number): Segment[] | null {
    const runs = this.#packed?.get(id)?.segments ?? [];
    if (!this.#segments || !this.#packed || runs.some(({ packed }) => !packed?.block.bytes)) return null;
    const singles = this.#segments.get(id)?.map(segmentOf) ?? [];
    return [...singles, ...segmentsIn(runs)].toSorted((a, b) => a.fromOffset - b.fromOffset);
  }

  sideOf(id: number): SideTables | null {
    const packed = this.#packed?.get(id);
    if (!this.#side || !this.#packed || packed?.producerBlocks.some(({ block }) => !block.bytes)) return null;
    return withPacked(this.#side.get(id) ?? NO_SIDE_TABLES, packed);
  }

  /** Whether the table of batches and its index agree, so that an offset gap in them was always there. */
  get hasIntactBatches(): boolean {
    const check = () => this.#inspection.db.pragma("integrity_check(batches)", { simple: true });
    return (this.#hasIntactBatches ??= unlessDamaged(check) === "ok");
  }

  /** Yields the verified batches with last offset in [from, upTo), whatever their gaps. Throws at damage. */
  *batches(id: number, from: number, upTo: number): Generator<BatchRow> {
    if (from >= upTo) return;
    let next = from;
    for (const row of this.#file.batches.iterate(id, floorOf(this.#file, id, from), from, upTo)) {
      const problem = row.last_offset < next ? "the index is out of order" : findRowDamage(row);
      if (problem !== null) throw new CorruptData(problem);
      if (row.last_offset >= upTo) return;
      yield row;
      next = row.last_offset + 1;
    }
  }

  /** The base offset of the first batch that ends at or after `from`, according to the index. */
  firstOffset(id: number, from: number): number | null {
    const first = () => this.#file.firstEntry.get(id, floorOf(this.#file, id, from), from, NO_END);
    return unlessDamaged(first)?.base_offset ?? null;
  }

  /** The size of the batches with last offset in [from, upTo), according to the index. */
  bytesIn(id: number, from: number, upTo: number): number | null {
    return (
      unlessDamaged(() => this.#file.totals.get(0, 0, id, floorOf(this.#file, id, from), from, upTo))?.bytes ?? null
    );
  }

  /** The aborted transactions whose markers are in [from, upTo); null if any is damaged. */
  abortedIn(id: number, from: number, upTo: number): AbortedRow[] | null {
    const rows = unlessDamaged(() => this.#file.aborted?.all(id, from, upTo) ?? []);
    return rows?.every((row) => isIntact("aborted_transactions", row)) ? rows : null;
  }

  close(): void {
    const { readonly } = this.#inspection.db;
    this.#inspection.db.close();
    if (readonly && existsSync(`${this.entry.path}-wal`)) rmSync(`${this.entry.path}-shm`, { force: true });
  }

  /** The table and its index each name every log, so one damaged page loses no name. */
  #identifyLogs(): boolean {
    const { db } = this.#inspection;
    const add = (stored: PartitionRow) => {
      const row = unlessDamaged(() => stateOf(verifiedRow("partitions", stored), this.entry.fileNo, []));
      if (row) this.logs.set(row.descriptor.key, { id: row.id, descriptor: row.descriptor, row });
      return row !== null;
    };
    const readTable = () => db.prepare<[], PartitionRow>("SELECT * FROM partitions").all().map(add);
    if (this.#inspection.read(["partitions"], readTable)?.every(Boolean)) return true;

    const indexed = unlessDamaged(() =>
      db
        .prepare<[], { id: number; log_key: unknown }>(
          "SELECT id, log_key FROM partitions INDEXED BY sqlite_autoindex_partitions_1 ORDER BY log_key",
        )
        .all(),
    );
    let hasAll = indexed !== null;
    for (const { id, log_key: key } of indexed ?? []) {
      const stored = unlessDamaged(() => this.#file.partition.get(id));
      if (stored && add(stored)) continue;
      const descriptor = this.#descriptorOf(String(key), stored?.topic_name);
      if (descriptor) this.logs.set(descriptor.key, { id, descriptor, row: null });
      else hasAll = false;
    }
    return hasAll;
  }

  /** The broker corrects the topic's name and retention class when it opens the log. */
  #descriptorOf(key: string, name: unknown): LogDescriptor | null {
    const [, topicId, partition] = LOG_KEY.exec(key) ?? [];
    if (topicId === undefined) return null;
    return {
      key: key as LogKey,
      topicId: Uuid(topicId),
      partition: Number(partition),
      topicName: typeof name === "string" ? name : topicId,
      retentionClass: this.entry.shard,
    };
  }
}

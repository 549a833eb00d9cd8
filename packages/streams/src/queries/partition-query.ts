/**
 * Runs a query on one partition of a store. Queries and results have serialized keys and values, so only the calling
 * instance runs serdes. Both are also the JSON that instances exchange.
 */
import { InvalidStateStoreError } from "../api/queries.ts";
import { NO_HEADERS } from "../api/record.ts";
import type { StorePlan } from "../core/plan.ts";
import type { Row, TaskStorage } from "../core/state.ts";
import { type BinaryString, int64String } from "../serdes/binary-string.ts";
import { TypedKeyValueStore } from "../stores/key-value-store.ts";
import { rowsAfter } from "../stores/row-iterator.ts";
import type { Selection } from "../stores/segment-reader.ts";
import { SegmentedStore } from "../stores/segmented-store.ts";
import { TypedVersionedStore } from "../stores/versioned-store.ts";

/** A page ends after this many examined rows or returned bytes, so that it never delays processing for long. */
const PAGE_ROWS = 500;
const PAGE_BYTES = 256 * 1024;

export interface RangeQuery {
  readonly type: "range";
  readonly from: BinaryString;
  /** Exclusive. */
  readonly to: BinaryString | null;
  readonly isReverse: boolean;
  readonly after?: BinaryString | undefined;
}

export type ScanQuery = RangeQuery | ({ readonly type: "select" } & Selection);

export type PartitionQuery =
  | ScanQuery
  | { readonly type: "get"; readonly key: BinaryString }
  /** The row's key is the version's timestamp and the next version's, or -1. */
  | { readonly type: "version"; readonly key: BinaryString; readonly asOfMs: number }
  | { readonly type: "count" };

export interface Page {
  readonly rows: readonly Row[];
  /** Where the next page continues. Absent on the last page. */
  readonly after?: BinaryString;
  readonly count?: number;
}

export function isPartitionQuery(value: unknown): value is PartitionQuery {
  if (typeof value !== "object" || value === null) return false;
  const query = value as Record<string, unknown>;
  const isBound = (key: unknown) => key === null || typeof key === "string";
  const isScan = typeof (query.after ?? "") === "string" && typeof (query.isReverse ?? false) === "boolean";
  switch (query.type) {
    case "get":
      return typeof query.key === "string";
    case "version":
      return typeof query.key === "string" && Number.isFinite(query.asOfMs);
    case "range":
      return isScan && typeof query.from === "string" && isBound(query.to);
    case "select": {
      const times = [query.fromMs, query.toMs, query.latestStartMs ?? 0];
      return isScan && isBound(query.fromKey) && isBound(query.toKey) && times.every(Number.isFinite);
    }
    default:
      return query.type === "count";
  }
}

/** A typed store for reading. It has no cache, so it need not be closed. */
export function openStore({ definition, changelogTopic }: StorePlan, storage: TaskStorage): unknown {
  return definition.create({
    topic: changelogTopic,
    cursor: { source: null, timestampMs: 0, headers: NO_HEADERS },
    cacheBudget: { maxBytes: 0, usedBytes: 0, cacheCount: 0 },
    table: (part) => storage.table(definition.name, part),
    log() {},
  }).api;
}

export function runQuery(plan: StorePlan, storage: TaskStorage, query: PartitionQuery): Page {
  const store = openStore(plan, storage);
  if (store instanceof TypedKeyValueStore) {
    if (query.type === "count") return { rows: [], count: store.approximateNumEntries() };
    if (query.type === "get") {
      const value = store.rows.get(query.key);
      return { rows: value === null ? [] : [["", value]] };
    }
    if (query.type === "range") {
      const rows = rowsAfter(store.rows, query.from, query.to, query.isReverse, query.after);
      return pageOf(() => rows.read());
    }
  } else if (store instanceof TypedVersionedStore && query.type === "version") {
    const found = store.find(query.key, query.asOfMs);
    if (found === null) return { rows: [] };
    return { rows: [[int64String(found.timestampMs) + int64String(found.validToMs ?? -1), found.value]] };
  } else if (store instanceof SegmentedStore && query.type === "select") {
    const rows = store.select(query);
    return pageOf(
      () => rows.readCandidate(),
      (key) => rows.isSelected(key),
    );
  }
  const { name, kind } = plan.definition;
  throw new InvalidStateStoreError(`store ${name} is a ${kind} store, which does not support ${query.type} queries`);
}

function pageOf(read: () => Row | null, isSelected: (key: BinaryString) => boolean = () => true): Page {
  const rows: Row[] = [];
  for (let examined = 1, bytes = 0; ; examined++) {
    const row = read();
    if (row === null) return { rows };
    if (isSelected(row[0])) {
      rows.push(row);
      bytes += row[0].length + row[1].length;
    }
    if (examined === PAGE_ROWS || bytes >= PAGE_BYTES) return { rows, after: row[0] };
  }
}

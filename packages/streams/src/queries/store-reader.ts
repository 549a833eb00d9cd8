/** Reads the rows of one store from all of its partitions. */
import { partitionOfKey } from "@vitrine/protocol";
import type { QueryOptions } from "../api/queries.ts";
import type { Row } from "../core/state.ts";
import { fromBinaryString } from "../serdes/binary-string.ts";
import type { KeyCodec } from "../stores/store-codecs.ts";
import type { Page, PartitionQuery, ScanQuery } from "./partition-query.ts";
import type { QueryRouter, QueryTarget } from "./query-router.ts";

/** Partitions that one scan queries at the same time. */
const CONCURRENCY = 8;

interface PartitionScan {
  readonly partition: number;
  page: Page;
  at: number;
}

export class StoreReader<K> {
  readonly #router: QueryRouter;
  readonly #target: QueryTarget;
  readonly #keys: KeyCodec<K>;
  readonly #options: QueryOptions<K>;

  constructor(router: QueryRouter, target: QueryTarget, keys: KeyCodec<K>, options: QueryOptions<K>) {
    this.#router = router;
    this.#target = target;
    this.#keys = keys;
    this.#options = options;
  }

  /** The partition that has the key. If a partitioner copies it to several, the first. */
  partitionOf(key: K): number {
    const { store, subtopology, isGlobal } = this.#target;
    if (isGlobal) return 0;
    const count = this.#router.partitionCount(this.#target);
    const chosen =
      this.#options.partition ?? this.#options.partitioner?.(subtopology.sourceTopics[0]!, key, null, count);
    if (chosen === null || chosen === undefined) {
      const bytes = fromBinaryString(this.#keys.encode(key));
      return partitionOfKey(this.#keys.serde.partitionKey?.(bytes) ?? bytes, count);
    }
    return checkedPartition(typeof chosen === "number" ? chosen : chosen[0], count, store.definition.name);
  }

  async lookUp(key: K, query: PartitionQuery): Promise<Row | null> {
    return (await this.#page(() => this.partitionOf(key), query)).rows[0] ?? null;
  }

  async count(): Promise<number> {
    const scans = await this.#firstPages(null, { type: "count" });
    return scans.reduce((sum, { page }) => sum + (page.count ?? 0), 0);
  }

  /**
   * Merges the rows of the key's partition, or of all partitions, holding one page of each. Each page is from the
   * latest commit, so a long scan is not a snapshot.
   */
  async *scan<T>(key: K | null, query: ScanQuery, decode: (row: Row) => T): AsyncIterableIterator<T> {
    const scans = await this.#firstPages(key, query);
    const precedes = (a: Row, b: Row) => (query.isReverse === true ? a[0] > b[0] : a[0] < b[0]);
    for (;;) {
      let next: PartitionScan | null = null;
      for (const scan of scans) {
        while (scan.at === scan.page.rows.length && scan.page.after !== undefined) {
          scan.page = await this.#page(() => scan.partition, { ...query, after: scan.page.after });
          scan.at = 0;
        }
        const row = scan.page.rows[scan.at];
        if (row !== undefined && (next === null || precedes(row, next.page.rows[next.at]!))) next = scan;
      }
      if (next === null) return;
      yield decode(next.page.rows[next.at++]!);
    }
  }

  async #firstPages(key: K | null, query: PartitionQuery): Promise<PartitionScan[]> {
    const partitions = await this.#router.retry(this.#target, this.#options, () => {
      if (key !== null) return [this.partitionOf(key)];
      const { partition } = this.#options;
      const count = this.#router.partitionCount(this.#target);
      if (partition === undefined || this.#target.isGlobal) return Array.from({ length: count }, (_, index) => index);
      return [checkedPartition(partition, count, this.#target.store.definition.name)];
    });
    const start = async (partition: number) => ({ partition, page: await this.#page(() => partition, query), at: 0 });
    const scans: PartitionScan[] = [];
    while (partitions.length > 0) scans.push(...(await Promise.all(partitions.splice(0, CONCURRENCY).map(start))));
    return scans;
  }

  #page(partition: () => number, query: PartitionQuery): Promise<Page> {
    const { staleStores = false } = this.#options;
    return this.#router.retry(this.#target, this.#options, (remainingMs) =>
      this.#router.query(this.#target, partition(), query, staleStores, remainingMs),
    );
  }
}

function checkedPartition(partition: number | undefined, count: number, store: string): number {
  if (partition !== undefined && Number.isInteger(partition) && partition >= 0 && partition < count) return partition;
  throw new RangeError(`store ${store} has partitions 0 to ${count - 1}, but the query is for partition ${partition}`);
}

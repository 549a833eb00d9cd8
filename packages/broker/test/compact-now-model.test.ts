/** Requested compactions of generated logs, compared with the test's own books of every record. */
import { randomBelow, seededRandom } from "@vitrine/core";
import { ApiKey, newDeleteRecordsRequest } from "@vitrine/protocol/types";
import { expect, test } from "vitest";
import { bytesOf, CompactingCluster, NODES } from "./compacting-cluster.ts";
import { SmallCluster } from "./small-cluster.ts";
import { TransactionalClient } from "./transactional-client.ts";

const FIRST_SEED = Number(process.env["VITRINE_TEST_SEED"] ?? 1);
const SEEDS = Array.from({ length: 12 }, (_, index) => FIRST_SEED + index);
const ROUNDS = 8;
/** Both exceed the virtual time of a test, so no record or tombstone changes sides while a request runs. */
const LAG_MS = 600_000;
const RETENTION_MS = 86_400_000;

interface Transaction {
  state: "open" | "committed" | "aborted";
}

interface Entry {
  readonly offset: number;
  readonly key: string;
  readonly value: string | null;
  readonly transaction: Transaction | null;
  /** Set by a tombstone's first compaction, from the retention at that time. */
  expires?: "at once" | "much later";
}

class Books {
  entries: Entry[] = [];
  end = 0;
  start = 0;
  compactedTo = 0;
  /** The offsets of the batches and markers that have a current timestamp, with the end of each. */
  readonly recent: (readonly [from: number, upTo: number])[] = [];

  append(records: readonly Pick<Entry, "key" | "value">[], transaction: Transaction | null, isRecent: boolean): void {
    if (isRecent) this.recent.push([this.end, this.end + records.length]);
    for (const record of records) this.entries.push({ ...record, offset: this.end++, transaction });
  }

  appendMarker(): void {
    this.recent.push([this.end, ++this.end]);
  }

  get stableEnd(): number {
    return this.entries.find(({ transaction }) => transaction?.state === "open")?.offset ?? this.end;
  }

  deleteBefore(offset: number): void {
    this.start = offset;
    this.compactedTo = Math.max(this.compactedTo, offset);
    this.entries = this.entries.filter((entry) => entry.offset >= offset);
  }

  /** Applies a compaction, and returns what it must report. */
  compact(hasLag: boolean, hasRetention: boolean) {
    const { stableEnd, entries } = this;
    const young = this.recent.find(
      ([from, upTo]) => hasLag && upTo > this.compactedTo && Math.max(from, this.start) < stableEnd,
    );
    const end = young ? Math.max(young[0], this.compactedTo) : stableEnd;
    const valid = entries.filter(({ offset, transaction }) => offset < end && transaction?.state !== "aborted");
    const newest = new Set(new Map(valid.map((entry) => [entry.key, entry])).values());
    const survivors = [...newest].filter(({ expires }) => expires !== "at once");
    const tombstones = survivors.filter(({ value }) => value === null);
    for (const tombstone of tombstones) tombstone.expires ??= hasRetention ? "much later" : "at once";
    this.entries = entries.filter((entry) => entry.offset >= end || survivors.includes(entry));
    this.compactedTo = end;
    const held = [
      ...(stableEnd < this.end ? ["open-transaction"] : []),
      ...(young ? ["min-compaction-lag"] : []),
      ...(tombstones.length > 0 ? ["delete-retention"] : []),
    ];
    const details = [
      ...(stableEnd < this.end ? [`(from offset ${stableEnd})`] : []),
      ...(young ? [`(from offset ${end})`] : []),
      ...(tombstones.length > 0 ? [`(${tombstones.length} tombstone`] : []),
    ];
    return { end, removed: entries.length - this.entries.length, held, details };
  }
}

/** Writes the same records to the cluster and to the books. */
function workloadOf(seed: number, site: CompactingCluster, books: Books) {
  const random = seededRandom(seed);
  const below = (limit: number) => randomBelow(random, limit);
  const producers = ["one", "two"].map((id) => {
    const client = new TransactionalClient(site.cluster, id);
    client.keyOf = (value) => bytesOf(value.split(":")[0]!);
    expect(client.init({ timeoutMs: 900_000 })).toBe("NONE");
    return { client, open: null as Transaction | null };
  });
  const recordsOf = () =>
    Array.from({ length: 1 + below(5) }, () => `k${below(9)}`).map((key) => ({ key, value: `${key}:${below(1e6)}` }));
  const writePlain = () => {
    const records = recordsOf().map(({ key, value }) => ({ key, value: below(5) === 0 ? null : value }));
    const isRecent = below(6) === 0;
    const timestampMs = site.wallMs - (isRecent ? 0 : 2 * LAG_MS);
    const batch = records.map(({ key, value }) => ({ key: bytesOf(key), value: bytesOf(value), timestampMs }));
    const compression = (["none", "gzip", "snappy", "lz4", "zstd"] as const)[below(5)]!;
    const { offset } = site.client.produce("t", batch, { compression, acks: below(2) === 0 ? 1 : -1 });
    expect(offset).toBe(books.end);
    books.append(records, null, isRecent);
  };
  const stepTransaction = () => {
    const producer = producers[below(2)]!;
    if (producer.open === null || below(4) === 0) {
      const records = recordsOf();
      expect(producer.client.write("t", ...records.map(({ value }) => value))).toBe("NONE");
      return books.append(records, (producer.open ??= { state: "open" }), false);
    }
    producer.open.state = below(2) === 0 ? "committed" : "aborted";
    expect(producer.client.end(producer.open.state === "committed")).toBe("NONE");
    producer.open = null;
    books.appendMarker();
    // The marker's offset is known only if nothing overtakes it.
    site.cluster.until(() => site.client.logOf("t").logEndOffset === books.end, "the marker");
  };
  return { below, writePlain, stepTransaction };
}

test.each(SEEDS)("CQ2 CQ3 CQ4 CQ10 every replica and the reported counts match the books, seed %i", async (seed) => {
  // With a key map for a few records, one request needs many runs. Those would purge tombstones that expire at once.
  const hasSmallMap = seed % 3 === 0;
  const properties = {
    "transaction.state.log.num.partitions": "1",
    ...(hasSmallMap && { "log.cleaner.dedupe.buffer.size": "168" }),
  };
  const configs = { "cleanup.policy": "compact,delete", "retention.ms": "-1", "segment.ms": String(2 ** 50) };
  const site = new CompactingCluster({ configs }, new SmallCluster(properties));
  const books = new Books();
  const { below, writePlain, stepTransaction } = workloadOf(seed, site, books);
  for (let round = 0; round < ROUNDS; round++) {
    for (let left = 1 + below(14); left > 0; left--)
      if (below(3) === 0) stepTransaction();
      else writePlain();
    if (below(4) === 0) {
      site.cluster.until(() => site.client.logOf("t").highWatermark === books.end, "the high watermark");
      books.deleteBefore(books.start + below(books.stableEnd - books.start + 1));
      const topics = [{ name: "t", partitions: [{ partitionIndex: 0, offset: books.start }] }];
      site.client.call(1, ApiKey.DeleteRecords, 2, newDeleteRecordsRequest({ topics, timeoutMs: 5_000 }));
    }
    const [hasLag, hasRetention] = [below(3) === 0, hasSmallMap || below(2) === 0];
    site.configure("delete.retention.ms", hasRetention ? RETENTION_MS : 0);
    site.configure("min.compaction.lag.ms", hasLag ? LAG_MS : 0);
    const bytesBefore = site.client.logOf("t").sizeBytes;

    const reply = await site.compact();

    const { end, removed, held, details } = books.compact(hasLag, hasRetention);
    const left = books.entries.map(({ key, value, offset }) => `${key}=${value}@${offset}`);
    expect(NODES.map((id) => site.stored(id))).toEqual([left, left, left]);
    const freedBytes = Math.max(0, bytesBefore - site.client.logOf("t").sizeBytes);
    const overhead = removed === 0 && freedBytes > 0 ? [`The ${freedBytes} byte`] : [];
    expect(reply).toMatchObject({
      complete: true,
      records_removed: removed,
      bytes_removed: freedBytes,
      notes: [...overhead, ...details].map((detail) => expect.stringContaining(detail)),
      partitions: [
        {
          held_back: held,
          replicas: NODES.map((broker) => ({ broker, compacted_to: end, records_removed: removed })),
        },
      ],
    });
  }
});

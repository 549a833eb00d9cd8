import type { FetchedBatch } from "@vitrine/kafka-client";
import { buildBatch, buildControlBatch, patchBatch, splitBatches } from "@vitrine/protocol";
import { expect, test } from "vitest";
import type { BatchRange } from "./outline-batch.ts";
import { FETCH_BYTES, SCAN_BYTES_MAX, SCAN_FETCHES_MAX, scanBatches } from "./scan-batches.ts";
import { settleTransactions } from "./settle-transactions.ts";

function stored(bytes: Uint8Array, offset: number): FetchedBatch {
  patchBatch(bytes, offset, 0);
  return { ...splitBatches(bytes).batches[0]!, isAborted: false };
}

function batch(offset: number, count = 1, valueBytes = 10, options: Parameters<typeof buildBatch>[1] = {}) {
  const record = { key: Buffer.from("k"), value: new Uint8Array(valueBytes), timestampMs: 1 };
  const records = Array.from({ length: count }, () => record);
  return stored(buildBatch(records, options), offset);
}

/** Scans a log that responds as a broker does: with whole batches, and at least one. */
async function scan(log: readonly FetchedBatch[], given: Partial<BatchRange> = {}) {
  const end = log.at(-1)!.meta.lastOffset + 1;
  const cost = { fetches: 0, bytes: 0 };
  const fetchAt = (offset: number) => {
    let bytes = 0;
    const batches = log
      .filter(({ meta }) => meta.lastOffset >= offset)
      .filter(({ meta }, at) => (bytes += meta.sizeBytes) <= FETCH_BYTES || at === 0);
    cost.fetches += 1;
    for (const { meta } of batches) cost.bytes += meta.sizeBytes;
    return Promise.resolve({ batches, next: batches.at(-1)!.meta.lastOffset + 1 });
  };
  const scanned = await scanBatches(fetchAt, { from: 0, to: end, limit: 5, order: "newest", ...given });
  return { ...scanned, ...cost, offsets: scanned.batches.flatMap(({ records }) => records!.map((r) => r.offset)) };
}

test("the last records of a dense log take one fetch, and a batch is cut at the limit", async () => {
  expect(await scan([batch(0, 100), batch(100, 3)])).toMatchObject({
    from: 98,
    to: 103,
    offsets: [98, 99, 100, 101, 102],
    fetches: 1,
  });
});

test("pages in either order list every record once, whatever the gaps and sizes", async () => {
  let offset = 0;
  const log = Array.from({ length: 60 }, (_, at) => {
    const made = batch(offset + [0, 0, 1, 7, 0, 90_000, 0][at % 7]!, 1 + (at % 4), [5, 30_000, 900][at % 3]);
    offset = made.meta.lastOffset + 1;
    return made;
  });
  const all = log.flatMap(({ meta }) => Array.from({ length: meta.recordCount }, (_, at) => meta.baseOffset + at));
  for (const limit of [1, 7, 500]) {
    const [backwards, forwards]: [number[], number[]] = [[], []];
    for (let to = offset; to > 0;) {
      const page = await scan(log, { to, limit });
      backwards.unshift(...page.offsets);
      to = page.from;
    }
    for (let from = 0; from < offset;) {
      const page = await scan(log, { from, limit, order: "oldest" });
      forwards.push(...page.offsets);
      from = page.to;
    }
    expect([backwards, forwards]).toEqual([all, all]);
  }
});

test("a gap of billions of offsets after a dense log is crossed in one scan", async () => {
  const dense = Array.from({ length: 200 }, (_, at) => batch(at * 50, 50, 100));
  const page = await scan([...dense, batch(9_000_000_000)]);
  expect(page.offsets).toEqual([9_996, 9_997, 9_998, 9_999, 9_000_000_000]);
  expect(page.fetches).toBeLessThan(SCAN_FETCHES_MAX);
});

test("large records end the scan at the byte budget, with the newest described", async () => {
  const page = await scan(
    Array.from({ length: 20 }, (_, at) => batch(at, 1, 1_000_000)),
    { limit: 20 },
  );
  expect(page).toMatchObject({ from: 12, to: 20, offsets: [12, 13, 14, 15, 16, 17, 18, 19] });
  expect(page.bytes).toBeLessThan(SCAN_BYTES_MAX + 1_001_000);
});

test("decompressed bytes count towards the budget", async () => {
  const log = [0, 1, 2, 3].map((at) => batch(at, 1, 5_000_000, { compression: "zstd" }));
  expect(await scan(log)).toMatchObject({ from: 2, offsets: [2, 3], batches: [{ compression: "zstd" }, {}] });
});

test("a batch that cannot be decoded is listed without records", async () => {
  const broken = batch(1, 2, 10, { compression: "gzip" });
  broken.bytes.fill(0, 61);
  const fetchAt = () => Promise.resolve({ batches: [batch(0), broken], next: 3 });
  expect(await scanBatches(fetchAt, { from: 0, to: 3, limit: 5, order: "newest" })).toMatchObject({
    from: 1,
    batches: [{ base_offset: 1, records: null }],
  });
});

test("above the last stable offset, a transaction is decided by its producer's next marker", async () => {
  const of = (producerId: number) => ({ producerId, isTransactional: true });
  const abort = stored(buildControlBatch([{ type: "ABORT", coordinatorEpoch: 0 }], 1, of(2)), 3);
  const log = [batch(0, 1, 1, of(3)), batch(1, 1, 1, of(1)), batch(2, 1, 1, of(2)), abort, batch(4, 1, 1, of(2))];
  const { batches } = await scan(log);
  const states = (reachesEnd: boolean) =>
    settleTransactions(batches, { lastStable: 1, reachesEnd }).map((one) => one.marker ?? one.transaction);
  expect(states(true)).toEqual(["committed", "open", "aborted", "abort", "open"]);
  expect(states(false)).toEqual(["committed", "unknown", "aborted", "abort", "unknown"]);
});

import type { ReplicaState, Uuid } from "@vitrine/core";
import { buildBatch, patchBatch, splitBatches } from "@vitrine/protocol";
import { expect, test } from "vitest";
import { ownReports } from "./own-report.ts";

function batch(offset: number, { count = 1, valueBytes = 1 } = {}) {
  const record = { key: null, value: new Uint8Array(valueBytes), timestampMs: 1 };
  const bytes = buildBatch(
    Array.from({ length: count }, () => record),
    { compression: "gzip" },
  );
  patchBatch(bytes, offset, 0);
  return splitBatches(bytes).batches[0]!;
}

/** `log` is null for a disk that never responds. */
async function outlineOf(log: readonly ReturnType<typeof batch>[] | null, logEnd: number, isRequested = true) {
  let reads = 0;
  const replica = {
    state: { partition: 0, logStart: 0, logEnd } as ReplicaState,
    openTransactions: new Map(),
    read(from: number, _maxBytes: number, onRead: (read: { batches: NonNullable<typeof log> }) => void) {
      reads++;
      if (log) onRead({ batches: log.filter(({ meta }) => meta.lastOffset >= from) });
    },
  };
  const outlines = new Map(isRequested ? [[0, { from: 0, to: Infinity, limit: 4, order: "newest" } as const]] : []);
  const { outline } = (await ownReports({ of: () => [replica] }, "id" as Uuid, { partitions: [0], outlines }))[0]!;
  const offsets = outline?.batches.flatMap<number | string>(
    ({ records }) => records?.map(({ offset }) => offset) ?? "undecoded",
  );
  return { from: outline?.from, to: outline?.to, offsets, reads };
}

test("an outline crosses the gaps of compaction, also one at the log end", async () => {
  const log = [3, 900, 50_000].map((offset) => batch(offset));
  expect(await outlineOf(log, 60_000)).toMatchObject({ from: 0, to: 60_000, offsets: [3, 900, 50_000] });
});

test("no record is read unless an outline is requested", async () => {
  expect(await outlineOf([batch(0)], 1, false)).toEqual({ reads: 0 });
});

test.each([{ valueBytes: 4 << 20 }, { count: 100_000, valueBytes: 0 }])(
  "a batch of %o ends the outline",
  async (huge) => {
    const next = 1 + (huge.count ?? 1);
    const outline = await outlineOf([batch(0), batch(1, huge), batch(next)], next + 1);
    expect(outline).toMatchObject({ from: 1, offsets: ["undecoded", next] });
  },
);

test("a disk that hangs leaves the outline empty", async () => {
  expect(await outlineOf(null, 9)).toEqual({ from: 9, to: 9, offsets: [], reads: 1 });
});

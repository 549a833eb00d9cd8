import { Offset } from "@vitrine/core";
import { type LogOp, METADATA_LOG, type Ticket } from "@vitrine/storage/log";
import { expect, test } from "vitest";
import { makeBatch } from "../../../test/sqlite/batches.ts";
import { aborted, LOG, MIB, range } from "../../../test/sqlite/local-storage.ts";
import { postedFrom } from "./posted-writes.ts";
import { Slabs } from "./slabs.ts";

test("write batches become one message that keeps their order, lists each slab once and copies no shared bytes", () => {
  const { key } = LOG;
  const batch = makeBatch({ baseOffset: 5, records: 3, epoch: 2, timestampMs: 9 });
  const frame = new SharedArrayBuffer(2 * MIB);
  const shared = { ...batch, bytes: new Uint8Array(frame, 16, 200) };
  const replace = { type: "replace", key, ...range(5, 8), aborted: [aborted(5, 7)] } as const;
  const first: LogOp[] = [
    { type: "remove", key },
    { type: "append", key, batch },
  ];
  const second: LogOp[] = [
    { type: "high-watermark", key: METADATA_LOG, offset: Offset(4) },
    { ...replace, batches: [shared, batch] },
  ];
  const writeBatches = [first, second].map((ops, at) => ({ ticket: (at + 1) as Ticket, ops, bytes: 200 }));
  const { slabs, rows, ...posted } = postedFrom(writeBatches, new Slabs());
  const ops = [first[0], { type: "rows", from: 0, until: 2 }, { ...replace, fromRow: 2, untilRow: 4 }];
  expect(posted).toEqual({ type: "writes", ticket: 2, bytes: 400, newSlabBytes: MIB, keys: [key, METADATA_LOG], ops });
  expect(slabs.map((slab) => slab === frame)).toEqual([false, true]);
  const row = (slab: number, at: number) => [0, 5, 7, 2, 9, 3, batch.meta.crc, slab, at, 200];
  expect([...rows]).toEqual([row(0, 0), [1, 4, 0, 0, 0, 0, 0, 0, 0, -1], row(1, 16), row(0, 200)].flat());
});

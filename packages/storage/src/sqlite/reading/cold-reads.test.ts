import { Offset } from "@vitrine/core";
import { buildEmptyBatch } from "@vitrine/protocol";
import { expect, test } from "vitest";
import { makeBatch } from "../../../test/sqlite/batches.ts";
import { descriptor, openInFreshDir } from "../../../test/sqlite/open-store.ts";
import { batchOf } from "../writing/batch-header.ts";

const open = openInFreshDir(() => {});
const LOG = descriptor();
const batch = (baseOffset: number, records: number) => makeBatch({ baseOffset, records });

test("L9 a read continues past its byte limit through a bounded number of empty batches", async () => {
  const writer = await open();
  const empty = Array.from({ length: 1_002 }, (_, offset) => batchOf(buildEmptyBatch(offset, 0)));
  await writer.append(LOG, ...empty, batch(1_002, 1), batch(1_003, 1));
  await writer.close();
  const store = await open();
  const count = async (from: number) => {
    const spec = { from: Offset(from), upTo: Offset(1_004), maxBytes: 1 };
    const read = await store.query((id) => store.store.logs.get(LOG.key)!.readCold(id, spec));
    return read.type === "read" ? read.batches.length : read;
  };
  expect([await count(0), await count(1_000)]).toEqual([1_000, 3]);
});

test("a batch that was truncated in another shard stays gone when its log moves back", async () => {
  const moved = descriptor(0, "delete:1000:-1");
  const store = await open();
  await store.append(LOG, batch(0, 1), batch(1, 10));
  await store.append(moved);
  store.store.logs.get(LOG.key)!.truncateTo(Offset(1), { unclean: true });
  await store.append(moved, batch(1, 2));
  await store.append(LOG, batch(5, 2), batch(7, 9));
  await store.close();
  expect(await (await open()).offsets(LOG)).toEqual([0, 1, 5, 7]);
});

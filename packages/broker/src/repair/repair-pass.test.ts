import { Offset, ZERO_UUID } from "@vitrine/core";
import { type LogKey, MemoryLogStore } from "@vitrine/log";
import { buildEmptyBatch, splitBatches } from "@vitrine/protocol";
import { expect, test } from "vitest";
import { RepairPass } from "./repair-pass.ts";

const batchesIn = (epochs: readonly number[]) =>
  epochs.flatMap((epoch, offset) => splitBatches(buildEmptyBatch(offset, epoch)).batches);

test("DR2 a diverged source contributes only the common prefix", () => {
  const store = new MemoryLogStore(ZERO_UUID);
  const key = "t-0" as LogKey;
  const log = store.create({ key, topicId: ZERO_UUID, partition: 0, topicName: "t", retentionClass: "delete" });
  for (const batch of batchesIn([0, 0, 2, 2])) log.append(batch);
  store.handOver();
  store.disk.settle();
  store.disk.damage(key, { from: Offset(0), upTo: Offset(4) });
  store.disk.scrub();
  store.disk.settle();

  const pass = new RepairPass({ log, localId: 1, peers: [2, 3], isCompacted: false });
  const epochs = [
    { epoch: 0, startOffset: Offset(0) },
    { epoch: 1, startOffset: Offset(3) },
  ];
  for (const from of [0, 2]) {
    const request = pass.next()!;
    expect(request).toEqual({ source: 2, from, upTo: 4 });
    const batches = batchesIn([0, 0, 0, 1]).slice(from);
    pass.onResult(request, { kind: "copied", upTo: Offset(4), batches, aborted: [], epochs });
  }
  expect(log.damaged).toEqual([{ from: 2, upTo: 4 }]);
  expect(pass.next()).toEqual({ source: 3, from: 2, upTo: 4 });
});

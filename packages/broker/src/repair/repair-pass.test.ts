import { Offset, ZERO_UUID } from "@vitrine/core";
import { type LogKey, MemoryLogStore } from "@vitrine/storage/log";
import { buildEmptyBatch, splitBatches } from "@vitrine/protocol";
import { expect, test } from "vitest";
import { RepairPass } from "./repair-pass.ts";

const batchesIn = (epochs: readonly number[]) =>
  epochs.flatMap((epoch, offset) => splitBatches(buildEmptyBatch(offset, epoch)).batches);

function damagedLog(epochs: readonly number[], from: number, upTo: number) {
  const store = new MemoryLogStore(ZERO_UUID);
  const key = "t-0" as LogKey;
  const log = store.create({ key, topicId: ZERO_UUID, partition: 0, topicName: "t", retentionClass: "delete" });
  for (const batch of batchesIn(epochs)) log.append(batch);
  store.submitWrites();
  store.disk.settle();
  store.disk.damage(key, { from: Offset(from), upTo: Offset(upTo) });
  store.disk.scrub();
  store.disk.settle();
  log.setHighWatermark(log.logEndOffset);
  return log;
}

test("DR2 a diverged source contributes only the common prefix", () => {
  const log = damagedLog([0, 0, 2, 2], 0, 4);
  const pass = new RepairPass({ log, localId: 1, peers: [2, 3], isCompacted: false });
  const epochs = [
    { epoch: 0, startOffset: Offset(0) },
    { epoch: 1, startOffset: Offset(3) },
  ];
  for (const from of [0, 2]) {
    const request = pass.next()!;
    expect(request).toEqual({ source: 2, from, upTo: 4 });
    const batches = batchesIn([0, 0, 0, 1]).slice(from);
    pass.onResult(request, {
      kind: "copied",
      upTo: Offset(4),
      batches,
      aborted: [],
      epochs,
      endOffset: Offset(4),
      purgedTo: Offset(0),
    });
  }
  expect(log.damaged).toEqual([{ from: 2, upTo: 4 }]);
  expect(pass.next()).toEqual({ source: 3, from: 2, upTo: 4 });
});

/** A pass over a compacted log, after broker 2 has responded with the damaged batch. */
function probedPass(sourceEnd: number) {
  const log = damagedLog([0, 0, 0, 0], 1, 2);
  const pass = new RepairPass({ log, localId: 1, peers: [2, 3], isCompacted: true });
  const source = { epochs: log.epochs.entries, endOffset: Offset(sourceEnd), purgedTo: Offset(0) };
  const batches = batchesIn([0, 0]).slice(1);
  pass.onResult(pass.next()!, { kind: "copied", upTo: Offset(2), batches, aborted: [], ...source });
  return { log, pass };
}

test("DR4 a lagging source does not overwrite the intact part of a compacted log", () => {
  const { log, pass } = probedPass(3);
  expect([pass.next(), log.damaged]).toEqual([null, []]);
});

test("DR4 the copy of a compacted log does not switch to another source", () => {
  const { log, pass } = probedPass(4);
  const request = pass.next()!;
  expect(request).toEqual({ source: 2, from: 0, upTo: 1 });
  pass.onResult(request, { kind: "unavailable" });
  expect([pass.next(), log.damaged]).toEqual([null, [{ from: 1, upTo: 2 }]]);
});

import { Offset, ZERO_UUID } from "@vitrine/core";
import { type Batch, type LogKey, QueuedStore } from "@vitrine/storage/log";
import { expect, test } from "vitest";
import { bareBatch } from "../../test/bare-batch.ts";
import { SeededRandom } from "../seeded-random.ts";
import { VirtualTime } from "../cluster/scheduler.ts";
import { SimDisk } from "../cluster/sim-disk.ts";
import { batchesOf } from "./ledger.ts";

const KEY = "t-0" as LogKey;

test("batches of a pending truncation are excluded although they are still on disk (seed 667, swarm)", () => {
  const time = new VirtualTime();
  const faults = { commitMs: [1, 5], slowPercent: 0, slowMs: 5, failPercent: 0 } as const;
  const disk = new SimDisk({ directoryId: ZERO_UUID, time, rng: new SeededRandom(1), faults, lies: false });
  const before = new QueuedStore(disk.open());
  const written = before.create({ key: KEY, topicId: ZERO_UUID, partition: 0, topicName: "t", retentionClass: "" });
  for (const offset of [0, 1, 2]) written.append(bareBatch(offset, 1));
  before.submitWrites();
  time.runUntil(100);
  disk.crash();

  // After a restart, nothing is in memory. The newest batch is then replaced, but not yet on disk.
  const store = new QueuedStore(disk.open());
  const log = store.logs.get(KEY)!;
  log.truncateTo(Offset(2));
  log.append(bareBatch(2, 2));
  store.submitWrites();
  const epochs = (batches: readonly Batch[]) => batches.map(({ meta }) => [meta.baseOffset, meta.leaderEpoch]);
  expect(epochs(disk.logs.get(KEY)!.batches)).toEqual([
    [0, 1],
    [1, 1],
    [2, 1],
  ]);
  expect(epochs(batchesOf({ store, disk }, KEY, 0, 3))).toEqual([
    [0, 1],
    [1, 1],
    [2, 2],
  ]);
});

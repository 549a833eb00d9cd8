import { Offset } from "@vitrine/core";
import { expect, test } from "vitest";
import { TestCluster } from "../test/test-cluster.ts";
import type { MetadataImage } from "./image/image.ts";
import { rebuildImage } from "./rebuild.ts";

const END = { latestEpoch: 0, logEndOffset: Offset(7), highWatermark: Offset(7) };
const YEAR_MS = 365 * 86_400_000;

function imageOf(): MetadataImage {
  const cluster = TestCluster.of(3);
  cluster.createWith("whole", [[1, 2, 3]]);
  cluster.createWith("behind", [[1, 2, 3]], { "min.insync.replicas": "1" });
  cluster.alterPartition("behind", [1, 2]);
  cluster.createWith("elsewhere", [[2, 1]]);
  return cluster.image;
}

function epochsOf(image: MetadataImage): number[] {
  const { leaderEpoch, partitionEpoch } = image.topicsByName.get("whole")!.partitions.get(0)!;
  return [image.epoch, leaderEpoch, partitionEpoch];
}

test("M131 a later rebuild of the same copy passes what an earlier one has issued", () => {
  const rebuilt = (ageMs: number) => rebuildImage(imageOf(), () => END, { ageMs }).image;
  const [earlier, later] = [rebuilt(YEAR_MS), rebuilt(YEAR_MS + 60_000)];
  expect(epochsOf(later)).toEqual(epochsOf(earlier).map((epoch) => epoch + 120));
  expect([later.nextProducerId - earlier.nextProducerId, later.offset - earlier.offset]).toEqual([6e6, 6e6]);
  expect(epochsOf(rebuilt(-YEAR_MS)), "a clock that is behind").toEqual(epochsOf(imageOf()).map((one) => one + 1e6));
});

test("M131 epochs stay within 32 bits, whatever the clock says", () => {
  let image = imageOf();
  for (let round = 0; round < 10; round++) {
    const before = epochsOf(image);
    ({ image } = rebuildImage(image, () => END, { ageMs: 100 * YEAR_MS }));
    for (const [at, epoch] of epochsOf(image).entries()) {
      expect(epoch | 0).toBe(epoch);
      expect(epoch).toBeGreaterThan(before[at]! + 1e6);
    }
  }
});

test("M132 a rebuild records possible losses once, and a restore records none", () => {
  const before = imageOf();
  const onSurvivor = (id: number, topicId: string) =>
    id === 3 && topicId !== before.topicsByName.get("elsewhere")!.id ? END : null;
  const { image } = rebuildImage(before, onSurvivor, { lossTimeMs: 5 });
  const loss = { cause: "rebuild", toOffset: null, isCertain: false, timeMs: 5 };
  expect(
    [...image.losses.values()].map(({ topicId, losses }) => [image.topicsById.get(topicId)!.name, losses]),
  ).toEqual([
    ["behind", [{ ...loss, brokerId: 3, fromOffset: 7 }]],
    ["elsewhere", [{ ...loss, brokerId: 2, fromOffset: 0 }]],
  ]);
  expect(rebuildImage(image, onSurvivor, { lossTimeMs: 6 }).image.losses).toEqual(image.losses);
  expect(rebuildImage(before, onSurvivor).image.losses.size).toBe(0);
});

import { Offset, randomBelow, seededRandom } from "@vitrine/core";
import { METADATA_LOG } from "@vitrine/storage/log";
import { emptyImage, MetadataLoader, sameCluster, type MetadataImage } from "@vitrine/metadata";
import { ApiKey, newDeleteTopicsRequest } from "@vitrine/protocol/types";
import { expect, test } from "vitest";
import { readMetadataBatch } from "../src/quorum/metadata-batches.ts";
import { MetadataHistory } from "../src/quorum/metadata-history.ts";
import { QuorumGaps } from "../src/quorum/quorum-gaps.ts";
import { AdminClient, call } from "./admin-client.ts";
import { SmallCluster } from "./small-cluster.ts";

/**
 * Creates, changes and deletes topics while brokers fail and restart. Returns a node that ran throughout, and its
 * images.
 */
function eventfulCluster(seed: number) {
  const random = seededRandom(seed);
  const cluster = new SmallCluster();
  const [witness, mortal] = [1, 2, 3].filter((id) => id !== cluster.controllerId) as [number, number];
  const admin = new AdminClient(cluster, witness);
  const live = new Map<number, MetadataImage>();
  cluster.broker(witness).onDelta(({ after }) => void live.set(after.offset, after));
  const names = ["a", "b", "c", "constructor"];
  const image = () => cluster.broker(witness).image;
  for (let action = 0; action < 12; action++) {
    const name = names[randomBelow(random, names.length)]!;
    if (!image().topicsByName.has(name))
      admin.createTopic(name, [
        [1, 2, 3],
        [3, 1, 2],
      ]);
    else if (randomBelow(random, 2) === 0) admin.setOnTopic(name, { "retention.ms": String(1_000 + action) });
    else {
      const request = newDeleteTopicsRequest({ topicNames: [name], timeoutMs: 5_000 });
      call(cluster, witness, ApiKey.DeleteTopics, request, 5);
    }
    if (action === 4) cluster.kill(mortal);
    if (action === 8) cluster.restart(mortal);
    cluster.pass(300);
  }
  return { cluster, witness, live };
}

test.each([1, 2, 3])("B98 replaying the log up to a point yields the image that was current then (seed %i)", (seed) => {
  const { cluster, witness, live } = eventfulCluster(seed);
  const { history } = cluster.broker(witness);
  expect(live.size).toBeGreaterThan(12);
  for (const [offset, image] of live) expect(sameCluster(history.atOffset(offset)!.image, image)).toBe(true);
  const steps = history.steps(Infinity, 10_000);
  const shown = steps.filter(({ offset, delta }) => delta !== null && live.has(offset));
  expect(shown.length).toBe(live.size);
  for (const { offset, delta } of shown) expect(sameCluster(delta!.after, live.get(offset)!)).toBe(true);
  const times = steps.map(({ timestampMs }) => timestampMs);
  expect(times).toEqual(times.toSorted((a, b) => a - b));
  const last = history.last!;
  expect(history.atTime(last.timestampMs)!.offset).toBe(last.offset);
  expect(history.atTime(last.timestampMs)!.controllerId).toBe(cluster.controllerId);
});

test("B99 the history is bounded, and times before its start are unknown", () => {
  const { cluster, witness } = eventfulCluster(4);
  const log = cluster.nodes.get(witness)!.store.logs.get(METADATA_LOG)!;
  const read = log.readTail({ from: Offset(0), upTo: log.highWatermark, maxBytes: 1 << 24 });
  if (read.kind !== "batches") throw new Error(`the log gives ${read.kind}`);
  const history = new MetadataHistory({ spanBytes: 1 << 20, spanSteps: 4, spansMax: 3 });
  const loader = new MetadataLoader(emptyImage("test"));
  history.begin(loader.image, 0);
  expect([history.first, history.last, history.atOffset(0), history.steps(Infinity, 10)]).toEqual([
    null,
    null,
    null,
    [],
  ]);
  const images = new Map<number, MetadataImage>();
  for (const batch of read.batches) {
    const { baseOffset, lastOffset, leaderEpoch: epoch, isControl } = batch.meta;
    const position = { offset: Offset(lastOffset + 1), epoch };
    if (isControl) loader.skipTo(position);
    else loader.apply({ baseOffset, epoch, records: readMetadataBatch(batch.bytes) }, position);
    history.add(batch, loader.image);
    images.set(position.offset, loader.image);
    expect(history.last!.offset).toBe(position.offset);
    expect(history.steps(Infinity, 1_000).length).toBe(Math.min(images.size, 8));
  }
  const first = history.first!;
  expect(first.offset).toBeGreaterThan(0);
  const omitted = { actions: [], deletedTopics: new Map() };
  for (const [offset, image] of images) {
    const then = history.atOffset(offset);
    if (offset < first.offset) expect(then).toBeNull();
    else expect(sameCluster({ ...then!.image, ...omitted }, { ...image, ...omitted })).toBe(true);
  }
  expect(history.atOffset(first.offset)!.image).toMatchObject(omitted);
  expect(history.atTime(first.timestampMs - 1)).toBeNull();
  const two = history.steps(history.last!.offset, 2);
  expect(two.length).toBe(2);
  expect(two[1]!.offset).toBeLessThan(history.last!.offset);
  expect(history.steps(two[0]!.offset, 1)[0]!.offset).toBeLessThan(two[0]!.offset);
});

const wallMs = (cluster: SmallCluster) => 1_700_000_000_000 + Math.floor(cluster.nowMs);

test.each(["the controller", "a follower"])(
  "B98a with only %s left, the history shows no quorum and the last committed image",
  (who) => {
    const cluster = new SmallCluster();
    const followers = [1, 2, 3].filter((id) => id !== cluster.controllerId);
    const witness = who === "the controller" ? cluster.controllerId : followers[0]!;
    const victims = [...followers, cluster.controllerId].filter((id) => id !== witness);
    const broker = cluster.broker(witness);
    new AdminClient(cluster, witness).createTopic("t", [
      [1, 2, 3],
      [2, 3, 1],
      [3, 1, 2],
    ]);
    const seen: { atMs: number; hasQuorum: boolean; image: MetadataImage }[] = [];
    const watch = () => {
      for (let step = 0; step < 20; step++) {
        cluster.pass(500);
        seen.push({
          atMs: wallMs(cluster),
          hasQuorum: [...cluster.nodes.values()].filter(({ alive }) => alive).length >= 2,
          image: broker.image,
        });
        cluster.pass(2);
      }
    };
    const check = () => {
      for (const { atMs, hasQuorum, image } of seen) {
        const then = broker.history.atTime(atMs)!;
        expect([atMs, then.hasQuorum, sameCluster(then.image, image)]).toEqual([atMs, hasQuorum, true]);
        expect(then.controllerId >= 0).toBe(hasQuorum);
      }
    };
    for (const id of victims) {
      cluster.kill(id);
      watch();
    }
    check();
    expect(broker.history.quorumLosses).toMatchObject([{ toMs: null }]);
    const lostAtMs = wallMs(cluster);
    for (const id of victims) cluster.restart(id);
    cluster.until(() => [1, 2, 3].every((id) => cluster.broker(id).isReady) && broker.hasQuorum(), "the quorum");
    watch();
    check();
    expect(new Set(seen.map(({ hasQuorum }) => hasQuorum))).toEqual(new Set([true, false]));
    const times = broker.history.steps(Infinity, 10_000).map(({ timestampMs }) => timestampMs);
    expect(times).toEqual(times.toSorted((a, b) => a - b));
    // A node that was down cannot know.
    expect(cluster.broker(victims[0]!).history.atTime(lostAtMs)!.hasQuorum).toBeNull();
  },
);

test("B98a a node that reaches the same leader again was only cut off", () => {
  const gaps = new QuorumGaps();
  gaps.reached(3, 1_000);
  gaps.lost({ offset: Offset(7), timestampMs: 900 }, 2_000);
  expect(gaps.at(2_500)).toMatchObject({ isObserved: true });
  gaps.reached(3, 3_000);
  expect(gaps.all).toEqual([]);
});

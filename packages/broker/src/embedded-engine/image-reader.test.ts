import { Session } from "node:inspector/promises";
import { partitionKey } from "@vitrine/core";
import type { MetadataImage, RecordLoss } from "@vitrine/metadata";
import { expect, onTestFinished, test } from "vitest";
import { startBroker } from "../../../connect/test/one-broker.ts";
import { ImageReader } from "./image-reader.ts";

test("losses are listed by topic, and a set-aside file is offline only while its partition has no leader", async () => {
  const node = await startBroker();
  onTestFinished(() => node.stop());
  await node.write("a", [{ value: 1 }]);
  expect(node.engine.losses?.list()).toEqual([]);
  const topicId = node.engine.topic("a")!.topicId;
  const loss = { brokerId: 1, fromOffset: 0, toOffset: null, isCertain: true, timeMs: 1 };
  const entry = (partition: number, ...causes: RecordLoss["cause"][]) =>
    [
      partitionKey(topicId, partition),
      { topicId, partition, losses: causes.map((cause) => ({ ...loss, cause })) },
    ] as const;
  // The topic has no partition 1, so nothing leads it.
  const losses = new Map([entry(1, "set-aside"), entry(0, "diverged", "set-aside")]);
  const image: MetadataImage = { ...node.broker.image, losses };
  expect(new ImageReader(() => image, new Map()).losses()).toMatchObject([
    {
      topic: "a",
      losses: [
        { partition: 0, state: "certain" },
        { partition: 0, state: "possible" },
        { partition: 1, state: "offline" },
      ],
    },
  ]);
});

test("a topic does not retain an earlier image in which it was read", async () => {
  const node = await startBroker();
  onTestFinished(() => node.stop());
  await node.write("a", [{ value: 1 }]);
  let image: MetadataImage = Object.assign({}, node.broker.image);
  const earlier = new WeakRef(image);
  const reader = new ImageReader(() => image, new Map());
  const info = reader.topic("a");
  await node.write("b", [{ value: 1 }]);
  image = node.broker.image;
  reader.topic("b");
  const inspector = new Session();
  inspector.connect();
  onTestFinished(() => inspector.disconnect());
  await inspector.post("HeapProfiler.collectGarbage");
  expect(earlier.deref() === undefined).toBe(true);
  expect(reader.topic("a")).toBe(info);
});

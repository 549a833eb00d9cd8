/** A real application runs, stops and is reset. The expected offsets come from the list of its input records. */
import { expect, test } from "vitest";
import { skipWaits } from "../../../connect/test/skipped-waits.ts";
import { type Cluster, startCluster, sumsByKey, until } from "../../test/in-process-application.ts";
import { QueryableStoreTypes, serdes, StreamsBuilder } from "../index.ts";
import { resetApplication } from "./reset-application.ts";

skipWaits();

const NUMBERS = { key: serdes.string(), value: serdes.json<number>() };
const TOPICS = { orders: 3, refunds: 2 };
const INTERNAL = ["shop-all-sums-changelog", "shop-merged-repartition"];

async function run(cluster: Cluster, expected: Map<string, number>) {
  const builder = new StreamsBuilder();
  builder
    .stream(["orders", "refunds"], NUMBERS)
    .repartition({ name: "merged" })
    .groupByKey()
    .reduce((a, b) => a + b, { store: "all-sums" });
  const streams = cluster.instance("only", builder.build());
  await streams.start();
  const store = streams.store("all-sums", QueryableStoreTypes.keyValueStore());
  await until(async () => expect(new Map(await Array.fromAsync(store.all()))).toEqual(expected));
  return streams;
}

test("SG40, SG41: a reset moves each partition to the chosen position, and deletes only its own topics", async () => {
  const cluster = await startCluster(TOPICS);
  const writeBoth = async () => [...(await cluster.write("orders", 6)), ...(await cluster.write("refunds", 3))];
  const processed = [...(await writeBoth()), ...(await writeBoth())];
  const streams = await run(cluster, sumsByKey(processed));
  await expect(resetApplication(cluster.config)).rejects.toThrow("has active members (1)");
  await streams.close();
  const all = [...processed, ...(await writeBoth())];
  const keptTopics = ["shop-eu-sums-changelog", "shop-old-changelog"];
  for (const topic of keptTopics) await cluster.createTopic(topic);
  await expect(resetApplication(cluster.config)).rejects.toThrow("longer id: shop-eu-sums-changelog;");
  await cluster.createTopic("shop-eu-streams-status");

  const offsetsAt = (timeMs: number) =>
    Object.entries(TOPICS).flatMap(([topic, length]) =>
      Array.from({ length }, (_, partition) => {
        const own = all.filter((record) => record.topic === topic && record.partition === partition);
        const before = own.filter((record) => processed.includes(record)).length;
        return { topic, partition, before, after: own.filter(({ timestampMs }) => timestampMs < timeMs).length };
      }),
    );
  const reset = async (to: number | "earliest" | "latest", dryRun: boolean) => {
    const result = await resetApplication(cluster.config, { to, dryRun, keepTopics: ["shop-old-changelog"] });
    const offsets = result.offsets.toSorted((a, b) => a.topic.localeCompare(b.topic) || a.partition - b.partition);
    return { ...result, offsets };
  };
  const topics = { removedMembers: [], deletedTopics: INTERNAL, keptTopics };
  const { timestampMs } = processed[cluster.draws.between(18, 30)]!;
  expect(await reset("earliest", true)).toEqual({ ...topics, offsets: offsetsAt(0) });
  expect(await reset("latest", true)).toEqual({ ...topics, offsets: offsetsAt(Infinity) });
  expect(await reset(timestampMs, false)).toEqual({ ...topics, offsets: offsetsAt(timestampMs) });
  await until(() =>
    expect([...INTERNAL, ...keptTopics].filter((name) => cluster.engine.topic(name))).toEqual(keptTopics),
  );
  await run(cluster, sumsByKey(all.filter((record) => record.timestampMs >= timestampMs)));
});

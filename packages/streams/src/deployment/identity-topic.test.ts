/** Successive versions of an application on a real broker. The expected verdicts are SY1 to SY6 of SPEC.md. */
import { expect, test } from "vitest";
import { skipWaits } from "../../../connect/test/skipped-waits.ts";
import { startCluster, sumsByKey, until } from "../../test/in-process-application.ts";
import { QueryableStoreTypes, serdes, StreamsBuilder, TimeWindows } from "../index.ts";
import { readIdentity } from "./identity-topic.ts";

skipWaits();

const NUMBERS = { key: serdes.string(), value: serdes.json<number>() };
const add = (a: number, b: number) => a + b;

/** One sum by key for each entry. A number makes it a window store of that size. */
function version(stores: Readonly<Record<string, readonly [topic: string, windowMs?: number]>>) {
  const builder = new StreamsBuilder();
  const grouped = new Map(["orders", "refunds"].map((topic) => [topic, builder.stream(topic, NUMBERS).groupByKey()]));
  for (const [store, [topic, windowMs]] of Object.entries(stores)) {
    const input = grouped.get(topic)!;
    if (windowMs === undefined) input.reduce(add, { store });
    else input.windowedBy(TimeWindows.ofSizeWithNoGrace(windowMs)).reduce(add, { store });
  }
  return builder.build();
}

test("SY1 to SY6: a start is compared with the latest stored topology and with the committed offsets", async () => {
  const cluster = await startCluster({ orders: 3, refunds: 2 });
  const { engine, admin } = cluster;
  const run = async (stores: Parameters<typeof version>[0]) => {
    await using streams = cluster.instance("only", version(stores));
    await streams.start();
    for (const topic of ["orders", "refunds"]) await cluster.write(topic, 2);
    const paid = streams.store("paid", QueryableStoreTypes.keyValueStore());
    await until(async () => {
      expect(new Map(await Array.fromAsync(paid.all()))).toEqual(sumsByKey(cluster.written("orders")));
      const inputs = streams.metrics().tasks.flatMap((task) => task.inputs);
      const processed = inputs.reduce((sum, { position }) => sum + (position ?? 0), 0);
      expect(processed).toBe(cluster.written("orders", "refunds").length);
    });
  };
  await run({ paid: ["orders"] });
  expect(cluster.warnings).toEqual([]);
  const current = { paid: ["orders"], returned: ["refunds", 5_000] } as const;
  await run(current);
  expect(cluster.warnings.join()).toContain("store returned starts empty, without the records of topic refunds");

  const topicOf = (topic: string) => ({ topic, topicId: engine.topic(topic)!.topicId });
  const storeOf = (name: string) => ({ ...topicOf(`shop-${name}-changelog`), name });
  expect(await readIdentity(engine, "shop", new AbortController().signal)).toEqual({
    version: 1,
    sources: ["orders", "refunds"].map((topic) => ({ ...topicOf(topic), isRepartition: false, hadOffsets: true })),
    stores: [
      { ...storeOf("paid"), operator: "reduce", kind: "key-value", windowSizeMs: null, inputs: ["orders"] },
      { ...storeOf("returned"), operator: "windowed reduce", kind: "window", windowSizeMs: 5_000, inputs: ["refunds"] },
    ],
  });

  const start = (stores: Parameters<typeof version>[0]) => cluster.instance("only", version(stores)).start();
  await expect(start({ paid: ["orders"], renamed: ["refunds", 5_000] })).rejects.toThrow(
    "no longer has store returned, which holds state, and renamed would start empty",
  );
  expect(engine.topic("shop-renamed-changelog")).toBeUndefined();
  await expect(start({ ...current, returned: ["refunds", 7_000] })).rejects.toThrow(
    "a window store with windows of 5000 ms, but would become a window store with windows of 7000 ms",
  );
  await admin.deleteGroup("shop");
  await expect(start(current)).rejects.toThrow(/topic orders have expired .* store paid .* topic refunds .* returned/);
});

import { expect, test } from "../../fixtures/browser/browser-cluster.ts";
import { firstLoadBytes, PageCost } from "../../fixtures/browser/page-cost.ts";
import { describeTopic } from "../../fixtures/cluster/topics.ts";
import { writeWideTopic } from "../../fixtures/cluster/wide-topic.ts";

test("the first visit loads 250 kB of compressed scripts at most", async ({ ui }) => {
  await ui.open("");
  expect(await firstLoadBytes(ui.page)).toBeLessThan(250_000);
});

// Counts, which a busy machine can only lower; `pnpm bench console` measures processor time.
test("200 partitions with 2,000 records a second cost the page less than one DOM change per record and no layout per frame", async ({
  ui,
}) => {
  const stop = await writeWideTopic(ui.cluster, "wide", { partitions: 200, recordsPerSecond: 2_000 });
  try {
    const written = async () => (await describeTopic(ui.cluster, "wide")).partitions[0]!.high_watermark;
    await expect.poll(written).toBeGreaterThan(0);
    for (const path of ["/topics/wide", "?view=map&q=wide"]) {
      await ui.open(path);
      const cost = await PageCost.of(ui.page);
      const work = await cost.workPerSecond(4);
      expect(work.layouts, path).toBeLessThan(30);
      expect(work.mutations, path).toBeLessThan(2_000);
    }
  } finally {
    stop();
    await ui.cluster.fetch("/topics/wide", { method: "DELETE" });
  }
});

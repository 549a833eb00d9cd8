/** A round attached to Apache Kafka, which reports less: the rest must be shown as unknown, and never as none. */
import { expect, type Page, test } from "@playwright/test";
import { attachTo } from "../../fixtures/cluster/attached.ts";
import { startKafka } from "../../fixtures/kafka/kafka-peer.ts";
import { attachedPages } from "./attached-pages.ts";
import { SAMPLED_PAGES } from "./page-pairs.ts";
import { UNDER_LOAD, untilHealthy } from "./sampled-round.ts";
import { Sampler } from "./sampler.ts";
import { expectTrue, goTo, readText } from "./screen.ts";
import { Traffic } from "./traffic.ts";

const KAFKA_SETTINGS = { "group.initial.rebalance.delay.ms": "0", "auto.leader.rebalance.enable": "false" };

export async function runAttachedRound(page: Page, classPath: string): Promise<void> {
  test.slow();
  await using kafka = await startKafka(classPath, { heap: "300m", settings: KAFKA_SETTINGS });
  await using cleanup = new AsyncDisposableStack();
  const attached = cleanup.adopt(await attachTo(kafka.bootstrapServers), (running) => running.stop());
  await using traffic = new Traffic(kafka.bootstrapServers.split(","));
  await traffic.start();
  await page.goto(attached.url);
  await page.waitForURL(/\/c\/[^/?]+/);
  const root = new URL(page.url()).pathname;
  await page.goto("about:blank");

  await test.step("a broker fails and returns", async () => {
    await using sampler = new Sampler();
    await sampler.open(page.context(), attached.url + root, SAMPLED_PAGES);
    const broker = await traffic.coordinator();
    await sampler.during([...UNDER_LOAD, "under-replicated partitions"], async () => {
      traffic.absentBroker = broker;
      await kafka.killBroker(broker);
      await traffic.settle();
      await expect.poll(() => sampler.shown("topicTable", "topic-isr-state")).toBe("4 partitions under-replicated");
    });
    await sampler.during(UNDER_LOAD, async () => {
      await kafka.restartBroker(broker);
      await untilHealthy({ traffic, sampler });
    });
    console.log(`attached: ${sampler.summary}`);
  });

  await test.step("at the end", async () => {
    await traffic.finish();
    await page.goto(attached.url + root);
    for (const [path, claims, testId] of await attachedPages(traffic)) {
      await goTo({ page, root }, path);
      await expectTrue(path, () => readText(page, testId && `[data-testid=${testId}]`), claims);
    }
  });
}

/** Skipping a record in the middle of a consumer's batch. */
import { Kafka, logLevel } from "kafkajs";
import { axeViolations } from "../../fixtures/browser/axe.ts";
import { expect, test } from "../../fixtures/browser/browser-cluster.ts";
import { createTopic, json } from "../../fixtures/cluster/topics.ts";

test.use({ clusterArgs: ["--brokers", "1"] });

test("the user names the failing record, and sees which others are skipped with it", async ({ ui }) => {
  const { page, cluster } = ui;
  await createTopic(cluster, "batched");
  const records = Array.from({ length: 300 }, (_, n) => ({ value: n === 187 || n === 250 ? `poison ${n}` : n }));
  await cluster.fetch("/topics/batched/records", json("POST", records));
  const kafka = new Kafka({ brokers: cluster.bootstrapServers.split(","), logLevel: logLevel.NOTHING });
  /** Commits every 100 records, and stops at the first poison record. Returns its offset. */
  const consumeUntilCrash = async () => {
    const consumer = kafka.consumer({ groupId: "batcher", maxWaitTimeInMs: 100 });
    await consumer.subscribe({ topic: "batched", fromBeginning: true });
    const crash = Promise.withResolvers<number>();
    await consumer.run({
      autoCommit: false,
      async eachMessage({ topic, partition, message }) {
        const offset = Number(message.offset);
        if (String(message.value).includes("poison")) {
          consumer.pause([{ topic }]);
          crash.resolve(offset);
        } else if (offset % 100 === 99) await consumer.commitOffsets([{ topic, partition, offset: `${offset + 1}` }]);
      },
    });
    return crash.promise.finally(() => consumer.disconnect());
  };
  const dialog = page.getByTestId("skip-dialog");
  const offset = page.getByTestId("skip-offset");
  const others = page.getByTestId("skip-others");
  const confirm = page.getByTestId("skip-confirm");
  expect(await consumeUntilCrash()).toBe(187);

  await ui.open("/topics/batched?tab=messages&from=group:batcher&record=0:100");
  await page.getByTestId("skip-record").click();
  await expect(confirm).toBeEnabled();
  await expect(others).toHaveCount(0);
  await offset.fill("99");
  await expect(dialog).toContainText("The group is already past this offset.");
  await expect(confirm).toBeDisabled();
  await offset.fill("187");
  await expect(dialog).toContainText("poison 187");
  await expect(others).toContainText("This also skips 87 records, at offsets 100 to 186.");
  expect(await axeViolations(page)).toEqual([]);
  const [tab] = await Promise.all([page.context().waitForEvent("page"), others.getByRole("link").click()]);
  await expect(tab.getByTestId("search-status")).toContainText("87 records found");
  await tab.close();

  // The user has not agreed to skip 90 to 99.
  await cluster.fetch("/groups/batcher/offsets", json("PUT", { batched: { 0: 90 } }));
  await confirm.click();
  await expect(page.getByTestId("form-error")).toContainText("reads offset 90 next, not 100");
  await page.getByTestId("skip-refresh").click();
  await expect(confirm).toHaveText("Skip 98 records");
  await confirm.click();
  await expect(page.getByText("Skipped offsets 90 to 187 of batched-0.")).toBeVisible();
  expect(await consumeUntilCrash()).toBe(250);

  await ui.open("/topics/batched?tab=messages&record=0:250");
  await page.getByTestId("skip-record").click();
  await page.getByTestId("skip-group").selectOption("batcher");
  await expect(others).toContainText("This also skips 50 records, at offsets 200 to 249.");
});

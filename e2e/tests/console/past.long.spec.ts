import type { HistoryReply } from "@vitrine/api";
import { waitFor } from "../../fixtures/cluster/cluster.ts";
import { expect, test, untilIsr } from "../../fixtures/browser/browser-cluster.ts";
import { createTopic, describeTopic } from "../../fixtures/cluster/topics.ts";

test("pages show the cluster before and after a broker kill, also when opened by URL", async ({ ui }) => {
  const { page, cluster } = ui;
  await createTopic(cluster, "seen-then", { partitions: 1 });
  const victim = (await describeTopic(cluster, "seen-then")).partitions[0]!.leader;
  await ui.open("/brokers");
  // Other tests may have stopped it before.
  const fromMs = Date.now();
  await ui.runProcessAction(`broker-${victim}`, "kill");
  await expect(page.getByTestId(`broker-${victim}-state`)).toHaveText("down");
  const fencedAt = await waitFor(
    async () => {
      const { data } = await cluster.json<HistoryReply>("/cluster/history");
      return data.findLast(
        ({ ts, events }) =>
          ts >= fromMs && events.some(({ e }) => e.type === "broker" && e.change === "fenced" && e.broker === victim),
      )?.at;
    },
    { what: "the fencing to be in the history" },
  );

  await page.getByTestId("nav-events").click();
  const slider = page.getByTestId("moment-slider");
  await slider.focus();
  await page.keyboard.press("ArrowLeft");
  await expect(page.getByTestId("past-when")).toContainText(/^As of .* ago/);

  await ui.open(`/brokers?at=${fencedAt - 1}`);
  await expect(page.getByTestId(`broker-${victim}-state`)).toHaveText("online");
  await expect(page.getByTestId(`broker-${victim}-in-msgs`)).toHaveText("\u2013");
  await expect(page.getByTestId(`broker-${victim}-kill`)).toHaveAttribute("aria-disabled", "true");
  await page.getByTestId("past-later").click();
  await expect(page.getByTestId(`broker-${victim}-state`)).toHaveText("fenced");
  await expect(page.getByTestId(`broker-${victim}`).getByTestId("changed-row")).toBeVisible();
  await page.reload();
  await expect(page.getByTestId("past-what")).toContainText(`Broker ${victim} is fenced`);
  await expect(page.getByTestId(`broker-${victim}-state`)).toHaveText("fenced");

  await page.getByTestId("nav-topics").click();
  await page.getByTestId("topic-search").fill("seen-then");
  await page.getByTestId("topic-seen-then").click();
  await expect(page.getByTestId("partition-0-isr")).toHaveText("2 of 3");
  await page.getByTestId("past-earlier").click();
  await expect(page.getByTestId("partition-0-leader")).toHaveText(String(victim));
  await page.getByTestId("nav-groups").click();
  await expect(page.getByTestId("not-kept")).toBeVisible();

  await page.getByTestId("nav-overview").click();
  await expect(page.getByTestId("problems-not-kept")).toBeVisible();
  await expect(page.getByTestId("nav-brokers-problems")).toBeHidden();

  await page.getByTestId("past-now").click();
  await expect(page.getByTestId("past-band")).toBeHidden();
  await page.getByTestId("nav-brokers").click();
  await ui.runProcessAction(`broker-${victim}`, "restart");
  await untilIsr(cluster, "seen-then", 3);
});

import type { Page } from "@playwright/test";
import { axeViolations } from "../../fixtures/browser/axe.ts";
import { type Console, expect, test, untilIsr } from "../../fixtures/browser/browser-cluster.ts";
import { createTopic, describeTopic } from "../../fixtures/cluster/topics.ts";

test.use({ clusterArgs: ["--topic", "orders:3"] });

const BROKERS = [1, 2, 3];

/** The drawn replicas of a topic, as "BROKER PARTITION STATE". */
function drawnReplicas(page: Page, topic: string): Promise<string[]> {
  return page
    .locator(`[data-topic="${topic}"] [data-partition]`)
    .evaluateAll((chips) =>
      chips
        .map(
          (chip) =>
            `${chip.dataset["lane"]} ${chip.dataset["partition"]} ${chip.closest("[data-set]")?.getAttribute("data-set")}`,
        )
        .toSorted(),
    );
}

async function expectDrawingEqualsApi({ page, cluster }: Console, topic: string, dead?: number): Promise<void> {
  await expect(async () => {
    const expected = (await describeTopic(cluster, topic)).partitions.flatMap(({ partition, leader, isr }) =>
      BROKERS.map((broker) => {
        const live = broker === leader ? "leader" : isr.includes(broker) ? "in-sync" : "catching-up";
        return `${broker} ${partition} ${broker === dead ? "offline" : live}`;
      }),
    );
    expect(await drawnReplicas(page, topic)).toEqual(expected.toSorted());
  }).toPass({ timeout: 20_000 });
}

/** Whether the dots of the first moving wire advance within ten frames. */
function dotsMove(page: Page): Promise<boolean> {
  return page.evaluate(`(async () => {
    const offset = () => document.querySelector("[data-px-per-second]").style.strokeDashoffset;
    const before = offset();
    for (let frame = 0; frame < 10; frame++) await new Promise(requestAnimationFrame);
    return offset() !== before;
  })()`);
}

test("a broker that is killed from Overview goes dark, its leaders move, and its restart refills the ISR", async ({
  ui,
}) => {
  const { page, cluster } = ui;
  await ui.open();
  await page.getByTestId("demo-choose").click();
  await page.getByTestId("traffic-start").click();
  await expect(page.getByTestId("picture-producers-producer:Console (HTTP)")).toBeVisible();
  await expect(page.getByTestId("picture-consumers-group:demo-slow").getByTestId("picture-lag")).toHaveText(/[1-9]/);
  await expect(page.locator('[data-wire$=">topic:demo-orders"] [data-px-per-second]')).toHaveAttribute("d", /^M/);
  await expect.poll(() => dotsMove(page)).toBe(true);
  await page.emulateMedia({ reducedMotion: "reduce" });
  expect(await dotsMove(page)).toBe(false);
  await expectDrawingEqualsApi(ui, "orders");
  await expect(page.getByTestId("affected-topics")).toBeHidden();

  const victim = (await describeTopic(cluster, "orders")).partitions[0]!.leader;
  await page.getByTestId(`broker-${victim}-kill`).press("Enter");
  await expect(page.getByTestId("preflight-verdict")).toContainText("moves 3 leaders");
  const moves = page.getByTestId("preflight-moves");
  expect(await moves.evaluate((count) => count.scrollWidth - count.clientWidth), "its overflow").toBe(0);
  await page.getByTestId("process-confirm").press("Enter");
  const card = page.getByTestId(`picture-broker-${victim}`);
  await expect(card).toHaveAttribute("data-state", "down");
  await expect(page.getByTestId("process-dialog")).toBeHidden();
  await expect(page.getByTestId(`broker-${victim}-kill`)).toBeFocused();
  await page.keyboard.press("Tab");
  await expect(page.getByTestId(`broker-${victim}-restart`)).toBeFocused();
  await untilIsr(cluster, "orders", 2);
  for (const topic of ["orders", "demo-orders"]) await expectDrawingEqualsApi(ui, topic, victim);
  await expect(page.getByTestId("picture-topic-orders").getByTestId("picture-isr")).toHaveText("ISR 2/3");
  // It led one partition of orders and two of demo-orders. Those of __consumer_offsets are not counted.
  await expect(page.getByTestId("picture-outage")).toContainText(`Broker ${victim} went down: 3 leaders moved`);
  await expect(page.getByTestId("affected-topics")).toHaveAttribute("href", /\/topics\?sort=-isr$/);
  await expect(page.getByTestId("verdict-text")).toContainText("; 9 partitions are under-replicated");
  await expect(page.getByTestId("chart-consumer-lag").locator(`[data-label="Broker ${victim} down"]`)).toBeAttached();
  await expect(page.getByTestId("chart-consumer-lag").getByRole("listitem")).toContainText([/^demo-slow\d/]);
  await expect(page.getByTestId("chart-trouble")).toBeVisible();
  for (const colorScheme of ["light", "dark"] as const) {
    await page.emulateMedia({ colorScheme });
    await expect(page.locator("html")).toHaveAttribute("data-theme", colorScheme);
    expect(await axeViolations(page)).toEqual([]);
  }

  await page.setViewportSize({ width: 360, height: 740 });
  await expect(page.getByTestId("problem-status").locator("[data-count]")).toBeVisible();
  await expect.poll(() => page.evaluate("document.documentElement.scrollWidth")).toBe(360);
  const problem = page.locator("[data-testid=problem][data-kind=node-unavailable]");
  await expect(problem.getByTestId("problem-evidence")).toBeHidden();
  await ui.runProcessAction("problem", "restart");
  await expect(card).toHaveAttribute("data-state", "online");
  await untilIsr(cluster, "orders", 3);
  await expectDrawingEqualsApi(ui, "orders");
  await expect(page.getByTestId("picture-outage")).toBeHidden();
  await expect(page.getByTestId("leaders-away")).toContainText(
    `Broker ${victim} is in sync, but does not lead 3 of its preferred partitions. Leadership returns automatically within 5 min.`,
  );
  await page.getByTestId("elect-leaders").click();
  await page.getByRole("button", { name: "Elect 3 leaders" }).click();
  await expect(card.locator("[data-set=leader] [data-partition]")).toHaveCount(3);
  await expect(page.getByTestId("leaders-away")).toBeHidden();
  await page.getByTestId("chart-records").hover();
  await expect(page.getByTestId("chart-tooltip")).toContainText(/in \d.*out \d/);
  await page.getByTestId("traffic-stop").click();
});

test("above a few dozen partitions, Overview counts each broker's replicas by topic", async ({ ui }) => {
  const { page, cluster } = ui;
  await createTopic(cluster, "wide", { partitions: 60 });
  await untilIsr(cluster, "wide", 3);
  await ui.open();
  const { partitions } = await describeTopic(cluster, "wide");
  for (const broker of BROKERS) {
    const cell = page.getByTestId(`picture-broker-${broker}`).locator("[data-topic=wide]");
    const leads = partitions.filter(({ leader }) => leader === broker).length;
    await expect(cell.locator("[data-set=leader]")).toHaveText(`Leader${leads}`);
    await expect(cell.locator("[data-set=in-sync]")).toHaveText(`In sync${60 - leads}`);
  }
  await expect(page.locator("[data-partition]")).toHaveCount(0);
});

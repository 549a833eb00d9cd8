import { axeViolations } from "../../fixtures/browser/axe.ts";
import { expect, test } from "../../fixtures/browser/browser-cluster.ts";
import { OrderStats } from "../../fixtures/workloads/order-stats.ts";

test.use({ clusterArgs: ["--brokers", "1"] });

test("two instances: drops appear on their operators, and a killed instance's tasks move", async ({ ui }) => {
  const { page, cluster } = ui;
  await using application = new OrderStats(cluster);
  await ui.open("/streams");
  await expect(page.getByTestId("no-streams")).toBeVisible();

  await application.createInput();
  const survivor = application.startInstance();
  await application.sendLateOrder();
  await page.getByTestId("application-order-stats").click();
  await expect(page.getByTestId("operator-read-orders")).toContainText("1 dropped");
  await expect(page.getByTestId("operator-with-customer")).toContainText("2 dropped");
  const count = page.getByTestId("operator-count-per-minute");
  await expect(count).toContainText("1 dropped");
  await expect(count).toContainText("city-counts");
  await expect(page.getByTestId("drop-row")).toHaveText([/Unreadable/, /No join match/, /Null key/, /Late/]);
  await expect(page.getByTestId("topic-node-orders")).toContainText("lag 0");
  await expect(page.getByTestId("flow-upstream")).toContainText("orders");

  const positionOfCount = () => count.locator("..").getAttribute("style");
  const position = await positionOfCount();
  const victim = application.startInstance({ sessionTimeoutMs: 6_000 });
  await expect(async () => {
    await application.sendOrders(5);
    expect(await page.getByTestId("subtopology-0").textContent()).toMatch(/[1-9][\d.]*\/s/);
  }).toPass({ intervals: [100], timeout: 60_000 });
  expect(await positionOfCount()).toBe(position);

  const owners = page.getByTestId("task-table").locator("[role=cell][data-column=owner]");
  const ownedBy = ({ child }: typeof victim) => owners.filter({ hasText: `pid ${child.pid} ` });
  await expect(ownedBy(victim).first()).toBeVisible({ timeout: 90_000 });
  await expect(page.getByTestId("application-instances")).toHaveText("2");
  victim.child.kill("SIGKILL");
  await expect(page.getByTestId("instance-table").getByRole("row", { name: `pid ${victim.child.pid} ` })).toContainText(
    "Silent",
  );
  await expect(ownedBy(survivor)).toHaveCount(4, { timeout: 60_000 });

  const inspect = async () => {
    for (const colorScheme of ["light", "dark"] as const) {
      await page.emulateMedia({ colorScheme, reducedMotion: "reduce" });
      await expect(page.locator("html")).toHaveAttribute("data-theme", colorScheme);
      const violations = await axeViolations(page);
      expect(violations.map(({ id, nodes }) => `${id}: ${nodes[0]?.html}`)).toEqual([]);
    }
  };
  await page.setViewportSize({ width: 320, height: 640 });
  await expect.poll(() => page.evaluate("document.documentElement.scrollWidth")).toBeLessThanOrEqual(320);
  await inspect();

  await page.getByTestId("operator-read-orders").press("Enter");
  await expect(page.getByTestId("drop-unreadable")).toContainText("could not be deserialized");
  await inspect();
  await page.getByTestId("drop-unreadable-record").click();
  await expect(page.getByTestId("record-value")).toContainText("not JSON");
});

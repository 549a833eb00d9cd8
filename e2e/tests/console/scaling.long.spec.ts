import { axeViolations } from "../../fixtures/browser/axe.ts";
import { expect, test } from "../../fixtures/browser/browser-cluster.ts";
import { createTopic, produce, valuesOf } from "../../fixtures/cluster/topics.ts";

test("a broker is added on Overview, takes its share after a preview, and is drained and removed", async ({ ui }) => {
  test.slow();
  const { page, cluster } = ui;
  await createTopic(cluster, "orders", { partitions: 4 });
  for (const partition of [0, 1, 2, 3]) await produce(cluster, "orders", "kept", `partition=${partition}`);
  await ui.open();
  const card = page.getByTestId("picture-broker-4");
  const dialog = page.getByTestId("move-dialog");
  const drain = page.getByTestId("broker-4-drain");
  const replicas = card.locator("[data-partition]");

  await page.getByRole("button", { name: "Add broker" }).click();
  await card.getByRole("button", { name: "Balance replicas" }).click();
  await expect(dialog.getByTestId("share-4")).toContainText("Replicas03");
  await expect(replicas).toHaveCount(0);
  await expect(page.getByTestId("bootstrap-servers")).toHaveText(/^([^,]+,){3}[^,]+$/);
  await dialog.getByLabel("Throttle").fill("fast");
  await expect(dialog.getByTestId("move-confirm")).toBeDisabled();
  await dialog.getByLabel("Throttle").fill("1 MB");
  await expect(page.getByText("Broker 4 has joined")).toHaveCount(0);
  expect(await axeViolations(page)).toEqual([]);
  await dialog.getByTestId("move-confirm").click();
  await expect(replicas).toHaveCount(3);
  await expect(card.locator("[data-set=leader]")).toHaveAttribute("data-count", "1");
  await expect(page.getByRole("button", { name: /^Remove/ })).toHaveCount(1);

  // One fetch can exceed the throttle, so the log has to be larger than that.
  await createTopic(cluster, "large", { assignments: { 0: [4] } });
  for (let count = 0; count < 8; count++) await produce(cluster, "large", "x".repeat(900_000));
  const remove = async (throttle: string) => {
    await card.getByRole("button", { name: "Remove" }).click();
    await dialog.getByLabel("Throttle").fill(throttle);
    await dialog.getByTestId("move-confirm").click();
  };
  await remove("1 kB");
  await expect(drain).toContainText(/Draining: .* remaining/);
  await expect(page.getByTestId("verdict-text")).toContainText("all 4 brokers are online");
  expect(await card.evaluate(({ scrollWidth, clientWidth }) => scrollWidth - clientWidth)).toBe(0);
  await ui.open("/brokers");
  await expect(drain).toContainText("Draining");
  await page.getByRole("button", { name: "Keep" }).click();
  await expect(drain).toBeHidden();

  await ui.open();
  await remove("1 kB");
  await expect(drain).toContainText("Draining");
  // As if another removal had finished during the drain, so that this broker has to stay.
  await card.getByRole("button", { name: "Remove" }).click();
  await expect(dialog.getByTestId("move-confirm")).toBeEnabled();
  const json = { type: "about:blank", status: 409, title: "Too few brokers", detail: "broker 4 has to stay" };
  await page.route(/\/brokers\/4(\?|$)/, (route) => route.fulfill({ status: 409, json }));
  await dialog.getByTestId("move-confirm").click();
  await expect(page.getByText("The change of broker 4 did not finish")).toBeVisible();
  await expect(drain).toBeHidden();
  await page.unrouteAll();
  await remove("");
  await expect(card).toBeHidden();
  await expect(page.getByText("Broker 4 was removed", { exact: true })).toBeVisible();
  for (const partition of [0, 1, 2, 3]) expect(await valuesOf(cluster, "orders", partition)).toEqual(["kept"]);
  await expect.poll(() => cluster.json("/reassignments")).toMatchObject({ partitions: 0, throttled_topics: [] });
});

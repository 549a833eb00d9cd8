import { expect, test } from "../../fixtures/browser/browser-cluster.ts";

test("a lab scenario shows its plan, its progress, its counts and the cluster's recovery", async ({ ui }) => {
  const { page } = ui;
  await ui.open("/lab?scenario=zombie-producer");
  await expect(page.getByTestId("lab-scenario")).toContainText("stops no processes");
  await page.getByTestId("lab-play").click();
  await expect(page.getByTestId("lab-steps")).toContainText("The producer hangs halfway");
  await expect(page.getByTestId("lab-beats").locator("svg")).toHaveCount(4);
  // The run continues when the user navigates within the console.
  await page.getByTestId("nav-topics").click();
  await page.getByTestId("nav-lab").click();
  await expect(page.getByTestId("lab-healthy")).toHaveText("Cluster recovered", { timeout: 30_000 });
  const duplicated = (way: string) => page.getByTestId(`lab-count-Its-replacement-${way}-doubled`);
  await expect(duplicated("without-transactions")).toHaveText("40");
  await expect(duplicated("with-a-transactional-id")).toHaveText("0");
  await expect(page.getByTestId("lab-play")).toBeVisible();
});

test("the delivery semantics scenario marks each lost and duplicated order", async ({ ui }) => {
  const { page } = ui;
  await ui.open("/lab?scenario=delivery-semantics");
  await page.getByTestId("lab-play").click();
  const strips = page.getByTestId("lab-output");
  await expect(strips).toContainText("6 lost, 0 duplicated", { timeout: 45_000 });
  await expect(strips.locator("[data-copies='0']")).toHaveCount(6);
  await expect(strips.locator("[data-copies='2']")).toHaveCount(4);
});

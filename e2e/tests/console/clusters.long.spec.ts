import { attachTo } from "../../fixtures/cluster/attached.ts";
import type { RunningCluster } from "../../fixtures/cluster/cluster.ts";
import { startCluster } from "../../fixtures/cluster/cluster.ts";
import { expect, test } from "@playwright/test";

test.describe("one console over two clusters", () => {
  let prod: RunningCluster;
  let own: RunningCluster;
  test.beforeAll(async () => {
    test.setTimeout(90_000);
    prod = await startCluster({ args: ["--brokers", "1"] });
    own = await startCluster({ args: ["--brokers", "1", "--attach", `prod=${prod.bootstrapServers}`] });
  });
  test.afterAll(async () => {
    await own?.stop();
    await prod?.stop();
  });

  test("pages and dialogs show the current cluster's name and colour, and a click switches clusters", async ({
    page,
  }) => {
    const name = page.getByTestId("cluster-name");
    await page.goto(own.url);
    await expect(name).toHaveText("local");
    await expect(name).toHaveAttribute("data-colour", "green");
    await page.getByTestId("nav-topics").click();
    await page.getByTestId("cluster-switch").click();
    await expect(page.getByTestId("cluster-local")).toHaveAttribute("aria-current", "true");
    await page.getByTestId("cluster-prod").click();
    await expect(page).toHaveURL(/\/clusters\/prod\/c\/[\w-]+\/topics$/);
    await expect(name).toHaveText("prod");
    await expect(name).toHaveAttribute("data-colour", "red");
    await expect(page).toHaveTitle(/prod/);
    await page.getByTestId("create-topic").first().click();
    const dialog = page.getByTestId("create-topic-dialog");
    await expect(dialog.getByTestId("in-cluster")).toHaveText("Cluster: prod");
    await dialog.getByTestId("create-topic-name").fill("made-there");
    await dialog.getByTestId("create-topic-submit").click();
    await expect(page.getByTestId("page-title")).toContainText("made-there");
    expect((await prod.fetch("/topics/made-there")).status).toBe(200);
    expect((await own.fetch("/topics/made-there")).status).toBe(404);
  });

  test("a cluster attached read-only has a badge, and its write controls are disabled", async ({ page }) => {
    await prod.fetch("/topics/viewed/values", { method: "POST", body: "hello" });
    const attached = await attachTo(prod.bootstrapServers, ["--read-only"]);
    try {
      await page.goto(attached.url);
      await expect(page.getByTestId("read-only")).toHaveText("Read-only");
      await page.getByTestId("nav-topics").click();
      await expect(page.getByTestId("create-topic").first()).toBeDisabled();
      await page.goto(`${page.url().split("?")[0]}/viewed?tab=produce`);
      await expect(page.getByTestId("produce-send")).toBeDisabled();
      // The topic's data flow loads later, and would move the button away from the pointer.
      await expect(page.getByTestId("flow-show")).toBeVisible();
      await page.getByTestId("produce-send").hover();
      await expect(page.getByRole("tooltip")).toContainText("--read-only");
      await page.getByTestId("flow-show").click();
      await expect(page.getByTestId("flow-node-topic:viewed")).toBeVisible();
      await expect(page.getByTestId("flow-missing")).toContainText("Producers are not shown");
      await page.getByTestId("nav-clients").click();
      await expect(page.getByTestId("clients-unknown")).toContainText("does not report its connections");
      await expect(page.getByTestId("client-count")).toHaveCount(0);
    } finally {
      await attached.stop();
    }
  });

  test("an unreachable cluster stays in the list, with the reason", async ({ page }) => {
    await page.goto(own.url);
    await prod.control("/brokers/1/kill");
    await page.getByTestId("cluster-switch").click();
    const row = page.getByTestId("cluster-prod");
    await expect(row).toHaveAttribute("data-state", "down");
    await expect(row).toContainText(/Down for .*: no broker is reachable at/);
    await prod.control("/brokers/1/restart");
    await expect(row).toHaveAttribute("data-state", "up", { timeout: 30_000 });
  });
});

import { expect, test } from "../../fixtures/browser/browser-cluster.ts";

// Generate traffic is offered only while a cluster has no topics, so this test cannot share one.
test.use({ clusterArgs: ["--brokers", "1"] });

test("from an empty cluster through demo traffic and a windowed query to a moving chart", async ({ ui }) => {
  const { page } = ui;
  const serviceRequests: string[] = [];
  page.on("request", (request) => /\/v1\/(sql|services)/.test(request.url()) && serviceRequests.push(request.url()));
  await ui.open();
  await page.getByTestId("traffic-start").click();
  await expect(page.getByTestId("traffic")).toContainText(/^[1-9]/);
  await page.keyboard.press("Control+k");
  await page.getByTestId("palette-input").fill("no such resource");
  await expect(page.getByRole("listbox")).toHaveText("No results.");
  await page.keyboard.press("Escape");
  expect(serviceRequests, "other pages and the palette do not start a service").toEqual([]);

  await page.getByTestId("nav-sql").click();
  await page
    .getByRole("textbox", { name: "SQL editor" })
    .fill(
      "SELECT city, WINDOWSTART, SUM(amount) AS items FROM `demo-orders` WINDOW TUMBLING (SIZE 1 SECOND) GROUP BY city EMIT CHANGES;",
    );
  await page.keyboard.press("Control+Enter");
  await page.getByTestId("sql-view-chart").click();
  await expect(page.getByTestId("sql-legend").getByRole("listitem")).toHaveText([
    "Amsterdam",
    "Lisbon",
    "Oslo",
    "Vienna",
  ]);
  await expect(page.getByTestId("sql-axis-x").locator("option:checked")).toHaveText("WINDOWSTART");
  const line = page.getByTestId("sql-chart").locator(".recharts-line-curve").first();
  const before = await line.getAttribute("d");
  await expect(line).not.toHaveAttribute("d", before!);

  await page.getByTestId("sql-stop").click();
  await expect(page.getByTestId("sql-status")).toHaveText("Stopped");
});

import { expect, test } from "../../fixtures/browser/browser-cluster.ts";

// An empty cluster of its own.
test.use({ clusterArgs: ["--brokers", "1"] });

test("one button generates traffic on an empty cluster, with a fast group and a lagging one, until stopped", async ({
  ui,
}) => {
  const { page, cluster } = ui;
  await ui.open();
  await page.getByTestId("traffic-start").click();
  await expect(page.getByTestId("traffic")).toBeVisible();
  await page.getByTestId("nav-groups").click();
  const lagOf = async (group: string) => {
    const { lag } = await cluster.json<{ lag: number | null }>(`/groups/${group}/lag`);
    return lag ?? 0;
  };
  await expect(page.getByText("demo-fast")).toBeVisible();
  // The fast group also has some lag between commits.
  await expect.poll(() => lagOf("demo-slow"), { timeout: 45_000 }).toBeGreaterThan(900);
  expect(await lagOf("demo-fast")).toBeLessThan(await lagOf("demo-slow"));
  // Both groups count as outgoing traffic.
  await expect
    .poll(async () => {
      const { cols, rows } = await cluster.json<{ cols: string[]; rows: number[][] }>("/v1/live?view=metrics");
      return rows.at(-1)![cols.indexOf("out_msgs")]! / rows.at(-1)![cols.indexOf("in_msgs")]!;
    })
    .toBeGreaterThan(1.3);
  // A tab that shows records is not a reader.
  await page.getByTestId("nav-topics").click();
  await page.getByRole("link", { name: "demo-orders" }).first().click();
  await page.getByTestId("tab-messages").click();
  await expect(page.getByText("customer-").first()).toBeVisible();
  const before = await lagOf("demo-slow");
  await expect.poll(() => lagOf("demo-slow")).toBeGreaterThan(before + 120);
  expect(JSON.stringify(await cluster.json("/cluster/flow"))).not.toContain("subscribers:");
  await page.getByTestId("nav-groups").click();
  await page.getByTestId("traffic-stop").click();
  await expect(page.getByTestId("traffic")).toBeHidden();
  // The members leave, and their groups are deleted.
  await expect.poll(async () => (await cluster.json<{ data: object[] }>("/groups")).data).toEqual([]);
  await expect(page.getByTestId("group-demo-slow-verdict")).toBeHidden();
  const { records } = await cluster.json<{ records: object[] }>("/topics/demo-orders/records?limit=100");
  expect(records).toHaveLength(100);

  // A closed page leaves its demo groups behind. They must not hide other groups, despite their greater time lag.
  for (const [group, offset] of [
    ["demo-slow", 0],
    ["billing", 20],
  ] as const) {
    const body = JSON.stringify({ "demo-orders": { 0: offset } });
    const headers = { "content-type": "application/json" };
    expect((await cluster.fetch(`/groups/${group}/offsets`, { method: "PUT", headers, body })).ok).toBe(true);
  }
  for (const group of ["demo-slow", "billing"])
    await expect(page.getByTestId(`group-${group}-verdict`)).toHaveAttribute("data-verdict", "stopped");
  await page.getByTestId("nav-overview").click();
  for (const group of ["demo-slow", "billing"])
    await expect(page.getByTestId(`picture-consumers-group:${group}`)).toContainText("stopped");
  expect((await cluster.fetch("/topics/demo-orders/records", { method: "DELETE" })).ok).toBe(true);
  await expect(page.getByTestId("problem-title").filter({ hasText: "Group billing lost" })).toBeVisible();
  expect(JSON.stringify(await cluster.json("/cluster/problems"))).not.toContain("demo-slow");
});

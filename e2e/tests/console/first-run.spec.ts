import { execFileSync } from "node:child_process";
import { expect, test } from "../../fixtures/browser/browser-cluster.ts";
import { unlessInstalled } from "../../fixtures/manual/installed.ts";
import { describeTopic } from "../../fixtures/cluster/topics.ts";

test("first run: forms create a topic and a record, the URL restores the view, and the curl command works", async ({
  ui,
}) => {
  test.skip(...unlessInstalled("curl"));
  const { page, cluster } = ui;
  await ui.open();
  await expect(page.getByTestId("verdict")).toHaveAttribute("data-level", "ok");
  await expect(page.getByTestId("bootstrap-servers")).toHaveText(cluster.bootstrapServers);
  await page.setViewportSize({ width: 1280, height: 800 });
  await expect(page.getByTestId("nav-settings")).toBeInViewport({ ratio: 1 });
  await page.getByTestId("nav-topics").click();
  await page.getByTestId("create-topic").first().click();
  await page.getByTestId("create-topic-name").fill("first-run");
  await page.getByTestId("create-topic-partitions").fill("3");
  await page.getByTestId("create-topic-replication").fill("3");
  const curl = (await page.getByTestId("create-topic-curl").textContent())!;
  await page.getByTestId("create-topic-submit").click();
  await expect(page.getByTestId("create-topic-dialog")).toBeHidden();

  // Compare the table with an independent read.
  await ui.open("/topics/first-run?as=table");
  const described = await describeTopic(cluster, "first-run");
  expect(described.partitions).toHaveLength(3);
  for (const { partition, leader, leader_epoch } of described.partitions) {
    await expect(page.getByTestId(`partition-${partition}-leader`)).toHaveText(String(leader));
    await expect(page.getByTestId(`partition-${partition}-epoch`)).toHaveText(String(leader_epoch));
    await expect(page.getByTestId(`partition-${partition}-isr`)).toHaveText("3 of 3");
    for (const replica of [1, 2, 3])
      await expect(page.getByTestId(`partition-${partition}-replica-${replica}`)).toHaveAttribute(
        "data-state",
        replica === leader ? "leader" : "in-sync",
      );
  }

  await page.getByTestId("tab-produce").click();
  await page.getByTestId("produce-key").fill("k1");
  await page.getByTestId("produce-value").fill("hello from the form");
  await page.getByTestId("produce-send").click();
  const receipt = page.getByTestId("produce-receipt").first();
  await expect(receipt).toHaveAttribute("data-ok", "true");
  const partition = await receipt.getByTestId("receipt-partition").textContent();
  await expect(receipt.getByTestId("receipt-offset")).toHaveText("0");

  await page.getByTestId("tab-messages").click();
  await expect(page.getByTestId("tail-row").filter({ hasText: "hello from the form" })).toBeVisible();
  await page.getByTestId("tail-row").click();
  await expect(page.getByTestId("record-value")).toContainText("hello from the form");
  await expect(page.getByTestId("record-key")).toContainText("k1");
  const record = await cluster.json<{ records: { key: string; value: string }[] }>(
    `/topics/first-run/partitions/${/\d+/.exec(partition!)![0]}/records`,
  );
  expect(record.records).toMatchObject([{ key: "k1", value: "hello from the form" }]);

  const before = page.url();
  await page.reload();
  await ui.live();
  expect(page.url()).toBe(before);
  await expect(page.getByTestId("tab-messages")).toHaveAttribute("aria-selected", "true");
  await expect(page.getByTestId("record-value")).toContainText("hello from the form");

  // The curl command is idempotent: it finds the existing topic with the same settings.
  const again = execFileSync("bash", ["-c", curl.replace(/^curl /, "curl -sS -w '\\n%{http_code}' ")], {
    encoding: "utf8",
    env: { ...process.env, B: cluster.url },
  });
  expect(again.trim().split("\n").at(-1)).toBe("200");
});

test("a used ticket cannot sign in again, and process control requires a sign-in with the token", async ({
  browser,
  cluster,
  session,
}) => {
  const context = await browser.newContext({ storageState: { cookies: [], origins: [] } });
  const page = await context.newPage();
  await page.goto(/https?:\/\/\S+\?ticket=[\w-]+/.exec(cluster.output)![0]);
  expect((await context.cookies()).filter((cookie) => cookie.httpOnly)).toEqual([]);
  await expect(page.getByTestId("token-sign-in")).toContainText("already used or has expired");
  await expect(page.getByTestId("token-sign-in")).toContainText("vitrine open");
  await page.goto(`${cluster.url}${session.root}/brokers`);
  const menu = page.getByTestId("broker-1-menu");
  await menu.press("Enter");
  await page.getByTestId("broker-1-freeze").press("Enter");
  const token = page.getByRole("dialog", { name: "Sign in to freeze broker 1" }).getByLabel("token");
  await token.fill("mistyped");
  await token.press("Enter");
  await expect(token).toHaveAccessibleDescription(/not accepted/);
  const rejected = await page.evaluate<number>(
    "fetch('/v1/brokers/1/freeze', { method: 'POST' }).then((reply) => reply.status)",
  );
  expect(rejected).toBe(401);
  const { data } = await cluster.json<{ data: { id: number; process: { state: string } }[] }>("/brokers");
  expect(data.find((broker) => broker.id === 1)!.process.state).toBe("running");
  await token.fill(cluster.ready.token!);
  await token.press("Enter");
  await expect(page.getByTestId("preflight")).toBeVisible();
  await expect(page.getByTestId("guest-sign-in")).toBeHidden();
  await page.getByTestId("process-cancel").press("Enter");
  await expect(menu).toBeFocused();
  await context.close();
});

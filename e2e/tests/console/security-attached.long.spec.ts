import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "@playwright/test";
import { attachTo } from "../../fixtures/cluster/attached.ts";
import { expectDenied, test } from "../../fixtures/browser/secure-console.ts";
import { createTopic, json, produce } from "../../fixtures/cluster/topics.ts";

test("on an attached cluster, a user signs in with Kafka credentials and sees which features are unavailable", async ({
  ui,
}) => {
  const { page, cluster } = ui;
  await createTopic(cluster, "attached-orders");
  await produce(cluster, "attached-orders", "first order");
  await cluster.fetch("/queues/attached-jobs", json("PUT", { topic: "attached-orders" }));
  const user = await cluster.createUser("kafka-user", { role: "viewer" });
  const servers = cluster.ready.brokers.map(({ kafka }) => kafka).join(",");
  const tlsDir = mkdtempSync(join(tmpdir(), "vitrine-attached-tls-"));
  await using cleanup = new AsyncDisposableStack();
  cleanup.defer(() => rmSync(tlsDir, { recursive: true, force: true }));
  const args = ["--secure", "--tls-dir", tlsDir, "--command-config", cluster.security.client_properties];
  const attached = cleanup.adopt(await attachTo(servers, args), (running) => running.stop());

  await page.goto(`${attached.url}${ui.root}/topics/attached-orders?tab=messages`);
  await ui.submit(user);
  await expect(page.getByTestId("tail-row")).toContainText("first order");
  await expectDenied(page.getByTestId("import"), "Requires WRITE on topic attached-orders.");
  await page.getByTestId("nav-queues").click();
  await page.getByTestId("queue-row-attached-jobs").click();
  await expect(page.getByTestId("queue-waiting")).toHaveText("1");
  await page.getByTestId("nav-security").click();
  await expect(page.getByTestId("user-row-kafka-user")).toBeVisible();
  for (const [tab, what] of [
    ["tokens", "API tokens"],
    ["denials", "recent denials"],
    ["check", "access checks"],
  ] as const) {
    await page.getByTestId(`tab-${tab}`).click();
    await expect(page.getByTestId("not-supported")).toContainText(what);
  }
  await ui.signOut();
});

import { expect, type Page } from "@playwright/test";
import { navigate } from "../../fixtures/browser/browser-cluster.ts";
import { axeViolations } from "../../fixtures/browser/axe.ts";
import { test } from "../../fixtures/browser/secure-console.ts";
import { createTopic, json } from "../../fixtures/cluster/topics.ts";

const MARKUP = "<img src=x onerror=alert(1)> & #1/2?";

async function confirm(page: Page, button: string): Promise<void> {
  await page.getByTestId(button).click();
  await expect(page.getByRole("dialog")).toBeHidden();
}

test.beforeAll(async ({ cluster }) => {
  await createTopic(cluster, "orders");
});

test("an administrator creates a user, changes its role and password, and deletes it", async ({ ui }) => {
  const { page, cluster } = ui;
  await ui.signIn(cluster.security, "/security");
  await page.getByTestId("create-user").click();
  await page.getByTestId("user-name").fill("admin");
  await expect(page.getByTestId("user-confirm")).toBeDisabled();
  await page.getByTestId("user-name").fill(MARKUP);
  await expect(page.getByTestId("role-acls")).toContainText("ALLOW READ on all topics");
  const generated = await page.getByTestId("user-password").inputValue();
  await expect(page.getByTestId("curl")).not.toContainText(generated);
  await confirm(page, "user-confirm");
  const row = page.getByTestId(`user-row-${MARKUP}`);
  await expect(row).toContainText(`${MARKUP}viewer`);
  const write = async (password: string) =>
    (await cluster.as(MARKUP, password).fetch("/topics/orders/values", { method: "POST", body: "x" })).status;
  expect(await write(generated)).toBe(403);

  await row.getByTestId("user-action-role").click();
  await page.getByTestId("setting-role-operator").check();
  await confirm(page, "user-confirm");
  await row.getByTestId("user-action-password").click();
  await page.getByTestId("user-password").fill("typed password");
  await confirm(page, "user-confirm");
  expect([await write(generated), await write("typed password")]).toEqual([401, 201]);

  await cluster.as(MARKUP, "typed password").fetch("/queues/receipts", { method: "PUT" });
  for (const status of [401, 201]) {
    await row.getByTestId("user-action-status").click();
    await expect(page.getByTestId("user-dependents")).toContainText("Queue receipts");
    await confirm(page, "user-confirm");
    await expect(row).toContainText(status === 401 ? "disabled" : "operator");
    expect(await write("typed password")).toBe(status);
  }

  await row.getByTestId("user-action-delete").click();
  await page.getByTestId("transfer-to").fill("admin");
  await page.getByTestId("transfer-confirm").click();
  await expect(page.getByTestId("user-dependents")).toBeHidden();
  await page.getByTestId("delete-user-typed").fill(MARKUP);
  await confirm(page, "delete-user-confirm");
  await expect(row).toBeHidden();
  expect(await write("typed password")).toBe(401);

  await page.getByTestId("user-search").fill("contractor");
  await page.getByTestId("disable-unlisted").click();
  await expect(page.getByTestId("unlisted-warning")).toContainText("exact name contractor");
  await confirm(page, "user-confirm");
  await expect(page.getByTestId("user-row-contractor")).toContainText("disabled");
});

test("a denial suggests the ACL that allows it, and the access check names that ACL", async ({ ui }) => {
  const { page, cluster } = ui;
  const billing = await cluster.createUser("billing");
  const read = async () => (await billing.fetch("/topics/orders/records")).status;
  expect(await read()).toBe(403);
  await ui.signIn(cluster.security, "/security?tab=check");
  await page.getByTestId("check-user").fill("billing");
  await page.getByTestId("check-name").fill("orders");
  await page.keyboard.press("Enter");
  await expect(page.getByTestId("check-result")).toContainText("billing does not have READ on topic orders");
  const link = page.url();

  await page.getByTestId("tab-denials").click();
  const denial = page.getByTestId("denial").filter({ hasText: "billing was denied READ on topic orders" });
  await expect(denial.getByTestId("suggested-acl")).toHaveText("ALLOW User:billing READ on topic orders");
  await denial.getByTestId("add-suggested-acl").click();
  await confirm(page, "add-acls-confirm");
  await expect(denial).toContainText("has been added");
  expect(await read()).toBe(200);

  await page.goto(link);
  await expect(page.getByTestId("check-result")).toHaveAttribute("data-allowed", "true");
  await expect(page.getByTestId("check-acl")).toHaveText("ALLOW User:billing READ on topic orders");
  await navigate(page, "actions");
  await expect(page.getByTestId("action-row").first()).toContainText("ACLs createdALLOW User:billing READ");
});

test("a token's secret is shown once, its scope applies, and revoking it ends its access", async ({ ui }) => {
  const { page, cluster } = ui;
  await ui.signIn(await cluster.createUser("tom", { role: "operator" }), "/security?tab=tokens");
  await page.getByTestId("create-token").click();
  await page.getByTestId("token-name").fill(MARKUP);
  await page.getByTestId("setting-token-scope-limited").check();
  await page.getByTestId("grant-name").fill("orders");
  await page.getByTestId("create-token-confirm").click();
  const secret = await page.getByTestId("token-secret").innerText();
  await confirm(page, "token-secret-done");
  await expect(page.getByTestId("token-row")).toContainText(`${MARKUP}tomREAD on topic orders`);
  expect(await page.content()).not.toContain(secret);
  const status = async (path: string, init?: RequestInit) =>
    (await cluster.fetch(path, { ...init, headers: { authorization: `Bearer ${secret}` } })).status;
  expect(await status("/topics/orders/records")).toBe(200);
  expect(await status("/topics/orders/values", { method: "POST", body: "x" })).toBe(403);
  await page.getByTestId("revoke-token").click();
  await confirm(page, "revoke-token-confirm");
  await expect.poll(() => status("/topics/orders/records")).toBe(401);
});

test("axe finds nothing on the sign-in and security pages in both themes, and none scrolls sideways", async ({
  ui,
}) => {
  const { page, cluster } = ui;
  const found: string[] = [];
  const inspect = async (what: string, ready: string) => {
    await expect(page.getByTestId(ready).first()).toBeVisible();
    for (const [colorScheme, width] of [
      ["dark", 320],
      ["light", 1280],
    ] as const) {
      await page.setViewportSize({ width, height: 800 });
      await page.emulateMedia({ colorScheme, reducedMotion: "reduce" });
      await expect(page.locator("html")).toHaveAttribute("data-theme", colorScheme);
      const violations = await axeViolations(page);
      for (const { id, nodes } of violations) found.push(`${what}, ${colorScheme}: ${id} at ${nodes[0]?.html}`);
      if (await page.evaluate<boolean>("document.documentElement.scrollWidth > document.documentElement.clientWidth"))
        found.push(`${what} scrolls sideways at ${width} px`);
    }
  };
  const inspectDialog = async (button: string, ready: string) => {
    await page.getByTestId(button).click();
    await inspect(button, ready);
    await page.keyboard.press("Escape");
  };
  const longName = await cluster.createUser("a-service-account-with-a-very-long-name@accounts.example.com");
  await longName.fetch("/topics/com.example.warehouse.inventory_adjustments.v2.production");
  await cluster.fetch("/tokens", json("POST", { name: "nightly export" }));
  await page.goto(`${cluster.url}${ui.root}/security`);
  await inspect("sign-in", "sign-in");
  await ui.submit(cluster.security);
  await inspect("users", "user-row-admin");
  await inspectDialog("user-menu", "sign-out");
  await inspectDialog("create-user", "role-acls");
  await page.getByTestId("tab-tokens").click();
  await inspect("tokens", "token-row");
  await cluster.createUser("listed", { role: "viewer" });
  await page.getByTestId("tab-acls").click();
  await inspect("ACLs", "acl-row");
  await inspectDialog("add-acls", "grant-name");
  await page.getByTestId("tab-denials").click();
  await inspect("denials", "suggested-acl");
  await page.getByTestId("denial-check").first().click();
  await inspect("check", "suggested-acl");
  expect(found).toEqual([]);
});

test("ACLs are added by shortcut, found among 10,000, and deleted one at a time", async ({ ui }) => {
  const { page, cluster } = ui;
  const acls = Array.from({ length: 10_000 }, (_, index) => ({
    principal: "User:bulk",
    resource_type: "TOPIC",
    resource_name: `topic-${index}`,
    operation: "READ",
  }));
  expect((await cluster.fetch("/acls", json("POST", { acls }))).status).toBe(201);
  await ui.signIn(cluster.security, "/security?tab=acls");
  const rows = page.getByTestId("acl-row");
  await expect(page.getByTestId("acl-count")).toHaveText(/^10,0\d\d ACLs$/);
  expect(await rows.count()).toBeLessThan(100);

  await page.getByTestId("add-acls").click();
  await page.getByTestId("add-acls-user").fill("shop");
  await page.getByTestId("setting-grant-kind-custom").check();
  await page.getByTestId("grant-type").selectOption("TRANSACTIONAL_ID");
  await expect(page.getByTestId("grant-operations").locator("label")).toHaveText([
    "WRITE",
    "DESCRIBE",
    "TWO_PHASE_COMMIT",
    "ALL",
  ]);
  await page.getByTestId("setting-grant-kind-producer").check();
  await page.getByTestId("grant-name").fill("shop-");
  await page.getByTestId("grant-pattern").selectOption("PREFIXED");
  await confirm(page, "add-acls-confirm");

  await page.getByTestId("acl-search").fill("shop-orders");
  await expect(rows).toHaveText([/CREATE/, /DESCRIBE/, /WRITE/]);
  await rows.filter({ hasText: "CREATE" }).getByTestId("delete-acl").click();
  await confirm(page, "delete-acl-confirm");
  await expect(rows).toHaveText([/DESCRIBE/, /WRITE/]);
  await cluster.fetch("/acls?principal=User:bulk", { method: "DELETE" });
});

import { expect } from "@playwright/test";
import { type OidcProvider, startOidcProvider } from "../fixtures/oidc-provider.ts";
import { expectDenied, test as base } from "../fixtures/secure-console.ts";
import { createTopic, json } from "../fixtures/topics.ts";

const test = base.extend<object, { provider: OidcProvider }>({
  provider: [
    // oxlint-disable-next-line no-empty-pattern -- Playwright reads a fixture's dependencies from this pattern.
    async ({}, use) => {
      await using provider = await startOidcProvider();
      await use(provider);
    },
    { scope: "worker" },
  ],
  clusterOptions: ({ provider }, use) => use({ secure: true, args: ["--brokers", "1"], env: provider.env }),
});

test("SSO returns to the deep link, and the user's ACLs apply", async ({ ui }) => {
  const { page, cluster } = ui;
  await createTopic(cluster, "orders", { replication: 1 });
  const link = `${cluster.url}${ui.root}/topics?q=ord`;
  await page.goto(link);
  await page.getByRole("link", { name: "Sign in with SSO" }).click();
  await page.getByLabel("Provider user").fill("olivia");
  await page.getByRole("button", { name: "Continue" }).click();
  await expect(page.getByTestId("empty")).toContainText("No topics that you can access");
  expect(page.url()).toBe(link);

  await cluster.fetch("/users/olivia", json("PUT", { role: "viewer" }));
  await expect(page.getByTestId("topic-orders")).toBeVisible();
  await page.getByTestId("nav-security").click();
  await expect(page.getByTestId("user-row-olivia")).toContainText("No password");
  await page.getByTestId("tab-tokens").click();
  await expectDenied(
    page.getByTestId("create-token"),
    "Only users with a password on this cluster can create API tokens.",
  );
  await page.getByTestId("user-menu").click();
  await expect(page.getByTestId("user-menu-name")).toHaveText("olivia");
  await expect(page.getByTestId("change-password")).toBeHidden();
  await page.getByTestId("sign-out").click();
  await expect(page.getByTestId("sign-in")).toBeVisible();
});

test("a rejected SSO sign-in is explained", async ({ ui }) => {
  const { page, cluster } = ui;
  await page.goto(cluster.url);
  await page.getByTestId("sign-in-sso").click();
  // The name of a user with a password cannot be claimed through the provider.
  await page.getByLabel("Provider user").fill(cluster.security.username);
  await page.getByRole("button", { name: "Continue" }).click();
  await expect(page.getByTestId("sign-in-notice")).toContainText("SSO sign-in failed");
});

import { readFileSync } from "node:fs";
import { expect, type Page } from "@playwright/test";
import { type OidcProvider, startOidcProvider } from "../../fixtures/http/oidc-provider.ts";
import { test as base } from "../../fixtures/browser/secure-console.ts";
import { createTopic, json } from "../../fixtures/cluster/topics.ts";

const groups = new Map([
  ["olivia", ["staff"]],
  ["unverified", ["staff"]],
  ["dana", ["staff", "platform", "chess"]],
]);

/** The manual's settings, with this provider's address and secret. */
function printedSettings({ issuer, clientSecret }: OidcProvider): Record<string, string> {
  const manual = readFileSync(new URL("../../../apps/docs/operate/security.md", import.meta.url), "utf8");
  const section = manual.split("\n## ").find((text) => text.startsWith("OpenID Connect"))!;
  const filled = section.replace("https://login.example.org", issuer).replace("your-secret", clientSecret);
  return Object.fromEntries(filled.matchAll(/^export (\w+)=(.*)$/gm).map(([, name, value]) => [name!, value!]));
}

async function signIn(page: Page, url: string, user: string): Promise<void> {
  await page.goto(url);
  await page.getByRole("link", { name: "Sign in with SSO" }).click();
  await page.getByLabel("Provider user").fill(user);
  await page.getByRole("button", { name: "Continue" }).click();
}

const test = base.extend<object, { provider: OidcProvider }>({
  provider: [
    // oxlint-disable-next-line no-empty-pattern -- Playwright reads a fixture's dependencies from this pattern.
    async ({}, use) => {
      await using provider = await startOidcProvider([], { groups });
      await use(provider);
    },
    { scope: "worker" },
  ],
  clusterOptions: ({ provider }, use) =>
    use({ secure: true, args: ["--brokers", "1"], env: printedSettings(provider) }),
});

test("SSO returns to the deep link, and the user's ACLs apply", async ({ ui }) => {
  const { page, cluster } = ui;
  await createTopic(cluster, "orders", { replication: 1 });
  const link = `${cluster.url}${ui.root}/topics?q=ord`;
  await signIn(page, link, "olivia");
  await expect(page.getByTestId("empty")).toContainText("No topics that you can access");
  expect(page.url()).toBe(link);

  await cluster.fetch("/users/olivia@example.org", json("PUT", { role: "viewer" }));
  await expect(page.getByTestId("topic-orders")).toBeVisible();
  await page.getByTestId("nav-security").click();
  await expect(page.getByTestId("user-row-olivia@example.org")).toContainText("No password");
  await expect(page.getByTestId("sso-users-note")).toBeVisible();
  await page.getByTestId("user-menu").click();
  await expect(page.getByTestId("user-menu-name")).toHaveText("olivia@example.org");
  await expect(page.getByTestId("change-password")).toBeHidden();
  await page.getByTestId("sign-out").click();
  await expect(page.getByTestId("sign-in")).toBeVisible();
});

test("a provider's group gives a role, which the user's API token has too", async ({ ui }) => {
  const { page, cluster } = ui;
  await createTopic(cluster, "payments", { replication: 1 });
  await signIn(page, `${cluster.url}${ui.root}/topics`, "dana");
  await expect(page.getByTestId("topic-payments")).toBeVisible();
  await page.getByTestId("user-menu").click();
  await expect(page.getByTestId("user-menu-role")).toHaveText("Role: operator");
  await expect(page.getByTestId("user-menu-groups")).toHaveText("Groups: staff, platform");
  await page.getByRole("link", { name: "API tokens" }).click();
  await page.getByTestId("create-token").click();
  await expect(page.getByTestId("token-days")).toHaveValue("30");
  await page.getByTestId("token-name").fill("laptop");
  await page.getByTestId("create-token-confirm").click();
  const [token] = /vitrine_api_\w{17}[\w-]{43}/.exec(await page.getByTestId("token-secret").innerText())!;
  const write = { method: "POST", headers: { authorization: `Bearer ${token}` }, body: "paid" };
  expect((await fetch(`${cluster.url}/topics/payments/values`, write)).ok).toBe(true);
});

test("a rejected SSO sign-in is explained", async ({ ui }) => {
  const { page, cluster } = ui;
  await signIn(page, cluster.url, "unverified");
  await expect(page.getByTestId("sign-in-notice")).toContainText("SSO sign-in failed");
  await page.context().clearCookies();
  await signIn(page, cluster.url, "guest");
  await expect(page.getByTestId("sign-in-notice")).toContainText("not in a group that may use this cluster");
});

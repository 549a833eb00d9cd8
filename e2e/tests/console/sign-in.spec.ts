import { expect } from "@playwright/test";
import { expectDenied, test, watchRequests } from "../../fixtures/browser/secure-console.ts";
import { createTopic, produce } from "../../fixtures/cluster/topics.ts";

test.use({ clusterArgs: ["--brokers", "1"] });

test("a viewer signs in at a deep link and can only read; an operator can write, but not manage users", async ({
  ui,
}) => {
  const { page, cluster } = ui;
  const [viewer, operator] = await Promise.all([
    cluster.createUser("vera", { role: "viewer" }),
    cluster.createUser("otto", { role: "operator" }),
    createTopic(cluster, "orders", { replication: 1 }),
  ]);
  await produce(cluster, "orders", "first order");

  const requests = watchRequests(page);
  await page.goto(`${cluster.url}${ui.root}/topics/orders?tab=messages`);
  await ui.submit({ username: "vera", password: "wrong-password" });
  await expect(page.getByRole("alert")).toHaveText("Incorrect username or password.");
  expect(requests).toEqual(["GET /v1/session", "POST /v1/session"]);

  await ui.submit(viewer);
  await expect(page.getByTestId("tail-row")).toContainText("first order");
  await page.getByTestId("topic-menu").click();
  await expectDenied(page.getByTestId("delete-topic"), "Requires DELETE on topic orders.");
  await page.keyboard.press("Escape");
  await expect(page.getByTestId("topic-menu")).toBeFocused();
  await page.getByTestId("import").focus();
  await expect(page.getByRole("tooltip")).toHaveText("Requires WRITE on topic orders.");

  await ui.signOut();
  expect(page.url()).not.toContain("orders");
  await ui.signIn(operator, "/topics/orders?tab=produce");
  await page.getByTestId("produce-value").fill("second order");
  await page.getByTestId("produce-send").click();
  await expect(page.getByTestId("receipt-offset")).toHaveText("1");
  await page.getByTestId("nav-security").click();
  await expect(page.getByTestId("user-row-otto")).toContainText("operator");
  await expectDenied(page.getByTestId("create-user"), "Requires an administrator (ALTER on the cluster).");
});

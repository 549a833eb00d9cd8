import { expect, type Page, type Route } from "@playwright/test";
import { navigate } from "../../fixtures/browser/browser-cluster.ts";
import { expectDenied, test } from "../../fixtures/browser/secure-console.ts";
import { createTopic, json, produce } from "../../fixtures/cluster/topics.ts";

const ADMINISTRATOR = "Requires an administrator (ALTER on the cluster).";
const PAGES = [
  ["live-map", "Overview"],
  ["events", "Events"],
  ["topics", "Topics"],
  ["groups", "Consumer groups"],
  ["queues", "Queues"],
  ["transactions", "Transactions"],
  ["connectors", "Connectors"],
  ["streams", "Streams"],
  ["schemas", "Schemas"],
  ["brokers", "Brokers"],
  ["reassign", "Reassign"],
  ["quorum", /quorum/i],
  ["clients", "Clients"],
  ["lab", "Lab"],
  ["actions", "Audit log"],
  ["security", "Security"],
  ["settings", "Settings"],
  ["overview", "Overview"],
] as const;

const read = (topic: string) => ({ resource_type: "TOPIC", resource_name: topic, operation: "READ" }) as const;

/** Opens every page in the navigation, and returns those that the user may not see. */
async function visitAllPages(page: Page): Promise<string[]> {
  const closed: string[] = [];
  for (const [name, title] of PAGES) {
    await navigate(page, name);
    await expect(page.getByTestId("page-title")).toContainText(title);
    await expect(page.locator("main")).not.toContainText(/Loading|Waiting for|not responding|Cannot |payroll-secret/);
    if (await page.getByTestId("not-permitted").isVisible()) closed.push(name);
  }
  return closed;
}

test.beforeAll(async ({ cluster }) => {
  await Promise.all([createTopic(cluster, "sales"), createTopic(cluster, "payroll")]);
  await produce(cluster, "sales", "first sale");
  await produce(cluster, "payroll", "payroll-secret");
  await cluster.fetch("/queues/payslips", json("PUT", { topic: "payroll", dead_letter_topic: null }));
  await cluster.fetch("/groups/accounting/offsets", json("PUT", { payroll: { 0: 0 } }));
  await cluster.fetch("/services/schema_registry/subjects/payroll-value/versions", json("POST", { schema: '"int"' }));
});

test("the start-up link signs in as the administrator, once", async ({ ui }) => {
  const { page, cluster } = ui;
  const link = `${cluster.url}/?ticket=${cluster.security.ticket}`;
  await page.goto(link);
  await expect(page.getByTestId("user-menu")).toHaveAccessibleName("Account: admin");
  await ui.signOut();
  await page.goto(link);
  await expect(page.getByTestId("sign-in-notice")).toContainText("already used");
});

test("the sign-in page explains a rate limit and an unreachable cluster", async ({ ui }) => {
  const { page, cluster } = ui;
  await page.goto(cluster.url);
  await expect(page.getByTestId("sign-in")).toBeVisible();
  await expect(page.getByTestId("sign-in-sso")).toBeHidden();
  const guess = { username: "guesser", password: "wrong-password" };
  // The limit refills within seconds, so the page's request is repeated and the page gets the first real rejection.
  const exhaustLimit = async (route: Route) => {
    let response = await route.fetch();
    while (response.status() === 401) response = await route.fetch();
    await route.fulfill({ response });
  };
  await page.route("**/v1/session", exhaustLimit, { times: 1 });
  await ui.submit(guess);
  await expect(page.getByRole("alert")).toContainText(/Too many failed logins.*retry in \d+ s/);
  await page.context().setOffline(true);
  await ui.submit(guess);
  await expect(page.getByRole("alert")).toContainText("The cluster is unavailable");
});

test("a viewer sees every page, and each write control shows the permission it requires", async ({ ui }) => {
  const { page, cluster } = ui;
  const control = (id: string) => page.getByTestId(id).first();
  await ui.signIn(await cluster.createUser("vera", { role: "viewer" }));
  expect(await visitAllPages(page)).toEqual([]);
  const controls: Record<string, Record<string, string>> = {
    "/topics": { "create-topic": "Requires CREATE on a topic." },
    "/topics/sales?tab=config": {
      "add-partitions": "Requires ALTER on topic sales.",
      "delete-records": "Requires DELETE on topic sales.",
      "leading-retention.ms-edit": "Requires ALTER_CONFIGS on topic sales.",
    },
    "/topics/sales?tab=messages&record=0:0": { "record-again": "Requires WRITE on topic sales." },
    "/groups/accounting": {
      "reset-offsets": "Requires READ on group accounting.",
      "delete-group": "Requires DELETE on group accounting.",
    },
    "/queues/payslips?tab=dead": {
      redrive: "Requires READ on group payslips.",
      "pause-queue": "Requires ALTER_CONFIGS on group payslips.",
      "queue-settings": "Requires ALTER_CONFIGS on group payslips.",
      "purge-queue": "Requires READ on group payslips.",
      "delete-queue": "Requires DELETE on group payslips.",
    },
    "/schemas/payroll-value": { "schema-delete": "Requires DELETE on subject payroll-value." },
    "/brokers": { "broker-1-kill": ADMINISTRATOR },
    "/reassignments": { "reassign-start": ADMINISTRATOR },
    "/lab": { "lab-play": ADMINISTRATOR },
    "/settings": { "cluster-label-save": "Requires ALTER_CONFIGS on the cluster." },
    "/topics/sales?tab=produce": { "produce-send": "Requires WRITE on topic sales." },
  };
  for (const [path, reasons] of Object.entries(controls)) {
    await ui.open(path);
    const menu = page.getByTestId(/^(?:topic|group)-menu$/);
    if ("delete-records" in reasons || "delete-group" in reasons) await menu.click();
    for (const [id, reason] of Object.entries(reasons)) await expectDenied(control(id), reason);
  }
  await expect(control("produce-curl")).toContainText(`--cacert "$VITRINE_CA_FILE" -u vera:"$VITRINE_PASSWORD"`);
  await control("produce-value").fill("not sent");
  await page.keyboard.press("Control+Enter");
  await page.keyboard.press("Control+k");
  await control("palette-input").fill("kill broker 2");
  await expect(control("palette-option")).toContainText(ADMINISTRATOR);
  await page.keyboard.press("Enter");
  await expect(control("palette")).toBeVisible();
  expect(await (await cluster.fetch("/denials")).text()).not.toContain("User:vera");
});

test("an operator creates and deletes a topic; an admin also controls brokers and connectors", async ({ ui }) => {
  const { page, cluster } = ui;
  await ui.signIn(await cluster.createUser("otto", { role: "operator" }), "/topics?create=1");
  await page.getByTestId("create-topic-name").fill("scratch");
  await page.getByTestId("create-topic-submit").click();
  await ui.choose("topic-menu", "delete-topic");
  await page.getByTestId("delete-topic-typed").fill("scratch");
  await page.getByTestId("delete-topic-confirm").click();
  await expect.poll(async () => (await cluster.fetch("/topics/scratch")).status).toBe(404);
  await ui.open("/brokers");
  await expectDenied(page.getByTestId("broker-1-kill"), ADMINISTRATOR);

  // A new role takes effect without signing in again.
  await cluster.fetch("/users/otto", json("PUT", { role: "admin" }));
  await expect(page.getByTestId("broker-1-kill")).toBeEnabled();
  const dialog = await ui.openProcessDialog("broker-1", "kill");
  await dialog.getByTestId("process-cancel").click();
  expect(await visitAllPages(page)).toEqual([]);
  await page.getByTestId("nav-connectors").click();
  await expect(page.getByTestId("create-connector")).toBeEnabled();
  await page.getByTestId("user-menu").click();
  await expect(page.getByTestId("user-menu-role")).toHaveText("Role: admin");
});

test("an operator sees why a connector failed and opens the record, but not the configuration", async ({ ui }) => {
  test.slow();
  const { page, cluster } = ui;
  const path = "/services/connect/connectors/archive";
  const secret = { "confluent.license": "s3cr3t" };
  const config = { "connector.class": "FileStreamSink", topics: "sales", file: "/dev/null", ...secret };
  expect((await cluster.fetch(`${path}/config`, json("PUT", config))).status).toBe(201);
  const operator = await cluster.createUser("olga", { role: "operator" });
  await ui.signIn(operator, "/connectors?connector=archive");
  await expect(page.getByTestId("connector-task-0")).toContainText(/Failed.*not valid JSON/, { timeout: 40_000 });
  expect(await (await operator.fetch("/cluster/connectors")).text()).not.toMatch(/s3cr3t|license/);
  await page.getByTestId("connector-failed-record").click();
  await expect(page.getByTestId("tail-row")).toContainText("first sale");
  await cluster.fetch(path, { method: "DELETE" });
});

test("a user with one topic sees only that topic, and the console causes no denials", async ({ ui }) => {
  const { page, cluster } = ui;
  await ui.signIn(await cluster.createUser("solo", { acls: [read("sales")] }));
  await expect(page.getByTestId("partial-view")).toBeVisible();
  await expect(page.getByRole("region", { name: "Producers" })).toContainText("No producers that you can access");
  expect(await visitAllPages(page)).toEqual(["connectors", "reassign", "quorum", "clients", "overview"]);
  await page.getByTestId("nav-groups").click();
  await expect(page.getByTestId("no-groups")).toContainText("No consumer groups that you can access");
  await page.getByTestId("nav-security").click();
  await expect(page.getByTestId("acl-row")).toHaveText([/solo.*READ.*topic sales/]);
  await page.getByTestId("nav-topics").click();
  await expect(page.getByTestId("topic-count")).toHaveText("1 topic");
  await page.getByTestId("topic-sales").click();
  await page.getByTestId("tab-messages").click();
  await expect(page.getByTestId("tail-row")).toContainText("first sale");
  await page.getByTestId("tab-config").click();
  await expect(page.getByTestId("not-permitted")).toContainText("Requires DESCRIBE_CONFIGS on topic sales.");
  await ui.open("/topics/payroll");
  await expect(page.getByTestId("not-permitted")).toContainText("Requires DESCRIBE on topic payroll.");
  expect(await (await cluster.fetch("/denials")).text()).not.toContain("User:solo");
});

test("Produce follows a key to its partition; with only WRITE it writes and warns", async ({ ui }) => {
  const { page, cluster } = ui;
  await createTopic(cluster, "keyed", { partitions: 3 });
  // librdkafka's partition. Java's is 2.
  await cluster.json("/topics/keyed/records", json("POST", { partition: 0, key: "c3", value: 1 }));
  const write = { ...read("keyed"), operation: "WRITE" } as const;
  for (const [name, acls, partition, help] of [
    ["follower", [write, read("keyed")], "0", "the partition that has this key"],
    ["writer", [write], "2", "other clients use requires READ"],
  ] as const) {
    await ui.signIn(await cluster.createUser(name, { acls: [...acls] }), "/topics/keyed?tab=produce");
    await expect(page.getByTestId("topic-records")).toHaveText(/[12]/);
    await page.getByTestId("produce-key").fill("c3");
    await page.getByTestId("produce-send").click();
    await expect(page.getByTestId("receipt-partition")).toHaveText(partition);
    await expect(page.getByText(help)).toBeVisible();
    await ui.signOut();
  }
  expect(await (await cluster.fetch("/denials")).text()).not.toContain("User:writer");
});

test("without READ, a topic's page explains why its records are not drawn, and does not read them", async ({ ui }) => {
  const { page, cluster } = ui;
  const acls = [{ ...read("payroll"), operation: "DESCRIBE" as const }];
  await ui.signIn(await cluster.createUser("onlooker", { acls }), "/topics/payroll");
  await expect(page.getByTestId("log-unavailable")).toContainText("Requires READ on topic payroll.");
  await expect(page.getByTestId("log-0").getByTestId("log-end")).toHaveText("High watermark 1");
  await expect(page.getByTestId("log").getByRole("option")).toHaveCount(0);
  expect(await (await cluster.fetch("/denials")).text()).not.toContain("User:onlooker");
});

test("revoking an ACL hides the records being watched, and deleting the user leads to sign-in", async ({ ui }) => {
  const { page, cluster } = ui;
  const acl = { principal: "User:temp", ...read("payroll") };
  await ui.signIn(await cluster.createUser("temp", { acls: [acl] }), "/topics/payroll?tab=messages");
  await expect(page.getByTestId("tail-row")).toContainText("payroll-secret");
  await cluster.fetch("/acls?principal=User:temp", { method: "DELETE" });
  await expect(page.getByTestId("not-permitted")).toBeVisible();
  await expect(page.locator("body")).not.toContainText("payroll-secret");

  await cluster.fetch("/acls", json("POST", { acls: [acl] }));
  await expect(page.getByTestId("tail-row")).toContainText("payroll-secret");
  await page.getByTestId("tab-partitions").click();
  await expect(page.getByTestId("log-0")).toBeVisible();
  await page.getByTestId("tab-produce").click();
  await page.getByTestId("produce-value").fill("private draft");

  await cluster.fetch("/users/temp", { method: "DELETE" });
  await expect(page.getByTestId("sign-in-notice")).toContainText("Your session has ended");
  await ui.submit(cluster.security);
  await expect(page.getByTestId("produce-value")).toHaveValue("");
});

test("a user's session stays live after they change their password", async ({ ui }) => {
  const { page, cluster } = ui;
  const user = await cluster.createUser("carol", { role: "viewer" });
  await ui.signIn(user, "/topics");
  await page.getByTestId("user-menu").click();
  await page.getByTestId("change-password").click();
  await page.getByLabel("Current password").fill("wrong-password");
  await page.getByLabel("New password", { exact: true }).fill("a new password");
  await page.getByLabel("Repeat the new password").fill("a new password");
  await page.keyboard.press("Enter");
  await expect(page.getByTestId("change-password-current")).toHaveAccessibleDescription(/wrong/);
  await page.getByLabel("Current password").fill(user.password);
  await page.keyboard.press("Enter");
  await expect(page.getByTestId("change-password-dialog")).toBeHidden();
  await createTopic(cluster, "after-change");
  await expect(page.getByTestId("topic-after-change")).toBeVisible();
  expect((await cluster.as("carol", "a new password").fetch("/topics")).status).toBe(200);
});

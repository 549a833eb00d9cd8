/** The lessons of the partition view, performed only with its own controls, and checked through the HTTP API. */
import type { Locator } from "@playwright/test";
import type { ReplicaLogsReply } from "@vitrine/api";
import { axeViolations } from "../../fixtures/browser/axe.ts";
import { type Console, expect, test, untilIsr } from "../../fixtures/browser/browser-cluster.ts";
import { createTopic, describeTopic } from "../../fixtures/cluster/topics.ts";

async function openNewTopic(ui: Console, topic: string, partitions: number): Promise<void> {
  await createTopic(ui.cluster, topic, { partitions });
  await untilIsr(ui.cluster, topic, 3);
  await ui.open(`/topics/${topic}`);
}

async function confirm({ page }: Console): Promise<void> {
  await expect(page.getByTestId("preflight")).toBeVisible();
  await page.getByTestId("process-confirm").press("Enter");
  await expect(page.getByTestId("process-dialog")).toBeHidden();
}

const numberOf = async (element: Locator, name: string) => Number(await element.getAttribute(`data-${name}`));

/**
 * How many of the former leader's diverged records the new leader has too. The producer resends a batch that is in
 * flight when it learns of the election, so that write can be in both logs, although it is acknowledged only once. Its
 * copies have the same timestamp and key.
 */
async function countResent({ cluster }: Console, topic: string, formerLeader: number): Promise<number> {
  const { leader, replicas } = (await cluster.json<ReplicaLogsReply>(`/topics/${topic}/replica-logs`)).partitions[0]!;
  const logOf = (broker: number) => replicas.find((replica) => replica.broker === broker)!;
  const forkOffset = logOf(formerLeader).diverges_at ?? Infinity;
  const writesAfterFork = (broker: number) =>
    (logOf(broker).outline?.batches ?? [])
      .flatMap(({ records }) => records ?? [])
      .filter(({ offset }) => offset >= forkOffset)
      .map(({ timestamp, key }) => `${timestamp} ${key}`);
  const surviving = new Set(writesAfterFork(leader));
  return writesAfterFork(formerLeader).filter((write) => surviving.has(write)).length;
}

test("writes with acks=1 to an isolated leader are seen to diverge and to be discarded", async ({ ui }) => {
  const { page, cluster } = ui;
  await openNewTopic(ui, "clicks", 1);
  const { leader } = (await describeTopic(cluster, "clicks")).partitions[0]!;
  const row = page.getByTestId(`log-0-replica-${leader}`);
  await page.getByTestId("practice-write").click();
  await expect(page.getByTestId("practice-step")).toHaveCount(4);
  await expect(page.getByTestId("practice-step").last()).toContainText("acknowledged (acks=all)");

  await page.getByTestId("setting-practice-acks-1").press("Space");
  await page.getByTestId("practice-flow").click();
  await expect(row.getByTestId("log-writers")).toContainText("acks=1");
  await row.getByTestId("log-break").press("Enter");
  await page.getByTestId("log-break-isolate").press("Enter");
  await confirm(ui);
  await expect(row).toHaveAttribute("data-role", "former-leader");
  await expect(row.getByTestId("log-restore")).toBeFocused();
  await page.getByTestId("practice-flow").click();
  const counts = page.getByTestId("practice-counts");
  await expect(counts).toHaveAttribute("data-waiting", "0");

  // The single write, and those of the flow.
  const acknowledged = 1 + (await numberOf(counts, "acknowledged"));
  const readable = async () =>
    (await cluster.json<{ records: unknown[] }>("/topics/clicks/records?offset=earliest&limit=1000")).records.length;
  const diverged = async () => (await numberOf(row, "log-end")) - (await numberOf(row, "diverges-at"));
  const resent = () => countResent(ui, "clicks", leader);
  await expect.poll(async () => (await readable()) + (await diverged()) - (await resent())).toBe(acknowledged);
  const lost = await diverged();
  const surviving = acknowledged - lost + (await resent());
  expect(surviving).toBeLessThan(acknowledged);
  await expect(row).toContainText(`${lost} records only here`);
  await page.emulateMedia({ reducedMotion: "reduce" });
  expect(await axeViolations(page, (axe) => axe.include("[data-testid=log]"))).toEqual([]);

  await row.getByTestId("log-restore").press("Enter");
  await confirm(ui);
  await expect(page.getByTestId(`log-0-discarded-${leader}`)).toContainText(
    new RegExp(`Lost ${lost} records \\d+ s ago`),
  );
  await expect(row).toHaveAttribute("data-role", "in-sync");
  await expect(row).toHaveAttribute("data-log-end", String(surviving));
  await ui.open("?view=map");
  await expect(page.getByTestId("live-map-discarded")).toHaveText("Writes with acks=0 or acks=1 were lost.");
});

test("practice consumers share the partitions, a slow one lags, and their group lasts as long as the tab", async ({
  ui,
}) => {
  const { page, cluster } = ui;
  await openNewTopic(ui, "jobs", 2);
  const groups = async () => (await cluster.json<{ data: unknown[] }>("/groups")).data;
  const cursorOf = (partition: string | null) => page.getByTestId(`log-${partition}`).getByTestId("log-practice-group");
  const [first, second] = [page.getByTestId("practice-consumer-1"), page.getByTestId("practice-consumer-2")];
  await page.getByTestId("practice-add-consumer").click();
  await expect(first).toContainText("partitions 0, 1");
  await page.getByTestId("practice-add-consumer").click();
  for (const consumer of [second, first]) await expect(consumer).toHaveAttribute("data-partitions", /^\d$/);
  const slowCursor = cursorOf(await second.getAttribute("data-partitions"));
  await expect(slowCursor.getByTestId("log-member")).toHaveText("Consumer 2");

  await second.getByTestId("practice-slow").click();
  await page.getByTestId("practice-flow").click();
  await expect.poll(() => numberOf(slowCursor, "lag")).toBeGreaterThan(6);
  await page.getByTestId("practice-flow").click();
  await second.getByTestId("practice-remove").press("Enter");
  await expect(page.getByTestId("practice-add-consumer")).toBeFocused();
  await expect(slowCursor).toHaveText(/Consumer 1.*caught up/);

  await slowCursor.getByRole("link").first().click();
  await expect(page.getByTestId("page-title")).toContainText("console-practice-");
  await expect(page.getByTestId("practice-banner")).toContainText("This tab runs 1 consumer on jobs.");
  await page.getByTestId("practice-banner").getByRole("link").click();
  await expect(first).toContainText("partitions 0, 1");
  expect(await groups()).toHaveLength(1);
  await page.close();
  await expect.poll(groups).toEqual([]);
});

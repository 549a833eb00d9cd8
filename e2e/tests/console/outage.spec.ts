/** With two of three brokers killed, every page shows the outage, and none contradicts it. */
import type { Page } from "@playwright/test";
import { goTo, readText } from "../../faults/observer/screen.ts";
import { axeViolations } from "../../fixtures/browser/axe.ts";
import { expect, test, untilIsr } from "../../fixtures/browser/browser-cluster.ts";
import { createTopic, json } from "../../fixtures/cluster/topics.ts";

const BANNER =
  "Writes with acks=all fail on every partition that has broker 2 or 3 in its ISR. Leaders cannot be elected, and " +
  "topics and settings cannot change. The controller quorum is lost, because brokers 2 and 3 are down. " +
  "Start brokers 2 and 3. Go to the nodes";

const PHONE_PX = 360;

const PARAMETERS: Readonly<Record<string, string>> = {
  topic: "orders",
  partition: "0",
  group: "billing",
  queue: "emails",
  application: "totals",
  subject: "orders-value",
  broker: "1",
};

/** What each route must say below the banner. A new route fails the test until it is listed. */
const TEXTS: Readonly<Record<string, RegExp>> = {
  "/": /No controller quorum because broker 2 is down and broker 3 is down/,
  "/live": /no leader, 8 of 12 replicas are offline/,
  "/flow": /Topic has 1 partition offline/,
  "/topics": /1 offline/,
  "/topics/$topic": /Critical ?: 1 partition offline/,
  "/topics/$topic/p/$partition": /No response from brokers 2 and 3\. Writes with acks=all time out/,
  // The coordinators of the group and of the queue are chosen at random, and may be the surviving broker.
  "/groups": /billing Empty/,
  "/groups/$group": /orders 1 .*no leader/,
  "/queues": /A group coordinator is unavailable/,
  "/queues/$queue": /Share group on emails|not available/,
  "/transactions": /Brokers 2, 3 are not responding/,
  "/connectors": /Kafka Connect (has not responded during this outage|is not responding)/,
  "/streams": /Streams/,
  "/streams/$application": /totals/,
  "/sql": /Persistent queries/,
  "/schemas": /Schema Registry (has not responded during this outage|is not responding)|orders-value/,
  "/schemas/$subject": /Schema Registry (has not responded during this outage|is not responding)|Latest ID/,
  "/clients": /Inject a fault/,
  "/brokers": /No controller quorum/,
  "/brokers/$broker": /Critical ?: Broker 1 has no controller quorum/,
  "/quorum": /Without a quorum, no leader can be elected/,
  "/reassignments": /Reassign partitions/,
  "/events": /Controller quorum lost/,
  "/lab": /The cluster is not healthy: broker 2 is down/,
  "/actions": /Topics created/,
  "/security": /Security is off/,
  "/settings": /Appearance/,
};

/** Views that a parameter selects, and a partition whose leader is down. */
const OTHER_VIEWS: Readonly<Record<string, RegExp>> = {
  "/topics/orders/p/1": /Reads and writes fail, because no other can be elected without a controller quorum/,
  "/topics/orders?tab=messages": /Partition 1 has no leader and cannot be read/,
  "/topics/orders?tab=groups": /billing Empty/,
  "/?view=map&as=table": /orders-1/,
  "/topics/orders?tab=config": /Common settings/,
};

/** The buttons of each view that would wait for the quorum. */
const DISABLED: Readonly<Record<string, readonly string[]>> = {
  "/topics": ["create-topic"],
  "/topics/orders?tab=config": ["leading-retention.ms-edit", "leading-cleanup.policy-edit"],
  "/queues": ["create-queue"],
  "/connectors": ["create-connector"],
  "/schemas": ["schema-create", "schema-default-compatibility"],
};

/**
 * What would tell the user that all is well, or that waiting helps. "Node 2 is starting (pid 7)" does not: it is a
 * dated event of the cluster's start.
 */
const CONTRADICTION = /\bHealthy\b|Writable|for a new leader|is starting(?! \(pid)|All (\d+ )?replicas (are )?in sync/;

/** The routes under `/c/:id`, from the console's own router. */
async function routesOf(page: Page): Promise<string[]> {
  const paths = await page.evaluate<string[]>("Object.keys(__TSR_ROUTER__.routesByPath)");
  return paths.filter((path) => path.startsWith("/c/$id")).map((path) => path.slice("/c/$id".length) || "/");
}

test("every route shows the outage of two of three brokers, also on a phone, until one returns", async ({ ui }) => {
  const { page, cluster } = ui;
  await createTopic(cluster, "orders", { assignments: { 0: [1, 2, 3], 1: [2, 3, 1] } });
  await untilIsr(cluster, "orders", 3);
  await cluster.json("/groups/billing/offsets", json("PUT", { orders: { 0: 0, 1: 0 } }));
  await cluster.json("/queues/emails", json("PUT", {}));
  await cluster.json("/services/schema_registry/subjects/orders-value/versions", json("POST", { schema: '"string"' }));
  await ui.open();
  // Frozen first, so that the brokers fail together, and neither is fenced before the quorum is lost.
  for (const action of ["freeze", "kill"])
    await Promise.all([2, 3].map((broker) => cluster.control(`/brokers/${broker}/${action}`)));
  const [banner, main] = [page.getByTestId("outage-banner"), page.getByRole("main")];
  await expect(banner).toHaveText(BANNER);

  const routes = await routesOf(page);
  expect(routes.toSorted()).toEqual(Object.keys(TEXTS).toSorted());
  for (const [route, text] of Object.entries({ ...TEXTS, ...OTHER_VIEWS }))
    await test.step(route, async () => {
      const path = route.replaceAll(/\$(\w+)/g, (_, name: string) => PARAMETERS[name]!);
      await page.setViewportSize({ width: 1_280, height: 800 });
      await goTo(ui, path);
      await expect.poll(() => readText(page)).toMatch(text);
      expect(await readText(page)).not.toMatch(CONTRADICTION);
      await expect(main.locator("[data-level=ok]")).toHaveCount(0);
      for (const button of DISABLED[route] ?? [])
        await expect(page.getByTestId(button)).toHaveAttribute("aria-description", /^No controller quorum/);
      if (route.startsWith("/schemas")) await expect(main).not.toContainText("Loading");
      await expect(banner).toHaveText(BANNER);
      await page.setViewportSize({ width: PHONE_PX, height: 740 });
      await expect(banner).toBeInViewport({ ratio: 1 });
      await expect.poll(() => page.evaluate("document.documentElement.scrollWidth")).toBe(PHONE_PX);
    });
  expect(await axeViolations(page, (axe) => axe.include("[data-testid=outage-banner]"))).toEqual([]);

  await cluster.control("/brokers/2/restart");
  await expect(banner).toBeHidden({ timeout: 60_000 });
});

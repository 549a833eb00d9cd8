import type { LiveEvent } from "@vitrine/api";
import { type Console, expect, test } from "../../fixtures/browser/browser-cluster.ts";
import { commandLine } from "../../fixtures/cluster/command-line.ts";
import { createTopic } from "../../fixtures/cluster/topics.ts";
import { OrderPipeline, PIPELINE_CLUSTER, serviceProcesses } from "../../fixtures/pipeline/order-pipeline.ts";
import { PIPELINE_FAULTS } from "../../fixtures/pipeline/pipeline-faults.ts";

test.use({ clusterOptions: PIPELINE_CLUSTER });
test.describe.configure({ mode: "serial" });
test.skip(process.platform !== "linux", "finding the services' processes needs Linux's /proc");

/** The test ids to click, starting in the problem on Overview, and the element that then shows the error or record. */
interface Trail {
  readonly clicks: readonly [] | readonly [string] | readonly [string, string];
  readonly target: string;
  readonly text: string | RegExp;
}

const TRAILS: Record<(typeof PIPELINE_FAULTS)[number]["kind"], Trail> = {
  "group-stalled": { clicks: ["problem-toggle", "problem-record"], target: "record-value", text: "TOTAL" },
  "connector-failed": { clicks: ["problem-link"], target: "connector-task-0", text: /\b401\b/ },
  "records-skipped": { clicks: ["problem-toggle", "problem-record"], target: "record-value", text: "twelve" },
  "jobs-failing": { clicks: ["problem-link", "dead-row"], target: "dead-drawer", text: "rejected the login" },
  "queue-stalled": { clicks: ["problem-link"], target: "queue-stalled", text: "Start its workers" },
  "transaction-blocking": { clicks: ["problem-link"], target: "held-invoices-0-by", text: "backfill" },
  "records-lost": {
    clicks: ["problem-link"],
    target: "group-verdict",
    text: /lost up to \d+ unread records of invoices/,
  },
  "query-failed": { clicks: ["problem-link"], target: "sql-query", text: "topic invoices no longer exists" },
  "service-down": { clicks: [], target: "problem-title", text: /SQL.* is not responding/ },
  "node-unavailable": { clicks: ["problem-link"], target: "broker-2-state", text: "down" },
};
/** A consumer that hangs is only busy for its first minute. */
const DETECTION = { timeout: 130_000 };

let pipeline: OrderPipeline;
test.afterAll(() => pipeline?.[Symbol.asyncDispose]());

async function expectHealthy({ page }: Console): Promise<void> {
  await expect(page.getByTestId("problem")).toHaveText([]);
  await expect(page.getByTestId("verdict")).toHaveAttribute("data-level", "ok");
}

test("watching a cluster starts none of its services", async ({ ui }) => {
  const { page, cluster } = ui;
  await createTopic(cluster, "watched");
  await ui.open();
  await expectHealthy(ui);
  await ui.open("/flow?as=table");
  await expect(page.getByRole("main")).toContainText("watched");
  await page.keyboard.press("Control+k");
  await page.getByTestId("palette-input").fill("watched");
  await expect(page.getByTestId("palette-option").first()).toContainText("watched");
  expect(await (await cluster.fetch("/metrics")).text()).toContain("vitrine_problems");
  const { run } = await commandLine(() => ({}));
  expect(await run(["status", "--data-dir", cluster.dataDir])).toMatchObject({ code: 0 });
  expect(serviceProcesses(cluster)).toEqual([]);
});

test("a healthy pipeline raises no problem, busy or idle", async ({ ui }) => {
  pipeline = new OrderPipeline(ui.cluster);
  await pipeline.start();
  const fromMs = Date.now();
  await ui.open();
  await pipeline.outlastPendingTimes();
  await expectHealthy(ui);
  await pipeline.drain();
  await pipeline.outlastPendingTimes();
  await expectHealthy(ui);
  pipeline.shop.mode = "busy";
  await pipeline.untilHealthy();
  expect(await raisedSince(fromMs)).toEqual([]);
  // Schema Registry is still idle.
  expect(serviceProcesses(ui.cluster)).toHaveLength(2);
});

for (const { title, kind, resource, inject } of PIPELINE_FAULTS)
  test(`when ${title}, Overview names the cause and leads to it, until the repair`, async ({ ui }) => {
    const { page } = ui;
    await ui.open();
    const fromMs = Date.now();
    const repair = await inject(pipeline);
    try {
      const causes = () =>
        page
          .getByTestId("problem")
          .evaluateAll((all) => all.map(({ dataset }) => `${dataset["kind"]} ${dataset["resource"]}`));
      await expect.poll(causes, DETECTION).toEqual([`${kind} ${resource}`]);
      await expect(page.getByTestId("verdict")).not.toHaveAttribute("data-level", "ok");
      expect(await raisedSince(fromMs)).toContain(kind);
      const { clicks, target, text } = TRAILS[kind];
      for (const testId of clicks) await page.getByTestId(testId).first().click();
      if (clicks.length > 0) await expect(page.getByTestId("verdict")).toBeHidden();
      await expect(page.getByTestId(target).filter({ hasText: text }).first()).toBeVisible();
    } finally {
      await repair();
    }
    await ui.open();
    await pipeline.untilHealthy();
    await expectHealthy(ui);
  });

/** Events also have the problems that came and went between two checks of the page. */
async function raisedSince(fromMs: number): Promise<string[]> {
  const { data } = await pipeline.http.json<{ data: { ts: number; e: LiveEvent }[] }>(
    "GET",
    "/cluster/events?from=earliest&limit=1000",
  );
  return data.flatMap(({ ts, e }) => (ts >= fromMs && e.type === "problem" && e.change === "raised" ? e.kind : []));
}

/** Checks of what no quiet point shows: rates under load, searches, and a queue that keeps failing. */
import { expect } from "@playwright/test";
import type { FlowGraph, Job } from "@vitrine/api";
import { type Console, numberIn } from "../../fixtures/browser/browser-cluster.ts";
import { sum } from "./books.ts";
import { type Claim, count, says } from "./claims.ts";
import { expectTrue, goTo, readText } from "./screen.ts";
import { HOUR_MS, type Workload, WRITER } from "./workload.ts";

const RATE_WINDOW_MS = 5_000;

/**
 * Compares shown rates with the growth of independent counters, once these cover a whole window. Before that, a rate
 * that is too high would pass through the right value as it rises.
 */
async function expectRates(read: () => Promise<readonly (readonly [shown: number, total: number])[]>): Promise<void> {
  const history: { atMs: number; totals: number[] }[] = [];
  const compare = async () => {
    const figures = await read();
    const atMs = Date.now();
    history.push({ atMs, totals: figures.map(([, total]) => total) });
    const start = history.findLast((sample) => sample.atMs < atMs - RATE_WINDOW_MS - 2_000);
    if (start === undefined || start.totals.includes(0)) return ["too few samples"];
    return figures.flatMap(([shown, total], at) => {
      const rate = ((total - start.totals[at]!) * 1_000) / (atMs - start.atMs);
      return Math.abs(shown / rate - 1) < 0.2 ? [] : `figure ${at} is ${shown}, and the books say ${rate}`;
    });
  };
  await expect.poll(compare, { intervals: [500], timeout: 45_000 }).toEqual([]);
}

const figure = (text: string, before: string) => numberIn(new RegExp(`${before} ([\\d,.]+)`).exec(text)?.[1] ?? "NaN");

/** Each record is followed by a marker, so offsets grow twice as fast as records. */
export async function steadyTransactions(ui: Console, workload: Workload): Promise<void> {
  const { payments } = workload.books;
  await goTo(ui, "");
  const check = () =>
    expectRates(async () => {
      const text = await readText(ui.page);
      return ["payments", String.raw`${WRITER} \(HTTP\)`, "Records per second in"].map((label) => [
        figure(text, label),
        payments.records.length,
      ]);
    });
  await workload.whileWriting(payments, check);
}

/** The demo keeps no books, so KafkaJS counts what it wrote, and the page's WebSocket frames what it read. */
export async function demo(ui: Console, workload: Workload): Promise<void> {
  const { page, cluster } = ui;
  let received = 0;
  page.on("websocket", (socket) =>
    socket.on("framereceived", ({ payload }) => (received += String(payload).split("customer-").length - 1)),
  );
  await goTo(ui, "");
  await page.getByTestId("demo-choose").click();
  await page.getByTestId("traffic-start").click();
  await expect.poll(() => received).toBeGreaterThan(0);
  await cluster.untilMetadataApplied();
  await workload.withAdmin((admin) =>
    expectRates(async () => {
      const written = sum((await admin.fetchTopicOffsets("demo-orders")).map(({ high }) => Number(high)));
      const text = await readText(page);
      return [
        [figure(text, "demo-orders"), written],
        [figure(text, "Records per second in"), written],
        [figure(text, " out"), received],
      ];
    }),
  );
  await page.getByTestId("traffic-stop").click();
  await expect.poll(async () => JSON.stringify(await cluster.json("/groups"))).not.toContain("demo-");
  await workload.call("DELETE", "/topics/demo-orders");
}

/** A filter must see the end of a large value, and a search by time must reach records that arrive late. */
export async function searches(ui: Console, workload: Workload): Promise<void> {
  const { orders } = workload.books;
  const expectText = (testId: string, claim: Claim) =>
    expectTrue(
      testId,
      () => readText(ui.page, `[data-testid=${testId}]`),
      () => [claim],
    );
  const earlyMs = Date.now() - 30 * HOUR_MS;
  const late = () =>
    workload.records(orders, workload.between(2, 12), () => ({ partition: 0, value: "late", timestamp: earlyMs }));
  await workload.write(orders, late());
  await workload.write(
    orders,
    workload.records(orders, workload.between(11_000, 13_000), () => ({ partition: 0 })),
  );
  await workload.write(orders, late());
  const refused = [10, 1_500, 20_000].flatMap((size) =>
    workload.records(orders, workload.between(1, 4), () => ({ value: `${"x".repeat(size)} refused` })),
  );
  await workload.write(orders, refused);

  await goTo(ui, "/topics/orders?tab=messages&q=refused");
  await expectText("tail-count", count(refused.length, "record"));
  // Looking at a topic does not make the console one of its readers.
  const { edges } = await workload.call<FlowGraph>("GET", "/cluster/flow");
  expect(edges.filter(({ from }) => from === "topic:orders").map(({ to }) => to)).toEqual(["group:shipping"]);

  await goTo(ui, "/topics");
  await goTo(ui, `/topics/orders?tab=messages&p=0&from=@${earlyMs - HOUR_MS}&until=@${earlyMs + HOUR_MS}&q=late`);
  await ui.page.getByTestId("tail-search").click();
  const found = orders.records.filter(({ value }) => value === "late").length;
  await expectText(
    "search-status",
    says`${count(found, "record")} found (all ${orders.logs[0]!.length} offsets scanned)`,
  );
  await workload.settle();
}

/** The failures are reported while every job has deliveries left. */
export async function failingQueue(ui: Console, workload: Workload): Promise<void> {
  const attempts = workload.between(6, 30);
  await workload.call("PUT", "/queues/invoices", { dead_letter_topic: null });
  await workload.call(
    "POST",
    "/topics/invoices/records",
    Array.from({ length: attempts }, (_, value) => ({ value })),
  );
  const failJob = async (action: string, body: object) => {
    const { jobs } = await workload.call<{ jobs: Job[] }>("POST", "/queues/invoices/receive?max=1&wait=30s");
    await workload.call("POST", `/queues/invoices/jobs/${jobs[0]!.receipt}/${action}`, body);
  };
  for (let left = attempts; left > 0; left--)
    await failJob("release", { reason: "the printer is on fire", delay_ms: HOUR_MS });
  await goTo(ui, "/queues/invoices");
  for (const text of [
    `Accepted 0 Failed jobs 0 Failed attempts ${attempts} `,
    "Last error: the printer is on fire",
    "Queue invoices fails every attempt",
  ])
    await expect.poll(() => readText(ui.page)).toContain(text);
  const problems = async () => JSON.stringify(await workload.call("GET", "/cluster/problems"));
  expect(await problems()).toContain(`"${attempts} attempts failed and 0 attempts succeeded`);

  // Without a dead-letter topic there is nothing to redrive, so the advice must differ.
  await workload.call("POST", "/topics/invoices/records", [{ value: "invalid" }]);
  await failJob("reject", {});
  await expect.poll(() => readText(ui.page)).toContain(`Failed jobs 1 Failed attempts ${attempts + 1} `);
  await expect.poll(problems).toMatch(/"1 job failed permanently.*add the failed jobs again/);
  await goTo(ui, "/queues");
  await workload.call("DELETE", "/queues/invoices");
  await workload.call("DELETE", "/topics/invoices");
}

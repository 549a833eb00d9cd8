import { transactionColumns, type TransactionFields, type TransactionsViewInfo } from "@vitrine/api";
import { createElement as h } from "react";
import { expect, test } from "vitest";
import { ago, alice, scrambled } from "../../../test/fixtures.ts";
import { show } from "../../../test/page.ts";
import { TransactionsPage } from "./transactions-page.tsx";

const transaction = (id: string, n: number, fields: Partial<TransactionFields> = {}) =>
  transactionColumns.row({
    id,
    state: "Ongoing",
    since: ago(10 * n),
    timeout_ms: 25_000 * n,
    producer_id: 700 + n,
    producer_epoch: 60 + n,
    coordinator: n,
    partitions: ["audit/0", "orders/3"],
    first_offsets: [-1, 130 - 10 * n],
    held_back: [-1, 20 + 10 * n],
    partitions_count: 2,
    ...fields,
  });
const info: TransactionsViewInfo = {
  omitted: 4,
  unavailable: [5, 6],
  held: [
    { topic: "orders", p: 3, lso: 110, hw: 150 },
    { topic: "orders", p: 4, lso: 7, hw: 17 },
  ],
  held_omitted: 8,
};
const views = {
  transactions: { info, rows: [transaction("pay", 1), transaction("ship", 2, { state: "PrepareCommit" })] },
};

test("transactions are listed oldest first, and each blocked partition names its oldest one", async () => {
  const page = await show(h(TransactionsPage), { views });
  expect(page.text("transaction-count")).toBe("6 transactions open, the oldest for 20 s; 4 newer ones are not shown");
  expect(page.text()).toMatch(/Brokers 5, 6 are not responding.* Blocked partitions and 8 more partitions/);
  expect(page.table("transaction-table").slice(1)).toEqual([
    "ship | 20 s | | committing | 40 | 2: audit-0, orders-3 | 702, epoch 62 | broker 2 | Abort",
    "pay | 10 s | | ongoing | 30 | 2: audit-0, orders-3 | 701, epoch 61 | broker 1 | Abort",
  ]);
  const styles = (table: string) =>
    page.select("[style]", table).flatMap(({ style }) => style.transform || style.width || style.left || []);
  expect(styles("transaction-table")).toEqual(["scaleX(0.4)", "calc(100% - 2px)", "scaleX(0.2)", "calc(50% - 2px)"]);
  expect(styles("held-table")).toEqual(["100%", "0%", "25%", "25%"]);
  expect(page.select("[style*=min-width]", "held-table").map(({ style }) => style.minWidth)).toEqual(["6px", "6px"]);
  expect(page.table("held-table")).toEqual([
    "Partition | Blocked | | Last stable | High watermark | Blocked by",
    "orders-3 | 40 | | 110 | 150 | ship and 1 more",
    "orders-4 | 10 | | 7 | 17 | not known yet",
  ]);
  expect(["ship", "pay"].map((id) => page.disabledReason(`transaction-${id}-abort`))).toEqual([
    "The transaction is already committing.",
    null,
  ]);
  await page.pass(4_000);
  expect(page.text("held-orders-4-by")).toBe("hanging");
});

test("each column sorts by its own figure", async () => {
  const rows = [0, 1, 2, 3].map((row) => {
    const at = (field: number) => 10 + scrambled(row, field);
    return transaction(`t${at(0)}`, 1, {
      since: ago(at(1)),
      held_back: [at(2)],
      partitions_count: at(3),
      coordinator: at(4),
    });
  });
  const page = await show(h(TransactionsPage), { views: { transactions: { info, rows } } });
  expect(await page.missorted("transaction-table", ["id", "open", "held", "partitions", "coordinator"])).toEqual([]);
});

test("a partition's drawer aborts a known transaction by its id, and a hanging one by its producer", async () => {
  const producer = (id: number, first_offset: number, transactional_id: string | null) => ({
    producer_id: id,
    producer_epoch: id - 700,
    first_offset,
    transactional_id,
    hanging: transactional_id === null,
  });
  const http = {
    "GET /topics/orders/partitions/3/producers?open=1": { data: [producer(701, 120, "pay"), producer(709, 90, null)] },
    "POST /transactions/pay/abort": { verdict: "Fences pay" },
    "POST /topics/orders/partitions/3/producers/709/abort": { verdict: "Writes a marker" },
  };
  const page = await show(h(TransactionsPage), { views, http });
  await page.click("held-orders-3");
  expect(page.all(/^holder-\d+$/).map((one) => page.lines(one.getAttribute("data-testid")!).slice(0, 2))).toEqual([
    ["hanging", "from offset 90, producer 709, epoch 9"],
    ["pay", "from offset 120, producer 701, epoch 1"],
  ]);
  for (const [id, name, verdict] of [
    [709, "709", "Writes a marker."],
    [701, "pay", "Fences pay."],
  ] as const) {
    await page.click(`holder-${id}-abort`);
    expect(page.text("abort-verdict")).toBe(verdict);
    await page.fill("abort-typed", name);
    await page.click("abort-confirm");
  }
  expect(page.writes.flat()).toEqual([
    "POST /topics/orders/partitions/3/producers/709/abort?dry_run=1",
    "POST /topics/orders/partitions/3/producers/709/abort",
    "POST /transactions/pay/abort?dry_run=1",
    "POST /transactions/pay/abort",
  ]);

  const user = alice("READ TOPIC orders", "WRITE TRANSACTIONAL_ID pay");
  const restricted = await show(h(TransactionsPage), { url: "/?held=orders/3", views, http, user });
  expect([701, 709].map((id) => restricted.disabledReason(`holder-${id}-abort`) === null)).toEqual([true, false]);
  expect(restricted.disabledReason("transaction-pay-abort")).toBeNull();
});

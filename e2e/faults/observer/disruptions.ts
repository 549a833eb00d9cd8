/** Faults and operations. Each is entered in the books, and is followed by a comparison of all pages. */
import { expect } from "@playwright/test";
import type { Console } from "../../fixtures/browser/browser-cluster.ts";
import { waitFor } from "../../fixtures/cluster/cluster.ts";
import { clearFaults, injectFault } from "../../fixtures/cluster/fault-rules.ts";
import { ledBy, type Placement, timed } from "./books.ts";
import { compareWithBooks } from "./quiet-point.ts";
import { goTo } from "./screen.ts";
import type { Workload } from "./workload.ts";

export async function workAndCompare(ui: Console, workload: Workload): Promise<void> {
  await workload.work();
  await workload.settle();
  await compareWithBooks(ui, workload);
}

/** A broker leaves and returns. It then gets a leadership and loses it again, which is no part of its failover. */
export async function brokerFailure(ui: Console, workload: Workload, action: "kill" | "stop"): Promise<void> {
  const { books } = workload;
  const partition = workload.between(0, books.orders.logs.length - 1);
  const broker = books.orders.placements[partition]!.leader;
  const leaders = ledBy(books.placements, broker);
  const { ends } = books;
  books.downBroker = broker;
  const period = await timed(() =>
    workload.whileWriting(books.orders, async () => {
      await workload.call("POST", `/brokers/${broker}/${action}`);
      await workload.readPlacements();
    }),
  );
  books.lastDeparture = { ...period, broker, action, leaders, ends: [ends, books.ends] };
  await workAndCompare(ui, workload);

  await workload.whileWriting(books.orders, () => workload.call("POST", `/brokers/${broker}/restart`));
  books.downBroker = null;
  await workload.readPlacements();
  if (workload.pick([true, false])) await workload.call("POST", "/elections");
  for (const leader of [broker, workload.pick(books.brokers.filter((id) => id !== broker))]) {
    await workload.write(books.orders, workload.records(books.orders, 10));
    await workload.call("POST", `/topics/orders/partitions/${partition}/leader?broker=${leader}`);
  }
  await workAndCompare(ui, workload);
}

export async function outage(ui: Console, workload: Workload): Promise<void> {
  const { books, cluster } = workload;
  await workload.settle();
  books.outage = await timed(() => injectFault(cluster, { outage: "refuse" }));
  await compareWithBooks(ui, workload);
  await clearFaults(cluster);
  books.outage = null;
}

/** A fourth broker gets its share, and is drained and removed. Each preview must count the moves that then happen. */
export async function drain(ui: Console, workload: Workload): Promise<void> {
  const { books } = workload;
  const { page } = ui;
  const changes = (before: readonly Placement[], after: readonly Placement[]) =>
    before.filter(({ replicas }, at) => replicas.join() !== after[at]!.replicas.join()).length;
  const move = async (button: string, isDone: () => Promise<unknown>) => {
    const { placements, internalPlacements } = books;
    await goTo(ui, "");
    await page.getByTestId("picture-broker-4").getByRole("button", { name: button }).click();
    const preview = await page.getByTestId("reassign-text").innerText();
    const label = await page.getByTestId("move-confirm").innerText();
    await page.getByTestId("move-confirm").click();
    await workload.whileWriting(books.orders, isDone);
    await workload.readPlacements();
    const own = changes(placements, books.placements);
    const internal = changes(internalPlacements, books.internalPlacements);
    expect(preview).toMatch(new RegExp(`^${own} partitions?\\D+${internal} internal`));
    return { label, own };
  };
  await workload.call("POST", "/brokers");
  books.brokers = [1, 2, 3, 4];
  // The dialog ends with an election.
  const { label, own } = await move("Balance replicas", () =>
    page.waitForResponse((response) => response.url().endsWith("/elections"), { timeout: 120_000 }),
  );
  expect(label).toMatch(new RegExp(`^Move ${own} partition`));
  await workAndCompare(ui, workload);

  const isRemoved = async () => (await workload.cluster.fetch("/brokers/4")).status === 404;
  await move("Remove", () => waitFor(isRemoved, { what: "the removal", timeoutMs: 120_000 }));
  books.brokers = [1, 2, 3];
  await workAndCompare(ui, workload);
}

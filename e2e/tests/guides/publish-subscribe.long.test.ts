import { expect, test } from "vitest";
import type { Shell } from "../../fixtures/manual/user-project.ts";
import { describeWith } from "../../fixtures/system/prerequisite.ts";
import { findPython } from "../../references/clients/python.ts";
import { duckdbRows } from "./duckdb.ts";
import { Guide } from "./guide.ts";

const POLL = { timeout: 120_000 };
const BATCH_ROWS = 2_000;
const ITEMS = ["lamp", '"desk, oak"', '"27"" screen"', "Sessel grün", '"two\nlines"'];

interface Order {
  readonly id: number;
  readonly customer: string;
  readonly item: string;
  readonly total: number;
}

function generatedOrders(batch: number): string {
  const rows = Array.from({ length: BATCH_ROWS }, (_, index) => {
    const id = batch * BATCH_ROWS + index;
    return `${id},customer-${(id * id) % 97},${ITEMS[id % ITEMS.length]},${(((id * 7_919) % 50_000) / 100).toFixed(2)}\n`;
  });
  return `id,customer,item,total\n${rows.join("")}`;
}

/** Sorted by customer only, so that each customer's orders keep the order in which they arrived. */
function received(...runs: readonly Shell[]): unknown[][] {
  return runs
    .flatMap((run) => run.stdout().split("\n").slice(0, -1))
    .map((line) => JSON.parse(line) as Order)
    .toSorted((a, b) => a.customer.localeCompare(b.customer, "en"))
    .map(({ id, customer, item, total }) => [id, customer, item, total]);
}

describeWith(findPython(), "the publish and subscribe guide", ({ program }) => {
  test("both services receive every order in key order, through a restart and a broker kill", async () => {
    await using guide = await Guide.open("messaging#publish-and-subscribe", { programs: { python3: program } });
    const { project } = guide;
    const publish = async (batch: number) => {
      if (batch > 0) project.write("orders.csv", generatedOrders(batch));
      await project.run(`cp orders.csv published-${batch}.csv`);
      await guide.run("vitrine produce");
    };
    const expectAllOrders = async (...runs: readonly Shell[]) => {
      const query = `SELECT * FROM read_csv('published-*.csv', quote = '"', escape = '"') ORDER BY customer, id`;
      const expected = duckdbRows(program, project.dir, query);
      await expect.poll(() => received(...runs).length, POLL).toBeGreaterThanOrEqual(expected.length);
      expect(received(...runs)).toEqual(expected);
    };

    await guide.run("cat > orders.csv");
    await publish(0);
    project.write("stock.py", guide.block("Consumer", "python"));
    const [billing, stock] = [guide.start("--group billing"), guide.start("stock.py")];
    await expectAllOrders(billing);

    billing.signalGroup("SIGINT");
    await billing.closed;
    await publish(1);
    await expectAllOrders(stock);
    expect((await guide.run("groups describe")).stdout).toMatch(new RegExp(`^TOTAL-LAG +${BATCH_ROWS}$`, "m"));
    await guide.picture("/flow");

    const resumed = guide.start("--group billing");
    await expectAllOrders(billing, resumed);
    await Promise.all([publish(2), guide.killLeader("orders")]);
    await publish(3);
    await expectAllOrders(billing, resumed);
    await expectAllOrders(stock);
  });

  test("the Python producer and the command line choose the same partition for every key", async () => {
    await using guide = await Guide.open("messaging#publish-and-subscribe", { programs: { python3: program } });
    const { project } = guide;
    await guide.run("cat > orders.csv");
    const keys = Array.from({ length: 30 }, (_, at) => `customer-${at}`);
    project.write("orders.csv", `id,customer\n${keys.map((key, id) => `${id},${key}\n`).join("")}`);
    await guide.run("vitrine produce");
    const more = keys.map((key) => `producer.produce("orders", key="${key}", value="{}")`);
    project.write("publish.py", [guide.block("Producer", "python"), ...more, "producer.flush()"].join("\n"));
    await project.run("python3 publish.py");
    const query = "SELECT COUNT(*) AS n, COUNT(DISTINCT ROWKEY || CAST(ROWPARTITION AS STRING)) AS pairs FROM orders";
    const { stdout } = await project.run(`npx vitrine sql "${query}"`);
    expect(stdout).toMatch(/\b61\b.*\b31\b/);
  });
});

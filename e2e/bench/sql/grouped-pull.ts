/** A pull query that groups all orders. */
import { median } from "../percentiles.ts";
import { type BenchOptions, type BenchRow, rounded } from "../result.ts";
import type { Stage } from "../streams/set-up.ts";
import { runSql } from "./sql-requests.ts";
import { ROUNDS } from "./throughput.ts";

const SELECT = "SELECT customer, COUNT(*) AS orders, SUM(quantity * price) AS revenue FROM orders GROUP BY customer";

export async function groupedPull({ server }: Stage, orders: number, options: BenchOptions): Promise<BenchRow> {
  const rates: number[] = [];
  let wrong = 0;
  for (let round = 0; round <= (options.repeat ?? ROUNDS); round++) {
    const startedAtMs = performance.now();
    const rows = (await runSql(server, SELECT)) as { ORDERS: number }[];
    rates.push((orders * 1000) / (performance.now() - startedAtMs));
    options.log(`  pull${round}: ${rounded(rates[round]!)} records/s`);
    wrong += Number(rows.reduce((sum, row) => sum + row.ORDERS, 0) !== orders);
  }
  return { shape: "grouped pull query", figures: { "records/s": rounded(median(rates.slice(1))), wrong } };
}

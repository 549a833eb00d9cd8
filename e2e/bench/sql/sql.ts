/** Streaming SQL: throughput beside hand-written topologies, key lookups, and push queries in a browser. */
import type { Bench, BenchOptions, BenchRow, Measured } from "../result.ts";
import { PARTITIONS } from "../streams/bench-cluster.ts";
import { COMMIT_INTERVAL_MS, NO_CPU, setUp } from "../streams/set-up.ts";
import { groupedPull } from "./grouped-pull.ts";
import { loadCustomers, loadOrders } from "./inputs.ts";
import { lookups, pushToBrowser } from "./latency.ts";
import { compare, GUARANTEE, QUERIES, ROUNDS } from "./throughput.ts";

const ORDERS = 600_000;
const CUSTOMERS = 100_000;
const LOOKUPS = 5_000;
const PUSHED_RECORDS = 250;
const SIZE_MIN = 20;

export const sql: Bench = {
  name: "sql",
  title: "Streaming SQL",
  shapes: [...QUERIES.map(({ name }) => name), "pull", "lookup", "push"],
  isScalable: true,
  run,
};

async function run(options: BenchOptions): Promise<Measured> {
  const scaled = (size: number) => Math.max(SIZE_MIN, Math.round(size * options.scale));
  const shown = (size: number) => scaled(size).toLocaleString("en-US");
  const isSelected = (name: string) => options.only?.includes(name) ?? true;
  const [orders, customers] = [scaled(ORDERS), scaled(CUSTOMERS)];
  const queries = QUERIES.filter(({ name }) => isSelected(name));
  await using running = new AsyncDisposableStack();
  const stage = await setUp(running);
  await loadCustomers(stage, customers);
  // Latency comes first, because the cleanup after a dropped query would disturb it.
  const latencies: BenchRow[] = [];
  if (isSelected("lookup")) latencies.push(...(await lookups(stage, customers, scaled(LOOKUPS))));
  if (isSelected("push")) latencies.push(await pushToBrowser(stage, scaled(PUSHED_RECORDS)));
  for (const { shape, figures } of latencies) options.log(`  ${shape}: ${figures["p50 ms"]} ms at p50`);
  if (queries.length > 0 || isSelected("pull")) await loadOrders(stage, orders, customers);
  const rows: BenchRow[] = [];
  const pulls = isSelected("pull") ? [await groupedPull(stage, orders, options)] : [];
  for (const query of queries)
    rows.push(await compare(stage, query, orders + (query.readsCustomers ? customers : 0), options));
  const method =
    `The cluster's SQL service and a hand-written \`vitrine/streams\` application, each in its own process, read ` +
    `${shown(ORDERS)} JSON orders in ${PARTITIONS} partitions from one broker; the join also reads a table of ` +
    `${shown(CUSTOMERS)} customers. Both use exactly-once, commit every ${COMMIT_INTERVAL_MS[GUARANTEE]} ms, and have ` +
    "a 10 MiB record cache and the same heap settings. After a warm-up round they alternate for " +
    `${options.repeat ?? ROUNDS} rounds; rates are medians of input records, from the first commit to the last. ` +
    "Grouped pull query: a count and a sum per customer over the same orders, from the request to the last row. " +
    `Key lookup: ${shown(LOOKUPS)} pull queries for random customers, one at a time on one HTTP connection. Produce to ` +
    `browser: ${shown(PUSHED_RECORDS)} records, from before the HTTP produce request until a page in headless ` +
    "Chromium has parsed the row of a push query through the gateway. `wrong` counts differing outputs and wrong rows.";
  return { method, cpuSeconds: NO_CPU, rows: [...rows, ...pulls, ...latencies] };
}

/** The persistent queries of the history test, each with its equivalent for DuckDB. */
import { DAY_MS, DISORDER_MS, END_MS, HOUR_MS, MINUTE_MS } from "./dataset.ts";

const GRACE_MS = 2 * DISORDER_MS;
const GRACE = `GRACE PERIOD ${GRACE_MS} MILLISECONDS`;
const SESSION_GAP_MS = 4 * HOUR_MS;
const JOIN_MS = 30 * MINUTE_MS;
/** Earlier windows must close, because even the smallest partition has later records. The others may stay open. */
const CLOSED_MS = END_MS - GRACE_MS - DAY_MS;

export interface Query {
  /** Also the name of its topic. */
  readonly name: string;
  readonly kind: "STREAM" | "TABLE";
  /** "rows": every record counts. "updates": the last one of each key. "sessions": likewise, with tombstones. */
  readonly output: "rows" | "updates" | "sessions";
  readonly ours: string;
  /** Selects the list of a row's values, and whether the row must have been emitted. */
  readonly theirs: string;
}

export const SOURCES = `
  CREATE STREAM IF NOT EXISTS orders (id INT, shop INT, customer INT, amount INT)
    WITH (KAFKA_TOPIC = 'orders', FORMAT = 'JSON');
  CREATE STREAM IF NOT EXISTS payments (payment INT, order_id INT) WITH (KAFKA_TOPIC = 'payments', FORMAT = 'JSON');
  CREATE TABLE IF NOT EXISTS customers (customer INT PRIMARY KEY, version INT)
    WITH (KAFKA_TOPIC = 'customers', FORMAT = 'JSON');`;

function hourly(name: string, source: "orders" | "large", emit: "CHANGES" | "FINAL"): Query {
  return {
    name,
    kind: "TABLE",
    output: emit === "FINAL" ? "rows" : "updates",
    ours: `SELECT shop, WINDOWSTART AS start_ms, AS_VALUE(shop) AS shop_id, COUNT(*) AS n, SUM(amount) AS total
      FROM ${source} WINDOW TUMBLING (SIZE 1 HOUR, ${GRACE}) GROUP BY shop EMIT ${emit}`,
    theirs: `SELECT [start_ms, shop, count(*), sum(amount)], ${emit === "CHANGES"} OR start_ms < ${CLOSED_MS}
      FROM (SELECT *, ts - ts % ${HOUR_MS} AS start_ms FROM orders WHERE ${source === "orders"} OR amount >= 70)
      GROUP BY start_ms, shop`,
  };
}

function paid(type: "INNER" | "LEFT"): Query {
  return {
    name: `PAID_${type}`,
    kind: "STREAM",
    output: "rows",
    ours: `SELECT o.id, AS_VALUE(o.id) AS paid_id, payment
      FROM orders o ${type} JOIN payments p WITHIN ${JOIN_MS} MILLISECONDS ${GRACE} ON o.id = p.order_id`,
    theirs: `SELECT [id, payment], payment IS NOT NULL OR o.ts < ${CLOSED_MS}
      FROM orders o ${type} JOIN payments p ON id = order_id AND p.ts BETWEEN o.ts - ${JOIN_MS} AND o.ts + ${JOIN_MS}`,
  };
}

/** The second step of the chain. */
export const LARGE: Query = {
  name: "LARGE",
  kind: "STREAM",
  output: "rows",
  ours: "SELECT * FROM by_shop WHERE amount >= 70",
  theirs: "SELECT [id, amount], true FROM orders WHERE amount >= 70",
};

export const QUERIES: readonly Query[] = [
  hourly("HOURLY", "orders", "CHANGES"),
  hourly("HOURLY_FINAL", "orders", "FINAL"),
  {
    name: "VISITS",
    kind: "TABLE",
    output: "sessions",
    ours: `SELECT customer, WINDOWSTART AS start_ms, WINDOWEND AS end_ms, AS_VALUE(customer) AS visitor, COUNT(*) AS n
      FROM orders WINDOW SESSION (${SESSION_GAP_MS} MILLISECONDS, ${GRACE}) GROUP BY customer`,
    theirs: `SELECT [min(ts), max(ts), customer, count(*)], true FROM (
        SELECT *, count(*) FILTER (gap > ${SESSION_GAP_MS}) OVER (PARTITION BY customer ORDER BY ts) AS visit
        FROM (SELECT *, ts - lag(ts) OVER (PARTITION BY customer ORDER BY ts) AS gap FROM orders)
      ) GROUP BY customer, visit`,
  },
  {
    name: "ENRICHED",
    kind: "STREAM",
    output: "rows",
    ours: "SELECT o.customer, id, version FROM orders o JOIN customers c ON o.customer = c.customer",
    theirs:
      "SELECT [id, version], true FROM orders o ASOF JOIN customers c ON o.customer = c.customer AND o.ts >= c.ts",
  },
  {
    name: "BY_SHOP",
    kind: "STREAM",
    output: "rows",
    ours: "SELECT shop, id, amount FROM orders PARTITION BY shop",
    theirs: "SELECT [id, amount], true FROM orders",
  },
  LARGE,
  hourly("LARGE_HOURLY", "large", "CHANGES"),
  // The slowest queries start last, so that a backlog remains for the kill even on a fast machine.
  paid("INNER"),
  paid("LEFT"),
];

/** Created when `LARGE` has written all its records. */
export const LATE_QUERY = hourly("LARGE_HOURLY_LATE", "large", "FINAL");

export function statementOf({ kind, name, ours }: Query): string {
  return `CREATE ${kind} IF NOT EXISTS ${name} AS ${ours};`;
}

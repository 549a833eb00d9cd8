/** The seeded JSON inputs of `pnpm bench sql`. */
import { randomBelow, seededRandom } from "@vitrine/core";
import type { Stage } from "../streams/set-up.ts";
import { runSql } from "./sql-requests.ts";

const START_MS = Date.UTC(2026, 0, 1);
/** Orders come from this fraction of the customers, so that a window has several orders of each. */
const ACTIVE_SHARE = 0.1;
const ORDERS_PER_MS = 2;

export const customerKey = (index: number): string => `customer${index}`;
export const customerName = (index: number): string => `Customer number ${index}`;

export async function loadCustomers({ cluster, server }: Stage, count: number): Promise<void> {
  await cluster.createTopic("customers");
  await cluster.load(0, count, (index) => ({
    topic: "customers",
    key: customerKey(index),
    value: JSON.stringify({ name: customerName(index), region: `region${index % 20}` }),
    // Before every order, so that the join's result does not depend on timing.
    timestampMs: START_MS - 1,
  }));
  await runSql(
    server,
    `CREATE TABLE customers (id STRING PRIMARY KEY, name STRING, region STRING)
      WITH (KAFKA_TOPIC = 'customers', VALUE_FORMAT = 'JSON')`,
  );
}

export async function loadOrders({ cluster, server }: Stage, count: number, customers: number): Promise<void> {
  const random = seededRandom(1);
  const below = (limit: number) => randomBelow(random, limit);
  await cluster.createTopic("orders");
  await cluster.load(0, count, (index) => ({
    topic: "orders",
    key: customerKey(below(Math.ceil(customers * ACTIVE_SHARE))),
    // No price is an integer, which Java's form of a DOUBLE would write differently from JSON.stringify.
    value: JSON.stringify({
      id: index,
      item: `item${below(1_000)}`,
      quantity: 1 + below(10),
      price: below(500) + 0.25,
    }),
    timestampMs: START_MS + Math.floor(index / ORDERS_PER_MS) + below(5_000),
  }));
  await runSql(
    server,
    `CREATE STREAM orders (customer STRING KEY, id BIGINT, item STRING, quantity INT, price DOUBLE)
      WITH (KAFKA_TOPIC = 'orders', VALUE_FORMAT = 'JSON')`,
  );
}

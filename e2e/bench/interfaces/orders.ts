/** The input of the `interfaces` benchmark: the same orders in three files. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { randomBelow, seededRandom } from "@vitrine/core";

export interface Order {
  readonly id: number;
  readonly customer: string;
  readonly status: string;
  readonly created: number;
  readonly total: number;
  readonly reference: string;
  readonly note: string;
}

/** Each field's type in Avro and in PostgreSQL, in the order of the CSV file's columns. */
export const FIELDS = [
  { name: "id", avro: "long", sql: "bigint PRIMARY KEY" },
  { name: "customer", avro: "string", sql: "text" },
  { name: "status", avro: "string", sql: "text" },
  { name: "created", avro: "long", sql: "bigint" },
  { name: "total", avro: "double", sql: "float8" },
  { name: "reference", avro: "string", sql: "text" },
  { name: "note", avro: "string", sql: "text" },
] as const;

export const STATUSES = ["placed", "paid", "shipped"];

const ORDERS_PER_CUSTOMER = 10;
const NOTE_WORDS = 24;
/** Text outside ASCII takes slower paths through most parsers, so half of the notes have some. */
const VOCABULARIES = [
  "please leave the parcel with a neighbour after six".split(" "),
  "bitte beim Pförtner abgeben".split(" "),
  "call first and use the side gate by the garage".split(" "),
  "玄関 前に 置いて ください".split(" "),
];

/** Writes `orders.ndjson`, `orders.csv` and, with the customer as the key, `keyed.tsv`. */
export function writeOrders(dir: string, count: number): Order[] {
  const random = seededRandom(7);
  const below = (limit: number) => randomBelow(random, limit);
  const oneOf = <Item>(items: readonly Item[]) => items[below(items.length)]!;
  const orders = Array.from({ length: count }, (_, id): Order => {
    const words = oneOf(VOCABULARIES);
    return {
      id,
      customer: `customer-${below(Math.ceil(count / ORDERS_PER_CUSTOMER))}`,
      status: oneOf(STATUSES),
      created: 1_800_000_000_000 + 7 * id,
      total: (100 + below(99_900)) / 100,
      reference: `r${Array.from({ length: 4 }, () => below(2 ** 30).toString(16)).join("-")}`,
      note: Array.from({ length: NOTE_WORDS }, () => oneOf(words)).join(" "),
    };
  });
  const write = (name: string, lineOf: (order: Order) => string, header = "") =>
    writeFileSync(join(dir, name), `${header}${orders.map(lineOf).join("\n")}\n`);
  write("orders.ndjson", (order) => JSON.stringify(order));
  write("keyed.tsv", (order) => `${order.customer}\t${JSON.stringify(order)}`);
  // No value has a comma or a quote.
  const names = FIELDS.map(({ name }) => name);
  write("orders.csv", (order) => names.map((name) => order[name]).join(), `${names.join()}\n`);
  return orders;
}

/**
 * Queries with every kind of state, for the archive that `long/sql-resume.test.ts` opens. `node
 * e2e/sql/stored-queries.ts DATA_DIR` writes a directory for `fixtures/packed-directory.ts`. Add an archive when a stored
 * format gets a new version, and never replace a released one.
 */
import { type RunningCluster, startCluster, waitFor } from "../fixtures/cluster.ts";
import { post, runSql } from "../fixtures/sql-client.ts";

const topic = (name: string) => `WITH (KAFKA_TOPIC = '${name}', VALUE_FORMAT = 'JSON', PARTITIONS = 1)`;

const QUERIES = `
  SET 'processing.guarantee' = 'exactly_once_v2';
  CREATE STREAM orders (id INT KEY, item STRING, units BIGINT, price DECIMAL(22, 2), weight DOUBLE) ${topic("orders")};
  CREATE STREAM shipments (id INT KEY, carrier STRING) ${topic("shipments")};
  CREATE TABLE items (item STRING PRIMARY KEY, maker STRING, stock INT) ${topic("items")};
  CREATE TABLE makers (maker STRING PRIMARY KEY, city STRING) ${topic("makers")};
  CREATE TABLE totals AS
    SELECT item, COUNT(*) n, SUM(units) units, SUM(price) price, AVG(weight) mean, STDDEV_SAMPLE(weight) deviation,
      MIN(price) low, MAX(units) high, EARLIEST_BY_OFFSET(id) first_id, LATEST_BY_OFFSET(id, 2) last_ids,
      TOPK(weight, 2) heaviest, COLLECT_LIST(id) ids, COLLECT_SET(units) sizes, COUNT_DISTINCT(units) kinds,
      HISTOGRAM(item) histogram
    FROM orders GROUP BY item;
  CREATE TABLE hours AS SELECT item, COUNT(*) n FROM orders WINDOW TUMBLING (SIZE 1 HOUR) GROUP BY item;
  CREATE TABLE visits AS SELECT item, COUNT(*) n FROM orders WINDOW SESSION (1 MINUTE) GROUP BY item;
  CREATE STREAM shipped AS
    SELECT o.id, price, carrier FROM orders o JOIN shipments s WITHIN 1 HOUR GRACE PERIOD 1 HOUR ON o.id = s.id;
  CREATE TABLE origins AS SELECT item, stock, city FROM items i JOIN makers m ON i.maker = m.maker;
  CREATE TABLE stocks AS SELECT maker, SUM(stock) stock FROM items GROUP BY maker;`;

/** The time of the orders and shipments. It must be within retention when the archive is written and opened. */
const START_MS = Date.parse("2026-12-26T17:00:00Z");

export function insertOrder(id: number, values: string): string {
  return `INSERT INTO orders (ROWTIME, id, item, units, price, weight) VALUES (${START_MS + id * 1_000}, ${id}, ${values});`;
}

export function insertShipment(id: number, carrier: string): string {
  return `INSERT INTO shipments (ROWTIME, id, carrier) VALUES (${START_MS + id * 1_000}, ${id}, '${carrier}');`;
}

/** Waits until each query returns its NDJSON lines. They are compared as text, which has exact digits. */
export async function untilRows(cluster: RunningCluster, expected: Record<string, readonly string[]>): Promise<void> {
  for (const [sql, rows] of Object.entries(expected)) {
    let text = "";
    await waitFor(async () => (text = await (await post(cluster, "/sql", sql)).text()) === `${rows.join("\n")}\n`, {
      what: () => `${sql} to return\n${rows.join("\n")}\nand not\n${text}`,
      everyMs: 100,
    });
  }
}

if (import.meta.main) {
  await using cluster = await startCluster({ dataDir: process.argv[2]!, args: ["--brokers", "1"] });
  await runSql(
    cluster,
    `${QUERIES}
     ${insertOrder(1, "'tea', 9007199254740993, 12345678901234567.89, 1.0")}
     ${insertOrder(2, "'tea', 2, 0.10, 5.0")}
     ${insertShipment(1, "post")}
     ${insertShipment(3, "air")}
     INSERT INTO makers VALUES ('Zoë', 'Köln');
     INSERT INTO items VALUES ('tea', 'Zoë', 10);
     INSERT INTO items VALUES ('jam', 'Zoë', 5);`,
  );
  await untilRows(cluster, {
    "SELECT n FROM totals": ['{"N":2}'],
    "SELECT n FROM hours": ['{"N":2}'],
    "SELECT n FROM visits": ['{"N":2}'],
    "SELECT carrier FROM shipped": ['{"CARRIER":"post"}'],
    "SELECT COUNT(*) n FROM origins": ['{"N":2}'],
    "SELECT stock FROM stocks": ['{"STOCK":15}'],
  });
}

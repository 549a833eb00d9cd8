/** Generated changes, added partitions and rebuilds, for each kind of table. The test's own record is the reference. */
import { randomBelow, seededRandom } from "@vitrine/core";
import { Producer } from "@vitrine/kafka-client";
import { expect, test } from "vitest";
import { skipWaits } from "../../connect/test/skipped-waits.ts";
import { linesOf, startCluster, untilLines, untilRebuilt } from "./rebuild-harness.ts";

skipWaits();

const seed = Number(process.env["VITRINE_TEST_SEED"] ?? 1);
const KEY_COUNT = 15;
const on = (topic: string) => `WITH (KAFKA_TOPIC = '${topic}', VALUE_FORMAT = 'JSON', PARTITIONS = 2)`;

interface Books {
  readonly orders: Map<number, { readonly owner: number; readonly amount: number }>;
  readonly users: Map<number, { readonly tier: number }>;
  readonly clicks: (readonly [user: number, weight: number])[];
}

function sums(pairs: readonly (readonly [number, number])[]): number[][] {
  const groups = Map.groupBy(pairs, ([group]) => group);
  return Array.from(groups, ([group, all]) => [group, all.reduce((sum, [, value]) => sum + value, 0)]);
}

const ordersFrom = ({ orders }: Books, least: number) => [...orders].filter(([, { amount }]) => amount >= least);

/** Each has a key and a column V, and a condition that a rebuild changes. */
const QUERIES: Record<string, readonly [(least: number) => string, (books: Books, least: number) => number[][]]> = {
  filtered: [
    (least) => `id, amount AS v FROM orders WHERE amount >= ${least}`,
    (books, least) => ordersFrom(books, least).map(([id, { amount }]) => [id, amount]),
  ],
  joined: [
    (least) => `o.id AS id, tier AS v FROM orders o JOIN users u ON o.id = u.id WHERE amount >= ${least}`,
    (books, least) =>
      ordersFrom(books, least).flatMap(([id]) => (books.users.has(id) ? [[id, books.users.get(id)!.tier]] : [])),
  ],
  referenced: [
    (least) => `o.id AS id, tier AS v FROM orders o JOIN users u ON o.owner = u.id WHERE amount >= ${least}`,
    (books, least) =>
      ordersFrom(books, least).flatMap(([id, { owner }]) =>
        books.users.has(owner) ? [[id, books.users.get(owner)!.tier]] : [],
      ),
  ],
  clicked: [
    (least) => `id, SUM(weight) AS v FROM clicks WHERE weight >= ${least} GROUP BY id`,
    ({ clicks }, least) => sums(clicks.filter(([, weight]) => weight >= least)),
  ],
  captured: [
    (least) => `owner, SUM(amount) AS v FROM captured_orders WHERE amount >= ${least} GROUP BY owner`,
    (books, least) => sums(ordersFrom(books, least).map(([, { owner, amount }]) => [owner, amount])),
  ],
};

test(`XB6 a finished rebuild has exactly the new result, seed ${seed}`, { timeout: 180_000 }, async () => {
  const random = seededRandom(seed);
  const { client, engine, admin } = await startCluster();
  const producer = new Producer(engine);
  const books: Books = { orders: new Map(), users: new Map(), clicks: [] };
  await admin.createTopic({ name: "events", partitions: 2, replicationFactor: 1, configs: {} });
  let position = 0;
  const change = async () => {
    const records = Array.from({ length: 30 }, () => {
      const [id, owner] = [randomBelow(random, KEY_COUNT), randomBelow(random, KEY_COUNT)];
      const [order, user] = [{ owner, amount: randomBelow(random, 10) }, { tier: randomBelow(random, 3) }];
      const keyOf = (number: number) => Buffer.from(Int32Array.of(number).buffer).reverse();
      const before = books.orders.has(id) ? { id, ...books.orders.get(id) } : null;
      const isDeleted = before !== null && randomBelow(random, 4) === 0;
      if (isDeleted) books.orders.delete(id);
      else books.orders.set(id, order);
      books.users.set(owner, user);
      books.clicks.push([id, order.amount]);
      const op = isDeleted ? "d" : before === null ? "c" : "u";
      const event = { op, before, after: isDeleted ? null : { id, ...order }, source: { lsn: ++position } };
      return [
        { topic: "orders", key: keyOf(id), value: isDeleted ? null : JSON.stringify(order) },
        { topic: "users", key: keyOf(owner), value: JSON.stringify(user) },
        { topic: "clicks", key: keyOf(id), value: JSON.stringify({ weight: order.amount }) },
        { topic: "events", key: JSON.stringify({ id }), value: JSON.stringify(event) },
      ];
    });
    await Promise.all(records.flat().map((record) => producer.produce(record)));
  };
  const queries = Object.entries(QUERIES);
  const expectedOf = (least: number) =>
    queries.flatMap(([name, [, rowsOf]]) => {
      const rows = rowsOf(books, least);
      const counts = sums(rows.map(([, value]) => [value!, 1]));
      return [[name, rows] as const, [`${name}_counts`, counts] as const].map(
        ([table, all]) => [`SELECT * FROM ${table}`, all.map((row) => row.join(" ")).sort()] as const,
      );
    });

  await client.run(
    `SET 'auto.offset.reset' = 'earliest';
     CREATE TABLE orders (id INT PRIMARY KEY, owner INT, amount INT) ${on("orders")};
     CREATE TABLE users (id INT PRIMARY KEY, tier INT) ${on("users")};
     CREATE STREAM clicks (id INT KEY, weight INT) ${on("clicks")};
     CREATE TABLE captured_orders (id INT PRIMARY KEY, owner INT, amount INT)
       WITH (KAFKA_TOPIC = 'events', ENVELOPE = 'DEBEZIUM');`,
  );
  for (const [name, [select]] of queries)
    await client.run(
      `CREATE TABLE ${name} AS SELECT ${select(0)};
       CREATE TABLE ${name}_counts AS SELECT v, COUNT(*) AS n FROM ${name} GROUP BY v;`,
    );
  await change();
  for (const [select, lines] of expectedOf(0)) await untilLines(client, select, lines);

  const results = ["captured_orders", ...queries.flatMap(([name]) => [name, `${name}_counts`])];
  for (const [round, grown] of [["orders", "clicks"], ["users"]].entries()) {
    for (const topic of grown) await admin.createPartitions(topic, 3 + randomBelow(random, 2));
    for (const table of results.filter(() => randomBelow(random, 3) > 0))
      await admin.createPartitions(table.toUpperCase(), 3 + 2 * round + randomBelow(random, 2));
    await change();
    const least = 3 + randomBelow(random, 6);
    await client.run("REBUILD captured_orders");
    for (const [name, [select]] of queries) await client.run(`REBUILD ${name} AS SELECT ${select(least)}`);
    await untilRebuilt(client);
    for (const [select, lines] of expectedOf(least)) expect(await linesOf(client, select), select).toEqual(lines);
    // A new query reads a result topic that still has the records of the former partitions.
    const [name] = queries[randomBelow(random, queries.length)]!;
    await client.run(`CREATE TABLE later AS SELECT v, COUNT(*) AS n FROM ${name} GROUP BY v`);
    await change();
    for (const [select, lines] of expectedOf(least)) {
      await untilLines(client, select, lines);
      if (select.endsWith(`${name}_counts`)) await untilLines(client, "SELECT * FROM later", lines);
    }
    const notices = (await client.queries()).flatMap((query) => query.notices);
    expect(notices.filter(({ reason }) => reason === "misplaced_key" || reason === "error")).toEqual([]);
    await client.run("DROP TABLE later DELETE TOPIC");
  }
});

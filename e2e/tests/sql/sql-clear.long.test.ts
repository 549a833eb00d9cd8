/** After POST /clear, SQL's results are those of the test's own records, and of no earlier ones. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { PREVIOUS_RELEASE, randomBelow, seededRandom } from "@vitrine/core";
import { expect, onTestFinished, test } from "vitest";
import { type RunningCluster, startCluster } from "../../fixtures/cluster/cluster.ts";
import { earlierRelease } from "../../fixtures/cluster/earlier-release.ts";
import { jsonLines, post, runSql } from "../../fixtures/http/sql-client.ts";
import { startSqlServer } from "../../fixtures/http/sql-server.ts";
import { followTable, sortedRows as sorted } from "../../fixtures/http/table-subscription.ts";
import { describeWith } from "../../fixtures/system/prerequisite.ts";
import { childrenOf } from "../../fixtures/system/process-memory.ts";

const SHOPS = ["a", "b"] as const;
const USERS = ["u0", "u1", "u2", "u3", "u4", "u5"];
const WINDOW_MS = 60_000;
const POLL = { timeout: 90_000, interval: 100 };
const TEST = { timeout: 600_000 };
const seed = Number(process.env["VITRINE_TEST_SEED"] ?? 1);
const random = seededRandom(seed);

const topic = (name: string) => `WITH (KAFKA_TOPIC = '${name}', VALUE_FORMAT = 'JSON', PARTITIONS = 2)`;
const STATEMENTS = `${SHOPS.map(
  (s) => `
    CREATE STREAM orders_${s} (u STRING KEY, city STRING, n INT) ${topic(`orders-${s}`)};
    CREATE TABLE users_${s} (u STRING PRIMARY KEY, tier STRING) ${topic(`users-${s}`)};
    CREATE STREAM big_${s} AS SELECT * FROM orders_${s} WHERE n > 2;
    CREATE TABLE cities_${s} AS SELECT city, SUM(n) AS total FROM big_${s} GROUP BY city;
    CREATE STREAM joined_${s} AS SELECT o.u AS u, n, tier FROM orders_${s} o JOIN users_${s} c ON o.u = c.u;
    CREATE TABLE tiers_${s} AS SELECT tier, COUNT(*) AS members FROM users_${s} GROUP BY tier;
    CREATE TABLE minutes_${s} AS SELECT u, COUNT(*) AS orders FROM orders_${s}
      WINDOW TUMBLING (SIZE 1 MINUTE, GRACE PERIOD 10 MINUTES) GROUP BY u;`,
).join("")}
  CREATE STREAM pairs AS SELECT a.u AS u, a.n AS a_n, b.n AS b_n FROM orders_a a
    JOIN orders_b b WITHIN 1 DAY GRACE PERIOD 1 HOUR ON a.u = b.u;`;

type Rows = (string | number)[][];
type Books = ReturnType<typeof generate>;

/** Every round uses the same keys. Each is an hour before the last, so a remaining stream time would make it late. */
function generate(round: number, orderCount: number) {
  const startMs = Math.floor(Date.now() / WINDOW_MS - 60 * (round + 1)) * WINDOW_MS;
  const shop = () => ({
    users: USERS.filter(() => randomBelow(random, 3) > 0).map((u) => ({ u, tier: `t${randomBelow(random, 3)}` })),
    orders: Array.from({ length: orderCount }, () => ({
      u: USERS[randomBelow(random, USERS.length)]!,
      city: `c${randomBelow(random, 8)}`,
      n: randomBelow(random, 10),
      atMs: startMs + randomBelow(random, 3 * WINDOW_MS),
    })),
  });
  return { startMs, a: shop(), b: shop() };
}

const NOTHING: Books = { startMs: 0, a: { users: [], orders: [] }, b: { users: [], orders: [] } };

/** Groups by all columns but the last, and adds that up. */
function sums(rows: Rows): Rows {
  const groups = Map.groupBy(rows, (row) => row.slice(0, -1).join()).values();
  return Array.from(groups, (all) => [...all[0]!.slice(0, -1), all.reduce((sum, row) => sum + Number(row.at(-1)), 0)]);
}

const citiesOf = ({ orders }: Books["a"]) => sums(orders.filter(({ n }) => n > 2).map(({ city, n }) => [city, n]));
const usersOf = ({ users }: Books["a"]) => users.map(({ u, tier }) => [u, tier]);

function expectedOf(books: Books): [select: string, rows: Rows][] {
  const pairs = books.a.orders.flatMap((a) => books.b.orders.filter((b) => a.u === b.u).map((b) => [a.u, a.n, b.n]));
  const ofShop = (s: "a" | "b"): [string, Rows][] => {
    const { orders, users } = books[s];
    const joined = orders.flatMap(({ u, n }) => users.filter((user) => user.u === u).map(({ tier }) => [u, n, tier]));
    const minutes = sums(orders.map(({ u, atMs }) => [u, atMs - (atMs % WINDOW_MS), 1]));
    return [
      [`u, tier FROM users_${s}`, usersOf(books[s])],
      [`city, total FROM cities_${s}`, citiesOf(books[s])],
      [`u, n, tier FROM joined_${s}`, joined],
      [`tier, members FROM tiers_${s}`, sums(users.map(({ tier }) => [tier, 1]))],
      [`u, WINDOWSTART, orders FROM minutes_${s}`, minutes],
    ];
  };
  return [...SHOPS.flatMap(ofShop), ["u, a_n, b_n FROM pairs", pairs]];
}

async function write(cluster: RunningCluster, books: Books): Promise<void> {
  const send = async (name: string, records: readonly object[]) => {
    if (records.length === 0) return;
    const response = await post(cluster, `/topics/${name}/records`, records);
    expect(response.ok, await response.text()).toBe(true);
  };
  for (const s of SHOPS) {
    const { users, orders } = books[s];
    await send(
      `users-${s}`,
      users.map(({ u, tier }) => ({ key: u, value: { tier }, timestamp: books.startMs })),
    );
    // A stream's record joins only the rows that the query has read, and the two topics may have different leaders.
    const join = (await queriesAt(cluster)).find(({ id }) => id.includes(`JOINED_${s.toUpperCase()}`))!;
    const loaded = await cluster.fetch(`/groups/${join.application_id}/caught-up?topics=users-${s}&wait=90s`);
    expect(loaded.status, await loaded.text()).toBe(200);
    await send(
      `orders-${s}`,
      orders.map(({ u, atMs, ...value }) => ({ key: u, value, timestamp: atMs })),
    );
  }
}

/** `timeout: 0` allows no second attempt. */
async function expectResults(cluster: RunningCluster, books: Books, { timeout } = POLL, prelude = ""): Promise<void> {
  for (const [select, rows] of expectedOf(books)) {
    const read = async () =>
      sorted(
        (await runSql(cluster, `${prelude} SELECT ${select}`))
          .slice(prelude === "" ? 0 : 1)
          .map((row) => Object.values(row)),
      );
    const message = `${select}, seed ${seed}`;
    if (timeout === 0) expect(await read(), message).toEqual(sorted(rows));
    else await expect.poll(read, { ...POLL, message }).toEqual(sorted(rows));
  }
}

/** `hasPausedQuery`: its table must be empty too, but counts as stale. */
async function clear(cluster: RunningCluster, { hasPausedQuery = false } = {}): Promise<void> {
  const response = await cluster.fetch("/clear", { method: "POST" });
  expect([response.status, await response.text(), response.headers.get("vitrine-warning")]).toEqual([204, "", null]);
  await expectResults(
    cluster,
    NOTHING,
    { ...POLL, timeout: 0 },
    hasPausedQuery ? "SET 'accept.incomplete.results' = 'true';" : "",
  );
}

const subscribe = (cluster: RunningCluster, table: string) => followTable(`${cluster.url}/sql/tables/${table}/changes`);

function killSql(cluster: RunningCluster): void {
  process.kill(childrenOf(cluster.ready.pid).find(({ command }) => command.includes("sql-main"))!.pid, "SIGKILL");
}

async function queriesAt(cluster: Pick<RunningCluster, "json">, url = "") {
  type Query = Record<"id" | "state" | "application_id", string>;
  const { queries } = await cluster.json<{ queries: Query[] }>(`${url}/sql/catalog`);
  return queries
    .map(({ id, state, application_id }) => ({ id, state, application_id }))
    .toSorted((a, b) => a.id.localeCompare(b.id));
}

async function startWithQueries(brokers: number): Promise<RunningCluster> {
  const cluster = await startCluster({ ephemeral: true, args: ["--brokers", `${brokers}`] });
  onTestFinished(() => cluster.stop());
  await runSql(cluster, STATEMENTS);
  return cluster;
}

test.each([1, 3])("XC28 each round is exact, also after a backlog and a kill (%i brokers)", TEST, async (brokers) => {
  const cluster = await startWithQueries(brokers);
  const [cities, users] = [await subscribe(cluster, "cities_a"), await subscribe(cluster, "users_b")];
  for (let round = 0; round < 4; round++) {
    const books = generate(round, 30);
    await write(cluster, books);
    await expectResults(cluster, books);
    await Promise.all([cities(citiesOf(books.a)), users(usersOf(books.b))]);
    if (round % 2 === 1) await write(cluster, generate(round, 300));
    await clear(cluster);
    await Promise.all([cities([]), users([])]);
  }
  // Several clears in a row stop queries that are still starting.
  await Promise.all([clear(cluster), clear(cluster)]);
  const books = generate(5, 30);
  await write(cluster, books);
  await expectResults(cluster, books);
  const before = await queriesAt(cluster);
  const { data: topics } = await cluster.json<{ data: { name: string }[] }>("/topics?internal=true&limit=1000");
  const internal = topics.map(({ name }) => name).filter((name) => /^_vitrine-sql-.*(?<!-commands)$/.test(name));
  expect(internal.length).toBeGreaterThan(0);
  expect(internal.filter((name) => !before.some((query) => name.startsWith(query.application_id)))).toEqual([]);
  killSql(cluster);
  await expect.poll(() => queriesAt(cluster), POLL).toEqual(before);
  await expectResults(cluster, books);
  await clear(cluster);
  await write(cluster, books);
  await expectResults(cluster, books);
});

test("XC9 a push query that stays open counts from zero, and keeps its LIMIT", TEST, async () => {
  await using cluster = await startCluster({ ephemeral: true, args: ["--brokers", "1", "--topic", "clicks:1"] });
  const click = () => post(cluster, "/topics/clicks/values", { page: "home" });
  await click();
  const select = "SELECT page, COUNT(*) AS n FROM clicks GROUP BY page EMIT CHANGES LIMIT 3";
  const lines = jsonLines(await post(cluster, "/sql?from=earliest", select));
  const next = async () => Object.values((await lines.next()).value ?? {});
  expect(await next()).toEqual(["home", 1]);
  await click();
  expect(await next()).toEqual(["home", 2]);
  expect((await cluster.control("/clear")).status).toBe(204);
  await click();
  expect([await next(), (await lines.next()).done]).toEqual([["home", 1], true]);
});

describeWith(earlierRelease(PREVIOUS_RELEASE), "a SQL server of the previous release", ({ entry }) => {
  test("XC8 it runs the same applications, also after a kill between the two steps", TEST, async () => {
    await using cluster = await startCluster({ ephemeral: true, args: ["--brokers", "1"] });
    const stateDir = mkdtempSync(join(tmpdir(), "vitrine-sql-clear-"));
    onTestFinished(() => rmSync(stateDir, { recursive: true, force: true }));
    const args = ["--bootstrap-server", cluster.bootstrapServers, "--state-dir", stateDir];
    await using earlier = await startSqlServer(args, entry);
    // While it is connected, new queries get plans that it can run.
    expect(await queriesAt(cluster, earlier.url)).toEqual([]);
    await runSql(cluster, STATEMENTS);
    const { id: paused } = (await queriesAt(cluster)).find(({ id }) => id.includes("TIERS_A"))!;
    for (let round = 0; round < 3; round++) {
      const books = generate(round, 30);
      await write(cluster, books);
      await expectResults(cluster, books);
      await runSql(cluster, `PAUSE ${paused}`);
      await write(cluster, generate(round, 300));
      if (round === 1) {
        expect((await post(cluster, "/sql/clear/begin", "")).status).toBe(200);
        killSql(cluster);
        const states = async () => new Set((await queriesAt(cluster)).map(({ state }) => state));
        await expect.poll(states, POLL).toEqual(new Set(["PAUSED"]));
      }
      await clear(cluster, { hasPausedQuery: true });
      const queries = await queriesAt(cluster);
      expect(queries.filter(({ state }) => state !== "RUNNING")).toMatchObject([{ id: paused, state: "PAUSED" }]);
      expect(await queriesAt(cluster, earlier.url)).toEqual(queries);
      await runSql(cluster, `RESUME ${paused}`);
    }
  });
});

test("XC28 a durable cluster rejects the steps of a clear", TEST, async () => {
  await using cluster = await startCluster({ args: ["--brokers", "1"] });
  for (const step of ["begin", "end"]) {
    const response = await post(cluster, `/sql/clear/${step}`, "");
    expect([response.status, await response.text()]).toEqual([400, expect.stringContaining("--ephemeral")]);
  }
});

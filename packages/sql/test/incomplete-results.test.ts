/** A result is right, or its reader gets an error whose repair works (XC42, XC43). */
import { randomBelow, seededRandom } from "@vitrine/core";
import { Authorizer, permissionsOf } from "@vitrine/security";
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from "vitest";
import { type OneBroker, startBroker } from "../../connect/test/one-broker.ts";
import { skipWaits } from "../../connect/test/skipped-waits.ts";
import type { SqlService } from "../src/server/service.ts";
import { recordsOf } from "./rebuild-harness.ts";
import { ANYONE, Client, startService, until } from "./service-harness.ts";

skipWaits();

vi.setConfig({ testTimeout: 60_000 });

let cluster: OneBroker;
beforeAll(async () => {
  cluster = await startBroker({ "offsets.topic.num.partitions": "1", "transaction.state.log.num.partitions": "1" });
});
afterAll(() => cluster.stop());

const on = (topic: string, partitions = 2) =>
  `WITH (KAFKA_TOPIC='${topic}', VALUE_FORMAT='JSON', PARTITIONS=${partitions});`;
const expectRows = (client: Client, sql: string, rows: unknown) =>
  until(async () => expect(await client.rows(sql)).toEqual(rows));
const failureOf = (client: Client, sql: string, cause: RegExp) =>
  until(async () => {
    const failure = await client.failure(sql);
    expect(failure).toMatch(/^incompleteResult: /);
    expect(failure).toMatch(cause);
    return failure;
  });

/** A session that has run the statement that the error names. */
async function accepting(service: SqlService, failure: string): Promise<Client> {
  const client = new Client(service, ANYONE);
  await client.run(/SET '[^;]+;/.exec(failure)![0]);
  return client;
}

/** Returns whether the subscription is current. */
async function watch(service: SqlService, table: string): Promise<() => boolean> {
  const closing = new AbortController();
  onTestFinished(() => closing.abort());
  const { events } = await service.subscribe(table, null, new Client(service, ANYONE, closing.signal).session);
  let isCurrent = false;
  void (async () => {
    for await (const { event, data } of events)
      if (event === "caught-up" || event === "stale") isCurrent = event === "caught-up" && data === "{}";
  })().catch(() => undefined);
  return () => isCurrent;
}

test("XC42 a paused query fails the readers of all later tables, and a rebuild makes them wait", async () => {
  const { client, service } = startService(cluster.engine, "paused");
  await client.run(`CREATE STREAM clicks (page STRING KEY, n INT) ${on("clicks")}
    CREATE STREAM large AS SELECT * FROM clicks WHERE n > 1;
    CREATE TABLE by_page AS SELECT page, SUM(n) AS n FROM large GROUP BY page;
    INSERT INTO clicks VALUES ('a', 2), ('b', 3), ('a', 1);`);
  const sum = "SELECT SUM(n) FROM by_page";
  await expectRows(client, sum, [[5]]);
  await client.run(`PAUSE ${(await client.queries())[0]!.id}; INSERT INTO clicks VALUES ('b', 10)`);
  const failure = await failureOf(client, sum, /is paused/);
  expect(await (await accepting(service, failure)).rows(sum)).toEqual([[5]]);
  expect(await client.rows("SELECT SUM(n) FROM clicks")).toEqual([[16]]);
  await client.run(/run (RESUME \w+)/.exec(failure)![1]!);
  await expectRows(client, sum, [[15]]);

  await client.run("REBUILD by_page AS SELECT page, SUM(n * 2) AS n FROM large GROUP BY page");
  expect(await client.rows(sum)).toEqual([[30]]);
});

test("XC43 a table and its totals fail exactly while a key's newest record is bad, also after a restart", async () => {
  let server = startService(cluster.engine, "rows");
  await server.client.run(`CREATE TABLE stock (id STRING PRIMARY KEY, n INT) ${on("stock")}
    CREATE TABLE stock_total AS SELECT 1 AS one, SUM(n) AS n FROM stock GROUP BY 1;`);
  const random = seededRandom(3);
  const keys = ["a", "b", "c"];
  const model = new Map<string, number | "bad">([["kept", 100]]);
  await cluster.write("stock", [{ key: "kept", value: { n: 100 } }]);
  const outcomes = new Set<string>();
  for (let step = 0; step < 24; step++) {
    if (step === 12) {
      await server.service.close();
      server = startService(cluster.engine, "rows", { stateDir: server.stateDir });
    }
    const { client } = server;
    const key = keys[randomBelow(random, keys.length)]!;
    const kind = randomBelow(random, 7);
    await cluster.write("stock", [{ key, value: kind === 2 ? null : ([{ n: "five" }, "{"][kind] ?? { n: step }) }]);
    if (kind === 2) model.delete(key);
    else model.set(key, kind < 2 ? "bad" : step);
    const values = [...model.values()];
    const badCount = values.filter((value) => value === "bad").length;
    outcomes.add(`${badCount > 0} ${outcomes.size > 0}`);
    if (badCount > 0) {
      await failureOf(client, "SELECT SUM(n) FROM stock", new RegExp(`newest record of ${badCount} key`));
      await failureOf(client, "SELECT n FROM stock_total", /Found \d+ unreadable.*Write or delete the keys/);
    } else {
      const sum = values.reduce<number>((total, value) => total + Number(value), 0);
      for (const sql of ["SELECT SUM(n) FROM stock", "SELECT n FROM stock_total"])
        await expectRows(client, sql, [[sum]]);
    }
    const lookup = `SELECT n FROM stock WHERE id = '${key}'`;
    if (kind < 2) await failureOf(client, lookup, kind === 0 ? /that column is NULL/ : /the key has no row/);
    else await expectRows(client, lookup, kind === 2 ? [] : [[step]]);
  }
  expect([...outcomes]).toEqual(expect.arrayContaining(["true true", "false true"]));
});

test("XC43 a watched table is current again once its bad row is overwritten, but not by a wider source", async () => {
  const { client, service } = startService(cluster.engine, "watched");
  await client.run(`CREATE TABLE fees (id STRING PRIMARY KEY, n INT) ${on("fees")}
    CREATE TABLE fee_count AS SELECT 1 AS one, COUNT(n) AS n FROM fees GROUP BY 1;`);
  const watched = [await watch(service, "fees"), await watch(service, "fee_count")];
  for (const n of [1, "one", 2, 2 ** 40]) {
    await cluster.write("fees", [{ key: "a", value: { n } }]);
    const fits = n === 1 || n === 2;
    await until(() => expect(watched.map((isCurrent) => isCurrent())).toEqual([fits, fits]));
  }
  await client.run(`CREATE OR REPLACE TABLE fees (id STRING PRIMARY KEY, n BIGINT) ${on("fees")}`);
  await expectRows(client, "SELECT n FROM fees", [[2 ** 40]]);
  const failure = await failureOf(client, "SELECT n FROM fee_count", /column N of FEES was widened to BIGINT/);
  await client.run(/run (REBUILD \w+)/.exec(failure)![1]!);
  expect(await client.rows("SELECT n FROM fee_count")).toEqual([[1]]);
});

test("XC43 a stream's unreadable record fails readers, but late records and NULL join keys do not", async () => {
  const { client, service } = startService(cluster.engine, "streams");
  await client.run(`CREATE STREAM sales (shop STRING KEY, n INT, owner STRING) ${on("sales", 1)}
    CREATE TABLE owners (id STRING PRIMARY KEY, town STRING) ${on("owners")}
    CREATE TABLE sold AS SELECT shop, SUM(n) AS n FROM sales GROUP BY shop;
    CREATE TABLE recent AS SELECT shop, COUNT(*) AS n FROM sales
      WINDOW TUMBLING (SIZE 1 SECOND, GRACE PERIOD 0 SECONDS) GROUP BY shop;
    CREATE STREAM owned AS SELECT owner, town FROM sales JOIN owners ON owner = id;`);
  const nowMs = Date.now();
  await client.run(`INSERT INTO sales (ROWTIME, shop, n) VALUES (${nowMs}, 'a', 1), (${nowMs - 60_000}, 'a', 2)`);
  await until(async () => {
    const reasons = (await client.queries()).flatMap(({ notices }) => notices.map(({ reason }) => reason));
    expect(reasons).toEqual(expect.arrayContaining(["late", "null_key"]));
  });
  await cluster.write("sales", [{ key: "a", value: { n: "many" } }]);
  await failureOf(client, "SELECT SUM(n) FROM sales", /cannot be read \(topic sales, partition \d, offset \d/);
  const failure = await failureOf(client, "SELECT n FROM sold", /Skipped 1 unreadable record/);
  // These two do not read the column.
  await expectRows(client, "SELECT COUNT(*) FROM owned", [[0]]);
  await expectRows(client, "SELECT SUM(n) FROM recent", [[2]]);

  const principal = { type: "User", name: "vera" };
  const acl = { principal: "User:vera", host: "*", permission: "ALLOW", operation: "READ" } as const;
  const authorizer = new Authorizer([{ ...acl, resourceType: "TOPIC", patternType: "LITERAL", resourceName: "SOLD" }], {
    superUsers: new Set(),
    allowIfNoAcl: false,
  });
  const stranger = new Client(service, { principal, permissions: permissionsOf(principal, () => authorizer) });
  expect(await failureOf(stranger, "SELECT n FROM sold", /incomplete/)).not.toContain("many");

  const tolerant = await accepting(service, failure);
  await expectRows(tolerant, "SELECT n FROM sold", [[3]]);
  expect(await tolerant.rowsAndNotices("SELECT SUM(n) FROM sales")).toEqual([[3], expect.stringMatching(/^Skipped 1/)]);
  await tolerant.run(/run (REBUILD \w+)/.exec(failure)![1]!);
  expect(await client.rows("SELECT n FROM sold")).toEqual([[3]]);
});

test("XC43 a table's record without a key is no row, and gets a notice", async () => {
  const { client } = startService(cluster.engine, "keyless");
  await client.run(`CREATE STREAM raw (id STRING KEY, n INT) ${on("keyless")}
    INSERT INTO raw VALUES ('a', 1), (NULL, 2);
    CREATE TABLE keyed (id STRING PRIMARY KEY, n INT) ${on("keyless")}
    CREATE TABLE by_n AS SELECT n, COUNT(*) AS c FROM keyed GROUP BY n;`);
  expect(await client.rowsAndNotices("SELECT * FROM keyed")).toEqual([
    ["a", 1],
    expect.stringContaining("1 record with a NULL key"),
  ]);
  await until(async () => expect(await client.rows("SELECT * FROM by_n")).toEqual([[1, 1]]));
});

test("XE42 XT3 text that cannot be cast fails every kind of query, and TRY_CAST gives NULL in each", async () => {
  const { client, service } = startService(cluster.engine, "casts");
  await client.run(`SET 'auto.offset.reset' = 'earliest'; CREATE STREAM texts (k STRING KEY, v STRING) ${on("texts")}
    INSERT INTO texts VALUES ('a', '1'), ('a', 'x'), ('a', '4');
    CREATE STREAM numbers AS SELECT k, COALESCE(CAST(v AS INT), 0) AS n FROM texts;
    CREATE TABLE summed AS SELECT k, COUNT(*) AS c, SUM(CAST(v AS INT)) AS n FROM texts GROUP BY k;
    CREATE STREAM tried AS SELECT k, TRY_CAST(v AS INT) AS n FROM texts;`);
  for (const emit of ["", " EMIT CHANGES LIMIT 3"]) {
    expect(await client.failure(`SELECT CAST(v AS INT) FROM texts${emit}`)).toMatch(/'x' is not a valid.*TRY_CAST/);
    expect(await client.rowsAndNotices(`SELECT TRY_CAST(v AS INT) FROM texts${emit}`)).toEqual([[1], [null], [4]]);
  }
  await expectRows(client, "SELECT n FROM tried", [[1], [null], [4]]);
  for (const [sql, rows] of [
    ["SELECT n FROM numbers", [[1], [4]]],
    ["SELECT c, n FROM summed", [[2, 5]]],
  ] as const) {
    const failure = await failureOf(client, sql, /'x' is not a valid/);
    await expectRows(await accepting(service, failure), sql, rows);
    const deadLetters = /PRINT '([^']+)'/.exec(failure)![1]!;
    await until(async () =>
      expect(await recordsOf(cluster.engine, deadLetters)).toMatchObject([{ value: '{"V":"x"}' }]),
    );
  }
  await client.run(`REBUILD summed AS SELECT k, COUNT(*) AS c, SUM(TRY_CAST(v AS INT)) AS n FROM texts GROUP BY k`);
  expect(await client.rows("SELECT c, n FROM summed")).toEqual([[3, 5]]);

  const tried = "TRY_CAST(3000000000 AS INT), TRY_CAST('x' AS NUMERIC), TRY_CAST('x' AS DATE), TRY_CAST('2' AS INT)";
  expect(await client.rowsAndNotices(`SELECT ${tried}`)).toEqual([[null, null, null, 2]]);
  expect(await client.failure("SELECT TRY_CAST(1 / 0 AS STRING)")).toContain("division by zero");
});

test("XC42 an unreadable record of a stream fails a push query as it does a pull query", async () => {
  const { client, service } = startService(cluster.engine, "pushed");
  await client.run(`SET 'auto.offset.reset' = 'earliest';
    CREATE STREAM any_values (v STRING) ${on("pushed", 1)} CREATE STREAM integers (v INT) ${on("pushed", 1)}
    INSERT INTO any_values VALUES ('1'), ('x'), ('3');`);
  for (const sql of ["SELECT v FROM integers", "SELECT v FROM integers EMIT CHANGES LIMIT 2"]) {
    const failure = await client.failure(sql);
    expect(failure).toMatch(/cannot be read.*offset 1/);
    const tolerant = await accepting(service, failure);
    await tolerant.run("SET 'auto.offset.reset' = 'earliest';");
    expect(await tolerant.rows(sql)).toEqual([[1], [3]]);
  }
});

import { Producer } from "@vitrine/kafka-client";
import { UNRESTRICTED } from "@vitrine/security";
import { describe, expect, onTestFinished, test } from "vitest";
import { skipWaits } from "../../connect/test/skipped-waits.ts";
import { ACCOUNTS, linesOf, progressOf, recordsOf, startCluster, untilLines, untilRebuilt } from "./rebuild-harness.ts";
import { Client, stream } from "./service-harness.ts";

skipWaits();

const totals = (least: number, more = "") =>
  `SELECT region, COUNT(*) AS n, SUM(balance) AS total${more} FROM accounts WHERE balance >= ${least} GROUP BY region`;

async function startPipeline() {
  const server = await startCluster();
  await server.client.run(
    `${ACCOUNTS} INSERT INTO accounts VALUES ('a', 'north', 90), ('b', 'north', 100), ('c', 'south', 10);
     CREATE TABLE totals AS ${totals(0)};
     CREATE TABLE sizes AS SELECT n, SUM(total) AS total FROM totals GROUP BY n;`,
  );
  await untilLines(server.client, "SELECT * FROM sizes", ["1 10", "2 190"]);
  return server;
}

describe("REBUILD", { timeout: 60_000 }, () => {
  test("XB7 only obsolete rows get tombstones, and dependents are complete when it has finished", async () => {
    const { client, engine } = await startPipeline();
    await client.run(`REBUILD totals AS ${totals(100, ", AVG(balance) AS mean")}`);
    await untilRebuilt(client);
    expect((await recordsOf(engine, "TOTALS")).filter(({ value }) => value === null)).toMatchObject([{ key: "south" }]);
    expect(await linesOf(client, "SELECT * FROM totals")).toEqual(["north 1 100 100"]);
    expect(await linesOf(client, "SELECT * FROM sizes")).toEqual(["1 100"]);
    await client.run("INSERT INTO accounts VALUES ('a', 'north', 0), ('c', 'south', 200)");
    await untilLines(client, "SELECT * FROM sizes", ["1 300"]);
  });

  test("XB7 a subscription reconnects to a result that has got a column, and arrives at its rows", async () => {
    const { client, service } = await startPipeline();
    const rows = new Map<string, unknown>();
    let cursor: string | null = null;
    const follow = async (isDone: () => Promise<boolean>) => {
      const subscription = await service.subscribe("TOTALS", cursor, client.session);
      onTestFinished(() => subscription.release());
      for await (const { event, data, cursor: next } of subscription.events) {
        cursor = next ?? cursor;
        if (event === "reset") rows.clear();
        const page = JSON.parse(data) as { rows: unknown[]; keys?: string[]; deleted?: number[] };
        for (const [at, key] of page.keys?.entries() ?? [])
          if (page.deleted?.includes(at)) rows.delete(key);
          else rows.set(key, page.rows[at]);
        if (event === "caught-up" && (await isDone())) return;
      }
    };
    const rebuild = () => client.run(`REBUILD totals AS ${totals(100, ", AVG(balance) AS mean")}`).then(() => false);
    await expect(follow(rebuild)).rejects.toMatchObject({ code: "notReady" });
    await untilRebuilt(client);
    await follow(() => Promise.resolve(true));
    expect([...rows.values()]).toEqual([["north", 1, 100, 100]]);
  });

  test("XB1 a definition that breaks a dependent, a key or a type is rejected, and changes nothing", async () => {
    const { client } = await startPipeline();
    const definitions = async () => (await client.queries()).map(({ sql, applicationId }) => [sql, applicationId]);
    const before = await definitions();
    const failure = (select: string) => client.failure(`REBUILD totals AS SELECT ${select}`);
    expect(await failure("region, COUNT(*) AS n FROM accounts GROUP BY region")).toMatch(
      /dependent table SIZES.*TOTAL/,
    );
    expect(await failure("balance, COUNT(*) AS n FROM accounts GROUP BY balance")).toContain("its key would change");
    expect(await failure("region, COUNT(*) > 0 AS n FROM accounts GROUP BY region")).toContain(
      "would become N BOOLEAN",
    );
    expect(await client.failure("REBUILD accounts")).toContain("no query computes ACCOUNTS");
    expect(await definitions()).toEqual(before);
  });

  test("XB11 results are stale until it has finished, and a second rebuild supersedes the first", async () => {
    const { client } = await startPipeline();
    const { id } = (await client.queries())[0]!;
    const staleness = async () => {
      const result = await client.accepting().query("SELECT * FROM sizes");
      result.close();
      return result.stale?.notice.message;
    };
    await client.run(`PAUSE ${id}; REBUILD ${id} AS ${totals(1_000)}`);
    expect(await progressOf(client)).toEqual([expect.stringContaining(`RESUME ${id}`), expect.any(String)]);
    expect(await staleness()).toContain("is being rebuilt, so its results are incomplete");
    expect(await client.failure("SELECT * FROM sizes")).toContain(`RESUME ${id}`);
    expect(await client.failure("CREATE TABLE more AS SELECT * FROM sizes")).toContain("SIZES is being rebuilt");
    await client.run(`REBUILD totals AS ${totals(50)}; RESUME ALL`);
    await untilRebuilt(client);
    expect([await linesOf(client, "SELECT * FROM sizes"), await staleness()]).toEqual([["2 190"], undefined]);
  });

  test("XB13 CREATE OR REPLACE cannot change a table's condition or columns, and REBUILD can", async () => {
    const { client } = await startPipeline();
    const replace = (select: string) => client.failure(`CREATE OR REPLACE TABLE totals AS ${select}`);
    expect(await replace(totals(0))).toBe("no error");
    for (const select of [totals(100), totals(0).replace(" FROM", ", 1 AS one FROM")])
      expect(await replace(select)).toContain("use REBUILD TOTALS AS SELECT");
    await client.run(`REBUILD totals AS ${totals(100)}`);
    await untilRebuilt(client);
    expect(await linesOf(client, "SELECT * FROM totals")).toEqual(["north 1 100"]);
    expect(await replace(totals(100))).toBe("no error");
  });

  test("XB1 a caller must be allowed to change every dependent", async () => {
    const { client, service } = await startCluster();
    const permissions = { ...UNRESTRICTED, allows: (operation: string) => !["ALTER", "DELETE"].includes(operation) };
    const as = (name: string) => new Client(service, { principal: { type: "User", name }, permissions });
    await as("ada").run(`${ACCOUNTS} CREATE TABLE totals AS ${totals(0)}`);
    await as("bob").run("CREATE TABLE copy AS SELECT * FROM totals");
    expect(await as("ada").failure("REBUILD totals")).toContain("User:ada cannot rebuild CTAS_COPY");
    await client.run("REBUILD totals");
    await untilRebuilt(client);
    expect((await client.queries()).map(({ creator }) => creator)).toEqual(["User:ada", "User:bob"]);
  });

  test("XB2 a source that has lost records is rejected", async () => {
    const { client, admin } = await startCluster();
    await client.run(
      `${stream("clicks")} CREATE TABLE counts AS SELECT k, COUNT(*) AS n FROM clicks GROUP BY k;
       INSERT INTO clicks VALUES ('a', 1), ('a', 1);`,
    );
    await untilLines(client, "SELECT * FROM counts", ["a 2"]);
    await admin.deleteRecords({ topic: "clicks", partition: 0 }, 1);
    expect(await client.failure("REBUILD counts")).toContain("lost the records before offset 1 of partition 0");
    await client.run("INSERT INTO clicks VALUES ('a', 1)");
    await untilLines(client, "SELECT * FROM counts", ["a 3"]);
  });

  test("XB5 a stream's records are replaced, unless a consumer group would get them twice", async () => {
    const { client, admin } = await startCluster();
    await client.run(
      `${stream("clicks")} CREATE STREAM big AS SELECT * FROM clicks WHERE v > 1;
       CREATE TABLE counts AS SELECT k, COUNT(*) AS n FROM big GROUP BY k;
       INSERT INTO clicks VALUES ('a', 1), ('a', 2), ('b', 3);`,
    );
    await untilLines(client, "SELECT * FROM counts", ["a 1", "b 1"]);
    await admin.alterOffsets("mailer", [{ topic: "BIG", partition: 0, offset: 2, leaderEpoch: -1, metadata: "" }]);
    const statement = "REBUILD big AS SELECT * FROM clicks WHERE v < 3";
    expect(await client.failure(statement)).toContain("would get duplicates: mailer");
    await admin.deleteGroup("mailer");
    const push = Array.fromAsync((await client.query("SELECT * FROM big EMIT CHANGES")).events).catch(String);
    expect((await client.run(statement)).warnings.join()).toContain("All records of stream BIG are deleted");
    expect(await push).toContain("stream BIG is being rebuilt");
    await untilRebuilt(client);
    expect(await linesOf(client, "SELECT * FROM big")).toEqual(["a 1", "a 2"]);
    await untilLines(client, "SELECT * FROM counts", ["a 2"]);
    // XB9: the records that the rebuild has deleted are not lost history.
    await client.run("REBUILD counts AS SELECT k, COUNT(*) AS n FROM big WHERE v = 1 GROUP BY k");
    await untilLines(client, "SELECT * FROM counts", ["a 1"]);
  });

  test("XB3 queries whose sources have got more partitions have the same results before and after it", async () => {
    const { client, admin, engine } = await startCluster();
    const ids = Array.from({ length: 12 }, (_, index) => `k${index}`);
    const insert = (balance: number) =>
      client.run(
        `INSERT INTO accounts VALUES ${ids.map((id) => `('${id}', 'north', ${balance})`).join()};
         INSERT INTO clicks VALUES ${ids.map((id) => `('${id}', 1)`).join()};`,
      );
    await client.run(
      `${ACCOUNTS} ${stream("clicks")} CREATE TABLE totals AS ${totals(0)};
       CREATE TABLE copy AS SELECT id, balance FROM accounts;
       CREATE TABLE counts WITH (PARTITIONS = 5) AS SELECT k, COUNT(*) AS n FROM clicks GROUP BY k;`,
    );
    await insert(1);
    await untilLines(client, "SELECT * FROM totals", ["north 12 12"]);
    await untilLines(client, "SELECT SUM(n) FROM counts", ["12"]);
    for (const topic of ["accounts", "clicks"]) await admin.createPartitions(topic, 5);
    await admin.reloadMetadata(["accounts", "clicks"]);
    await insert(2);
    for (let round = 0; round < 3; round++) {
      if (round > 0) await client.run("REBUILD totals; REBUILD copy; REBUILD counts;");
      await untilRebuilt(client);
      await untilLines(client, "SELECT * FROM totals", ["north 12 24"]);
      await untilLines(client, "SELECT balance, COUNT(*) FROM copy GROUP BY balance", ["2 12"]);
      await untilLines(client, "SELECT n, COUNT(*) FROM counts GROUP BY n", ["2 12"]);
      expect((await client.queries()).flatMap(({ notices }) => notices)).toEqual([]);
    }
    await new Producer(engine).produceAll(ids.slice(1).map((key) => ({ topic: "accounts", key, value: null })));
    await untilLines(client, "SELECT * FROM totals", ["north 1 2"]);
  });

  test("XB7 an obsolete window gets a tombstone with the header that the JDBC sink needs", async () => {
    const { client, engine } = await startCluster();
    const select = (where: string) =>
      `SELECT k, COUNT(*) AS n FROM clicks WINDOW TUMBLING (SIZE 1 MINUTE) WHERE ${where} GROUP BY k`;
    const nowMs = Date.now();
    await client.run(
      `${stream("clicks")} CREATE TABLE counts AS ${select("v > 0")};
       INSERT INTO clicks (ROWTIME, k, v) VALUES (${nowMs - 120_000}, 'a', 1), (${nowMs}, 'a', 2), (${nowMs}, 'a', 3);`,
    );
    await untilLines(client, "SELECT k, n FROM counts", ["a 1", "a 2"]);
    await client.run(`REBUILD counts AS ${select("v > 2")}`);
    await untilRebuilt(client);
    await untilLines(client, "SELECT k, n FROM counts", ["a 1"]);
    const [first, ...others] = await recordsOf(engine, "COUNTS");
    expect(first!.headers).not.toEqual([]);
    expect(others.filter(({ value }) => value === null)).toMatchObject([{ key: first!.key, headers: first!.headers }]);
  });
});

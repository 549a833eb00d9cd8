/** What a rebuild must not delete or change. */
import { Producer } from "@vitrine/kafka-client";
import { UNRESTRICTED } from "@vitrine/security";
import { describe, expect, test } from "vitest";
import { skipWaits } from "../../connect/test/skipped-waits.ts";
import { linesOf, progressOf, recordsOf, startCluster, untilLines, untilRebuilt } from "./rebuild-harness.ts";
import { Client, ANYONE, stream, until } from "./service-harness.ts";

skipWaits();

const COUNTS = "SELECT k, COUNT(*) AS n FROM clicks GROUP BY k";
const BEFORE_MAX = "message.timestamp.before.max.ms";
const committedAt = (topic: string, partition: number, offset: number) => ({
  topic,
  partition,
  offset,
  leaderEpoch: -1,
  metadata: "",
});

/** The table COUNTS or the stream COPY, over three clicks. */
async function startResult(name: "COUNTS" | "COPY", settings = "") {
  const server = await startCluster();
  const create = name === "COUNTS" ? `TABLE counts AS ${COUNTS}` : "STREAM copy AS SELECT * FROM clicks";
  const lines = name === "COUNTS" ? ["a 1", "b 2"] : ["a 1", "b 2", "b 3"];
  await server.client.run(
    `SET 'auto.offset.reset' = 'earliest'; ${settings} ${stream("clicks")} CREATE ${create};
     INSERT INTO clicks VALUES ('a', 1), ('b', 2), ('b', 3);`,
  );
  await untilLines(server.client, `SELECT * FROM ${name}`, lines);
  return { ...server, create, lines, id: (await server.client.queries())[0]!.id };
}

function untilProgress(client: Client, text: string): Promise<void> {
  return until(async () => expect((await progressOf(client)).join()).toContain(text));
}

describe("REBUILD", { timeout: 60_000 }, () => {
  test("XB2 a table's source is complete after compaction, but not after a loss that preceded it", async () => {
    const { client, admin, engine } = await startCluster({}, { "log.cleaner.backoff.ms": "10" });
    await client.run(
      `CREATE TABLE users (id STRING PRIMARY KEY, v INT)
         WITH (KAFKA_TOPIC = 'users', VALUE_FORMAT = 'JSON', PARTITIONS = 1);
       CREATE TABLE copy AS SELECT * FROM users; INSERT INTO users VALUES ('a', 1), ('a', 2), ('b', 3);`,
    );
    await admin.alterTopicConfigs("users", [["max.compaction.lag.ms", "1"]]);
    await until(async () => expect(await recordsOf(engine, "users")).toHaveLength(2));
    await client.run("REBUILD copy");
    await untilRebuilt(client);
    await admin.alterTopicConfigs("users", [["cleanup.policy", "delete"]]);
    await admin.deleteRecords({ topic: "users", partition: 0 }, 2);
    await admin.alterTopicConfigs("users", [["cleanup.policy", "compact"]]);
    expect(await client.failure("REBUILD copy")).toContain("lost the records before offset 2");
    expect(await linesOf(client, "SELECT * FROM copy")).toEqual(["a 2", "b 3"]);
  });

  test("XB2 a recreated source is rejected, also after a replacement, and the error's statements work", async () => {
    const { client, admin, id, create } = await startResult("COUNTS");
    await admin.deleteTopic("clicks");
    await admin.createTopic({ name: "clicks", partitions: 1, replicationFactor: 1, configs: {} });
    await client.run(`INSERT INTO clicks VALUES ('c', 1); CREATE OR REPLACE ${create}`);
    expect(await client.failure("REBUILD counts")).toMatch(`deleted and created again`);
    expect(await client.failure("REBUILD counts")).toContain(`TERMINATE ${id}`);
    await client.run(`TERMINATE ${id}; CREATE OR REPLACE ${create}`);
    await untilRebuilt(client);
    expect(await linesOf(client, "SELECT * FROM counts")).toEqual(["c 1"]);
  });

  test.each(["COUNTS", "COPY"] as const)("XB14 %s stays if its source loses records before the start", async (name) => {
    const { client, admin, id, lines } = await startResult(name);
    await client.run(`PAUSE ${id}; REBUILD ${name}`);
    await admin.deleteRecords({ topic: "clicks", partition: 0 }, 2);
    await client.run(`RESUME ${id}`);
    await untilProgress(client, `TERMINATE ${id}`);
    await client.run(`TERMINATE ${id}`);
    expect(await linesOf(client, `SELECT * FROM ${name}`)).toEqual(lines);
    await client.run(`SET 'auto.offset.reset' = 'earliest'; CREATE TABLE remaining AS ${COUNTS}`);
    await untilLines(client, "SELECT * FROM remaining", ["b 1"]);
  });

  test("XB14 a stream stays while a consumer group that came after the statement has offsets", async () => {
    const { client, admin, engine, id } = await startResult("COPY");
    await client.run(`PAUSE ${id}; REBUILD copy AS SELECT * FROM clicks WHERE v = 1`);
    await admin.alterOffsets("mailer", [committedAt("COPY", 0, 2)]);
    await client.run(`RESUME ${id}`);
    await untilProgress(client, "would get duplicates");
    expect(await recordsOf(engine, "COPY")).toHaveLength(3);
    await admin.deleteGroup("mailer");
    await untilRebuilt(client);
    expect(await linesOf(client, "SELECT * FROM copy")).toEqual(["a 1"]);
  });

  test("XB2 a loss during the computation leaves a notice", async () => {
    let isAllowed = true;
    const { client, admin } = await startCluster({
      permissionsOf: () => Promise.resolve(isAllowed ? UNRESTRICTED : null),
      permissionCheckIntervalMs: 20,
    });
    await client.run(
      `${stream("clicks")} CREATE TABLE counts AS ${COUNTS}; INSERT INTO clicks VALUES ('a', 1), ('b', 1);`,
    );
    isAllowed = false;
    await client.run("REBUILD counts");
    await untilProgress(client, "0% of its sources");
    await admin.deleteRecords({ topic: "clicks", partition: 0 }, 1);
    isAllowed = true;
    await untilRebuilt(client);
    expect(JSON.stringify((await client.queries())[0]!.notices)).toContain("The last rebuild may be incomplete");
  });

  test("XB11 a paused stream is not emptied", async () => {
    const { client, engine, id } = await startResult("COPY");
    await client.run(`CREATE STREAM other AS SELECT * FROM clicks; PAUSE ${id}; REBUILD copy; REBUILD other`);
    await until(async () => expect(await progressOf(client)).toEqual([expect.stringContaining(`RESUME ${id}`)]));
    expect(await recordsOf(engine, "COPY")).toHaveLength(3);
  });

  test("XB7 a row that has moved to an added partition replaces the old one, in any order of reading", async () => {
    const { client, admin, engine } = await startCluster();
    const ids = Array.from({ length: 12 }, (_, index) => `k${index}`).sort();
    const select = (most: number) => `SELECT k, MAX(v) AS v FROM clicks WHERE v <= ${most} GROUP BY k`;
    const nowMs = Date.now();
    const rows = [1, 2].flatMap((v) => ids.map((id) => `(${nowMs - 9_000 + v * 1_000}, '${id}', ${v})`));
    await client.run(
      `${stream("clicks")} CREATE TABLE most AS ${select(2)};
       CREATE TABLE sizes AS SELECT v, COUNT(*) AS n FROM most GROUP BY v;
       INSERT INTO clicks (ROWTIME, k, v) VALUES ${rows.join()};`,
    );
    await untilLines(client, "SELECT * FROM sizes", ["2 12"]);
    await admin.createPartitions("MOST", 3);
    await admin.alterOffsets("sink", [committedAt("MOST", 0, 0)]);
    await client.run(`REBUILD most AS ${select(1)}`);
    // The sink could otherwise apply a tombstone after the row that is in another partition.
    await untilProgress(client, "have read the tombstones");
    const last = (await recordsOf(engine, "MOST")).findLast(({ value }) => value === null)!;
    await admin.alterOffsets("sink", [committedAt("MOST", 0, last.offset + 1)]);
    for (const most of [1, 2, 1]) {
      await untilRebuilt(client);
      const lines = ids.map((id) => `${id} ${most}`).sort();
      expect(await linesOf(client, "SELECT * FROM most")).toEqual(lines);
      expect(await linesOf(client, "SELECT * FROM sizes")).toEqual([`${most} 12`]);
      await client.run(
        `CREATE TABLE fresh (k STRING PRIMARY KEY, v INT) WITH (KAFKA_TOPIC = 'MOST', VALUE_FORMAT = 'JSON')`,
      );
      expect(await linesOf(client, "SELECT * FROM fresh")).toEqual(lines);
      const compacted = new Map(
        (await recordsOf(engine, "MOST")).map((row) => [`${row.partition} ${row.key}`, row.value]),
      );
      expect([...compacted.values()].filter((value) => value !== null)).toHaveLength(12);
      await client.run(`DROP TABLE fresh; REBUILD most AS ${select(3 - most)}`);
    }
  });

  test("XB15 it is rejected while the result topic rejects old timestamps, and the error's setting works", async () => {
    const { client, admin } = await startCluster();
    await client.run(
      `${stream("clicks")} CREATE TABLE counts AS ${COUNTS};
       INSERT INTO clicks (ROWTIME, k, v) VALUES (${Date.now() - 7_200_000}, 'a', 1);`,
    );
    await untilLines(client, "SELECT * FROM counts", ["a 1"]);
    await admin.alterTopicConfigs("COUNTS", [[BEFORE_MAX, "3600000"]]);
    const statement = "REBUILD counts AS SELECT k, COUNT(*) AS n FROM clicks WHERE v > 1 GROUP BY k";
    const fix = /--config (\S+)=(\d+)/.exec(await client.failure(statement));
    expect(fix?.[1]).toBe(BEFORE_MAX);
    await admin.alterTopicConfigs("COUNTS", [[BEFORE_MAX, fix![2]!]]);
    await client.run(statement);
    await untilRebuilt(client);
    expect(await linesOf(client, "SELECT * FROM counts")).toEqual([]);
  });

  test("XB16 only a setting of the session changes that of the query, with a warning", async () => {
    const { client, service } = await startCluster();
    const limit = "'ksql.functions.collect_list.limit'";
    const select =
      "SELECT k, ARRAY_LENGTH(COLLECT_LIST(v)) AS n, ARRAY_LENGTH(COLLECT_LIST(v, 1)) AS one FROM clicks GROUP BY k";
    await client.run(
      `${stream("clicks")} CREATE TABLE whole AS ${select}; SET ${limit} = '2'; CREATE TABLE limited AS ${select};
       INSERT INTO clicks VALUES ('a', 1), ('a', 2), ('a', 3); ALTER SYSTEM ${limit} = '1';`,
    );
    const other = new Client(service, ANYONE);
    await other.run(`REBUILD whole; REBUILD limited AS ${select}`);
    await untilRebuilt(client);
    expect(await linesOf(client, "SELECT * FROM whole")).toEqual(["a 3 1"]);
    expect(await linesOf(client, "SELECT * FROM limited")).toEqual(["a 2 1"]);
    expect((await client.run("REBUILD limited")).warnings.join()).not.toContain("collect_list");
    expect((await client.run("REBUILD whole")).warnings.join()).toContain("ksql.functions.collect_list.limit = 2");
    await untilRebuilt(client);
    expect(await linesOf(client, "SELECT * FROM whole")).toEqual(["a 2 1"]);
  });

  test("XB1 a comment is not a variable, and a statement with variables is told how to get the new meaning", async () => {
    const { client, cluster } = await startCluster();
    const disconnect = await cluster.connectAs("vitrine-sql", "0.6.0");
    const select = (from: string) => `SELECT k, CAST('on' AS BOOLEAN) AS b FROM ${from}`;
    await client.run(
      `${stream("clicks")} DEFINE source = 'clicks'; CREATE STREAM variable AS ${select("${source}")};
       CREATE STREAM noted AS /* not \${source} */ ${select("clicks")}; INSERT INTO clicks VALUES ('a', 1)`,
    );
    disconnect();
    await client.run("REBUILD variable; REBUILD noted");
    await untilRebuilt(client);
    expect(await linesOf(client, "SELECT * FROM noted")).toEqual(["a true"]);
    expect(JSON.stringify(await client.queries())).toContain("REBUILD VARIABLE AS SELECT");
    await client.run(`REBUILD variable AS ${select("${source}")}`);
    await untilRebuilt(client);
    expect(await linesOf(client, "SELECT * FROM variable")).toEqual(["a true"]);
  });

  test.each(["COUNTS", "COPY"] as const)("XB17 it is rejected while %s has another producer's record", async (name) => {
    const { client, engine, admin, lines } = await startResult(name, "SET 'processing.guarantee' = 'exactly_once_v2';");
    const rebuild = async () => {
      await client.run(`REBUILD ${name}`);
      await untilRebuilt(client);
      await untilLines(client, `SELECT * FROM ${name}`, lines);
    };
    await rebuild();
    await client.run(`INSERT INTO ${name} VALUES ('y', 8), ('z', 9)`);
    const producer = new Producer(engine);
    const { offset } = await producer.produce({ topic: name, key: "y", value: null });
    expect(await client.failure(`REBUILD ${name}`)).toContain("has records of INSERT or another producer");
    if (name === "COUNTS") await producer.produce({ topic: name, key: "z", value: null });
    else await admin.deleteRecords({ topic: name, partition: 0 }, offset);
    await rebuild();
  });

  test.each([
    ["COUNTS", "at_least_once"],
    ["COPY", "exactly_once_v2"],
  ] as const)("XB17 it is rejected while %s (%s) has a record of another transaction", async (name, guarantee) => {
    const { client, engine } = await startResult(name, `SET 'processing.guarantee' = '${guarantee}';`);
    const producer = new Producer(engine, { transactionalId: "billing" });
    await producer.initTransactions();
    const write = async (end: () => Promise<unknown>) => {
      producer.beginTransaction();
      await producer.produce({ topic: name, key: "z", value: "{}" });
      await end();
    };
    await write(() => producer.abortTransaction());
    await client.run(`REBUILD ${name}`);
    await untilRebuilt(client);
    await write(() => producer.commitTransaction());
    await until(async () => expect((await linesOf(client, `SELECT * FROM ${name}`)).at(-1)).toBe("z null"));
    expect(await client.failure(`REBUILD ${name}`)).toContain("another producer");
  });

  test("XB14 XB17 a table stays while it has a row that another producer wrote after the statement", async () => {
    const { client, engine, id, lines } = await startResult("COUNTS");
    const producer = new Producer(engine);
    await client.run(`PAUSE ${id}; REBUILD counts`);
    await producer.produce({ topic: "COUNTS", key: "z", value: "{}" });
    await client.run(`RESUME ${id}`);
    await untilProgress(client, "another producer");
    await producer.produce({ topic: "COUNTS", key: "z", value: null });
    await untilRebuilt(client);
    expect(await linesOf(client, "SELECT * FROM counts")).toEqual(lines);
  });

  test("XB17 the results that a query once wrote without transactions are its own", async () => {
    const { client, create, lines } = await startResult("COUNTS", "SET 'processing.guarantee' = 'at_least_once';");
    await client.run(`SET 'processing.guarantee' = 'exactly_once_v2'; CREATE OR REPLACE ${create}; REBUILD counts`);
    await untilRebuilt(client);
    expect(await linesOf(client, "SELECT * FROM counts")).toEqual(lines);
    expect(await client.failure("INSERT INTO counts VALUES ('z', 9); REBUILD counts")).toContain("another producer");
  });
});

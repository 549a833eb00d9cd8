/** The readers of a table learn that NULL has given it another result than the pull query's. */
import { expect, test } from "vitest";
import { startCluster, untilLines } from "./rebuild-harness.ts";
import { until } from "./service-harness.ts";

/** Each has its rows before and after a row with NULL arrives, and its notice then. */
const CASES = [
  ["id, a FROM x WHERE a NOT IN (1, 2)", ["1 5"], ["1 5", "2 null", "3 6"], "NOT IN"],
  ["id, a FROM x WHERE NOT (s LIKE 'a%')", ["1 5"], ["1 5", "2 null", "3 6"], "NOT LIKE"],
  ["id, s NOT LIKE 'a%' AS v FROM x", ["1 true"], ["1 true", "2 true", "3 true"], "NOT LIKE"],
  ["g, AVG(a) AS v FROM x GROUP BY g", ["1 5"], ["1 5", "2 0", "3 6"], "AVG is 0"],
  ["id, a FROM x WHERE a NOT IN (1, 2) AND a IS NOT NULL", ["1 5"], ["1 5", "3 6"], null],
] as const;

test("XE39 NOT and AVG have a notice from the first result that differs", { timeout: 60_000 }, async () => {
  const { client } = await startCluster();
  const noticeOf = async (at: number) => {
    const result = await client.query(`SELECT * FROM t${at}`);
    result.close();
    return result.upstream?.notice.message ?? "";
  };
  await client.run(
    `CREATE TABLE x (id INT PRIMARY KEY, g INT, a INT, s STRING)
       WITH (KAFKA_TOPIC = 'x', VALUE_FORMAT = 'JSON', PARTITIONS = 1);
     ${CASES.map(([select], at) => `CREATE TABLE t${at} AS SELECT ${select};`).join(" ")}
     INSERT INTO x VALUES (1, 1, 5, 'b');`,
  );
  for (const [at, [select, before]] of CASES.entries()) {
    await untilLines(client, `SELECT * FROM t${at}`, before);
    expect(await noticeOf(at), select).toBe("");
  }
  await client.run("INSERT INTO x VALUES (2, 2, NULL, NULL), (3, 3, 6, 'c')");
  for (const [at, [select, , after, notice]] of CASES.entries()) {
    await untilLines(client, `SELECT * FROM t${at}`, after);
    if (notice !== null) await until(async () => expect(await noticeOf(at), select).toContain(notice));
  }
  expect(await noticeOf(CASES.length - 1)).toBe("");
});

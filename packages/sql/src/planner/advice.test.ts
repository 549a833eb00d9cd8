import { expect, test } from "vitest";
import { SqlTestDriver } from "../testing/index.ts";
import { adviceFor, includingAdvice } from "./advice.ts";
import { catalog, json, parse } from "./test-catalog.ts";

function advice(sql: string): string {
  const { query } = parse<"select">(`SELECT ${sql}`);
  const notices = adviceFor(query, query.emit && { catalog, retainsRows: true });
  return notices.map(({ reason, message }) => `${reason}: ${message}`).join("\n");
}

test.each([
  ["REGEXP_EXTRACT(u, 'a(.)', 1) FROM s", /^swapped_arguments: .* Write REGEXP_EXTRACT\('a\(.\)', U, 1\)/],
  ["* FROM (SELECT (SELECT REGEXP_EXTRACT_ALL('a1', '[0-9]')))", /^swapped_arguments/],
  ["n FROM s WHERE ROWTIME BETWEEN 1767225600 AND 1767312000", /^epoch_unit: 1767225600 .* ROWTIME/],
  ["n FROM s WHERE ROWTIME > NOW() - INTERVAL '1' HOUR EMIT CHANGES", /^never_expires: .* HOPPING/],
  ["n FROM s WHERE n NOT IN (1, 2) EMIT CHANGES", /^nonstandard: .* add AND N IS NOT NULL/],
  ["n FROM s WHERE NOT (u LIKE 'a%' OR n = 1) EMIT CHANGES", /^nonstandard: .* is FALSE if U is NULL/],
  ["n > 1 FROM s EMIT CHANGES", /^nonstandard/],
  ["u || '!' FROM s EMIT CHANGES", /^nonstandard: .* skips NULL/],
  ["u, AVG(n), STDDEV_SAMP(n) FROM s GROUP BY u EMIT CHANGES", /COUNT\(N\) > 0 .* STDDEV_SAMPLE\(N\)/],
  ["n FROM s WHERE u > '2026-03-01 07:30:00' EMIT CHANGES", /^nonstandard: .* write TIMESTAMP '2026-03-01 07:30:00'/],
  ["n FROM s WHERE u > '2026-3-1 7:30' EMIT CHANGES", /^nonstandard: .* write TIMESTAMP '2026-03-01 07:30'/],
  ["PARSE_TIMESTAMP(u, 'MMM ''day'' d HH:mm') FROM s", /^missing_year: .* 1970/],
  ["FROM_UNIXTIME(1767225600)", /^epoch_unit: 1767225600 .* FROM_UNIXTIME/],
])("XP34 SELECT %s gets advice", (sql, expected) => expect(advice(sql)).toMatch(expected));

test.each([
  "REGEXP_EXTRACT('a(.)', u), REGEXP_EXTRACT('[0-9]', 'a+1'), REGEXP_EXTRACT(u, u) FROM s",
  "PARSE_TIMESTAMP(u, 'HH:mm'), PARSE_DATE(u, 'd MMM yy') FROM s",
  "AVG(n) FROM s WHERE n NOT IN (1) AND ROWTIME > NOW() - INTERVAL '1' HOUR",
  "NOW(), CASE WHEN n > 1 THEN 1 END FROM s WHERE n <> 1 OR u IN ('2026-03-01') EMIT CHANGES",
  "n FROM s WHERE n NOT IN (1) AND n IS NOT NULL AND (u IS NULL OR u NOT LIKE 'a') EMIT CHANGES",
  "n FROM s WHERE u > TIMESTAMP '2026-03-01 07:30:00' AND NOT ROWTIME > '2026-03-01' EMIT CHANGES",
  "u, SUM(n), AVG(COALESCE(n, 0)), COUNT(*) > 1 FROM s GROUP BY u EMIT CHANGES",
])("XP34 SELECT %s gets none", (sql) => expect(advice(sql)).toBe(""));

test("XE32 XT6 a persistent query reports mixed epoch units, and a sum without values", () => {
  const driver = new SqlTestDriver();
  driver.run(`CREATE STREAM e (k STRING KEY, seconds BIGINT, n INT) ${json("e", ", PARTITIONS=1")};
    CREATE TABLE sums AS SELECT k, SUM(n) FROM e WHERE seconds < '2026-03-01' GROUP BY k;
    INSERT INTO e VALUES ('a', 5, 1), ('a', 5, NULL);`);
  expect(driver.notices()).toEqual([]);
  driver.run("INSERT INTO e VALUES ('b', 1790000000, NULL);");
  expect(driver.notices().map(({ reason }) => reason)).toEqual(["epoch_unit", "nonstandard"]);
});

test.each(["UPDATE", "DELETE"])("XT6 a sum is reported when a table's last value leaves by %s", (change) => {
  const driver = new SqlTestDriver();
  driver.run(`CREATE TABLE t (id INT PRIMARY KEY, g STRING, n INT) ${json("t", ", PARTITIONS=1")};
    CREATE TABLE small AS SELECT g, COUNT(*), SUM(n) FROM t GROUP BY g HAVING NOT (SUM(n) > 1);
    INSERT INTO t VALUES (1, 'a', 5), (2, 'a', NULL), (3, 'a', NULL), (3, 'a', 0), (1, 'a', 6);`);
  driver.write("T", { key: [3] });
  // A real 0, and an update of the only value, are standard.
  driver.run("INSERT INTO t VALUES (1, 'a', 0), (1, 'a', 7);");
  const differences = () => driver.notices().filter(({ reason }) => reason === "nonstandard");
  expect(differences()).toEqual([]);
  driver.restart();
  driver.write("T", { key: [1], value: change === "UPDATE" ? ["a", null] : null });
  expect(driver.read("SMALL").at(-1)!.value).toEqual([change === "UPDATE" ? 2 : 1, 0]);
  expect(differences()).toMatchObject([{ message: expect.stringContaining("SUM is 0 for a group") as string }]);
});

test("XE41 the cast of a literal gets advice if standard SQL rounds it up", () => {
  expect(advice("CAST(-2.5 AS INT) FROM s EMIT CHANGES")).toContain("dropped a fraction");
  expect(advice("CAST(2.4 AS INT), 2.5::INT FROM s EMIT CHANGES")).toBe("");
});

/** A persistent query over a stream with the text columns T and U, and a number N. */
function running(select: string): { driver: SqlTestDriver; insert: (t: string, u: string, n?: number) => string } {
  const driver = new SqlTestDriver();
  driver.run(`CREATE STREAM e (k STRING KEY, t STRING, u STRING, n BIGINT) ${json("e", ", PARTITIONS=1")};
    CREATE ${select.includes("GROUP BY") ? "TABLE" : "STREAM"} out AS SELECT k, ${select};`);
  const insert = (t: string, u: string, n?: number) => {
    driver.run(`INSERT INTO e (ROWTIME, k, t, u, n) VALUES (1790000000000, 'a', '${t}', '${u}', ${n ?? "NULL"});`);
    const notices = driver.notices().filter(({ reason }) => reason !== "filtered");
    return notices.map(({ reason, message }) => `${reason}: ${message}`).join("\n");
  };
  return { driver, insert };
}

test.each(["t FROM e WHERE t > u", "t FROM e WHERE t BETWEEN u AND '3'", "GREATEST(t, u) FROM e"])(
  "XE34 %s reports times whose order as text is wrong",
  (select) => {
    const { insert } = running(select);
    expect(insert("2026-03-01 pear", "2026-03-01Tapple")).toBe("");
    expect(insert("2026-03-01T10:00:00Z", "2026-03-01T09:00:00Z")).toBe("");
    expect(insert("2026-03-02T10:00:00+02:00", "2026-03-01 09:00")).toBe("");
    expect(insert("2026-03-01T10:00:00+02:00", "2026-03-01T09:00:00+00:00")).toMatch(/^nonstandard: .*AS TIMESTAMP/);
  },
);

test.each(["MAX(t)", "MIN(t)", "TOPK(t, 1)"])("XE34 %s reports such times, beside an earlier difference", (call) => {
  const { insert } = running(`${call}, SUM(n) FROM e GROUP BY k`);
  expect(insert("2026-03-01T09:00:00Z", "")).not.toContain("as text");
  expect(insert("2026-03-01T10:00:00+02:00", "")).toMatch(/^nonstandard: .*SUM is 0.*compared as text/);
});

test("XP34 advice does not hide a later notice with its reason", () => {
  const notice = { reason: "nonstandard", message: "Later.", count: null } as const;
  expect(includingAdvice(notice, [{ ...notice, message: "Advice." }]).message).toBe("Advice. Later.");
});

test.each([
  "FROM_UNIXTIME(n)",
  "DATE_TRUNC('day', n)",
  "DATE_PART('day', n, 'UTC')",
  "YEAR(n)",
  "ROWTIME - n",
  "n * 1e0 - ROWTIME",
])("XE32 %s reports epoch seconds", (expression) => {
  const { insert } = running(`${expression} AS x, ROWTIME - 14 * 86400000 AS fortnight_ago FROM e`);
  expect(insert("", "", 1_767_225_600_000)).toBe("");
  expect(insert("", "", 1_767_225_600)).toMatch(/^epoch_unit: 1767225600 looks like seconds/);
});

test.each(["DATE", "TIME"])("XE30 a failed cast of an ISO time to %s names one that works", (type) => {
  const [time, fix] = ["2026-03-01T10:00:00+02:00", `CAST(CAST(x AS TIMESTAMP) AS ${type})`];
  expect(running(`CAST(t AS ${type}) AS part FROM e`).insert(time, "")).toContain(fix);
  expect(running(`${fix.replace("x", "t")} AS part FROM e`).insert(time, "")).toBe("");
});

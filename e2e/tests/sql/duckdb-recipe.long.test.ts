/** The manual's recipe for reading a topic from DuckDB, and the command in a rejection (XL9), run as printed. */
import { execFile } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { delimiter, dirname, join } from "node:path";
import { promisify } from "node:util";
import { expect, onTestFinished, test } from "vitest";
import { startCluster } from "../../fixtures/cluster/cluster.ts";
import { vitrineEntry } from "../../fixtures/cluster/vitrine-entry.ts";
import { post, runSql } from "../../fixtures/http/sql-client.ts";
import { printedCommands } from "../../fixtures/manual/manual-blocks.ts";
import { describeWith } from "../../fixtures/system/prerequisite.ts";
import { findPython } from "../../references/clients/python.ts";

const SOURCES = `CREATE TABLE prices (item STRING PRIMARY KEY, price DECIMAL(22, 2))
    WITH (KAFKA_TOPIC = 'price-changes', VALUE_FORMAT = 'AVRO', PARTITIONS = 1);
  CREATE STREAM returns (item STRING) WITH (KAFKA_TOPIC = 'returned', VALUE_FORMAT = 'JSON', PARTITIONS = 1);
  INSERT INTO prices VALUES ('pen', 1), ('pen', 12345678901234567890.25), ('ink', 2);`;
const SALES = [
  { item: "pen", "Sold At": "2026-03-01T23:30:00-02:00", paid: "2026-03-01T10:00:00.123Z", shop: { city: "Oslo" } },
  { item: "ink", "Sold At": "2026-03-02T00:30:00Z", paid: "2026-03-01T11:00:00.000Z", shop: { city: "Bern" } },
];

/** Each with the cells of its result. */
const REJECTED = [
  [
    "SELECT shop->>'city', shop->city, rank() OVER (ORDER BY `Sold At`), ROWOFFSET >= 0 -- it's $HOME\n" +
      "FROM `shop-sales` ORDER BY 3;",
    "Bern,Bern,1,true Oslo,Oslo,2,true",
  ],
  [
    "SELECT s.item, sum(price) FROM shop-sales s, prices p WHERE s.item = p.item GROUP BY ROLLUP (s.item) ORDER BY 1",
    "ink,2.00 pen,12345678901234567890.25 NULL,12345678901234567892.25",
  ],
  [`(SELECT item FROM returns) UNION SELECT 'it''s "$HOME" $(pwd) \`pwd\` \\ !x'`, `it's "$HOME" $(pwd) \`pwd\` \\ !x`],
  ["DEFINE t = 'prices'; SELECT jaccard(item, 'ink'), length('a\nb') FROM ${t} ORDER BY 1", "0.2,3 1.0,3"],
  [
    `SELECT DISTINCT ON (item) extract(hour FROM "Sold At"), hour(paid AT TIME ZONE 'Asia/Tokyo')
     FROM "shop-sales" ORDER BY item`,
    "0,20 1,19",
  ],
] as const;

/** Each with its declared type, a value, and the type and text of that value in DuckDB. */
const TYPED = [
  ["DECIMAL(48, 10)", "0.1", "DECIMAL(38,10) 0.1000000000"],
  [
    "DECIMAL(54, 16)",
    "1234567890123456789012.1234567890123456",
    "DECIMAL(38,16) 1234567890123456789012.1234567890123456",
  ],
  ["DECIMAL(60, 30)", "-123456789012.25", "DECIMAL(38,2) -123456789012.25"],
  ["DECIMAL(20, 9)", "0.000000125", "DECIMAL(20,9) 0.000000125"],
  ["DECIMAL(50, 0)", `1${"0".repeat(37)}.0`, `DECIMAL(38,0) 1${"0".repeat(37)}`],
  ["INT", "1", "INTEGER 1"],
  ["BIGINT", "9007199254740993", "BIGINT 9007199254740993"],
  ["DOUBLE", "2", "DOUBLE 2.0"],
  ["BOOLEAN", "TRUE", "BOOLEAN true"],
  ["STRING", "'01-02-2026'", "VARCHAR 01-02-2026"],
  ["BYTES", "TO_BYTES('abc', 'utf8')", "BLOB abc"],
  ["DATE", "'2026-03-01'", "DATE 2026-03-01"],
  ["TIME", "'10:00:00.123'", "TIME 10:00:00.123"],
  ["TIMESTAMP", "'2026-03-01T23:30:00.123'", "TIMESTAMP 2026-03-01 23:30:00.123"],
  ["ARRAY<DECIMAL(4, 2)>", "ARRAY[0.1, NULL]", "DECIMAL(4,2)[] [0.10, NULL]"],
  ["MAP<STRING, DECIMAL(4, 2)>", "MAP('a' := 0.1)", "MAP(VARCHAR, DECIMAL(4,2)) {a=0.10}"],
  ["STRUCT<`it's` DECIMAL(4, 2)>", "STRUCT(`it's` := 0.1)", `STRUCT("it's" DECIMAL(4,2)) {'it\\'s': 0.10}`],
] as const;

function cellsOf(table: string): string {
  const rows = table
    .split("├")[1]!
    .split("\n")
    .filter((line) => line.startsWith("│"));
  return rows.map((row) => row.split(/ *│ */).slice(1, -1).join()).join(" ");
}

describeWith(findPython(), "the DuckDB recipe", ({ program }) => {
  test.each([false, true])("a rejection's command runs the query (secured: %s)", async (secure) => {
    await using cluster = await startCluster({ secure, args: ["--brokers", "1"] });
    await runSql(cluster, SOURCES);
    await post(cluster, "/topics/shop-sales/records", JSON.stringify(SALES.map((value) => ({ value }))));
    const bin = mkdtempSync(join(tmpdir(), "vitrine-duckdb-bin-"));
    onTestFinished(() => rmSync(bin, { recursive: true }));
    const launcher = `#!/bin/sh\nexec "${process.execPath}" "${await vitrineEntry()}" "$@"\n`;
    writeFileSync(join(bin, "vitrine"), launcher, { mode: 0o755 });
    const env = {
      PATH: `${bin}${delimiter}${dirname(program)}${delimiter}${process.env["PATH"]}`,
      TZ: "America/Lima",
      ...(secure && { VITRINE_CA_FILE: cluster.security.ca_file, VITRINE_PASSWORD: cluster.security.password }),
    };
    const detailOf = async (sql: string, url = "/sql") =>
      ((await (await post(cluster, url, sql)).json()) as { detail: string }).detail;
    const run = (detail: string) => promisify(execFile)("sh", ["-c", detail.split("duckdb): ")[1]!], { env });
    for (const [index, [sql, cells]] of REJECTED.entries()) {
      const url = new URL("/sql", index === 1 ? cluster.ready.ksql! : cluster.url);
      const detail = await detailOf(sql, url.href);
      expect(detail).toContain(url.origin);
      expect(detail).not.toContain("\n");
      if (secure) expect(detail).not.toContain(cluster.security.password);
      expect.soft(cellsOf((await run(detail)).stdout), sql).toBe(cells);
    }
    for (const sql of [
      "SELECT itme FROM prices",
      "SELECT item * 2 FROM prices",
      "SELECT rank() OVER () FROM prices EMIT CHANGES",
    ])
      expect(await detailOf(sql)).not.toContain("--duckdb");

    await post(cluster, "/topics/returned/records", '[{"value":[1]},{"value":{"item":"pen"}}]');
    const counting = await detailOf("SELECT count(*) OVER () FROM returns");
    const failed = await run(counting).catch((error: unknown) => error as { stderr: string });
    const accept = /SET 'accept[^;]+;/.exec(failed.stderr)![0];
    const { stdout, stderr } = await run(counting.replace("'SELECT", () => `"${accept}"' SELECT`));
    expect([cellsOf(stdout), stderr]).toEqual(["1", expect.stringContaining("unreadable")]);
    expect((await run(`${await detailOf("SELECT max(price) OVER () AS p FROM prices")} --json`)).stdout).toBe(
      '{"p":12345678901234567890.25}\n'.repeat(2),
    );
    await runSql(cluster, "DROP STREAM returns");
    await expect(run(counting)).rejects.toMatchObject({ stdout: "" });
  });

  test("declared columns keep their types and values, or fail the query", async () => {
    await using cluster = await startCluster({ args: ["--brokers", "1"] });
    const env = { ...process.env, PATH: `${dirname(program)}${delimiter}${process.env["PATH"]}`, TZ: "America/Lima" };
    const command = [await vitrineEntry(), "sql", "--duckdb", "--json", "--url", new URL(cluster.url).origin];
    const run = (sql: string) => promisify(execFile)(process.execPath, [...command, sql], { env });
    await runSql(
      cluster,
      `CREATE STREAM typed (id INT, ${TYPED.map(([type], at) => `c${at} ${type}`).join()})
         WITH (KAFKA_TOPIC = 'typed', VALUE_FORMAT = 'JSON', PARTITIONS = 1);`,
    );
    const types = "SELECT typeof(max(c0)) AS a, typeof(max(c9)) AS b FROM typed";
    const declared = { stdout: '{"a":"DECIMAL(38,10)","b":"VARCHAR"}\n' };
    expect(await run(types), "without rows").toMatchObject(declared);
    await runSql(cluster, "INSERT INTO typed (id) VALUES (0)");
    expect(await run(types), "with only NULL").toMatchObject(declared);

    await runSql(cluster, `INSERT INTO typed VALUES (1, ${TYPED.map(([, value]) => value).join()})`);
    await runSql(cluster, "INSERT INTO typed (id, c0) VALUES (2, 0.2)");
    const items = TYPED.map((_, at) => `typeof(c${at}) || ' ' || c${at}::VARCHAR AS c${at}`);
    const { stdout, stderr } = await run(`SELECT ${items.join()} FROM typed WHERE id = 1`);
    expect(Object.values(JSON.parse(stdout) as object)).toEqual(TYPED.map(([, , expected]) => expected));
    expect(stderr).toBe("");
    await runSql(cluster, `INSERT INTO typed (id, c4) VALUES (3, 1${"0".repeat(40)}.0)`);
    await expect(run("SELECT sum(c4) FROM typed")).rejects.toThrow(/C4 needs 41 digits/);
    const sum = await run(
      "SELECT sum(c0) = 0.3 AS a, hour(max(c13)::TIMESTAMPTZ AT TIME ZONE 'Asia/Tokyo') b FROM typed",
    );
    expect(sum.stdout).toBe('{"a":true,"b":8}\n');
    expect(sum.stderr).toContain("write x::TIMESTAMPTZ AT TIME ZONE");
  });

  test("ranks all records of a topic with OVER", async () => {
    await using cluster = await startCluster({ args: ["--brokers", "1"] });
    const cwd = mkdtempSync(join(tmpdir(), "vitrine-duckdb-"));
    onTestFinished(() => rmSync(cwd, { recursive: true }));
    // There are more than a search returns by default.
    const records = Array.from({ length: 1_200 }, (_, total) => ({
      value: { customer: total % 2 === 0 ? "ada" : "grace", item: `item-${total}`, total },
    }));
    await cluster.fetch("/topics/orders/records", { method: "POST", body: JSON.stringify(records) });
    const PATH = `${dirname(program)}${delimiter}${process.env["PATH"]}`;
    const env = { ...process.env, PATH, B: new URL(cluster.url).origin };
    const commands = printedCommands("sql.md", "duckdb");
    const { stdout } = await promisify(execFile)("sh", ["-ec", commands], { cwd, env });
    expect(stdout).toMatch(/ada\W+item-1198\W+1198\W+grace\W+item-1199\W+1199\W+$/);
  });
});

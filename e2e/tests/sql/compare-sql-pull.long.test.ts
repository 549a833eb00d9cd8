/** Seeded pull queries over tables with updates and tombstones, and ordinary ones over any source, equal DuckDB. */
import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";
import { randomBelow, seededRandom } from "@vitrine/core";
import { expect, test } from "vitest";
import { findPython } from "../../references/clients/python.ts";
import { ANALYST_QUERIES, analystSources } from "../../references/comparisons/sql-pull/analyst-queries.ts";
import { asOfCase } from "../../references/comparisons/sql-pull/as-of-queries.ts";
import { COLUMNS, literalOf, randomQuery, TABLES } from "../../references/comparisons/sql-pull/random-queries.ts";
import { standardCase } from "../../references/comparisons/sql-pull/standard-queries.ts";
import { startCluster } from "../../fixtures/cluster/cluster.ts";
import { describeWith } from "../../fixtures/system/prerequisite.ts";

const SEED = Number(process.env["VITRINE_TEST_SEED"] ?? 31);
const QUERIES = 500;
const CONCURRENT_QUERIES = 20;

/** Without trailing zeros or a negative zero, but with every digit. */
const canonical = (digits: string) => ({
  n: (/e/i.test(digits) ? String(Number(digits)) : digits)
    .replace(/(\.\d*?)0+$/, "$1")
    .replace(/\.$/, "")
    .replace(/^-0$/, "0"),
});

describeWith(findPython(), "pull queries compared with DuckDB", ({ program }) => {
  test("filters, joins, groups, orders and subqueries (XV6 XV7 XQ1 XQ6 XQ7 XQ11 XQ12 XQ13)", async () => {
    await using cluster = await startCluster({ args: ["--brokers", "1"] });
    const post = async (path: string, body: string, headers = {}) => {
      const response = await cluster.fetch(path, { method: "POST", body, headers });
      const text = await response.text();
      expect(response.ok, `${body.slice(0, 1_000)}\n${text}`).toBe(true);
      return text;
    };
    const random = seededRandom(SEED);
    const declared = COLUMNS.map(({ name, type }) => `${name} ${type}`).join(", ");
    const setup: string[] = [];
    for (const table of TABLES) {
      const settings = `kafka_topic = '${table}', key_format = 'DELIMITED', value_format = 'JSON', partitions = 3`;
      await post("/sql", `CREATE TABLE ${table} (id INT PRIMARY KEY, ${declared}) WITH (${settings})`);
      const rows = new Map<number, string>();
      const records = Array.from({ length: 70 }, () => {
        const id = randomBelow(random, 30);
        const cells = COLUMNS.map((column) => {
          const value = randomBelow(random, 5) === 0 ? null : column.values[randomBelow(random, column.values.length)]!;
          const json = column.kind === "string" ? JSON.stringify(value) : value;
          return { json: `"${column.name}":${json}`, sql: value === null ? "NULL" : literalOf(column.kind, value) };
        });
        const isDeleted = randomBelow(random, 6) === 0;
        if (isDeleted) rows.delete(id);
        else rows.set(id, `(${id}, ${cells.map(({ sql }) => sql).join(", ")})`);
        return `{"key":"${id}","value":${isDeleted ? 'null,"tombstone":true' : `{${cells.map(({ json }) => json).join(",")}}`}}`;
      });
      await post(`/topics/${table}/records`, `[${records.join(",")}]`, { "content-type": "application/json" });
      setup.push(
        `CREATE TABLE ${table} (id INT, ${declared})`,
        `INSERT INTO ${table} VALUES ${[...rows.values()].join(",")}`,
      );
    }

    const queries = Array.from({ length: QUERIES }, () => randomQuery(random));
    for (const { name, kind, columns, rows } of analystSources(random)) {
      const settings = `kafka_topic = '${name}', value_format = 'JSON', partitions = 3`;
      if (kind !== null) await post("/sql", `CREATE ${kind} ${name} (${columns}) WITH (${settings})`);
      const cells = rows.map((row) => Object.values<string | number | null>(row));
      const records = rows.map((value, at) => ({ key: String(cells[at]![0]), value }));
      await post(`/topics/${name}/records`, JSON.stringify(records), { "content-type": "application/json" });
      const tuples = cells.map((row) => `(${JSON.stringify(row).slice(1, -1).replaceAll('"', "'")})`);
      setup.push(`CREATE TABLE ${name} (${columns})`, `INSERT INTO ${name} VALUES ${tuples.join(",")}`);
    }
    queries.push(...ANALYST_QUERIES.map((sql) => ({ ours: sql, duckdb: sql, isOrdered: true })));
    const asOf = asOfCase(random);
    for (const { name, definition, records } of asOf.sources) {
      await post("/sql", `CREATE ${definition} WITH (kafka_topic = '${name}', value_format = 'JSON', partitions = 3)`);
      await post(`/topics/${name}/records`, JSON.stringify(records), { "content-type": "application/json" });
    }
    setup.push(...asOf.setup);
    queries.push(...asOf.queries);
    const standard = standardCase(random);
    await post("/topics/events/records", JSON.stringify(standard.records), { "content-type": "application/json" });
    setup.push(...standard.setup);
    queries.push(...standard.queries);
    const input = JSON.stringify({ setup, queries: queries.map(({ duckdb }) => duckdb) });
    const script = join(import.meta.dirname, "../../references/comparisons/sql-pull/run-duckdb.py");
    const duckdb = promisify(execFile)(program, [script], { maxBuffer: 1 << 28 });
    duckdb.child.stdin!.end(input);
    const runOurs = async () => {
      const texts: string[] = [];
      for (let at = 0; at < queries.length; at += CONCURRENT_QUERIES) {
        const batch = queries.slice(at, at + CONCURRENT_QUERIES);
        texts.push(...(await Promise.all(batch.map(({ ours }) => post("/sql", ours)))));
      }
      return texts;
    };
    const [{ stdout: output }, responses] = await Promise.all([duckdb, runOurs()]);
    const expected = JSON.parse(output, (key, value) => (key === "n" ? canonical(value).n : value)) as unknown[][];
    const exactly = (_key: string, value: unknown, context?: { source: string }) =>
      typeof value === "number" ? canonical(context!.source) : value;
    for (const [at, { ours, isOrdered }] of queries.entries()) {
      const lines = responses[at]!.split("\n").filter((line) => line !== "" && !line.startsWith('{"@notice"'));
      const [actual, wanted] = [lines.map((line) => Object.values(JSON.parse(line, exactly))), expected[at]!].map(
        (rows) => {
          const texts = rows.map((row) => JSON.stringify(row));
          return isOrdered ? texts : texts.toSorted();
        },
      );
      expect(actual, ours).toEqual(wanted);
    }
    expect(expected.slice(QUERIES)).not.toContainEqual([]);
    expect(expected.filter((rows) => rows.length > 1).length).toBeGreaterThan(QUERIES / 3);
  });
});

/** Calendar windows, DATE_TRUNC and DATE_PART equal DuckDB's results in zones with unusual changes of the clock. */
import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { expect, test } from "vitest";
import { SqlTestDriver } from "../../../packages/sql/src/testing/index.ts";
import { findPython } from "../../references/clients/python.ts";
import { describeWith } from "../../fixtures/system/prerequisite.ts";

const ZONES = ["Europe/Paris", "America/Sao_Paulo", "Australia/Lord_Howe", "Asia/Kathmandu"];
const UNITS = ["day", "week", "month", "quarter", "year"];
const FIELDS = [...UNITS, "dow", "isodow", "doy", "hour", "minute"];
const [FIRST_MS, END_MS] = [Date.UTC(2015, 11, 20), Date.UTC(2017, 0, 10)];
/** Every day has a record, each at another time. */
const STEP_MS = 17.25 * 3_600_000;

function windowQueries(zone: string, unit: string) {
  const [start, instant] = [
    `date_trunc('${unit}', timezone('${zone}', t))`,
    (local: string) => `epoch_ms(timezone('${zone}', ${local}))`,
  ];
  return {
    ours: `SELECT WINDOWSTART, WINDOWEND, MAX(UNIX_TIMESTAMP(DATE_TRUNC('${unit}', ROWTIME, '${zone}'))), COUNT(*)
      FROM s WINDOW TUMBLING (SIZE 1 ${unit}, TIME ZONE '${zone}') GROUP BY id EMIT CHANGES`,
    duckdb: `SELECT ${instant(start)}, ${instant(`${start} + INTERVAL 1 ${unit}`)}, ${instant(start)}, count(*)
      FROM s GROUP BY ALL ORDER BY 1`,
  };
}

function fieldQueries(zone: string) {
  const ours = FIELDS.map((field) => `DATE_PART('${field}', ROWTIME, '${zone}')`);
  const theirs = FIELDS.map((field) => `date_part('${field}', timezone('${zone}', t))`);
  return {
    ours: `SELECT ROWTIME, ${ours.join()} FROM s EMIT CHANGES`,
    duckdb: `SELECT epoch_ms(t), ${theirs.join()} FROM s ORDER BY 1`,
  };
}

describeWith(findPython(), "calendars compared with DuckDB", ({ program }) => {
  test("SK1 SK2 windows and fields over a leap year", () => {
    const queries = ZONES.flatMap((zone) => [fieldQueries(zone), ...UNITS.map((unit) => windowQueries(zone, unit))]);
    const setup = [
      `CREATE TABLE s AS SELECT to_timestamp(range // 1000) t FROM range(${FIRST_MS}, ${END_MS}, ${STEP_MS})`,
    ];
    const input = JSON.stringify({ setup, queries: queries.map(({ duckdb }) => duckdb) });
    const script = join(import.meta.dirname, "../../references/comparisons/sql-pull/run-duckdb.py");
    const expected = JSON.parse(execFileSync(program, [script], { input, encoding: "utf8" })) as { n: string }[][][];
    const sql = new SqlTestDriver("CREATE STREAM s (id INT KEY, v INT) WITH (KAFKA_TOPIC = 's', FORMAT = 'JSON')");
    for (let timestampMs = FIRST_MS; timestampMs < END_MS; timestampMs += STEP_MS)
      sql.write("S", { key: [1], value: [1], timestampMs });
    for (const [index, { ours }] of queries.entries()) {
      const latest = new Map(sql.query(ours).rows.map(({ values }) => [values[0], values]));
      expect([...latest.values()], ours).toEqual(expected[index]!.map((row) => row.map(({ n }) => Number(n))));
    }
  });
});

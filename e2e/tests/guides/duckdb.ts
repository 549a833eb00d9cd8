import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { ROOT } from "../../tools/run-command.ts";

const SCRIPT = join(ROOT, "e2e/references/comparisons/sql-pull/run-duckdb.py");

/** DuckDB's rows for a query over files in `cwd`. Numbers become doubles, so cast exact values and times to text. */
export function duckdbRows(python: string, cwd: string, query: string, setup: readonly string[] = []): unknown[][] {
  const input = JSON.stringify({ setup, queries: [query] });
  const output = execFileSync(python, [SCRIPT], { cwd, input, encoding: "utf8", maxBuffer: 64 << 20 });
  const withNumbers = (_: string, value: unknown) =>
    typeof value === "object" && value !== null && "n" in value ? Number(value.n) : value;
  return (JSON.parse(output, withNumbers) as unknown[][][])[0]!;
}

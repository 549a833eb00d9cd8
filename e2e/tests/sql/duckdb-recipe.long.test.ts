/** The manual's recipe for reading a topic from DuckDB runs as printed. */
import { execFile } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { delimiter, dirname, join } from "node:path";
import { promisify } from "node:util";
import { expect, onTestFinished, test } from "vitest";
import { startCluster } from "../../fixtures/cluster/cluster.ts";
import { printedCommands } from "../../fixtures/manual/manual-blocks.ts";
import { describeWith } from "../../fixtures/system/prerequisite.ts";
import { findPython } from "../../references/clients/python.ts";

describeWith(findPython(), "the DuckDB recipe", ({ program }) => {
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
    const commands = printedCommands("sql-operations.md", "duckdb");
    const { stdout } = await promisify(execFile)("sh", ["-ec", commands], { cwd, env });
    expect(stdout).toMatch(/ada\W+item-1198\W+1198\W+grace\W+item-1199\W+1199\W+$/);
  });
});

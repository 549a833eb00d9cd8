/** The example that needs PostgreSQL, run as the manual prints it. */
import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import SqliteFile from "better-sqlite3";
import pg from "pg";
import { onTestFinished, test } from "vitest";
import { startCluster, waitFor } from "../../fixtures/cluster/cluster.ts";
import { findProgram, startPostgres } from "../../fixtures/connect/other-servers.ts";
import { ROOT } from "../../tools/run-command.ts";

test("search-table.sh maintains a copy of a PostgreSQL table", async (context) => {
  const program = findProgram("postgres");
  if (!program.ok) return context.skip(program.reason);
  const files = mkdtempSync(join(tmpdir(), "vitrine-search-table-"));
  onTestFinished(() => rmSync(files, { recursive: true, force: true }));
  await using postgres = await startPostgres(program.path);
  await using cluster = await startCluster({ args: ["--brokers", "1"] });
  const client = new pg.Client({ connectionString: `postgresql://vitrine@127.0.0.1:${postgres.port}/postgres` });
  await client.connect();
  await client.query("CREATE TABLE products (id int PRIMARY KEY, name text)");
  await client.query("INSERT INTO products VALUES (1, 'desk lamp'), (2, 'chair')");
  const file = join(files, "products.db");
  const postgresEnv = { PGPORT: String(postgres.port), PGDATABASE: "postgres", PGUSER: "vitrine" };
  execFileSync("sh", [join(ROOT, "apps/examples/search-table.sh"), "products", file], {
    env: { ...process.env, ...postgresEnv, B: cluster.url },
    stdio: "ignore",
  });
  const lamps = () =>
    new SqliteFile(file, { readonly: true })
      .prepare("SELECT name FROM products WHERE name LIKE '%lamp%' ORDER BY id")
      .pluck()
      .all()
      .join();
  await waitFor(() => lamps() === "desk lamp", { what: "the rows that were there", timeoutMs: 60_000 });
  await client.query("DELETE FROM products WHERE id = 1; UPDATE products SET name = 'floor lamp' WHERE id = 2");
  await client.end();
  await waitFor(() => lamps() === "floor lamp", { what: "the changes", timeoutMs: 60_000 });
});

import { realpathSync } from "node:fs";
import { dirname, join } from "node:path";
import { randomBelow, seededRandom } from "@vitrine/core";
import { expect, test } from "vitest";
import { findProgram, startPostgres } from "../../fixtures/connect/other-servers.ts";
import { describeWith } from "../../fixtures/system/prerequisite.ts";
import { Guide } from "./guide.ts";

const POLL = { timeout: 120_000, interval: 500 };
const BATCH_ROWS = 3_000;
const PRINTED_DATABASE = "postgresql://127.0.0.1:5432/shop?user=shop&password=secret";
const REFERENCE = `SELECT date_trunc('hour', paid_at) AS windowstart, COALESCE(region, 'unknown') AS region,
  count(*) AS payments, sum(amount) AS total
  FROM (SELECT DISTINCT * FROM sent) p LEFT JOIN customers c ON p.customer = c.id GROUP BY 1, 2 ORDER BY 1, 2`;

/** Three days in no order, with copies within and across batches. A tenth of the customers is unknown. */
function generatedPayments(batch: number): string {
  const random = seededRandom(batch);
  const rows = Array.from({ length: BATCH_ROWS }, () => {
    const id = 100 + randomBelow(random, 3 * BATCH_ROWS);
    const paidAt = new Date(Date.UTC(2026, 2, 1) + ((id * 104_729) % (3 * 86_400)) * 1_000).toISOString();
    return `${id},c${id % 50},${(((id * 7_919) % 50_000) / 100).toFixed(2)},${paidAt}\n`;
  });
  return `id,customer,amount,paid_at\n${rows.join("")}`;
}

describeWith(findProgram("postgres"), "the stream processing guide", ({ path }) => {
  test("the exported totals equal PostgreSQL's own, through kills of a broker and the SQL server", async () => {
    await using postgres = await startPostgres(path);
    const database = `postgresql://127.0.0.1:${postgres.port}/postgres?user=vitrine&password=secret`;
    await using guide = await Guide.open("analytics#stream-processing", {
      replace: { [PRINTED_DATABASE]: database },
      env: { DB: database },
      programs: { psql: join(dirname(realpathSync(path)), "psql") },
    });
    const { project, cluster } = guide;
    const psql = async (sql: string) => (await project.run(`psql "$DB" -c "${sql}"`)).stdout;
    const load = async (batch: number) => {
      if (batch > 0) project.write("payments.csv", generatedPayments(batch));
      await guide.run("vitrine produce");
      await psql("\\copy sent FROM payments.csv CSV HEADER");
    };
    const expectEqualTotals = async () =>
      expect.poll(async () => (await guide.run("psql")).stdout, POLL).toBe(await psql(REFERENCE));

    await guide.run("cat > payments.csv");
    await project.run('for id in $(seq 0 44); do echo "c$id,region-$((id % 4))"; done >> customers.csv');
    await psql(`CREATE TABLE customers (id text, region text);
      CREATE TABLE sent (id text, customer text, amount numeric, paid_at timestamp)`);
    await psql("\\copy customers FROM customers.csv CSV HEADER");
    await load(0);
    const { stdout, stderr } = await guide.run("cat > pipeline.sql");
    expect(stdout + stderr).toContain("HAVING with a count of 1");
    expect(stdout + stderr).not.toContain("has retention");
    await guide.run("CREATE SINK CONNECTOR");
    await expectEqualTotals();
    expect((await guide.run("psql")).stdout).toMatch(/Europe +\| +2 \| +160\.50$/m);
    await load(1);
    await expectEqualTotals();
    await guide.picture("/flow");

    // PostgreSQL does not get this payment, so the later totals show that it is left out.
    project.write("payments.csv", "id,customer,amount,paid_at\n,ada,1.00,2026-03-01T09:15:00Z\n");
    await guide.run("vitrine produce");
    const notices = async () => (await project.run('npx vitrine sql "SELECT * FROM revenue"')).stderr;
    expect(await notices()).not.toContain("newer table row");

    const catalog = (await (await cluster.fetch("/sql/catalog")).json()) as { queries: { metrics: { pid: number } }[] };
    await load(2);
    process.kill(catalog.queries[0]!.metrics.pid, "SIGKILL");
    await expectEqualTotals();
    await load(3);
    await guide.killLeader("unique_payments");
    await load(4);
    await expectEqualTotals();
  });
});

import { realpathSync } from "node:fs";
import { dirname, join } from "node:path";
import { seededRandom } from "@vitrine/core";
import pg from "pg";
import { expect, test } from "vitest";
import { ConnectClient } from "../../fixtures/connect/connect.ts";
import { withProgram } from "../../fixtures/connect/connector-servers.ts";
import { startPostgres } from "../../fixtures/connect/other-servers.ts";
import { ORDINARY_SCHEMA, changeRows, digestsOf } from "../../references/comparisons/jdbc/ordinary-schema.ts";
import { Guide } from "./guide.ts";

const POLL = { timeout: 150_000, interval: 500 };

withProgram("postgres", (program) => {
  test("pgbench's and an application's schema move under load, through a broker kill", async () => {
    await using stack = new AsyncDisposableStack();
    const openDatabase = async () => {
      const { port } = stack.use(await startPostgres(program));
      const url = `postgresql://vitrine@127.0.0.1:${port}/postgres`;
      const client = stack.adopt(new pg.Client(url), (one) => one.end());
      await client.connect();
      return { port, url, client };
    };
    const [old, target] = [await openDatabase(), await openDatabase()];
    const tools = ["psql", "pg_dump", "pgbench"].map((name) => [name, join(dirname(realpathSync(program)), name)]);
    await using guide = await Guide.open("from-a-database#move-a-database", {
      programs: Object.fromEntries(tools),
      replace: {
        "DB_PORT=5432 DB_USER=shop": `DB_PORT=${old.port} DB_USER=vitrine`,
        "DB_NAME=shop": "DB_NAME=postgres",
        "postgresql://shop:secret@127.0.0.1:5433/shop": target.url,
      },
    });
    const run = (text: string, code = 0) => guide.project.run(`${guide.block("sql()")}\n${guide.block(text)}`, code);
    const connect = new ConnectClient(guide.cluster.ready.connect);
    const random = seededRandom(Number(process.env["VITRINE_TEST_SEED"] ?? 1));
    const write = () => changeRows(old.client, random, 60);
    const count = async ({ client }: typeof old, from: string) =>
      Number((await client.query<{ count: string }>(`SELECT count(*) FROM ${from}`)).rows[0]!.count);

    await guide.project.run(`pgbench -i --foreign-keys ${old.url}`);
    await old.client.query(`${ORDINARY_SCHEMA}; CREATE TABLE files AS
      SELECT string_agg(md5(g::text), '')::bytea AS content FROM generate_series(1, 100000) g;
      CREATE TABLE legacy AS SELECT 'old'::varchar AS state;
      ALTER TABLE legacy ADD CHECK (state IN ('open', 'paid')) NOT VALID`);
    await write();
    const load = guide.project.start(`exec pgbench -n -c 2 -R 50 -T 600 ${old.url}`);
    await target.client.query("CREATE DATABASE latin TEMPLATE template0 ENCODING LATIN1 LOCALE 'C'");
    const toLatin = [guide.block("sql()"), 'NEW="$NEW?dbname=latin"', guide.block("echo Copied")].join("\n");
    expect((await guide.project.run(toLatin, 1)).stdout).toContain("> locale|LATIN1 c c");
    const setZone = "ALTER DATABASE postgres SET timezone = 'Asia/Tokyo'";
    await old.client.query(setZone);
    expect((await run("echo Copied", 1)).stdout).toContain("< -|TimeZone=Asia/Tokyo");
    await target.client.query(setZone);
    await run("echo Copied");
    const [{ stdout: created }] = await Promise.all([run("PostgresConnector"), write()]);
    expect(created).not.toMatch(/warnings|error/);
    await expect.poll(() => count(target, "pgbench_accounts"), POLL).toBeGreaterThan(0);
    const [restart] = await Promise.all([guide.killLeader("move"), write()]);
    await restart();
    const written = await count(old, "pgbench_history");
    await expect.poll(() => count(target, "pgbench_history"), POLL).toBeGreaterThan(written);
    await write();
    await guide.picture("/flow", (page) => page.getByText("move-in").first().waitFor());

    expect([load.child.exitCode, load.stderr()]).toEqual([null, ""]);
    load.signalGroup("SIGTERM");
    await expect.poll(() => count(old, "pg_stat_activity WHERE application_name = 'pgbench'"), POLL).toBe(0);
    await expect.poll(() => digestsOf(target.client), POLL).toEqual(await digestsOf(old.client));
    expect([await connect.states("move-out"), await connect.states("move-in")]).toEqual(
      Array(2).fill("RUNNING RUNNING"),
    );

    await target.client.query("UPDATE pgbench_accounts SET abalance = abalance + 1 WHERE aid = 7");
    expect((await run("check.sql", 1)).stdout).toContain("> public.pgbench_accounts|100000|");
    await target.client.query("UPDATE pgbench_accounts SET abalance = abalance - 1 WHERE aid = 7");
    for (const [{ client }, change, undo, shown] of [
      [old, "ALTER ROLE vitrine SET app.tenant = 7", "ALTER ROLE vitrine RESET ALL", "< vitrine|app.tenant=7"],
      [old, "ALTER TABLE notes ALTER n SET DEFAULT 7", "ALTER TABLE notes ALTER n DROP DEFAULT", "DEFAULT 7"],
      [target, "ALTER TABLE staff DISABLE TRIGGER touch", "ALTER TABLE staff ENABLE TRIGGER touch", "DISABLE TRIGGER"],
    ] as const) {
      await client.query(change);
      expect((await run("check.sql", 1)).stdout).toContain(shown);
      await client.query(undo);
    }
    expect((await run("check.sql")).stdout).toBe("Equal: ready to switch\n");

    await run("DROP SCHEMA");
    expect(await count(old, "pg_publication")).toBe(0);
    expect(await count(old, "pg_replication_slots")).toBe(0);
    for (const query of [
      `INSERT INTO "Generated" DEFAULT VALUES RETURNING id, nextval('unused')`,
      `INSERT INTO "Sales.EU".types DEFAULT VALUES RETURNING id`,
    ])
      expect((await target.client.query(query)).rows).toEqual((await old.client.query(query)).rows);
    expect(await count(target, "headcount WHERE count = (SELECT count(*) FROM staff)")).toBe(1);
    await guide.project.run(`pgbench -n -t 10 ${target.url}`);
  });
});

import { realpathSync } from "node:fs";
import { dirname, join } from "node:path";
import { expect, test } from "vitest";
import { waitFor } from "../../fixtures/cluster/cluster.ts";
import { withProgram } from "../../fixtures/connect/connector-servers.ts";
import { startPostgres } from "../../fixtures/connect/other-servers.ts";
import { freePorts } from "../../fixtures/system/free-ports.ts";
import { Guide } from "./guide.ts";

const POLL = { timeout: 90_000, interval: 100 };

withProgram("postgres", (program) => {
  test("the page follows the database, and says when it does not", { timeout: 300_000 }, async () => {
    await using postgres = await startPostgres(program);
    const [port] = await freePorts(1);
    await using guide = await Guide.open("from-a-database#a-live-figure-from-a-database", {
      replace: { "5173": String(port) },
      env: {
        PGHOST: "127.0.0.1",
        PGPORT: String(postgres.port),
        PGUSER: "vitrine",
        PGPASSWORD: "-",
        PGDATABASE: "postgres",
      },
      programs: { psql: join(dirname(realpathSync(program)), "psql") },
    });
    // Without a pause between the blocks, as when they are pasted together.
    const { stdout, stderr } = await guide.project.run(
      `${guide.block("SOURCE CONNECTOR")}\n${guide.block("ENVELOPE")}`,
    );
    expect(stdout + stderr).not.toMatch(/warning/i);
    await guide.run("index.html");
    const server = guide.start("http.server");
    const site = `http://localhost:${port}`;
    await waitFor(() => fetch(site, { method: "HEAD" }), { what: () => `the site: ${server.stderr()}` });
    const page = await (await guide.browser()).newPage();
    await page.goto(site);
    const shown = () => page.locator("li, p").allTextContents();
    await expect.poll(shown, POLL).toEqual(["America: 40", "Europe: 14.75", "Live"]);
    await guide.run("Asia");
    await expect.poll(shown, POLL).toEqual(["America: 40", "Asia: 14.75", "Live"]);

    await guide.project.run("npx vitrine sql 'PAUSE ALL'");
    await expect.poll(shown, POLL).toEqual(["America: 40", "Asia: 14.75", "Not current"]);
    await guide.project.run("psql -c 'TRUNCATE orders' && npx vitrine sql 'RESUME ALL'");
    await expect.poll(shown, POLL).toEqual(["Live"]);

    await guide.run("DROP CONNECTOR");
    const slots = await guide.project.run("psql -Atc 'SELECT count(*) FROM pg_replication_slots'");
    expect(slots.stdout.trim()).toBe("0");
  });
});

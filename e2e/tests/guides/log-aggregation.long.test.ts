import { appendFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { installed } from "../../fixtures/manual/installed.ts";
import { describeWith } from "../../fixtures/system/prerequisite.ts";
import { findPython } from "../../references/clients/python.ts";
import { duckdbRows } from "./duckdb.ts";
import { Guide } from "./guide.ts";

const POLL = { timeout: 120_000, interval: 1_000 };
const BATCH_LINES = 3_000;
const PATHS = ["/", "/cart", "/checkout?step=2", "/search?q=a%20b", "/api/stock", "/images/lamp.png", "/café"];
const STATUSES = [200, 200, 200, 200, 304, 200, 404, 200, 500, 404, 502];
/** DuckDB splits the lines at spaces, so it shares no pattern with the guide. */
const REQUESTS = `WITH requests AS (
  SELECT status::INT AS status, split_part(split_part(request, ' ', 2), '?', 1) AS path,
    make_timestamp(epoch_us(strptime(clock || zone, '[%d/%b/%Y:%H:%M:%S%z]'))) AS requested_at
  FROM read_csv('access.log', delim = ' ', quote = '"', header = false, all_varchar = true,
    names = ['ip', 'ident', 'login', 'clock', 'zone', 'request', 'status']))`;

function generatedLines(batch: number): string {
  return Array.from({ length: BATCH_LINES }, (_, index) => {
    const n = batch * BATCH_LINES + index;
    const [, day, month, year, clock] = new Date(Date.UTC(2015, 4, 30) + n * 37_000).toUTCString().split(" ");
    const time = `${day}/${month}/${year}:${clock} ${n % 3 === 0 ? "+0200" : "-0700"}`;
    const request = `GET ${PATHS[((n * n) % 101) % PATHS.length]} HTTP/1.1`;
    return `203.0.113.${n % 250} - - [${time}] "${request}" ${STATUSES[n % STATUSES.length]} ${n} "-" "Bot [en] 500 x"\n`;
  }).join("");
}

describeWith(installed("syslog-ng", ["/usr/sbin"]), "the log aggregation guide", ({ path: syslogNg }) => {
  describeWith(findPython(), "compared with DuckDB", ({ program }) => {
    test("the errors of an old log are complete after a broker kill and a retention check", async () => {
      await using guide = await Guide.open("analytics#log-aggregation", { programs: { "syslog-ng": syslogNg } });
      const { project, cluster } = guide;
      const append = (batch: number) => appendFileSync(join(project.dir, "access.log"), generatedLines(batch));
      const reference = (query: string) => duckdbRows(program, project.dir, `${REQUESTS} ${query}`);
      const parsedCount = async () =>
        (await cluster.fetch("/sql", { method: "POST", body: "SELECT COUNT(DISTINCT id) AS n FROM requests" })).text();
      const expectErrors = async () => {
        await expect.poll(parsedCount, POLL).toBe(`{"N":${reference("SELECT COUNT(*) FROM requests").join()}}\n`);
        const { stdout } = await project.run(guide.block("AS errors").replace("vitrine sql", "vitrine sql --json"));
        expect(
          stdout
            .trim()
            .split("\n")
            .map((line) => Object.values(JSON.parse(line) as object)),
        ).toEqual(
          reference(`SELECT status, path, COUNT(*) AS errors, strftime(MAX(requested_at), '%Y-%m-%dT%H:%M:%S.000')
            FROM requests WHERE status >= 400 GROUP BY ALL ORDER BY errors DESC, status, path LIMIT 10`),
        );
      };

      await guide.run("cat > access.log");
      guide.start("syslog-ng --foreground");
      await guide.run("CREATE STREAM");
      await expectErrors();
      const watch = guide.start("EMIT CHANGES");
      // Its notice shows that it waits for new rows.
      await expect.poll(() => watch.stderr(), POLL).not.toBe("");
      append(0);
      await watch.prints("/checkout");
      await guide.picture("/sql", async (page) => {
        await expectErrors();
        await page.getByRole("textbox", { name: "SQL editor" }).fill(guide.block("AS errors").split('"')[1]!);
        await page.keyboard.press("Control+Enter");
        await page.getByTestId("sql-row").first().waitFor();
      });

      append(1);
      await guide.killLeader("logs");
      // A changed retention is checked at once, instead of within five minutes.
      const change = { method: "PATCH", body: '{"retention.ms":"604800001"}' };
      expect((await cluster.fetch("/topics/REQUESTS/config", change)).status).toBe(200);
      append(2);
      await expectErrors();
    });
  });
});

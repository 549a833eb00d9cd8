import { expect, test } from "vitest";
import { waitFor } from "../../fixtures/cluster/cluster.ts";
import { json } from "../../fixtures/cluster/topics.ts";
import { freePorts } from "../../fixtures/system/free-ports.ts";
import { describeWith } from "../../fixtures/system/prerequisite.ts";
import { findPython } from "../../references/clients/python.ts";
import { duckdbRows } from "./duckdb.ts";
import { Guide } from "./guide.ts";

const POLL = { timeout: 120_000, interval: 250 };
const PAGES = ["/", "/pricing.html", "/", "/blog.html", "/", "/pricing.html", "/"];
const EARLIER_VIEWS = 300;
const VIEWS_PER_MINUTE = `
  SELECT concat_ws(' ', strftime(epoch_ms(timestamp // 60000 * 60000), '%H:%M'), page, count(*))
  FROM 'views.json' GROUP BY timestamp // 60000, page`;

interface StoredViews {
  readonly records: readonly { readonly timestamp: number; readonly value: { readonly page?: string } }[];
}

describeWith(findPython(), "the web analytics guide", ({ program }) => {
  test("the open dashboard counts each page view once, through a broker kill", async () => {
    const [port] = await freePorts(1);
    await using guide = await Guide.open("analytics#web-analytics", { replace: { 5173: String(port) } });
    const { cluster, project } = guide;
    const site = `http://localhost:${port}`;
    await guide.run("CREATE TABLE");
    await guide.run("sendBeacon");
    await project.run("cp site/index.html site/blog.html");
    project.write("site/dashboard.html", guide.block("tableStore", "html"));
    const server = guide.start("http.server");
    await waitFor(() => fetch(site, { method: "HEAD" }), { what: () => `the site: ${server.stderr()}` });

    const browser = await (await guide.browser()).newContext({ timezoneId: "UTC" });
    const [dashboard, visitor] = [await browser.newPage(), await browser.newPage()];
    await dashboard.goto(server.stdout().split("\n")[0]!);

    // Backdated views fill several windows without waiting for the clock.
    const viewed = Array.from({ length: EARLIER_VIEWS }, (_, index) => PAGES[index % PAGES.length]!);
    const earlier = viewed.map((page, index) => ({
      value: { page },
      timestamp: Date.now() - (EARLIER_VIEWS - index) ** 2 * 2,
    }));
    // The beacon's token is public, so the topic can receive any value.
    const written = await cluster.fetch("/topics/views/records", json("POST", [...earlier, { value_text: "junk" }]));
    expect(written.status).toBe(200);

    const browse = async () => {
      for (const page of [...PAGES, ...PAGES]) {
        await visitor.goto(`${site}${page}`);
        viewed.push(page);
      }
    };
    const storedViews = async () =>
      (await cluster.json<StoredViews>("/topics/views/records?offset=earliest&limit=10000")).records
        .map(({ timestamp, value }) => ({ timestamp, page: value.page ?? "" }))
        .filter(({ page }) => page !== "");
    const shownRows = async () =>
      (await dashboard.locator("tbody tr").allInnerTexts()).map((row) => row.trim().replaceAll("\t", " ")).toSorted();
    const expectCounted = async () => {
      const storedPages = async () => (await storedViews()).map(({ page }) => page).toSorted();
      await expect.poll(storedPages, POLL).toEqual(viewed.toSorted());
      project.write("views.json", JSON.stringify(await storedViews()));
      const expected = duckdbRows(program, project.dir, VIEWS_PER_MINUTE).map(String);
      await expect.poll(shownRows, POLL).toEqual(expected.toSorted());
    };

    await browse();
    await expectCounted();
    await Promise.all([browse(), visitor.waitForURL("**/blog.html").then(() => guide.killLeader("VIEWS_PER_MINUTE"))]);
    await browse();
    await expectCounted();
    await expect.poll(() => dashboard.getByRole("status", { includeHidden: true }).textContent(), POLL).toBe("");
    await guide.picture(dashboard, (page) => page.setViewportSize({ width: 680, height: 462 }));

    await visitor.goto(`${site}/dashboard.html#invalid`);
    await expect.poll(() => visitor.locator("p").textContent()).toMatch(/token/);
  });
});

/** The leaderboard example, `useTable` and a plain EventSource, on pages from another origin. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "@playwright/test";
import { rolldown } from "rolldown";
import { startCluster } from "../../fixtures/cluster/cluster.ts";
import { startFileServer } from "../../fixtures/connect/file-server.ts";
import { ROOT } from "../../tools/run-command.ts";

const example = (name: string) => readFileSync(join(ROOT, "apps/examples", name), "utf8");

test("pages wait for a table, follow it, and show it again after it was recreated", async ({ context }) => {
  test.setTimeout(180_000);
  const bundle = await rolldown({
    input: join(ROOT, "e2e/fixtures/browser/react-table-page.jsx"),
    platform: "browser",
    transform: { define: { "process.env.NODE_ENV": '"development"' } },
  });
  const built = new Map([
    ["react.js", (await bundle.generate({ format: "esm" })).output[0].code],
    ["react.html", '<!doctype html><main></main><script type="module" src="react.js"></script>'],
  ]);
  await using site = await startFileServer(
    (name) => built.get(name) ?? example(name).replaceAll("http://127.0.0.1:8080", cluster.url),
  );
  const origin = `http://localhost:${site.port}`;
  await using cluster = await startCluster({ args: ["--brokers", "1", "--allow-origin", origin] });
  const run = async (body: string) => {
    const response = await cluster.fetch("/sql", { method: "POST", body });
    expect(response.status, await response.text()).toBe(200);
  };
  const [plain, react] = [await context.newPage(), await context.newPage()];
  const expectRows = async (rows: readonly string[]) => {
    for (const page of [plain, react]) await expect(page.getByRole("listitem")).toHaveText(rows, { timeout: 60_000 });
  };
  await plain.goto(`${origin}/leaderboard.html`);
  await react.goto(`${origin}/react.html?cluster=${cluster.url}`);
  await run(example("leaderboard.sql"));
  for (const name of ["Ada", "Grace", "Grace"]) await plain.getByRole("button", { name }).click();
  await expectRows(["Grace: 20", "Ada: 10"]);
  await expect(react.getByRole("status")).toHaveText("current");

  const firstRows = await plain.evaluate(async (url) => {
    const source = new EventSource(`${url}/sql/tables/leaderboard/changes`);
    const event = await new Promise<MessageEvent>((resolve) =>
      source.addEventListener("rows", (rows) => resolve(rows as MessageEvent)),
    );
    source.close();
    return { ...(JSON.parse(event.data) as object), id: event.lastEventId };
  }, cluster.url);
  expect(firstRows).toMatchObject({ rows: expect.arrayContaining([["Grace", 20]]), id: expect.stringMatching(/^1\./) });

  await run("DROP TABLE leaderboard DELETE TOPIC");
  await expectRows([]);
  await run(`CREATE TABLE leaderboard (player STRING PRIMARY KEY, points INT)
    WITH (kafka_topic = 'finals', value_format = 'JSON', partitions = 2);
    INSERT INTO leaderboard VALUES ('Linus', 7); INSERT INTO leaderboard VALUES ('Ada', 8)`);
  await expectRows(["Ada: 8", "Linus: 7"]);
});

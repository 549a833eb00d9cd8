import type { Page } from "@playwright/test";
import { axeViolations } from "../../fixtures/browser/axe.ts";
import { expect, test } from "../../fixtures/browser/browser-cluster.ts";
import { createTopic, produce } from "../../fixtures/cluster/topics.ts";

test.use({ clusterArgs: ["--brokers", "1"] });

const editorOf = (page: Page) => page.getByRole("textbox", { name: "SQL editor" });
const cellsOf = (page: Page) => page.getByTestId("sql-row").getByRole("cell");

async function run(page: Page, sql: string): Promise<void> {
  await editorOf(page).fill(sql);
  await page.keyboard.press("Control+Enter");
}

async function expectAccessible(page: Page): Promise<void> {
  const violations = await axeViolations(page);
  expect(violations.map(({ id, nodes }) => `${id} at ${nodes[0]?.target.join(" ")}`)).toEqual([]);
}

test("a topic's link fills the editor, which completes names, marks errors and explains an empty result", async ({
  ui,
}) => {
  const { page, cluster } = ui;
  await createTopic(cluster, "sql-payments", { replication: 1 });
  await produce(cluster, "sql-payments", '{"serial":9223372036854775807,"memo":"null"}');
  await produce(cluster, "sql-payments", '{"serial":2,"memo":null}');
  await ui.open("/topics/sql-payments");
  await page.getByTestId("query-with-sql").click();
  await expect(editorOf(page)).toContainText("FROM `sql-payments`");
  await expect(page).not.toHaveURL(/sql=/);
  await expect(page.getByTestId("sql-results")).toHaveCount(0);

  await editorOf(page).fill("SELECT serial,\n  mem FROM `sql-payments` EMIT CHANGES;");
  await expect(page.getByTestId("sql-problems")).toContainText("Line 2, column 3");
  await expect(page.locator(".cm-lintRange-error")).toHaveText("mem");
  await page.getByTestId("sql-problems").getByRole("button").click();
  for (const _ of "mem") await page.keyboard.press("Delete");
  await page.keyboard.type("me");
  await page.getByRole("option", { name: /^MEMO/ }).click();
  await page.reload();
  await expect(editorOf(page)).toContainText("MEMO FROM");

  await page.getByTestId("sql-from").selectOption("latest");
  await expect(page).not.toHaveURL(/from=/);
  await page.getByTestId("sql-run").click();
  await page.getByTestId("sql-from-beginning").click();
  await expect(cellsOf(page)).toHaveText(["9223372036854775807", "'null'", "2", "NULL"]);
  await expectAccessible(page);

  await run(page, "PRINT `sql-payments`;");
  await expect(page.getByTestId("sql-row").filter({ hasText: '"serial":2,' })).toBeVisible();

  // Only the selection runs, and its error has the editor's position.
  await editorOf(page).fill("SHOW TOPICS;\nDESCRIBE missing;");
  await page.keyboard.press("Shift+Home");
  await page.keyboard.press("Control+Enter");
  await expect(page.getByTestId("sql-error")).toContainText("line 2:10");
  await expect(page.getByTestId("sql-statement")).toHaveCount(0);

  await run(page, "SELECT RANK() OVER (ORDER BY serial) FROM `sql-payments`;");
  await expect(page.getByTestId("sql-error")).toHaveText(/OVER is not supported\.\s*$/);
  await expect(page.getByTestId("sql-duckdb")).toHaveText(/^vitrine sql --duckdb --url .* FROM "?sql-payments"?;'$/);
});

test("a persistent query updates a table in place, shows its topology, pauses and terminates", async ({ ui }) => {
  const { page, cluster } = ui;
  await ui.open("/sql?from=earliest");
  await run(
    page,
    `SET 'auto.offset.reset' = 'earliest';
CREATE STREAM votes (name STRING) WITH (KAFKA_TOPIC = 'votes', PARTITIONS = 1, VALUE_FORMAT = 'JSON');
CREATE TABLE tally AS SELECT name, COUNT(*) AS n FROM votes GROUP BY name;
INSERT INTO votes VALUES ('ada');
SELECT * FROM tally WHERE n < 3 EMIT CHANGES;`,
  );
  await expect(page.getByTestId("sql-statement")).toHaveCount(3);
  await expect(cellsOf(page)).toHaveText(["ada", "1"]);
  for (const name of ["ada", "bob"]) await produce(cluster, "votes", JSON.stringify({ name }));
  await expect(cellsOf(page)).toHaveText(["ada", "2", "bob", "1"]);
  await produce(cluster, "votes", '{"name":"ada"}');
  await expect(cellsOf(page)).toHaveText(["bob", "1"]);
  // A table starts with its rows, also where a stream would start at its end.
  await page.getByTestId("sql-from").selectOption("latest");
  await run(page, "SELECT * FROM tally EMIT CHANGES;");
  await expect(cellsOf(page)).toHaveText(["ada", "3", "bob", "1"]);
  await page.getByTestId("sql-source-TALLY").getByRole("button").click();
  await expect(page.getByTestId("sql-source-TALLY")).toContainText("BIGINT");
  await expect(page.getByTestId("flow-upstream").getByTitle("CTAS_TALLY")).toHaveText("TALLY");

  await page.getByTestId("tab-queries").click();
  const row = page.getByTestId(/^sql-query-CTAS_TALLY/);
  await expect(row).toContainText("Running");
  await expect(page.getByTestId("topic-node-votes")).toBeVisible();
  await expect(page.getByTestId("topic-node-TALLY")).toBeVisible();
  await produce(cluster, "votes", "not JSON");
  await expect(page.getByTestId("sql-skipped-record")).toHaveText("votes-0 @ 4");
  await expectAccessible(page);
  await page.getByTestId("sql-pause").click();
  await expect(row).toContainText("Paused");
  await page.getByTestId("sql-resume").click();
  await expect(row).toContainText("Running");
  await page.getByTestId("sql-terminate").click();
  await page.getByTestId("sql-terminate-typed").fill((await row.getAttribute("data-row"))!);
  await page.getByTestId("sql-terminate-confirm").click();
  await expect(page.getByTestId("sql-no-queries")).toBeVisible();
});

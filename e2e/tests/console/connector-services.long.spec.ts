/** The connector forms against a real database. */
import pg from "pg";
import { type Console, expect, test } from "../../fixtures/browser/browser-cluster.ts";
import { findProgram, startPostgres } from "../../fixtures/connect/other-servers.ts";

test.use({ clusterArgs: ["--brokers", "1"] });

async function create({ page }: Console, name: string, className: string, settings: Record<string, string>) {
  await page.getByTestId("create-connector").click();
  await page.getByTestId("connector-name").fill(name);
  const classes = page.getByTestId("connector-class");
  await classes.selectOption(
    (await classes.getByRole("option", { name: new RegExp(`(^|\\.)${className}$`) }).getAttribute("value"))!,
  );
  await page.getByTestId("connector-all-settings").click();
  for (const [setting, value] of Object.entries(settings)) {
    const field = page.getByTestId(`connector-setting-${setting}`);
    await ((await field.evaluate(({ tagName }) => tagName)) === "SELECT"
      ? field.selectOption(value)
      : field.fill(value));
  }
  await page.getByTestId("connector-save").click();
  await expect(page.getByTestId("connector-task-0-state")).toHaveText("Running");
  await page.getByTestId("dialog-close").click();
}

async function confirmDeletion(ui: Console, name: string) {
  await ui.open(`/connectors?connector=${name}`);
  await ui.page.getByTestId("connector-delete").click();
  await ui.page.getByTestId("delete-connector-typed").fill(name);
  await ui.page.getByTestId("delete-connector-confirm").click();
}

test("a table is copied through PostgreSQL connectors, whose deletion drops the slot or says why not", async ({
  ui,
}) => {
  const { page } = ui;
  const program = findProgram("postgres");
  if (!program.ok) return test.skip(true, program.reason);
  await using server = await startPostgres(program.path);
  const query = async (sql: string) => {
    const client = new pg.Client({ host: "127.0.0.1", port: server.port, user: "vitrine", database: "postgres" });
    await client.connect();
    return (await client.query({ text: sql, rowMode: "array" }).finally(() => client.end())).rows.flat();
  };
  const slots = () => query("SELECT slot_name FROM pg_replication_slots ORDER BY 1");
  await query("CREATE TABLE orders AS SELECT 7 AS id");
  await query("ALTER TABLE orders ADD PRIMARY KEY (id)");
  await ui.open("/connectors");
  for (const name of ["first", "second"])
    await create(ui, name, "PostgresConnector", {
      "database.hostname": "127.0.0.1",
      "database.port": String(server.port),
      "database.user": "vitrine",
      "database.dbname": "postgres",
      "table.include.list": "public.orders",
      "topic.prefix": name,
      "slot.name": name,
    });
  await create(ui, "copy", "DebeziumJdbcSink", {
    topics: "first.public.orders",
    "connection.url": `jdbc:postgresql://127.0.0.1:${server.port}/postgres`,
    "connection.username": "vitrine",
    "collection.name.format": "copied",
    "insert.mode": "upsert",
    "primary.key.mode": "record_key",
    "schema.evolution": "basic",
  });
  await expect.poll(() => query("SELECT id::int FROM copied").catch(String)).toEqual([7]);
  await expect.poll(slots).toEqual(["first", "second"]);

  await confirmDeletion(ui, "first");
  await expect(page.getByText("Deleted first")).toBeVisible();
  expect(await slots()).toEqual(["second"]);

  await server.end("SIGINT");
  await confirmDeletion(ui, "second");
  await expect(page.getByTestId("form-error")).toContainText("could not clean up");
  await page.getByTestId("delete-connector-force").check();
  await page.getByTestId("delete-connector-confirm").click();
  await expect(page.getByText("Deleted second without a cleanup")).toBeVisible();
});

import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test } from "../../fixtures/browser/browser-cluster.ts";
import { ConnectClient } from "../../fixtures/connect/connect.ts";

test.use({ clusterArgs: ["--brokers", "1"] });

const files = mkdtempSync(join(tmpdir(), "vitrine-connectors-"));
test.afterAll(() => rmSync(files, { recursive: true, force: true }));

/** Kafka Connect starts on the first request, and its tasks must then join groups. */
const SOON = { timeout: 40_000 };

test("a connector is created in the form and paused with a preview, and its dead letters can be resent", async ({
  ui,
}) => {
  test.setTimeout(120_000);
  const { page, cluster } = ui;
  writeFileSync(join(files, "in.txt"), '{"id":1}\nno json\n{"id":2}\n');
  await ui.open("/connectors");
  await expect(page.getByTestId("no-connectors")).toContainText("No connectors yet", SOON);

  await page.getByTestId("create-connector").click();
  await page.getByTestId("connector-name").fill("lines");
  await page.getByTestId("connector-class").selectOption("FileStreamSource");
  await page.getByTestId("connector-setting-topic").fill("lines");
  await page.getByTestId("connector-all-settings").click();
  await page.getByTestId("connector-setting-tasks.max").fill("none");
  await expect(page.getByTestId("connector-form")).toContainText("Invalid value none for configuration tasks.max");
  await expect(page.getByTestId("connector-save")).toBeDisabled();
  await page.getByTestId("connector-setting-tasks.max").fill("");
  await page.getByTestId("connector-setting-file").fill(join(files, "in.txt"));
  await page.getByTestId("connector-setting-value.converter").fill("String");
  await page.getByTestId("connector-save").click();
  await expect(page.getByTestId("connector-task-0-state")).toHaveText("Running", SOON);
  await expect(page.getByTestId("connector-task-0")).toContainText("3 written", SOON);

  const connect = new ConnectClient(cluster.ready.connect);
  await connect.create("archive", {
    "connector.class": "FileStreamSink",
    topics: "lines",
    file: join(files, "out.ndjson"),
    format: "ndjson",
    "errors.tolerance": "all",
    "errors.deadletterqueue.topic.name": "lines-dead",
    "errors.deadletterqueue.context.headers.enable": "true",
  });
  await page.getByTestId("dialog-close").click();
  await page.getByTestId("connector-archive").click();
  await expect(page.getByTestId("dead-letter-reason")).toContainText("a record of lines is not valid JSON", SOON);
  await page.getByTestId("dead-letter-send").click();
  // The resent record is still invalid, so it becomes a dead letter again.
  await expect(page.getByTestId("dead-letter")).toHaveCount(2, SOON);
  // The markers of the source's transactions have offsets too.
  const { records } = await cluster.json<{ records: { offset: number }[] }>("/topics/lines/records?offset=earliest");
  expect(records).toHaveLength(4);
  await expect(page.getByTestId("dead-letter").first()).toContainText(`lines-0@${records[3]!.offset} `);
  await expect(page.getByTestId("connector-failed-record")).toHaveText(`lines-0 @ ${records[3]!.offset}`, SOON);
  await page.reload();
  await expect(page.getByTestId("dead-letter")).toHaveText([/Resend$/, /resent$/]);

  await page.getByTestId("connector-pause").click();
  await expect(page.getByTestId("connector-act-states")).toContainText(/Task 0\s*Running\s*Paused/);
  await page.getByTestId("connector-act-confirm").click();
  await expect(page.getByTestId("connector-state")).toHaveText("Paused", SOON);
  await expect(page.getByTestId("connector-archive-state")).toHaveText("Paused", SOON);
  // A paused task reports no lag, but its group does.
  await expect(page.getByTestId("connector-task-0")).not.toContainText(", lag ", SOON);
  await page.getByTestId("connector-group").click();
  await expect(page.getByTestId("group-name")).toHaveText("connect-archive");
});

test("a connector is created from pasted JSON, with settings that it does not define", async ({ ui }) => {
  const { page, cluster } = ui;
  const config = { "connector.class": "FileStreamSink", topics: "lines", file: join(files, "pasted.txt") };
  await ui.open("/connectors");
  await page.getByTestId("create-connector").click();
  await page.getByTestId("connector-paste").click();
  await page.getByTestId("connector-json").fill(JSON.stringify({ name: "pasted", config: { ...config, extra: 1 } }));
  await page.getByTestId("connector-json-apply").click();
  await expect(page.getByTestId("connector-setting-topics")).toHaveValue("lines", SOON);
  await expect(page.getByTestId("connector-form")).toContainText("extra is an unknown setting");
  await page.getByRole("button", { name: "Remove extra" }).click();
  await page.getByTestId("connector-setting-topics").fill("lnies");
  await expect(page.getByTestId("connector-missing-topics")).toContainText("Topic lnies does not exist");
  await page.getByTestId("connector-setting-topics").fill("lines");
  await page.getByTestId("connector-new-name").fill("value.converter.schemas.enable");
  await page.getByTestId("connector-new-value").fill("false");
  await expect(page.getByTestId("connector-save")).toBeDisabled();
  await page.getByTestId("connector-new-add").click();
  await page.getByTestId("connector-save").click();
  await expect(page.getByTestId("connector-drawer")).toBeVisible(SOON);
  const stored = await (await cluster.fetch("/services/connect/connectors/pasted/config")).json();
  expect(stored).toEqual({ ...config, name: "pasted", "value.converter.schemas.enable": "false" });
});

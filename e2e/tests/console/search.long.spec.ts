import { readFile } from "node:fs/promises";
import { expect, test } from "../../fixtures/browser/browser-cluster.ts";
import { createTopic, json } from "../../fixtures/cluster/topics.ts";

test("a search scans the entire topic by text or condition, and is stored in the URL", async ({ ui }) => {
  const { page, cluster } = ui;
  await createTopic(cluster, "haystack", { partitions: 2 });
  for (let batch = 0; batch < 4; batch++) {
    const lines = Array.from({ length: 5_000 }, (_, i) => {
      const n = batch * 5_000 + i;
      return `{"key":"k${n}","value":{"n":${n},"who":"${n === 77 ? "Needle" : "straw"}"}}\n`;
    });
    const headers = { "content-type": "application/x-ndjson" };
    await (await cluster.fetch("/topics/haystack/records", { method: "POST", headers, body: lines.join("") })).text();
  }
  await ui.open("/topics/haystack?tab=messages");
  await page.getByTestId("tail-filter").fill("needle");
  await expect(page.getByTestId("tail-empty")).toContainText("Search all");
  await page.keyboard.press("Enter");
  const status = page.getByTestId("search-status");
  await expect(status).toHaveText("1 record found (all 20,000 offsets scanned)");
  await page.getByTestId("tail-row").click();
  await expect(page.getByTestId("record-key")).toHaveText("k77");
  await page.getByTestId("record-same-key").click();
  await expect(page.getByTestId("tail-filter")).toHaveValue('key = "k77"');
  await expect(status).toHaveText(/^1 record found \(all 20,000 offsets scanned(?:, using the key index)?\)$/);

  await page.getByTestId("tail-filter").fill("value.n >");
  await page.keyboard.press("Enter");
  await expect(page.getByTestId("tail-filter-fault")).toContainText(
    "Expected a value to compare value.n with, at character",
  );
  await expect(page.getByTestId("tail-search")).toBeDisabled();
  await expect(status, "what cannot be read is not looked for").toBeHidden();
  await page.getByTestId("tail-filter").fill("value.n < 600");
  await page.getByTestId("tail-search").click();
  await expect(status).toContainText("500 records found");
  await page.getByTestId("search-more").click();
  await expect(status).toHaveText("600 records found (all 20,000 offsets scanned)");
  await page.reload();
  await expect(status).toContainText("500 records found");
  await page.getByTestId("search-close").click();
  await expect(page.getByTestId("tail-status")).toHaveText("live");
});

test("a record links to the previous and next records with its key", async ({ ui }) => {
  const { page, cluster } = ui;
  await createTopic(cluster, "by-key");
  const records = ["a", "b", "a", "c", "a"].map((key, value) => ({ partition: 0, key, value }));
  await (await cluster.fetch("/topics/by-key/records", json("POST", { records }))).text();
  await ui.open("/topics/by-key?tab=messages&record=0:2");
  const offset = page.getByTestId("record-offset");
  await page.getByTestId("record-key-next").click();
  await expect(offset).toHaveText("4");
  await page.getByTestId("record-key-next").click();
  await expect(page.getByTestId("record-key-next")).toHaveAttribute("aria-disabled", "true");
  await page.getByTestId("record-key-previous").click();
  await expect(offset).toHaveText("2");
  await page.getByTestId("record-key-previous").click();
  await expect(offset).toHaveText("0");
});

test("search results can be saved to a file and sent to another topic", async ({ ui }) => {
  const { page, cluster } = ui;
  await createTopic(cluster, "refused", { config: { "retention.ms": "-1" } });
  await createTopic(cluster, "second-try");
  const records = Array.from({ length: 1_500 }, (_, n) => ({
    key: `k${n}`,
    headers: { reason: n % 3 === 0 ? "timeout" : "invalid" },
    value: { n },
    timestamp: 1_000 + n,
  }));
  await cluster.fetch("/topics/refused/records", json("POST", records));
  await ui.open(`/topics/refused?tab=messages&find=${encodeURIComponent("headers.reason = timeout")}`);
  await expect(page.getByTestId("search-status")).toContainText("500 records found");
  const download = page.waitForEvent("download");
  await page.getByTestId("search-csv").click();
  const file = await download;
  expect(file.suggestedFilename()).toBe("refused.csv");
  const rows = (await readFile(await file.path(), "utf8")).trimEnd().split("\r\n");
  // Spreadsheets need the byte order mark to detect UTF-8.
  expect(rows[0]).toBe("\uFEFFpartition,offset,time,key,value,headers");
  expect(rows).toHaveLength(501);

  await page.getByTestId("search-send").click();
  await expect(page.getByTestId("send-records-go")).toBeDisabled();
  await page.getByTestId("send-records-target").selectOption("second-try");
  await page.getByTestId("send-records-go").click();
  await expect(page.getByTestId("send-records-status")).toHaveText("500 records written to second-try.");
  const sent = await cluster.json<{ records: { timestamp: number }[] }>("/topics/second-try/records?limit=1000");
  expect(sent.records).toHaveLength(500);
  expect(sent.records[1]).toMatchObject({ key: "k3", headers: [["reason", "timeout"]], value: { n: 3 } });
  expect(sent.records[1]!.timestamp).toBeGreaterThan(3_000);
});

test("a time range merges partitions by timestamp, and its search and replay hold the same records", async ({ ui }) => {
  const { page, cluster } = ui;
  for (const name of ["timed", "replayed"]) await createTopic(cluster, name, { partitions: 3 });
  const startMs = Date.now() - 3_600_000;
  const timeOf = (n: number) => new Date(startMs + n * 1_000).toISOString();
  const record = (n: number) => ({
    partition: n % 3,
    key: "k",
    timestamp: timeOf(n),
    value: { n, tens: n % 10 === 0 },
  });
  await cluster.fetch(
    "/topics/timed/records",
    json(
      "POST",
      Array.from({ length: 2_100 }, (_, n) => record(n)),
    ),
  );
  const rows = page.getByTestId("tail-row");
  const count = page.getByTestId("tail-count");
  await ui.open(`/topics/timed?tab=messages&from=@${timeOf(100)}&until=@${timeOf(700)}`);
  await expect(count).toHaveText("500 records");
  await expect(rows).toContainText(['"n":100,', '"n":101,', '"n":102,', '"n":103,']);
  await page.getByTestId("tail-more").click();
  await expect(page.getByTestId("tail-status")).toHaveText("end of range");
  await expect(count).toHaveText("600 records");

  // Typed, but not applied with Go.
  await page.getByTestId("tail-start-value").fill(timeOf(650));
  await page.getByTestId("tail-filter").fill("value.tens == true && key == k");
  await page.getByTestId("tail-search").click();
  await expect(page.getByTestId("search-status")).toHaveAttribute("data-state", "done");
  await expect(rows).toContainText([690, 680, 670, 660, 650].map((n) => `"n":${n},`));
  await cluster.fetch("/topics/timed/records", json("POST", record(660)));
  await page.getByTestId("search-send").click();
  await page.getByTestId("send-records-target").selectOption("replayed");
  await page.getByTestId("send-records-go").click();
  await expect(page.getByTestId("send-records-status")).toHaveText("5 records written to replayed.");
  const sent = await cluster.json<{ records: { partition: number; value: { n: number } }[] }>(
    "/topics/replayed/records",
  );
  expect(sent.records.map(({ partition, value }) => `${value.n} in ${partition}`).toSorted()).toEqual(
    [650, 660, 670, 680, 690].map((n) => `${n} in ${n % 3}`),
  );

  await ui.open(`/topics/timed?tab=messages&from=@${timeOf(2_090)}`);
  await expect(page.getByTestId("tail-status")).toHaveText("live");
  await cluster.fetch("/topics/timed/records", json("POST", record(2_100)));
  await expect(count, "without an end, history continues live").toHaveText("11 records");
});

test("the typed filter sees whole records, and counts those that it cannot check", async ({ ui }) => {
  const { page, cluster } = ui;
  await createTopic(cluster, "large");
  const write = (records: readonly object[]) => cluster.fetch("/topics/large/records", json("POST", records));
  const ticket = (size: number, status: string) => ({ value: { notes: "n".repeat(size), status } });
  const binary = Buffer.from("\xffrefused", "latin1").toString("base64");
  await write([50_000, 1_500, 10].flatMap((size) => [ticket(size, "refused"), ticket(size, "paid")]));
  await write([{ value_b64: binary }, { key_b64: binary, value: 1 }, { headers: [["h", binary, "base64"]], value: 1 }]);
  await ui.open("/topics/large?tab=messages");
  const [filter, count] = [page.getByTestId("tail-filter"), page.getByTestId("tail-count")];
  for (const [text, matches] of [
    ["refused", 6],
    ["value.status = refused", 3],
    ["not value.status = paid", 6],
  ] as const) {
    await filter.fill(text);
    await expect(count).toHaveText(`${matches} records`);
  }
  await write([ticket(2_000, "paid"), ticket(2_000, "refused")]);
  await expect(count).toHaveText("7 records");
  await cluster.fetch("/topics/large/partitions/0/records?before=2", { method: "DELETE" });
  await filter.fill("paid");
  await expect(count).toHaveText("3 records");
  await expect(page.getByTestId("tail-deleted")).toContainText("2 records were deleted");
  await page.route("**/search?*", (route) => route.abort());
  await filter.fill("value.status = paid");
  await expect(count).toHaveText("1 record; 7 could not be checked (deleted or unreadable)");
});

test("a page of large records loads completely with field columns", async ({ ui }) => {
  await createTopic(ui.cluster, "wide");
  const records = Array.from({ length: 40 }, (_, n) => ({ value: { n, notes: "n".repeat(17_000) } }));
  for (let batch = 0; batch < 8; batch++) await ui.cluster.fetch("/topics/wide/records", json("POST", records));
  await ui.open("/topics/wide?tab=messages&from=0&cols=value.n");
  await expect(ui.page.getByTestId("tail-count")).toHaveText("320 records");
});

test("a record shows its stored size, and its differences from earlier records with its key", async ({ ui }) => {
  const { page, cluster } = ui;
  await createTopic(cluster, "changes");
  const texts = ["new", "payé", "sent"].map((state, n) =>
    JSON.stringify({ notes: "n".repeat(n && 1_100), state }, null, 1),
  );
  const records = texts.flatMap((text) => [
    { key: "zoë", headers: [["h", "/wA=", "base64"]], value_text: text },
    { key: "other", value: 1 },
  ]);
  await cluster.fetch("/topics/changes/records", json("POST", records));
  for (const [n, text] of texts.entries()) {
    await ui.open(`/topics/changes?tab=messages&record=0:${2 * n}`);
    const [value, all] = [0, 7].map((more) => (Buffer.byteLength(text) + more).toLocaleString("en-US"));
    await expect(page.getByTestId("record-size")).toHaveText(`${all} bytes (key 4, value ${value}, headers 3)`);
  }
  await page.getByTestId("record-compare").click();
  await expect(page.getByTestId("schema-removed")).toHaveText([/"state": "payé"/]);
  await expect(page.getByTestId("schema-added")).toHaveText([/"state": "sent"/]);
  await page.getByTestId("record-diff-with").selectOption("0:0");
  await expect(page.getByTestId("schema-removed")).toHaveText([/"notes": ""/, /"state": "new"/]);
});

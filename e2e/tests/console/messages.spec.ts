import { statSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { gzipSync } from "node:zlib";
import { expect, numberIn, test } from "../../fixtures/browser/browser-cluster.ts";
import { createTopic, json, produce } from "../../fixtures/cluster/topics.ts";

test("the live tail shows 500 records from curl once each, in order per partition", async ({ ui }) => {
  const { page, cluster } = ui;
  await createTopic(cluster, "tail", { partitions: 3 });
  await ui.open("/topics/tail?tab=messages&from=latest");
  await expect(page.getByTestId("tail-status")).toHaveText("live");
  const body = Array.from({ length: 500 }, (_, i) => `{"key":"k${i}","value":${i}}\n`).join("");
  const reply = await cluster.fetch("/topics/tail/records", {
    method: "POST",
    headers: { "content-type": "application/x-ndjson" },
    body,
  });
  expect(await reply.text()).not.toContain('"error"');
  await expect(page.getByTestId("tail-count")).toHaveText("500 records");
  await expect(page.getByTestId("tail-table")).toHaveAttribute("aria-rowcount", "501");
  // The virtual table is read while it is scrolled through.
  const seen = new Map<number, { p: number; o: number; value: string }>();
  const table = page.getByTestId("tail-table");
  await table.evaluate((element: { scrollTop: number }) => (element.scrollTop = 0));
  await expect(table.locator("[data-index='0']")).toBeAttached();
  for (let last = -1; last < 499;) {
    const rows = await page.getByTestId("tail-row").evaluateAll((elements) =>
      elements.map((row) => ({
        index: Number(row.getAttribute("data-index")),
        cells: [...row.querySelectorAll("[role=cell]")].map(
          (cell: { textContent: string | null }) => cell.textContent ?? "",
        ),
      })),
    );
    for (const { index, cells } of rows)
      seen.set(index, { p: Number(cells[1]), o: numberIn(cells[2]!), value: cells[5]! });
    const lowest = Math.max(...rows.map((row) => row.index));
    if (lowest <= last) break;
    last = lowest;
    await table.locator(`[data-index='${last}']`).evaluate((row: { scrollIntoView(): void }) => row.scrollIntoView());
    if (last < 499) await expect(table.locator(`[data-index='${last + 1}']`)).toBeAttached();
  }
  expect(seen.size).toBe(500);
  expect(new Set([...seen.values()].map((row) => row.value)).size).toBe(500);
  for (const p of [0, 1, 2]) {
    const offsets = [...seen].toSorted(([a], [b]) => a - b).flatMap(([, row]) => (row.p === p ? [row.o] : []));
    expect(offsets).toEqual(offsets.map((_, i) => i));
  }
});

test("recreating the displayed topic shows a notice and only the new records", async ({ ui }) => {
  const { page, cluster } = ui;
  await createTopic(cluster, "remade");
  await produce(cluster, "remade", "old");
  await ui.open("/topics/remade?tab=messages");
  const rows = page.getByTestId("tail-row");
  await expect(rows).toContainText(["old"]);
  await cluster.fetch("/topics/remade", { method: "DELETE" });
  await createTopic(cluster, "remade");
  await produce(cluster, "remade", "new");
  await expect(page.getByTestId("tail-topic-deleted")).toContainText("The topic was deleted and recreated");
  await expect(rows).toHaveCount(1);
  await expect(rows).toContainText(["new"]);
});

test("records are shown exactly: 64-bit integers, tombstones, headers, hostile text and large values", async ({
  ui,
}) => {
  const { page, cluster } = ui;
  await createTopic(cluster, "kinds");
  await ui.open("/topics/kinds?tab=messages");
  await cluster.fetch("/topics/kinds/values?partition=0", json("POST", '{"n":9223372036854775807,"f":1.0}'));
  await cluster.fetch(
    "/topics/kinds/records",
    json("POST", { partition: 0, key: "gone", headers: { trace: "ab" }, value: null, tombstone: true }),
  );
  await produce(
    cluster,
    "kinds",
    "<script>globalThis.hacked = true</script><img src=x onerror='globalThis.hacked = true'>",
  );
  await produce(cluster, "kinds", JSON.stringify({ large: "x".repeat(900_000) }));
  const rows = page.getByTestId("tail-row");
  await expect(rows).toHaveCount(4);
  await expect(rows.nth(0)).toContainText('{"n":9223372036854775807,"f":1.0}');
  await expect(rows.nth(1)).toContainText("tombstone");
  await expect(rows.nth(2)).toContainText("<script>");
  await rows.nth(1).click();
  await expect(page.getByTestId("record-tombstone")).toBeVisible();
  await expect(page.getByTestId("record-headers")).toContainText("trace");
  await page.keyboard.press("Escape");
  await rows.nth(0).click();
  await expect(page.getByTestId("record-value")).toContainText("9223372036854775807");
  await expect(page.getByTestId("record-value")).toContainText("1.0");
  await page.keyboard.press("Escape");
  await rows.nth(3).click();
  await page.getByTestId("record-whole").click();
  const drawer = page.getByTestId("record-drawer");
  await expect
    .poll(async () => (await drawer.getByTestId("record-value").textContent())!.length)
    .toBeGreaterThan(100_000);
  // The drawer shows either the full value or a truncation notice.
  const isWhole = (await drawer.getByTestId("record-value").textContent())!.length >= 900_000;
  expect(isWhole || (await drawer.getByText(/the first .* of/).count()) > 0, "a value that is cut says so").toBe(true);
  const [download] = await Promise.all([page.waitForEvent("download"), drawer.getByTestId("record-download").click()]);
  expect(statSync(await download.path()).size).toBe(900_012);
  await page.keyboard.press("Escape");
  expect(await page.evaluate("globalThis.hacked")).toBeUndefined();
});

test("the tail receives and renders only a preview of a large value", async ({ ui }) => {
  const { page, cluster } = ui;
  await createTopic(cluster, "large");
  const frameSizes: number[] = [];
  page.on("websocket", (socket) =>
    socket.on("framereceived", ({ payload }) => {
      if (payload.includes("x".repeat(100))) frameSizes.push(payload.length);
    }),
  );
  await ui.open("/topics/large?tab=messages&from=latest");
  await expect(page.getByTestId("tail-status")).toHaveText("live");
  for (let i = 0; i < 3; i++) await produce(cluster, "large", JSON.stringify({ large: "x".repeat(900_000) }));
  await expect(page.getByTestId("tail-row")).toHaveCount(3);
  // Parsing and laying out whole values is what would block the page.
  await expect.poll(() => frameSizes.length).toBeGreaterThan(0);
  expect(Math.max(...frameSizes)).toBeLessThan(10_000);
  for (const text of await page.getByTestId("tail-row").allTextContents()) expect(text.length).toBeLessThan(1_000);
});

test("the start position (earliest, offset, partition) is in the URL, and a filter narrows the loaded records", async ({
  ui,
}) => {
  const { page, cluster } = ui;
  await createTopic(cluster, "seek", { partitions: 2 });
  for (let i = 0; i < 20; i++) await produce(cluster, "seek", `value-${i}`, `partition=${i % 2}`);
  await ui.open("/topics/seek?tab=messages&from=earliest&p=1");
  await expect(page.getByTestId("tail-count")).toHaveText("10 records");
  await page.getByTestId("tail-start").selectOption("offset");
  await page.getByTestId("tail-start-value").fill("7");
  await page.getByTestId("tail-start-go").click();
  await expect(page.getByTestId("tail-count")).toHaveText("3 records");
  expect(new URL(page.url()).searchParams.get("from")).toBe("7");
  await page.getByTestId("tail-start").selectOption("time");
  await page.getByTestId("tail-start-value").fill("yesterday 9:00");
  await expect(page.getByTestId("tail-start-understood")).toHaveText(/^\d{4}-\d\d-\d\d 09:00:00.* ago$/);
  await page.getByTestId("tail-start-go").click();
  await expect(page.getByTestId("tail-count")).toHaveText("10 records");
  await page.getByTestId("tail-filter").fill("value-17");
  await expect(page.getByTestId("tail-row")).toHaveCount(1);
  await page.reload();
  await ui.live();
  await expect(page.getByTestId("tail-filter")).toHaveValue("value-17");
  await expect(page.getByTestId("tail-row")).toHaveCount(1);
  await expect(page.getByTestId("tail-row")).toContainText("value-17");
});

test("the tail goes live even if the latest records of all partitions exceed one page", async ({ ui }) => {
  const { page, cluster } = ui;
  await createTopic(cluster, "wide", { partitions: 11 });
  const lines = Array.from({ length: 11 * 50 }, (_, i) => `{"partition":${i % 11},"value":${i}}\n`).join("");
  const headers = { "content-type": "application/x-ndjson" };
  await (await cluster.fetch("/topics/wide/records", { method: "POST", headers, body: lines })).text();
  await ui.open("/topics/wide?tab=messages");
  await expect(page.getByTestId("tail-count")).toHaveText("550 records");
  await expect(page.getByTestId("tail-status")).toHaveText("live");
});

test("copying a value copies all of it, even if the page has only a preview", async ({ ui }) => {
  const { page, cluster } = ui;
  await page.context().grantPermissions(["clipboard-read", "clipboard-write"]);
  await createTopic(cluster, "copied");
  const value = Array.from({ length: 3_000 }, (_, i) => `word-${i}`).join(" ");
  await produce(cluster, "copied", value);
  const bytes = Buffer.from(Array.from({ length: 9_000 }, (_, i) => i % 251));
  await cluster.fetch("/topics/copied/values?partition=0", {
    method: "POST",
    headers: { "content-type": "application/octet-stream" },
    body: bytes,
  });
  await ui.open("/topics/copied?tab=messages");
  const copied = () => page.evaluate<string>("navigator.clipboard.readText()");
  for (const [row, whole] of [value, bytes.toString("base64")].entries()) {
    await page.getByTestId("tail-row").nth(row).click();
    if (row === 1) await page.getByTestId("record-reading").selectOption("base64");
    await page.getByRole("button", { name: "Copy value" }).click();
    await expect(page.getByRole("button", { name: "Copied" })).toBeVisible();
    expect(await copied()).toBe(whole);
    await page.keyboard.press("Escape");
  }
});

test("hovering over the records pauses the list, as does the top bar's pause button", async ({ ui }) => {
  const { page, cluster } = ui;
  await createTopic(cluster, "calm");
  await ui.open("/topics/calm?tab=messages&from=latest");
  const rows = page.getByTestId("tail-row");
  const send = async (...values: string[]) => {
    for (const value of values) await produce(cluster, "calm", value);
  };
  await expect(page.getByTestId("tail-status")).toHaveText("live");
  await send("a", "b");
  await expect(rows).toHaveCount(2);
  await rows.nth(1).hover();
  await send("c", "d", "e");
  await expect(page.getByTestId("tail-new")).toHaveText("3 new");
  await expect(rows).toHaveCount(2);
  // Leaving the list releases the records and removes the button. The test of selected records clicks it.
  await page.mouse.move(0, 0);
  await expect(rows).toHaveCount(5);
  await page.getByTestId("pause").click();
  await expect(page.getByTestId("tail-status")).toHaveText("paused");
  await send("f");
  await page.getByTestId("pause").click();
  await expect(rows).toHaveCount(6);
});

test("a draft record survives switching tabs", async ({ ui }) => {
  const { page, cluster } = ui;
  await createTopic(cluster, "typed");
  await ui.open("/topics/typed?tab=produce");
  await page.getByTestId("produce-key").fill("k1");
  await page.getByRole("tab", { name: "Messages" }).click();
  await page.getByRole("tab", { name: "Produce" }).click();
  await expect(page.getByTestId("produce-key")).toHaveValue("k1");
});

test("records can be selected by mouse and keyboard, saved, and resent with or without edits", async ({ ui }) => {
  const { page, cluster } = ui;
  await page.context().grantPermissions(["clipboard-read", "clipboard-write"]);
  for (const name of ["failed", "once-more"]) await createTopic(cluster, name);
  const long = "x".repeat(3_000); // the page has only a preview
  const records = Array.from({ length: 8 }, (_, n) => ({ key: `k${n}`, headers: { try: "1" }, value: { n, long } }));
  await cluster.fetch("/topics/failed/records", json("POST", records));
  await ui.open("/topics/failed?tab=messages");
  const rows = page.getByTestId("tail-row");
  const count = page.getByTestId("picked-count");
  const box = (row: number) => rows.nth(row).getByTestId("tail-row-pick");
  await box(1).click();
  await box(4).click({ modifiers: ["Shift"] });
  await expect(count).toHaveText("4 records selected");
  await box(2).click();
  await expect(count).toHaveText("3 records selected");
  // The selection does not move when new records arrive.
  await page.mouse.move(0, 0);
  await cluster.fetch("/topics/failed/records", json("POST", [{ key: "k8", value: 8 }]));
  await expect(page.getByTestId("tail-new")).toHaveText("1 new");
  await page.getByTestId("tail-new").click();
  await expect(rows).toHaveCount(9);
  await expect(count).toHaveText("3 records selected");

  const download = page.waitForEvent("download");
  await page.getByTestId("picked-csv").click();
  const rowsSaved = (await readFile(await (await download).path(), "utf8")).trimEnd().split("\r\n");
  expect(rowsSaved.slice(1).map((row) => row.split(",")[1])).toEqual(["1", "3", "4"]);
  expect(rowsSaved[1]).toContain(long);
  await page.getByTestId("picked-curl").click();
  await expect(page.getByTestId("picked-curl")).toHaveText("Copied");
  const copied = (await page.evaluate<string>("navigator.clipboard.readText()")).split("\n");
  expect(copied[0]).toMatch(/^curl .*\/topics\/failed\/records\?follow_keys=1&raw=1' <<'END'$/);
  expect(copied.slice(1, -1).map((line) => (JSON.parse(line) as { key: string }).key)).toEqual(["k1", "k3", "k4"]);

  await page.getByTestId("picked-send").click();
  await page.getByTestId("send-records-target").selectOption("once-more");
  await page.getByTestId("send-records-go").click();
  await expect(page.getByTestId("send-records-status")).toHaveText("3 records written to once-more.");
  await page.keyboard.press("Escape");
  await page.getByTestId("picked-none").click();
  await expect(page.getByTestId("picked-records")).toHaveCount(0);

  await rows.nth(6).press("Space");
  await rows.nth(6).press("Shift+ArrowDown");
  await expect(count).toHaveText("2 records selected");
  await page.getByTestId("picked-send").click();
  await page.getByTestId("send-records-target").selectOption("once-more");
  await page.getByTestId("send-records-edit").click();
  await expect(page.getByTestId("send-records-target")).toBeDisabled();
  const text = page.getByTestId("send-records-text");
  const lines = (await text.inputValue()).split("\n");
  expect(lines).toHaveLength(2);
  await text.fill(`${lines[0]!.replace('"n":6', '"n":60')}\n{"value":`);
  await expect(page.getByTestId("send-records-go")).toBeDisabled();
  await text.fill(lines[0]!.replace('"n":6', '"n":60'));
  await page.getByTestId("send-records-go").click();
  await expect(page.getByTestId("send-records-status")).toHaveText("1 record written to once-more.");
  const sent = await cluster.json<{ records: { key: string; headers: unknown; value: { n: number } }[] }>(
    "/topics/once-more/records",
  );
  expect(sent.records.map(({ key, value }) => [key, value.n])).toEqual([
    ["k1", 1],
    ["k3", 3],
    ["k4", 4],
    ["k6", 60],
  ]);
  expect(sent.records[3]!.headers).toEqual([["try", "1"]]);
});

test("a binary value can be viewed as hex, gzip or MessagePack", async ({ ui }) => {
  const { page, cluster } = ui;
  await createTopic(cluster, "packed");
  const headers = { "content-type": "application/octet-stream" };
  for (const body of [gzipSync("inside"), Buffer.from([0x82, 0xa1, 0x61, 0x01, 0xa1, 0x62, 0xc3])])
    await cluster.fetch("/topics/packed/values?partition=0", { method: "POST", headers, body });
  await ui.open("/topics/packed?tab=messages&record=0:0");
  const value = page.getByTestId("record-value");
  await expect(value).toHaveText("inside");
  await page.getByTestId("record-after").click();
  await expect(value).toContainText("82 a1 61 01 a1 62 c3");
  await page.getByTestId("record-reading").selectOption("messagepack");
  await expect(value).toHaveText(/"a": 1,\s+"b": true/);
  await page.getByTestId("record-reading").selectOption("numbers");
  await expect(page.getByTestId("record-reading-fault")).toContainText("this value has 7");
});

test("a dead letter links to adjacent records, and can be edited and sent to another topic", async ({ ui }) => {
  const { page, cluster } = ui;
  await createTopic(cluster, "payments");
  await createTopic(cluster, "payments-dead");
  for (const amount of [1, -5, 3])
    await cluster.fetch(
      "/topics/payments-dead/records",
      json("POST", { partition: 0, key: `p${amount}`, headers: { reason: "refused" }, value: { amount } }),
    );
  // With the first record deleted, the search for earlier ones must begin at the log start offset.
  await cluster.fetch("/topics/payments-dead/partitions/0/records?before=1", { method: "DELETE" });
  await ui.open("/topics/payments-dead?tab=messages&record=0:1");
  const drawer = page.getByTestId("record-drawer");
  await expect(drawer.getByTestId("record-key")).toHaveText("p-5");
  await drawer.getByTestId("record-after").click();
  await expect(drawer.getByTestId("record-key")).toHaveText("p3");
  await drawer.getByTestId("record-after").click();
  await expect(drawer.getByTestId("record-after")).toBeDisabled();
  await drawer.getByTestId("record-before").click();
  await expect(drawer.getByTestId("record-key")).toHaveText("p-5");
  await drawer.getByTestId("record-target").selectOption("payments");
  await drawer.getByTestId("record-again").click();
  await expect(page.getByTestId("produce-key")).toHaveValue("p-5");
  await page.getByTestId("produce-value").fill('{"amount":5}');
  await page.getByTestId("produce-send").click();
  await expect(page.getByTestId("receipt-offset")).toHaveText("0");
  const sent = await cluster.json<{ records: object[] }>("/topics/payments/records");
  expect(sent.records).toMatchObject([{ key: "p-5", headers: [["reason", "refused"]], value: { amount: 5 } }]);
});

test("a tombstone goes to the partitions that hold its key, whichever partitioner put it there", async ({ ui }) => {
  const { page, cluster } = ui;
  await createTopic(cluster, "accounts", { partitions: 6 });
  const records = [1, 4].map((partition) => ({ partition, key: "ann", value: 1 }));
  await cluster.json("/topics/accounts/records", json("POST", records));
  await ui.open("/topics/accounts?tab=produce");
  await page.getByTestId("produce-key").fill("ann");
  await page.getByTestId("produce-kind-tombstone").click();
  await page.getByTestId("produce-send").click();
  await expect(page.getByTestId("produce-receipt")).toHaveAttribute("data-ok", "true");
  const read = await cluster.json<{ records: { partition: number; tombstone?: true }[] }>("/topics/accounts/records");
  const deleted = read.records.flatMap(({ partition, tombstone }) => (tombstone ? partition : []));
  expect(deleted.toSorted((a, b) => a - b)).toEqual([1, 4]);
});

test("records are deleted up to an offset of a partition, or a topic is emptied", async ({ ui }) => {
  const { page, cluster } = ui;
  await createTopic(cluster, "outdated", { partitions: 3 });
  const records = Array.from({ length: 15 }, (_, n) => ({ partition: n % 3, value: n }));
  await cluster.fetch("/topics/outdated/records", json("POST", records));
  const left = async () => {
    const { records: found } = await cluster.json<{ records: { value: number }[] }>("/topics/outdated/records");
    return found.map(({ value }) => value).toSorted((a, b) => a - b);
  };
  const remove = async (partition: string, before?: string) => {
    await ui.choose("topic-menu", "delete-records");
    await page.getByTestId("delete-records-partition").selectOption(partition);
    if (before !== undefined) await page.getByTestId("delete-records-before").fill(before);
    await page.getByTestId("delete-records-typed").fill("outdated");
    await page.getByTestId("delete-records-confirm").click();
    await expect(page.getByTestId("delete-records-dialog")).toHaveCount(0);
  };
  await ui.open("/topics/outdated?as=table");
  await remove("1", "4");
  expect(await left()).toEqual([0, 2, 3, 5, 6, 8, 9, 11, 12, 13, 14]);
  await remove("all");
  expect(await left()).toEqual([]);
  await expect(page.getByTestId("partition-1-log-start")).toHaveText("5");
});

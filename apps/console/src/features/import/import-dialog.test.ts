import { createElement as h } from "react";
import { expect, test, vi } from "vitest";
import { failure, show } from "../../../test/page.ts";
import { ndjson } from "../../../test/records.ts";
import ImportDialog from "./import-dialog.tsx";

const PRODUCE = "POST /topics/orders/records";
const REJECTED = { error: { status: 422, title: "Invalid", detail: "Not a city.", retriable: false } };
const subjects = ["other-value", "orders-key", "orders-value"].map((subject, at) => ({
  subject,
  version: at + 1,
  id: at + 7,
  schema: '"string"',
}));

async function showFile(name: string, text: string, produce: unknown, schemas: object[] = []) {
  const dialog = h(ImportDialog, { topic: "orders", onClose() {}, onShowRecords() {} });
  const page = await show(dialog, { http: { "GET /services/schema_registry/schemas": schemas, [PRODUCE]: produce } });
  /** A file is read outside the fake timers. */
  const until = (isDone: () => boolean) =>
    vi.waitUntil(
      async () => {
        await page.run(() => {});
        return isDone();
      },
      { interval: 1, timeout: 20_000 },
    );
  await page.fire("import-file", "change", { target: { files: [new File([text], name)] } });
  await until(() => page.has("import-preview") || page.has("import-error"));
  const start = async () => {
    await page.click("import-start");
    await until(() => page.has("import-show"));
  };
  return { page, start };
}

test("a CSV file is previewed by line, and sent with the chosen key and the topic's own schemas", async () => {
  const rejected = { n: 1, ...REJECTED };
  const csv = 'id;city\n1;"Oslo\nNorth"\n2;Rome\n3;Bern\n';
  const { page, start } = await showFile("a.csv", csv, () => ndjson([{ n: 0 }, rejected, { n: 2 }]), subjects);
  expect(page.table("import-preview")).toEqual([
    "Line | id | city",
    "2 | 1 | Oslo North",
    "4 | 2 | Rome",
    "5 | 3 | Bern",
  ]);
  expect(page.has("import-key-schema")).toBe(false);
  expect(page.has("Protobuf message")).toBe(false);
  await page.fill("Key field", "id");
  await start();
  const query = Object.fromEntries(new URLSearchParams(page.writes[0]![0].split("?")[1]));
  expect(query).toEqual({
    schema: "9",
    key_schema: "8",
    separator: "comma",
    key: "id",
  });
  expect(page.text("import-status")).toBe("2 of 3 records written to orders. 1 rejected.");
  expect(page.text("import-failures")).toMatch(/^Line 4: .*Not a city\.$/);
});

test("a download keeps its bytes, and records whose request failed are reported as unconfirmed", async () => {
  const envelopes = [
    { key: "a", value: { n: 1 } },
    { key_b64: "AAE=", value: null, tombstone: true },
  ];
  const text = envelopes.map((one) => JSON.stringify(one)).join("\n");
  const { page, start } = await showFile("a.ndjson", text, failure(502, "Bad gateway."), subjects);
  expect(page.table("import-preview").slice(1)).toEqual(['1 | a | {"n":1}', "2 | (base64) AAE= | (tombstone)"]);
  await start();
  expect(page.writes.map(([request]) => request)).toEqual([`${PRODUCE}?raw=1`]);
  expect(page.text("import-status")).toBe(
    "0 of 2 records written to orders. 2 unconfirmed: check the topic before you send them again.",
  );
});

test("a failed import tells how many records to skip, and the next one skips them", async () => {
  const rejected = { n: 1, ...REJECTED };
  const { page, start } = await showFile("a.ndjson", "1\n2\n", () => ndjson([{ n: 0 }, rejected]));
  await start();
  expect(page.text("import-resume")).toContain("Skip records set to 1.");
  await page.click("import-back");
  await page.fill("Skip records", "1");
  await start();
  expect(page.text("import-status")).toBe("1 of 1 record written to orders.");
  expect(page.has("import-resume")).toBe(false);
});

test.each([
  ["rejected last record", () => ndjson([{ n: 0 }, { n: 1, ...REJECTED }]), 2, false],
  ["rejected record before a written one", () => ndjson([{ n: 0, ...REJECTED }, { n: 1 }]), 3, true],
  ["failed request", failure(502, "Bad gateway."), 3, true],
])("IM8 after a %s, the advice warns only if it skips unwritten records", async (_, produce, resumeAt, warns) => {
  const { page, start } = await showFile("a.ndjson", "1\n2\n3\n", produce);
  await page.fill("Skip records", "1");
  await start();
  expect(page.text("import-resume")).toContain(`Skip records set to ${resumeAt}.`);
  expect(page.text("import-resume").includes("also skips")).toBe(warns);
});

test("a file without records cannot be imported", async () => {
  const { page } = await showFile("a.txt", "", {});
  expect(page.disabledReason("import-start")).toBe("The file contains no records.");
});

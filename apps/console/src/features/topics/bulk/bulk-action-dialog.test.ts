import { createElement as h } from "react";
import { expect, test } from "vitest";
import { topic } from "../../../../test/fixtures.ts";
import { failure, show } from "../../../../test/page.ts";
import { BulkActionDialog } from "./bulk-action-dialog.tsx";
import type { TopicActionKind } from "./topic-action.ts";

const topics = [topic("a", 1), topic("b", 2, { cleanup: "compact" }), topic("c", 3, { in_msgs: 0, groups: 0 })];
async function showDialog(kind: TopicActionKind, http: Record<string, unknown>) {
  const done: string[] = [];
  const page = await show(h(BulkActionDialog, { kind, topics, onClose: (names) => void done.push(...names) }), {
    http,
  });
  return { page, done };
}

test("emptying counts and changes only the topics that allow it, and reports each one's result", async () => {
  const { page, done } = await showDialog("empty", {
    "DELETE /topics/a/records?dry_run=1": { records: 501, unavailable: [] },
    "DELETE /topics/c/records?dry_run=1": { records: 403, unavailable: [] },
    "DELETE /topics/a/records": failure(503, "no leader"),
    "DELETE /topics/c/records": {},
  });
  expect(page.table("many-topics-table").slice(1)).toEqual([
    "a | 501 | 301 B | receiving 601 offsets/s; consumed by 31 groups",
    "b | 402 | 302 B | cleanup.policy is compact: records can only be deleted by key",
    "c | 403 | 303 B | no",
  ]);
  expect(page.text("many-topics-loss")).toMatch(/^Up to 904 records /);
  expect(page.disabledReason("many-topics-confirm")).toBe("Type empty 2 topics first.");
  await page.fill("many-topics-typed", "empty 2 topics");
  await page.click("many-topics-confirm");
  expect([page.texts(/-outcome$/), page.text("many-topics-progress")]).toEqual([
    ["no leader.", "emptied"],
    "1 of 2 topics done, 1 failed",
  ]);
  expect(["many-topics-loss", "many-topics-typed"].filter((id) => page.has(id))).toEqual([]);
  await page.click("many-topics-close");
  expect([page.writes.flat().slice(2), done]).toEqual([
    ["DELETE /topics/a/records?max_records=501", "DELETE /topics/c/records?max_records=403"],
    ["c"],
  ]);
});

test("partitions are added only to the topics that have fewer", async () => {
  const { page } = await showDialog("partitions", {});
  expect(page.value("many-topics-partitions")).toBe("14");
  await page.fill("many-topics-partitions", "12");
  await page.click("Add partitions to 1 topic");
  expect(page.writes).toEqual([["PATCH /topics/a", { partitions: 12 }]]);
});

test("a setting sums the losses of all topics, and is blocked while one of them cannot be counted", async () => {
  const loss = (records: number, unavailable: number[] = []) => ({
    would_delete: { records, bytes: 10 * records, unavailable },
  });
  const { page } = await showDialog("config", {
    "PATCH /topics/a/config?dry_run=1": loss(5),
    "PATCH /topics/b/config?dry_run=1": { would_delete: null },
    "PATCH /topics/c/config?dry_run=1": loss(7, [0]),
  });
  await page.fill("many-topics-value", "1 h");
  expect(page.disabledReason("many-topics-confirm")).toMatch(/^The change cannot be applied to all topics/);
  expect([page.text("many-topics-confirm"), page.has("many-topics-loss")]).toEqual(["Change 3 topics", false]);
  page.respond({ "PATCH /topics/c/config?dry_run=1": loss(7) });
  await page.click("many-topics-reset");
  expect(page.text("many-topics-loss")).toMatch(/^Up to 12 records \(120 B\) /);
  expect(page.text("many-c")).toBe("c 403 303 B loses up to 7 records");
  await page.fill("many-topics-typed", "change 3 topics");
  await page.click("many-topics-confirm");
  expect(page.writes.slice(-3)).toEqual(
    topics.map(({ name }, at) => [
      `PATCH /topics/${name}/config?max_records=${[5, 0, 7][at]}`,
      { "retention.ms": null },
    ]),
  );
});

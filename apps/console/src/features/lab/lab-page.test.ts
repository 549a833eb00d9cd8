import { createElement as h } from "react";
import { expect, onTestFinished, test } from "vitest";
import { alice, topic, topicsView } from "../../../test/fixtures.ts";
import { failure, type Setup, show } from "../../../test/page.ts";
import { ndjson } from "../../../test/records.ts";
import { LabPage } from "./lab-page.tsx";
import { labStore } from "./lab-runner.ts";

const RUN = "POST /lab/split";
const quiet = {
  acts: [{ verb: "freeze", broker: 2, verdict: "No partition goes offline." }],
  under_load: [],
  hindrance: null,
  etag: '"seen"',
};
const begins = { lab: "begins", scenario: "split", topics: [], groups: [] };

function showLab(preview: object, run: unknown, setup: Setup = {}) {
  onTestFinished(() => labStore.setState({ run: null }));
  const http = { [`${RUN}?dry_run=1`]: preview, [RUN]: run, "DELETE /lab": {} };
  return show(h(LabPage), { url: "/?scenario=split", http, ...setup });
}

test("a scenario disturbs other producers only with consent, and can be stopped", async () => {
  const load = [1, 2, 3, 4, 5].map((n) => ({ topic: `t${n}`, records_per_second: 10 * n }));
  const page = await showLab({ ...quiet, under_load: load }, () => new Response(new ReadableStream()));
  expect(page.text("lab-acts")).toContain("freeze broker 2: No partition goes offline.");
  expect(page.text("lab-under-load")).toMatch(/on t1 \(10 records\/s\), .* t4 \(40 records\/s\) and 1 more topic\./);
  expect(page.disabledReason("lab-play")).toMatch(/^Other topics have active producers/);
  await page.click("lab-disturb");
  await page.click("lab-play");
  expect(page.lastHeaders.get("if-match")).toBe('"seen"');
  await page.click("lab-stop");
  expect(page.writes.slice(1)).toEqual([[`${RUN}?disturb=1`], ["DELETE /lab"]]);
  expect(page.text("lab-stop")).toBe("Stopping");
});

test("the results have each client's counts in its own row, and mark lost and duplicated output", async () => {
  const clients = [
    {
      name: "fast",
      about: "acks=1",
      counts: { acknowledged: 90, lost: 1, doubled: 2 },
      output: { copies: [1, 0, 2, 2], crashed_after: 2 },
    },
    { name: "safe", about: "acks=all", counts: { acknowledged: 70, lost: 0 } },
  ];
  const end = { lab: "ends", at_ms: 9_000, outcome: "done", healthy: false, clients, seen: ["One was lost."] };
  const page = await showLab(quiet, () =>
    ndjson([begins, { lab: "step", at_ms: 1_250, text: "Broker 2 froze." }, end]),
  );
  await page.click("lab-play");
  expect(page.writes[1]).toEqual([RUN]);
  expect(page.table("lab-counts")).toEqual([
    "Client | acknowledged | lost | duplicated",
    "fast acks=1 | 90 | 1 | 2",
    "safe acks=all | 70 | 0 |",
  ]);
  expect(page.text("lab-output")).toMatch(/^fast acks=1 1 lost, 2 duplicated 0 2 2 One cell/);
  expect([page.text("lab-steps"), page.text("lab-healthy")]).toEqual([
    "1.3 s Broker 2 froze.",
    "Cluster not recovered yet",
  ]);
});

test.each([
  ["ends early", () => ndjson([begins]), "The stream ended before the scenario finished."],
  ["is rejected", failure(409, "Another scenario is running."), "Another scenario is running."],
])("a run that %s is reported, and can be started again", async (_what, response, text) => {
  const page = await showLab(quiet, response);
  await page.click("lab-play");
  expect(page.text()).toContain(text);
  expect(page.disabledReason("lab-play")).toBeNull();
});

test("a user who is not an administrator sends no dry run", async () => {
  const page = await showLab(quiet, {}, { user: alice() });
  expect([page.text("lab-reason"), page.writes]).toEqual(["Requires an administrator (ALTER on the cluster).", []]);
});

test("a finished run is shown again after a reload, with its time", async () => {
  const end = { lab: "ends", at_ms: 9_000, outcome: "done", healthy: true, clients: [], seen: ["One was lost."] };
  const page = await showLab(quiet, () => ndjson([begins, end]));
  await page.click("lab-play");
  await page.update(null);
  labStore.setState({ run: null });
  await page.update(h(LabPage));
  expect(page.text("lab-result")).toBe("Results at 12:00:09 Cluster recovered One was lost.");
});

test("a full disk warns of the user's topics, even while they are idle", async () => {
  const page = await show(h(LabPage), {
    url: "/?scenario=full-disk",
    views: { topics: topicsView(topic("orders", 1), topic("__consumer_offsets", 2)) },
    http: { "POST /lab/full-disk": { ...quiet, acts: [] } },
  });
  expect(page.text("lab-shared")).toMatch(/rejects the writes .* This can affect your topics: orders\.$/);
  expect(page.text()).not.toContain("stops no processes");
});

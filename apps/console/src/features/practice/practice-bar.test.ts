import { kafkaProblem, type TopicFields } from "@vitrine/api";
import * as client from "@vitrine/live-client";
import { act, createElement as h } from "react";
import { expect, onTestFinished, test, vi } from "vitest";
import { acl, alice, ATTACHED, partition, topic, topicView } from "../../../test/fixtures.ts";
import { failure, type Setup, show } from "../../../test/page.ts";
import { ndjson } from "../../../test/records.ts";
import { PracticeBanner } from "./practice-banner.tsx";
import { PracticeBar } from "./practice-bar.tsx";
import { runningPractice } from "./running-practice.ts";
import { usePractice } from "./use-practice.ts";

const PRODUCE = "POST /topics/orders/records";
const receipt = { offsets: [{ partition: 2, first_offset: 41 }] };
const Bar = ({ shown }: { shown: TopicFields }) =>
  h(PracticeBar, { topic: shown, practice: usePractice(shown.name), aside: null });

async function showBar(setup: Setup, fields: Partial<TopicFields> = {}) {
  const shown = topic("orders", 1, { topic_id: crypto.randomUUID(), partitions: 3, records: 0, ...fields });
  const page = await show(h(Bar, { shown }), setup);
  onTestFinished(() => act(() => runningPractice.getState()?.stop()));
  const hw = 110 + shown.records!;
  await page.subscribe({
    "topic:orders": topicView(
      "orders",
      [0, 1, 2].map((p) => partition(p, { log_start: 110, hw, lso: hw })),
    ),
  });
  return page;
}

test("a topic with records is written only after a confirmation, which is needed once", async () => {
  const page = await showBar({ http: { ...ATTACHED, [PRODUCE]: receipt } }, { records: 9, cleanup: "compact" });
  await page.click("practice-write");
  expect(page.text("practice-confirm")).toContain("including 31 consumer groups. The topic is compacted");
  expect(page.writes).toEqual([]);
  await page.click("practice-confirm-write");
  await page.click("practice-write");
  expect(page.writes).toEqual([
    [`${PRODUCE}?acks=all&timeout=10s&auto_create=0`, { key: "alice", value: { practice: 1 } }],
    [`${PRODUCE}?acks=all&timeout=10s&auto_create=0`, { key: "frank", value: { practice: 2 } }],
  ]);
});

test("a typed key follows its earlier records once, and then keeps that partition", async () => {
  const page = await showBar({ http: { ...ATTACHED, [PRODUCE]: receipt } });
  for (const key of ["k1", "k1", "k2", "bob"]) {
    await page.fill("practice-key", key);
    await page.click("practice-write");
  }
  expect(page.writes.map(([request]) => request.split("auto_create=0")[1])).toEqual([
    "&follow_keys=1",
    "&partition=2",
    "&follow_keys=1",
    "",
  ]);
});

test.each([
  [41, ["written by the leader 0.50 ms", "copied by broker 3 5.00 ms", "acknowledged (acks=all) 7.00 ms"]],
  [40, ["acknowledged (acks=all) 0.00 ms"]],
])("the receipt of offset 41 shows a trace of offset %i only if it is the same record", async (offset, steps) => {
  const trace = () =>
    ndjson([
      { trace: { state: "waiting", offset } },
      { stage: "sent", broker: 3, ms: 1 },
      { stage: "answered", ms: 7 },
      { stage: "stored", broker: 3, ms: 5 },
      { stage: "stored", broker: 1, ms: 6 },
      { stage: "appended", ms: 0.5 },
    ]);
  const traces = Object.fromEntries([0, 1, 2].map((p) => [`GET /topics/orders/partitions/${p}/trace`, trace]));
  const produce = () => {
    const traced = page.requests.findLast(([request]) => request.includes("/trace"))![0];
    return { offsets: [{ partition: Number(traced.split("/")[4]), first_offset: 41 }] };
  };
  const page = await showBar({ http: { ...traces, [PRODUCE]: produce } });
  await page.click("practice-write");
  expect(page.text("practice-receipt")).toMatch(/^The key alice selects partition 0\. At offset 41:/);
  expect(page.texts("practice-step")).toEqual(steps);
});

test("a flow pauses while three writes wait, and ends at a rejection", async () => {
  const held = Promise.withResolvers<object>();
  const page = await showBar({ http: { [PRODUCE]: held.promise } });
  await page.click("practice-flow");
  await page.pass(2_000);
  expect([page.writes.length, page.text("practice-counts")]).toEqual([3, "0 acknowledged, 3 waiting."]);
  await page.run(() => held.resolve(receipt));
  page.respond({ [PRODUCE]: failure(404, "No such topic.") });
  await page.pass(200);
  expect([page.text("practice-counts"), page.text("practice-flow")]).toEqual([
    "3 acknowledged, 1 failed.",
    "Start flow",
  ]);
  expect(page.text("practice-error")).toBe("At 12:00:02: No such topic.");
});

test("a write that times out is unknown, and its error ends with the next success or with the flow", async () => {
  const headers = { "content-type": "application/problem+json" };
  const timeout = () => Response.json(kafkaProblem("REQUEST_TIMED_OUT", "Timed out"), { status: 504, headers });
  const late = Promise.withResolvers<Response>();
  const page = await showBar({ http: { [PRODUCE]: late.promise } });
  const writeNext = async (response: unknown) => {
    page.respond({ [PRODUCE]: response });
    await page.pass(167);
  };
  await page.click("practice-flow");
  await page.pass(167);
  await writeNext(timeout);
  expect(page.text("practice-error")).toContain("Timed out");
  await writeNext(receipt);
  await page.run(() => late.resolve(timeout()));
  expect(page.text("practice-counts")).toBe("1 acknowledged, 2 unknown (they may have been stored).");
  expect(page.has("practice-error")).toBe(false);
  await writeNext(timeout);
  await page.click("practice-flow");
  expect(page.has("practice-error")).toBe(false);
});

test("a flow continues visibly without its controls, keeps its counts, and blocks one on another topic", async () => {
  const page = await showBar({ http: { [PRODUCE]: receipt } });
  await page.click("practice-flow");
  await page.update(h(PracticeBanner));
  await page.pass(1_000);
  expect([page.text("practice-banner"), page.writes.length]).toEqual([
    "This tab runs a flow of writes on orders. Stop",
    6,
  ]);
  await page.update(h(Bar, { key: "other", shown: topic("other", 2) }));
  for (const button of ["practice-flow", "practice-add-consumer"])
    expect(page.disabledReason(button)).toBe("Practice clients are running on orders. Stop them first.");
  await page.update(h(Bar, { shown: topic("orders", 1) }));
  expect([page.text("practice-counts"), page.text("practice-flow")]).toEqual(["6 acknowledged.", "Stop flow"]);
  await page.update(h(PracticeBanner));
  page.respond({ [PRODUCE]: failure(404, "No such topic.") });
  await page.pass(1_000);
  expect([page.has("practice-banner"), page.toasts]).toEqual([
    false,
    ["A practice client of orders has stopped: No such topic."],
  ]);
});

test("compaction runs after a confirmation, and only on a compacted topic", async () => {
  const http = { "POST /topics/orders/compact": { records_removed: 12, bytes_removed: 345, notes: ["A note."] } };
  const page = await showBar({ http }, { cleanup: "compact,delete" });
  await page.click("practice-compact");
  expect(page.writes).toEqual([]);
  await page.click("practice-compact-confirm");
  expect(page.text("practice-compacted")).toMatch(/^Compaction removed 12 records and freed 345 B\..* A note\.$/);
  const plain = await showBar({ http });
  await plain.click("practice-compact");
  expect([plain.has("practice-compact-confirm"), plain.has("practice-compact-enable")]).toEqual([false, true]);
});

test("each control requires its own permission", async () => {
  const acls = [acl("READ TOPIC orders"), acl("READ GROUP console-", { pattern_type: "PREFIXED" })];
  const page = await showBar({ user: { ...alice(), acls } });
  expect(["write", "flow", "compact", "add-consumer"].map((name) => page.disabledReason(`practice-${name}`))).toEqual([
    "Requires WRITE on topic orders.",
    "Requires WRITE on topic orders.",
    "Requires DELETE on topic orders.",
    expect.stringMatching(/^Requires DELETE on group console-practice-/),
  ]);
});

test("each consumer has its own partitions and speed, and leaves when it fails or is stopped", async () => {
  const page = await showBar({});
  const members: Parameters<typeof client.joinGroup>[2][] = [];
  const left: number[] = [];
  vi.spyOn(client.LiveSocket.prototype, "start").mockImplementation(() => undefined as never);
  vi.spyOn(client, "joinGroup").mockImplementation((_socket, _request, handlers) => {
    const number = members.push(handlers);
    return { close: () => left.push(number) } as never;
  });
  for (let added = 0; added < 3; added++) await page.click("practice-add-consumer");
  await page.run(() => {
    for (const [at, orders] of [[2, 0], [], [1]].entries())
      members[at]!.assigned?.({ memberId: `m${at}`, partitions: { orders } } as never);
    members[2]!.revoked?.({} as never, "rebalance" as never);
  });
  await page.click(page.all("practice-slow")[1]!);
  expect(page.texts(/^practice-consumer-/)).toEqual([
    "Consumer 1 partitions 0, 2 Slow",
    "Consumer 2 idle: more consumers than partitions Slow",
    "Consumer 3 rebalancing Slow",
  ]);
  expect(page.all("practice-slow").map((element) => element.getAttribute("aria-pressed"))).toEqual([
    "false",
    "true",
    "false",
  ]);
  await page.run(() => members[1]!.failed?.({ status: 403, title: "Denied", detail: "No access." } as never));
  expect([left, page.text()]).toEqual([[2], expect.stringContaining("Consumer 2 stopped.")]);
  await page.update(h(PracticeBanner));
  expect([left, page.text("practice-banner")]).toEqual([[2], "This tab runs 2 consumers on orders. Stop"]);
  await page.click("practice-stop");
  expect(left).toEqual([2, 1, 3]);
});

import type { BrokerDrain } from "@vitrine/api";
import { createElement as h } from "react";
import { expect, test } from "vitest";
import { clusterView, node } from "../../../test/fixtures.ts";
import { failure, show } from "../../../test/page.ts";
import { AddBrokerButton, ScalingControls } from "./scaling-controls.tsx";

const drain = (fields: Partial<BrokerDrain> = {}): BrokerDrain => ({
  broker: 4,
  state: "none",
  voter: false,
  replicas: 7,
  waiting_for: [],
  bytes_left: 900,
  bytes_per_second: 30,
  seconds_left: 25,
  ...fields,
});
const partitions = [0, 5].map((partition) => ({ topic: "orders", partition, before: [1], replicas: [4], bytes: 9 }));
const plan = { version: 1, partitions, effect: { text: "Two move.", bytes: 18, replicas: 2, brokers: [], risks: [] } };
const showControls = (http: Record<string, unknown>) =>
  show(h(ScalingControls, { node: node(4) }), {
    views: { cluster: clusterView() },
    http: { "GET /brokers/4/drain": drain(), "DELETE /brokers/4?dry_run=1": {}, ...http },
  });

test.each<[Partial<BrokerDrain>, string]>([
  [{}, "Balance replicas Remove"],
  [{ voter: true }, ""],
  [{ state: "draining" }, "Remove Keep Draining: 7 replicas left. 900 B remaining at 30 B/s, about 25 s."],
  [{ state: "draining", waiting_for: [2, 3] }, "Remove Keep Draining: 7 replicas left. Waiting for broker 2, 3."],
  [{ state: "stalled" }, "Remove Keep Draining: 7 replicas left. None is moving; Remove continues."],
  [{ state: "drained" }, "Remove Keep Drained, but still registered. Remove finishes the removal."],
])("a drain of %j reads %j", async (fields, text) => {
  expect((await showControls({ "GET /brokers/4/drain": drain(fields) })).text()).toBe(text);
});

test("balancing sends the previewed plan with the throttle, and elects leaders once nothing moves", async () => {
  const page = await showControls({
    "POST /reassignments": plan,
    "GET /reassignments": { partitions: 2 },
    "POST /elections": {},
  });
  await page.click("Balance replicas");
  await page.fill("Throttle", "2 MB");
  expect(page.text("curl")).toBe("npx vitrine brokers balance --execute --throttle 2000000");
  await page.click("move-confirm");
  await page.pass(1_000);
  expect(page.writes).toEqual([
    ["POST /reassignments?dry_run=1", { spread: true }],
    ["POST /reassignments", { partitions, fewer_replicas: false, throttle: 2_000_000 }],
  ]);
  page.respond({ "GET /reassignments": { partitions: 0 } });
  await page.pass(3_000);
  expect(page.writes.slice(2)).toEqual([["POST /elections"]]);
});

test("a removal drains the broker, resumes a stalled drain, and removes it only once it is drained", async () => {
  const page = await showControls({ "PUT /brokers/4/drain": plan, "DELETE /brokers/4": {} });
  await page.click("Remove");
  page.respond({ "GET /brokers/4/drain": drain({ state: "draining" }) });
  await page.click("move-confirm");
  const start = ["PUT /brokers/4/drain", { fewer_replicas: false }];
  expect(page.writes.slice(2)).toEqual([start]);
  for (const state of ["stalled", "drained", "drained"] as const) {
    page.respond({ "GET /brokers/4/drain": drain({ state }) });
    await page.pass(1_000);
  }
  expect(page.writes.slice(2)).toEqual([start, start, ["DELETE /brokers/4"]]);
  expect(page.toasts).toEqual(["Draining broker 4", "Broker 4 was removed"]);
});

test("a drained broker that may no longer be removed accepts replicas again", async () => {
  const page = await showControls({ "PUT /brokers/4/drain": plan, "DELETE /brokers/4/drain": {} });
  await page.click("Remove");
  const rejected = failure(409, "it is needed");
  page.respond({
    "GET /brokers/4/drain": drain({ state: "drained" }),
    "DELETE /brokers/4": rejected,
    "DELETE /brokers/4?dry_run=1": rejected,
  });
  await page.click("move-confirm");
  expect(page.writes.at(-1)).toEqual(["DELETE /brokers/4/drain"]);
  expect(page.toasts.at(-1)).toBe("The change of broker 4 did not finish: it is needed.");
});

test("Keep ends the drain, and a broker can be added only where the gateway controls the processes", async () => {
  const page = await showControls({ "GET /brokers/4/drain": drain({ state: "draining" }), "POST /brokers": { id: 5 } });
  await page.click("Keep");
  await page.update(h(AddBrokerButton));
  await page.click("Add broker");
  expect(page.writes).toEqual([["DELETE /brokers/4/drain"], ["POST /brokers"]]);
  expect(page.toasts[0]).toMatch(/^Broker 5 has joined/);
  await page.push({ cluster: clusterView(undefined, { process_control: false }) });
  expect(page.text()).toBe("");
});

test("a removal warns of the broker's credentials only where the gateway cannot erase its files", async () => {
  const page = await showControls({ "PUT /brokers/4/drain": plan });
  await page.click("Remove");
  expect(page.text()).not.toContain("Removal revokes nothing");
  await page.push({
    cluster: clusterView(
      [1, 2, 3, 4].map((id) => node(id)),
      { process_control: false },
    ),
  });
  expect(page.text()).toContain("Removal revokes nothing");
});

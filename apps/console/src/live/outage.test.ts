import type { ClusterInfo, NodeFields } from "@vitrine/api";
import { createElement as h } from "react";
import { expect, test } from "vitest";
import { clusterView, node } from "../../test/fixtures.ts";
import { show } from "../../test/page.ts";
import { OutageBanner } from "../shell/outage-banner.tsx";
import { judgeOutage } from "./outage.ts";

const healthy = clusterView().info as ClusterInfo;
const lost = (voters = [1, 2, 3]) => ({ quorum: { ...healthy.quorum, voters, has: false } });
const failing = (counts: Partial<ClusterInfo["counts"]>) => ({ counts: { ...healthy.counts, ...counts } });
const controller = (id: number) => node(id, { roles: ["controller"], state: "down" });
const cause = { kind: "outage", level: "critical", text: "Injected outage: clients cannot connect", link: "" } as const;

test.each<[string, Partial<ClusterInfo>, NodeFields[], RegExp]>([
  ["a failed follower", failing({ urp: 5 }), [node(2, { state: "down" })], /^none$/],
  ["an unknown past", { ...lost(), health_unknown: true }, [], /^none$/],
  [
    "lost controllers",
    lost([11, 12, 13]),
    [controller(12), controller(11)],
    /Reads and writes continue\. .* controllers 11 and 12 are down\. Start controllers 11 and 12\.$/,
  ],
  [
    "a lost quorum",
    lost(),
    [node(2, { state: "down" }), node(3, { state: "frozen" })],
    /^Writes with acks=all fail .* broker 2 is down and broker 3 is frozen\. Start broker 2 and unfreeze broker 3\.$/,
  ],
  ["no broker", lost(), [1, 2, 3].map((id) => node(id, { state: "stopped" })), /^All reads and writes fail\./],
  [
    "too few replicas",
    failing({ below_min_isr: 1 }),
    [node(2, { state: "down" })],
    /^Writes with acks=all are rejected .* Broker 2 is down\. Start broker 2\.$/,
  ],
  ["a fault rule", { verdict: { ...healthy.verdict, causes: [cause] } }, [], /^Clients cannot connect\. A fault rule/],
])("the judgement of %s", (_what, info, nodes, text) => {
  const outage = judgeOutage({ ...healthy, ...info }, nodes);
  expect(outage === null ? "none" : `${outage.effect} ${outage.cause} ${outage.fix}`).toMatch(text);
});

test.each([
  ["an election", lost(), 1_000],
  ["a failover", failing({ offline: 2 }), 8_000],
])("the banner does not show for %s, and ends with the outage", async (_what, info, delayMs) => {
  const page = await show(h(OutageBanner), { views: { cluster: clusterView(undefined, info) } });
  await page.pass(delayMs - 1);
  expect(page.has("outage-banner")).toBe(false);
  await page.pass(1);
  expect(page.has("outage-banner")).toBe(true);
  await page.push({ cluster: clusterView() });
  expect(page.has("outage-banner")).toBe(false);
});

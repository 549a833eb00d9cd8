import { countPartitions, evaluateCluster, nodeColumns, type NodeState } from "@vitrine/api";
import type { Disruption } from "@vitrine/core";
import { expect, test } from "vitest";
import { Disruptions } from "./disruptions.ts";

const own: Disruption = { ownerId: "a", id: 1, kind: "outage", text: "clients cannot connect to any broker" };
const other = { ...own, ownerId: "b" };
const broker = (state: NodeState, ...rules: Disruption[]) =>
  nodeColumns.patch([], { id: 1, roles: ["broker"], state, disruptions: rules.map((rule) => JSON.stringify(rule)) });

test("PB73 reports add the rules of other gateways, but none that has ended", () => {
  const disruptions = new Disruptions();
  const nodes = [broker("online", own, other), broker("online", other)];
  disruptions.setOwn([own]);
  expect(disruptions.all(nodes)).toEqual([other, own]);
  disruptions.setOwn([]);
  expect(disruptions.all(nodes)).toEqual([other]);
  expect(disruptions.all([broker("frozen", other)])).toEqual([]);
});

test.each(["online", "down"] as const)("PB73 an outage is neither healthy nor writable with a broker %s", (state) => {
  const nodes = [broker(state)];
  const facts = {
    nodes,
    health: { ...countPartitions([], new Set()), firstOffline: null, firstBelowMinIsr: null },
    quorum: { has: true, voters: [1] },
    nowMs: 0,
  };
  expect(evaluateCluster({ ...facts, disruptions: [own, other] })).toMatchObject({
    level: "critical",
    text: expect.stringMatching(/^Injected outage: clients cannot connect to any broker\. (The broker|Broker 1) /),
  });
});

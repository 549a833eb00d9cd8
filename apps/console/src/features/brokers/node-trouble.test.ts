import type { ClusterProblem, NodeState, ProblemList } from "@vitrine/api";
import { expect, test } from "vitest";
import { nodeTroubles } from "./node-trouble.ts";

const broker = (id: number, state: NodeState = "online") => ({ id, state, roles: ["broker" as const] });

function listOf(...problems: Pick<ClusterProblem, "resource" | "severity" | "title">[]): ProblemList {
  const rest = { id: "", kind: "node-unavailable" as const, since: 0, evidence: [], next_step: "" };
  return {
    status: "warning",
    omitted: 0,
    problems: problems.map((problem) => ({ ...rest, ...problem, symptoms: [], symptoms_omitted: 0, commands: [] })),
  };
}

test("only the broker that is down is in trouble, before its problem is listed and afterwards", () => {
  const nodes = [broker(1), broker(2, "down"), broker(3)];
  const causes = [{ kind: "under-replicated", text: "35 partitions are under-replicated", link: "/topics" }];
  expect([...nodeTroubles(nodes, null, causes)]).toEqual([[2, { level: "warning", title: "Broker 2 is down" }]]);
  const list = listOf({ resource: { type: "broker", name: "2" }, severity: "critical", title: "Its disk is full" });
  expect([...nodeTroubles(nodes, list, causes)]).toEqual([[2, { level: "critical", title: "Broker 2 is down" }]]);
});

test("an online node is in trouble if it has a problem of its own, or is catching up", () => {
  const controller = { id: 9, state: "online" as const, roles: ["controller" as const] };
  const list = listOf(
    { resource: { type: "controller", name: "9" }, severity: "critical", title: "The disk of controller 9 is full" },
    { resource: { type: "topic", name: "1" }, severity: "critical", title: "Topic 1 lost records" },
  );
  const causes = [{ kind: "catching-up", text: "Broker 12 is catching up on 3 partitions", link: "/brokers/12" }];
  expect([...nodeTroubles([broker(12), broker(1), controller], list, causes)]).toEqual([
    [9, { level: "critical", title: "The disk of controller 9 is full" }],
    [12, { level: "warning", title: "Broker 12 is catching up on 3 partitions" }],
  ]);
});

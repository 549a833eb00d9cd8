import type { Fault } from "@vitrine/api";
import { createElement as h, Fragment } from "react";
import { expect, test } from "vitest";
import { ago, alice, ATTACHED, clusterView, node, problem, problemsView } from "../../../test/fixtures.ts";
import { show, showHook } from "../../../test/page.ts";
import { FaultChip } from "./fault-chip.tsx";
import { FaultRulesPanel } from "./fault-rules-panel.tsx";
import { InjectDialog } from "./inject-dialog.tsx";
import { OutageButton } from "./outage-buttons.tsx";
import { useFaults } from "./use-faults.ts";

const views = {
  cluster: clusterView([node(1, { fault_rules: 2 }), node(2, { fault_rules: 5 }), node(3, { fault_rules: 1 })]),
};

test("each field of the dialog becomes its own field of the rule", async () => {
  const page = await show(h(InjectDialog, { clientId: "shop", guard: {}, onClose() {} }), { views });
  await page.click("Slow broker");
  await page.fill("Delay the response by", "");
  expect(page.disabledReason("fault-submit")).toBe("Enter a delay.");
  const fields = {
    Effect: "after",
    Topic: "orders",
    Partition: "4",
    Broker: "2",
    "Delay the request by": "1s",
    "Delay the response by": "3s",
    "Expires in": "9s",
    Times: "6",
    "Skip the first": "7",
  };
  for (const [label, value] of Object.entries(fields)) await page.fill(label, value);
  await page.click("fault-submit");
  const selectors = { request: "Produce", topic: "orders", partition: 4, client_id: "shop", broker: 2 };
  const effect = { disconnect: "after", delay_ms: 1_000, response_delay_ms: 3_000 };
  expect(page.writes).toEqual([["POST /faults", { ...selectors, ...effect, times: 6, skip: 7, expires_in_ms: 9_000 }]]);
});

test("rules in force come first, then the newest of the others, each with its own hits and time", async () => {
  const hit = (n: number) =>
    ({
      time_ms: ago(60 - n),
      request: "Fetch",
      via: "kafka",
      broker: n,
      client_id: "c",
      topic: "t",
      partitions: [n + 2],
      group: null,
    }) as const;
  const rule = (id: number, state: Fault["state"], fields: Partial<Fault> = {}): Fault => ({
    id,
    rule: {},
    description: `rule-${id}`,
    state,
    created_ms: ago(5),
    expires_ms: ago(-41),
    holds_until_ms: null,
    selected: 50,
    hits: 10 + id,
    last_hits: [],
    warnings: [],
    ...fields,
  });
  const faults = [
    rule(1, "expired"),
    rule(2, "active", { rule: { times: 20 }, last_hits: [1, 2].map((n) => ({ ...hit(n), partitions: [n + 2] })) }),
    rule(3, "removed"),
    rule(4, "exhausted", { holds_until_ms: ago(-9) }),
  ];
  const Rules = () => h(Fragment, null, h(FaultChip), h(FaultRulesPanel, { faults: useFaults()! }));
  const page = await show(h(Rules), { views, http: { "GET /faults": { faults } } });
  expect(page.texts(/^fault-rule-\d$/)).toEqual([
    "Active Rule 2 rule-2 12 of 20 hits 40 s left Remove Last hits " +
      "11:59:02.000 Fetch, Kafka protocol, client c, broker 2, t-4 11:59:01.000 Fetch, Kafka " +
      "protocol, client c, broker 1, t-3",
    "Delaying Rule 4 rule-4 14 hits 8 s left Remove",
    "Removed Rule 3 rule-3 13 hits Remove",
    "Expired Rule 1 rule-1 11 hits Remove",
  ]);
  await page.pass(3_000);
  expect(page.text("fault-status")).toBe("5 fault rules");
  expect(page.text("fault-note")).toMatch(/^Other gateways have 3 active rules\./);
  await page.click("fault-rule-4-remove");
  await page.click("fault-clear");
  expect(page.writes.flat()).toEqual(["DELETE /faults/4", "DELETE /faults"]);
});

test.each([
  [3, "3 2 1"],
  [10, "10 9 8 7 6 5 4 3 2 1"],
  [11, "11 10 9 8 7 6 5 4 3 2"],
  [20, "20 19 18 17 16 15 14 13 12 11"],
])("a rule with %i hits lists at most the newest ten, newest first", async (hits, expected) => {
  const fault: Fault = {
    id: 1,
    rule: {},
    description: "rule",
    state: "active",
    created_ms: ago(90),
    expires_ms: ago(-41),
    holds_until_ms: null,
    selected: hits,
    hits,
    last_hits: Array.from({ length: hits }, (_, at) => ({
      time_ms: ago(60 - at),
      request: "Fetch",
      via: "kafka",
      broker: 1,
      client_id: `app-${at + 1}`,
      topic: "t",
      partitions: [0],
      group: null,
    })),
    warnings: [],
  };
  const Rules = () => h(FaultRulesPanel, { faults: useFaults()! });
  const page = await show(h(Rules), { views, http: { "GET /faults": { faults: [fault] } } });
  expect(page.text("fault-rule-1")?.match(/(?<=client app-)\d+/g)).toEqual(expected.split(" "));
});

test("an outage starts as chosen, and ending it removes all of its rules and no others", async () => {
  const page = await show(h(OutageButton), { views });
  await page.click("outage-start");
  for (const [label, value] of Object.entries({ Brokers: "3", Connections: "hang", "Ends after": "20s" }))
    await page.fill(label, value);
  await page.click("outage-submit");
  const problems = problemsView(
    problem("fault-rules", ["cluster", ""], { fault_rules: [1] }),
    problem("outage", ["cluster", ""], { fault_rules: [6, 8] }),
  );
  await page.push({ problems });
  await page.click("End the outage");
  expect(page.writes).toEqual([
    ["POST /faults", { outage: "hang", broker: 3, expires_in_ms: 20_000 }],
    ["DELETE /faults/6"],
    ["DELETE /faults/8"],
  ]);
});

test("only an administrator lists the rules, and an attached cluster has none", async () => {
  const { page, result } = await showHook(useFaults, { views, user: alice("DESCRIBE CLUSTER") });
  expect(result()).toMatchObject({
    rules: [],
    activeCount: 5,
    listError: "Requires an administrator (ALTER on the cluster).",
  });
  expect(page.requests.flat()).not.toContain("GET /faults");
  expect((await showHook(useFaults, { http: ATTACHED })).result()).toBeNull();
});

import { type ClusterProblem, problemRows } from "@vitrine/api";
import { createElement as h, Fragment } from "react";
import { expect, test } from "vitest";
import { ago, alice, clusterView, problem, problemsView } from "../../../test/fixtures.ts";
import { show } from "../../../test/page.ts";
import { ProblemCount, ProblemStatus } from "./problem-badges.tsx";
import { ProblemItems } from "./problem-items.tsx";

test("a problem shows its own evidence, age, record and first symptoms", async () => {
  const symptoms = ["a", "b", "c", "d"].map((name) => problem("under-replicated", ["topic", name]));
  const stalled = problem("group-stalled", ["group", "billing"], {
    since: ago(125),
    evidence: ["No commits.", "Lag grows."],
    record: { topic: "orders", partition: 2, offset: 17 },
    symptoms,
    symptoms_omitted: 6,
  });
  const page = await show(h(ProblemItems, { problems: [stalled], omitted: 9 }));
  expect(page.lines("problem").slice(0, 7)).toEqual([
    "group-stalled of billing for 2 min 05 s",
    "Open group billing",
    "No commits.",
    "Lag grows.",
    "Next step: Repair billing.",
    "Since 2026-06-15 11:57:55 Open the record at offset 17 of orders-2",
    "Skip record",
  ]);
  expect(page.links()).toEqual([
    "/groups/billing",
    "/topics/orders?tab=messages&from=17&p=2&record=2:17&group=billing",
    ...["a", "b", "c"].map((name) => `/topics/${name}`),
  ]);
  await page.click("Show 1 more symptom");
  expect(page.texts("symptom-title")).toEqual(symptoms.map(({ title }) => title));
  expect(page.lines().slice(-3)).toEqual([
    "The list omits 6 more symptoms.",
    "Show fewer symptoms",
    "The list omits 9 more problems.",
  ]);
});

test.each<[ClusterProblem["kind"], ClusterProblem["resource"]["type"], string, string, string]>([
  ["no-quorum", "cluster", "", "the quorum", "/quorum"],
  ["replication-lowered", "topic", "orders", "the plan", "/reassignments"],
  ["jobs-failing", "queue", "mail", "the dead jobs of mail", "/queues/mail?tab=dead"],
  ["queue-stalled", "queue", "mail", "queue mail", "/queues/mail"],
  ["state-unknown", "cluster", "", "the data flow", "/flow"],
  ["requests-rejected", "cluster", "", "the clients", "/clients"],
  ["mixed-releases", "cluster", "", "the brokers", "/brokers"],
  ["disk-low", "broker", "2", "broker 2", "/brokers/2"],
  ["disk-low", "controller", "9", "controller 9", "/quorum"],
  ["service-down", "service", "ksql", "the service's page", "/sql?tab=queries"],
  ["service-down", "service", "connect", "the service's page", "/connectors"],
  ["service-down", "service", "schema_registry", "the service's page", "/schemas"],
  ["connector-failed", "connector", "sink", "connector sink", "/connectors?connector=sink"],
  ["query-failed", "query", "Q1", "query Q1", "/sql?tab=queries&query=Q1"],
  ["streams-failed", "streams", "stats", "application stats", "/streams/stats"],
  ["transaction-blocking", "transaction", "pay", "transaction pay", "/transactions"],
])("%s of a %s %s opens %s", async (kind, type, name, label, link) => {
  const page = await show(h(ProblemItems, { problems: [problem(kind, [type, name])] }));
  expect([page.text("problem-link"), page.links()]).toEqual([`Open ${label}`, [link]]);
});

test("dismissing folded problems clears each of them, and a group's reader may dismiss only its problems", async () => {
  const stops = ["a", "b"].map((name) =>
    problem("group-stopped", ["group", name], { foldable: true, dismissible: true }),
  );
  const page = await show(h(ProblemItems, { problems: problemRows(stops) }));
  await page.click("Dismiss all");
  expect(page.writes.flat()).toEqual(["a", "b"].map((name) => `DELETE /cluster/problems/group-stopped%3A${name}`));
  const problems = [...stops, problem("data-loss", ["topic", "a"], { dismissible: true })];
  const restricted = await show(h(ProblemItems, { problems }), { user: alice("READ GROUP a") });
  expect(restricted.all("problem-dismiss").map((button) => button.getAttribute("aria-disabled") !== "true")).toEqual([
    true,
    false,
    false,
  ]);
});

test("a badge counts the causes that lead to its routes, and is titled by the worst", async () => {
  const problems = problemsView(
    problem("group-stopped", ["group", "a"], { symptoms: [problem("records-expiring", ["group", "a"])] }),
    problem("data-loss", ["topic", "t"], { severity: "critical" }),
    problem("queue-stalled", ["queue", "q"], { severity: "critical" }),
  );
  const count = h(ProblemCount, { routes: ["/c/$id/groups", "/c/$id/queues"], testId: "count" });
  const page = await show(h(Fragment, null, h(ProblemStatus), count), { views: { cluster: clusterView(), problems } });
  expect([page.text("problem-status"), page.text("count")]).toEqual(["3 problems", "2"]);
  expect(page.find("count").closest<HTMLElement>("[title]")?.title).toBe("queue-stalled of q");
});

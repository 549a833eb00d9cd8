import type { ClusterProblem, ProblemList, ProblemSeverity } from "@vitrine/api";
import { expect, test } from "vitest";
import { problemsByName, summarizeHealth } from "./health-summary.ts";

const healthy = { level: "ok", text: "Healthy: the broker is online" } as const;
const degraded = { level: "warning", text: "Writable; broker 2 is down" } as const;
const empty: ProblemList = { status: "ok", problems: [], omitted: 0 };

function problem(severity: ProblemSeverity, symptoms: ClusterProblem[] = []): ClusterProblem {
  const texts = { id: severity, title: "", evidence: [], next_step: "" };
  const resource = { type: "group", name: "billing" } as const;
  return { ...texts, kind: "records-lost", severity, resource, since: 0, symptoms, symptoms_omitted: 0, commands: [] };
}

const listOf = (one: ClusterProblem): ProblemList => ({ status: one.severity, problems: [one], omitted: 0 });

test("a current and empty list is healthy", () => {
  expect(summarizeHealth(healthy, empty, "live")).toEqual({
    level: "ok",
    label: "Healthy",
    text: "the broker is online",
  });
});

test.each([
  ["has not arrived", null, "live"],
  ["is stale", empty, "stale"],
  ["is not of the time shown", empty, "past"],
  ["has an unreachable component", listOf(problem("unknown")), "live"],
] as const)("the health is unknown if the list %s", (_, list, state) => {
  const { level, label, text } = summarizeHealth(healthy, list, state);
  expect([level, label]).toEqual(["unknown", "Unknown"]);
  expect(text).not.toContain("Healthy");
});

test("the worse of the brokers' status and the list decides, and omitted problems are counted", () => {
  expect(summarizeHealth(degraded, empty, "live")).toEqual({ ...degraded, label: "Degraded" });
  expect(summarizeHealth(degraded, null, "past")).toMatchObject(degraded);
  expect(summarizeHealth(healthy, { ...listOf(problem("critical")), omitted: 2 }, "live")).toEqual({
    level: "critical",
    label: "3 problems",
    text: "the broker is online",
  });
});

test("the sentence leaves a node's duration to its problem, and keeps it if no problem is listed", () => {
  const text = "Writable; broker 2 has been down for 41 s and broker 3 has been frozen for 3 min";
  expect(summarizeHealth({ ...degraded, text }, listOf(problem("warning")), "live").text).toBe(
    "Writable; broker 2 is down and broker 3 is frozen",
  );
  expect(summarizeHealth({ ...degraded, text }, listOf(problem("warning")), "past").text).toBe(text);
});

test("a resource's problems include symptoms, the most severe first", () => {
  const list = listOf(problem("warning", [problem("critical")]));
  expect(problemsByName(list, "group").get("billing")).toMatchObject([{ id: "critical" }, { id: "warning" }]);
  expect(problemsByName(list, "topic").size).toBe(0);
});

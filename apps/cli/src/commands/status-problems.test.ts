import type { ClusterProblem } from "@vitrine/api";
import { shellWord } from "@vitrine/core";
import { expect, test } from "vitest";
import { healthLines } from "./status-problems.ts";

test.each([
  ...["billing", "it's $mine"].map((group) => `groups reset ${shellWord(group)} --topic a.b:1,3 --to 0`),
  "topics describe a.b",
])("the suggested command %s is completed", (command) => {
  const problem: ClusterProblem = {
    id: "1",
    kind: "data-loss",
    severity: "warning",
    resource: { type: "topic", name: "a.b" },
    since: 0,
    title: "",
    evidence: [`run vitrine ${command}`],
    next_step: "",
    symptoms: [],
    symptoms_omitted: 0,
  };
  const lines = healthLines({ status: "warning", problems: [problem], omitted: 0 }, (text) => `v ${text} --url u`);
  expect(lines.join("\n")).toContain(`run \`v ${command} --url u\``);
});

test("each folded stop keeps its first evidence", () => {
  const problems = ["a", "b"].map((name): ClusterProblem => ({
    id: name,
    kind: "group-stopped",
    severity: "warning",
    resource: { type: "group", name },
    since: 0,
    title: `${name} has stopped`,
    evidence: ["no heartbeats", "a lag"],
    next_step: "",
    foldable: true,
    symptoms: [],
    symptoms_omitted: 0,
  }));
  const text = healthLines({ status: "warning", problems, omitted: 0 }, String).join("\n");
  expect(text).toMatch(/2 groups.*\n +a has stopped: no heartbeats\n +b has stopped: no heartbeats\n/);
});

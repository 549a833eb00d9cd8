import type { ClusterProblem } from "@vitrine/api";
import { shellWord } from "@vitrine/core";
import { expect, test } from "vitest";
import { healthLines } from "./status-problems.ts";

function printed(fields: Pick<ClusterProblem, "evidence" | "next_step" | "commands">): string {
  const problem: ClusterProblem = {
    id: "1",
    kind: "data-loss",
    severity: "warning",
    resource: { type: "topic", name: "a.b" },
    since: 0,
    title: "",
    symptoms: [],
    symptoms_omitted: 0,
    ...fields,
  };
  const lines = healthLines({ status: "warning", problems: [problem], omitted: 0 }, (text) => `v ${text} --url u`);
  return lines
    .slice(2)
    .map((line) => line.trim())
    .join("\n");
}

test.each([
  ...["billing", "it's $mine"].map((group) => `groups reset ${shellWord(group)} --topic a.b:1,3 --to 0`),
  "topics describe a.b",
])("the suggested command %s is completed, and a name that equals it is not", (args) => {
  const name = `Group vitrine ${args}`;
  const evidence = [name, `${name}: run vitrine ${args}`];
  const commands = [{ args, evidence: 1, start: `${name}: run `.length }];
  expect(printed({ evidence, next_step: name, commands })).toBe(
    `${name}\n${name}: run \`v ${args} --url u\`\nNext step: ${name}`,
  );
});

test("all commands of a next step are completed, and so is one that the evidence cuts off", () => {
  const commands = [
    { args: "long one", evidence: 0, start: 4 },
    { args: "a", start: 0 },
    { args: "b", start: 13 },
  ];
  expect(printed({ evidence: ["run vitrine lo…"], next_step: "vitrine a or vitrine b.", commands })).toBe(
    "run `v long one --url u`\nNext step: `v a --url u` or `v b --url u`.",
  );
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
    commands: [],
    foldable: true,
    symptoms: [],
    symptoms_omitted: 0,
  }));
  const text = healthLines({ status: "warning", problems, omitted: 0 }, String).join("\n");
  expect(text).toMatch(/2 groups.*\n +a has stopped: no heartbeats\n +b has stopped: no heartbeats\n/);
});

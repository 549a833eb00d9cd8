import { expect, test } from "vitest";
import { PLAIN } from "@vitrine/app-server/summary";
import { labLineText, scenarioListText } from "./lab-text.ts";

test("a scenario ends with a table of counts, the observations and the cluster's health", () => {
  const text = labLineText(
    {
      lab: "ends",
      at_ms: 9_000,
      outcome: "done",
      healthy: true,
      clients: [
        { name: "acks=0", about: "", counts: { sent: 100, lost: 12 } },
        { name: "acks=all", about: "", counts: { sent: 90, acknowledged: 90, lost: 0, longest_wait_ms: 1_234 } },
      ],
      seen: ["acks=0 lost 12 of 100 records."],
    },
    PLAIN,
  );
  expect(text).toBe(
    [
      "",
      "          sent  acknowledged  lost  longest wait",
      "acks=0     100                  12",
      "acks=all    90            90     0         1.2 s",
      "",
      "Observed",
      "  acks=0 lost 12 of 100 records.",
      "",
      "Cluster recovered: all replicas are in sync.",
    ].join("\n"),
  );
});

test("steps are printed with their time, and counts only as JSON", () => {
  expect(labLineText({ lab: "step", at_ms: 1_520, text: "Broker 2 dies." }, PLAIN)).toBe("  1.5 s  Broker 2 dies.");
  expect(labLineText({ lab: "counts", at_ms: 1_520, clients: [] }, PLAIN)).toBeNull();
});

test("the list has eleven scenarios", () => {
  expect(scenarioListText(false).split("\n")).toHaveLength(11);
  expect(
    scenarioListText(true)
      .split("\n")
      .map((line) => (JSON.parse(line) as { name: string }).name),
  ).toContain("acks");
});

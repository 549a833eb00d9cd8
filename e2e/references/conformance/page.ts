/** Generates the manual's conformance section: the totals of both targets, and each exception with its reason. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { markdownTable, replaceSection } from "../../tools/docs/marked-section.ts";
import { ROOT } from "../../tools/run-command.ts";
import { type Finding, FINDINGS } from "./findings.ts";
import { type RecordedResult, recordedResults } from "./records.ts";
import { type Variant, VARIANTS } from "./run-suite.ts";
import type { Verdict } from "./verdict.ts";

const PAGE_FILE = join(ROOT, "apps/docs/reference/compatibility.md");

export interface Recorded {
  readonly vitrine: readonly RecordedResult[];
  readonly kafka: readonly RecordedResult[];
}

export function recorded(): Recorded {
  return { vitrine: recordedResults("vitrine"), kafka: recordedResults("kafka") };
}

export function writePage(): void {
  writeFileSync(PAGE_FILE, conformancePage(readFileSync(PAGE_FILE, "utf8"), recorded(), FINDINGS));
}

/** Returns the page with its generated sections updated. */
export function conformancePage(page: string, results: Recorded, findings: readonly Finding[]): string {
  const withSummary = replaceSection(page, "summary", summary(results));
  return replaceSection(withSummary, "tests", exceptionsTable(results, findings));
}

/** Tests that do not pass for some target and variant and have no finding yet. */
export function unexplained(results: Recorded, findings: readonly Finding[]): readonly string[] {
  const bad = [...results.vitrine, ...results.kafka].filter((result) => result.verdict !== "pass");
  return [...new Set(bad.map((result) => result.test))].filter((test) => reasonOf(test, findings) === "").toSorted();
}

function summary({ vitrine, kafka }: Recorded): string {
  const sides = [
    ["Vitrine", vitrine],
    ["Apache Kafka", kafka],
  ] as const;
  const rows = sides.flatMap(([side, results]) =>
    VARIANTS.map((variant) => {
      const of = results.filter((result) => result.variant === variant);
      const count = (...verdicts: Verdict[]) => String(of.filter(({ verdict }) => verdicts.includes(verdict)).length);
      return [side, variant, count("pass"), count("fail", "hang"), count("broke-cluster"), count("skip"), dates(of)];
    }),
  );
  const head = ["Target", "Variant", "Pass", "Fail", "Broker lost", "Skipped by the suite", "Dates"];
  const against = [...new Set([...vitrine, ...kafka].map((result) => result.against))].toSorted().join(" and ");
  return `${markdownTable(head, rows)}\n\nTested against ${against}. ${comparison({ vitrine, kafka })}`;
}

/** Names the tests, with their variants, that Vitrine ran without passing and Apache Kafka passed. */
export function passedOnlyOnKafka({ vitrine, kafka }: Recorded): string[] {
  const nameOf = ({ test, variant }: RecordedResult) => `${test} (${variant})`;
  const passed = new Set(kafka.filter(({ verdict }) => verdict === "pass").map(nameOf));
  return vitrine.filter((result) => result.verdict !== "pass" && passed.has(nameOf(result))).map(nameOf);
}

function comparison(results: Recorded): string {
  const tests = passedOnlyOnKafka(results);
  return tests.length === 0
    ? "Every test that passed against Apache Kafka also passed against Vitrine, counting retries."
    : `Passed only against Apache Kafka: ${tests.join(", ")}.`;
}

function dates(results: readonly RecordedResult[]): string {
  const days = [...new Set(results.map((result) => result.on))].toSorted();
  return days.length === 0 ? "not yet" : days.length === 1 ? days[0]! : `${days[0]} to ${days.at(-1)}`;
}

/** Lists the tests that did not pass at the first attempt. Tests with the same results and reason share a row. */
function exceptionsTable({ vitrine, kafka }: Recorded, findings: readonly Finding[]): string {
  const exceptions = [...vitrine, ...kafka].filter(({ verdict, attempts }) => verdict !== "pass" || attempts > 1);
  const tests = [...new Set(exceptions.map(({ test }) => test))].toSorted();
  const cellsOf = (test: string) => [variantsCell(vitrine, test), variantsCell(kafka, test), reasonOf(test, findings)];
  const groups = Map.groupBy(tests, (test) => cellsOf(test).join("|"));
  const rows = [...groups.values()].map((group) => [group.join(", "), ...cellsOf(group[0]!)]);
  return markdownTable(["Tests", "Vitrine", "Apache Kafka", "Reason"], rows);
}

function variantsCell(results: readonly RecordedResult[], test: string): string {
  const groups = [...Map.groupBy(VARIANTS, (variant) => cell(results, test, variant))];
  if (groups.length === 1) return groups[0]![0];
  return groups
    .filter(([text]) => text !== "pass")
    .map(([text, variants]) => `${variants.join(", ")}: ${text}`)
    .join("; ");
}

function cell(results: readonly RecordedResult[], test: string, variant: Variant): string {
  const result = results.find((candidate) => candidate.test === test && candidate.variant === variant);
  if (result === undefined) return "not run";
  const verdict = result.verdict === "broke-cluster" ? "**broker lost**" : result.verdict;
  const again = result.verdict === "pass" && result.attempts > 1 ? ` (attempt ${result.attempts})` : "";
  return result.verdict === "pass" || result.verdict === "skip" ? verdict + again : `**${result.verdict}**`;
}

function reasonOf(test: string, findings: readonly Finding[]): string {
  return findings
    .filter((finding) => finding.tests.includes(test))
    .map((finding) => finding.reason)
    .join(" ");
}

import type { Verdict } from "./judge.ts";
import type { Mutant } from "./mutants.ts";
import { packageOf } from "./selection.ts";

export type Change = Pick<Mutant, "kind" | "file" | "line" | "column" | "original" | "replacement">;
export type JudgedMutant = Change & Verdict;

const CODE_CHARACTERS_MAX = 70;

export const isDetected = ({ status }: Verdict) => status === "detected" || status === "timed-out";

export function changeOf({ kind, file, line, column, original, replacement }: Mutant): Change {
  return { kind, file, line, column, original, replacement };
}

function oneLine(code: string): string {
  const text = code.replaceAll(/\s+/g, " ");
  return text.length > CODE_CHARACTERS_MAX ? `${text.slice(0, CODE_CHARACTERS_MAX - 1)}…` : text;
}

function reasonOf(verdict: Verdict): string {
  if (verdict.status !== "survived") return "no test reaches a case in which it differs";
  const { testsRun, testsReaching } = verdict;
  return testsRun < testsReaching ? `passed ${testsRun} of ${testsReaching}, the rest not run` : `passed ${testsRun}`;
}

export function formatChanges(changes: readonly (Change | JudgedMutant)[]): string {
  const lines = [...Map.groupBy(changes, ({ file }) => file)].flatMap(([file, ofFile]) => [
    file,
    ...ofFile
      .toSorted((a, b) => a.line - b.line || a.column - b.column)
      .map((it) => {
        const reason = "status" in it ? `  (${reasonOf(it)})` : "";
        const change = `${oneLine(it.original)}  →  ${oneLine(it.replacement) || "(omitted)"}`;
        return `  ${it.line}:${it.column}  ${it.kind}  ${change}${reason}`;
      }),
  ]);
  return lines.join("\n");
}

function countsOf(results: readonly JudgedMutant[]) {
  return {
    mutants: results.length,
    detected: results.filter(isDetected).length,
    timedOut: results.filter(({ status }) => status === "timed-out").length,
    notReached: results.filter(({ status }) => status === "not-reached").length,
  };
}

export function scoresOf(results: readonly JudgedMutant[]) {
  const groups = [...Map.groupBy(results, ({ file }) => packageOf(file)), ["total", results] as const];
  return groups.map(([area, all]) => ({ area, ...countsOf(all) }));
}

export function kindScoresOf(results: readonly JudgedMutant[]) {
  return Array.from(
    Map.groupBy(results, ({ kind }) => kind),
    ([kind, all]) => ({ kind, ...countsOf(all) }),
  );
}

export function formatScores(results: readonly JudgedMutant[]): string {
  const byKind = kindScoresOf(results).map(({ kind, ...counts }) => ({ area: kind, ...counts }));
  const lines = [...byKind, ...scoresOf(results)].map(({ area, mutants, detected, timedOut, notReached }) => {
    const percent = Math.floor((100 * detected) / mutants);
    const score = `${detected} of ${mutants} detected (${percent} %)`;
    return `${area.padEnd(28)}${score}, ${timedOut} of them by a timeout; ${notReached} not reached`;
  });
  return lines.join("\n");
}

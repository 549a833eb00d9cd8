import type { Verdict } from "./judge.ts";
import type { Mutant } from "./mutants.ts";
import { packageOf } from "./selection.ts";

export type Change = Pick<Mutant, "file" | "line" | "column" | "original" | "replacement">;
export type JudgedMutant = Change & Verdict;

const CODE_CHARACTERS_MAX = 70;

export const isDetected = ({ status }: Verdict) => status === "detected" || status === "timed-out";

export function changeOf({ file, line, column, original, replacement }: Mutant): Change {
  return { file, line, column, original, replacement };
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
        return `  ${it.line}:${it.column}  ${oneLine(it.original)}  →  ${oneLine(it.replacement)}${reason}`;
      }),
  ]);
  return lines.join("\n");
}

export function scoresOf(results: readonly JudgedMutant[]) {
  const groups = [...Map.groupBy(results, ({ file }) => packageOf(file)), ["total", results] as const];
  return groups.map(([area, all]) => ({
    area,
    mutants: all.length,
    detected: all.filter(isDetected).length,
    timedOut: all.filter(({ status }) => status === "timed-out").length,
  }));
}

export function formatScores(results: readonly JudgedMutant[]): string {
  const lines = scoresOf(results).map(({ area, mutants, detected, timedOut }) => {
    const percent = Math.floor((100 * detected) / mutants);
    return `${area.padEnd(28)}${detected} of ${mutants} detected (${percent} %), ${timedOut} of them by a timeout`;
  });
  return lines.join("\n");
}

/** Finds the first difference between two results, and describes it with all that is needed to reproduce it. */
import { isDeepStrictEqual } from "node:util";
import type { Output, Program, Result, Step } from "./case.ts";

const json = (value: unknown) => JSON.stringify(value);
const indented = (lines: readonly string[]) => lines.map((line) => `  ${line}`).join("\n") || "  (none)";

function stepLine(step: Step, at: number): string {
  if ("advanceMs" in step) return `${at}: wall clock +${step.advanceMs}`;
  const headers = step.headers.length > 0 ? ` ${json(step.headers)}` : "";
  return `${at}: ${step.topic} ${json(step.key)} ${json(step.value)} @${step.timestampMs}${headers}`;
}

const outputLine = (output: Output) => json(output).replaceAll("\\u00", "\\x");

/** `names` are those of the expected and the actual result. Returns null if they are equal. */
export function mismatch(program: Program, expected: Result, actual: Result, names: [string, string]): string | null {
  const report = (title: string, stepCount: number, linesOf: (result: Result) => readonly string[]) =>
    [
      title,
      `${names[0]}:\n${indented(linesOf(expected))}`,
      `${names[1]}:\n${indented(linesOf(actual))}`,
      `topology, with config ${json(program.config)}:`,
      indented(program.operators.map((operator, id) => `${id}: ${json(operator)}`)),
      `input:\n${indented(program.steps.slice(0, stepCount).map(stepLine))}`,
    ].join("\n");

  if (expected.description !== actual.description) {
    const [left, right] = [expected.description.split("\n"), actual.description.split("\n")];
    const at = left.findIndex((line, index) => line !== right[index]);
    return report(`describe() differs from line ${at + 1}`, 0, ({ description }) =>
      description.split("\n").slice(Math.max(0, at - 2), at + 8),
    );
  }
  const at = program.steps.findIndex((_, index) => !isDeepStrictEqual(expected.steps[index], actual.steps[index]));
  if (at >= 0) {
    const inTopic = (result: Result, topic: string) => result.steps[at]?.filter(([name]) => name === topic);
    const differs = ([topic]: Output) => !isDeepStrictEqual(inTopic(expected, topic), inTopic(actual, topic));
    return report(
      `the outputs of step ${at} differ; equal topics are omitted`,
      at + 1,
      ({ steps, error }) => steps[at]?.filter(differs).map(outputLine) ?? [`failed: ${error}`],
    );
  }
  if (isDeepStrictEqual(expected.rows, actual.rows)) return null;
  return report("the final store contents differ", program.steps.length, ({ rows }) => rows.map(json));
}

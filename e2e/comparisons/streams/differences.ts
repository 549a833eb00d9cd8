/** Where `vitrine/streams` deliberately differs from Java. The test checks that each difference still occurs. */
import type { Case, Output, Result } from "./case.ts";

export interface Difference {
  readonly name: string;
  readonly reason: string;
  /** Matches the names of cases, at least one of which shows the difference. */
  readonly example: RegExp;
  /** Removes the difference from a result. It is applied to both results. */
  readonly erase: (result: Result, given: Case) => Result;
}

/** `change` returns null to remove an output. */
function mapOutputs(result: Result, change: (output: Output) => Output | null): Result {
  return { ...result, steps: result.steps.map((outputs) => outputs.map(change).filter((output) => output !== null)) };
}

export const DIFFERENCES: readonly Difference[] = [
  {
    name: "describe() names a topic extractor by its function's name",
    reason: "Java prints the class and address of a lambda.",
    example: /dynamic topics/,
    erase: (result) => ({ ...result, description: result.description.replaceAll(/(?<=extractor class: ).*/g, "") }),
  },
  {
    name: "dead letters have more headers, and their own error texts",
    reason: "They keep the record's headers and name the operator and stage. Exception classes differ by language.",
    example: /dead-letter/,
    erase: (result) =>
      mapOutputs(result, (output) => {
        const [topic, key, value, timestampMs, headers] = output;
        const shared = headers.filter(([name]) => /^__streams\.errors\.(?:topic|partition|offset)$/.test(name));
        return topic === "app-dlq" ? [topic, key, value, timestampMs, shared] : output;
      }),
  },
];

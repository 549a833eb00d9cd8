/**
 * Differences that correct a result of Java, and so change everything downstream of an operator. The rest of such a
 * topology is still compared, and `packages/streams/src/dsl/batch-model.test.ts` checks the corrected results.
 */
import type { Operator, Program, Result } from "./case.ts";

type Test = (operator: Operator, program: Program) => boolean;

/** The indexes of these operators and of all that lead to them. */
function upstream(inputs: readonly number[], { operators }: Program): Set<number> {
  const ids = new Set(inputs);
  for (const id of ids) for (const input of operators[id]!.inputs) ids.add(input);
  return ids;
}

function follows({ inputs }: Operator, program: Program, test: Test): boolean {
  return upstream(inputs, program)
    .values()
    .some((id) => test(program.operators[id]!, program));
}

/**
 * If an operator differs, removes the stores, the internal topics, and what is shown after one whose output differs.
 */
function eraser(differs: Test, outputDiffers: Test = () => true) {
  return (result: Result, { program }: { readonly program: Program }): Result => {
    if (!program.operators.some((operator) => differs(operator, program))) return result;
    const isRoot: Test = (operator) => differs(operator, program) && outputDiffers(operator, program);
    const isErased = (topic: string, key: string | null) =>
      topic.startsWith("app-") || (topic === "out" && follows(program.operators[parseInt(key!)]!, program, isRoot));
    const steps = result.steps.map((outputs) => outputs.filter(([topic, key]) => !isErased(topic, key)));
    return { ...result, steps, rows: [] };
  };
}

const isUncachedAggregate: Test = ({ op, aggregation, windows, emitFinal, materialized = {} }, { config }) =>
  (op === "aggregate" || op === "cogroup") &&
  !emitFinal &&
  (aggregation !== "reduce" || (windows !== undefined && windows.kind !== "time")) &&
  (config.cache === false || materialized.caching === false || materialized.historyRetentionMs !== undefined);

export const DOWNSTREAM_DIFFERENCES = [
  {
    name: "without a cache, an aggregate's old value is the one last emitted",
    reason: "SD14: Java reports the initial value or another window's, which a regrouping then subtracts.",
    example: /old values, uncached/,
    erase: eraser(
      (operator, program) =>
        ["filter", "filterNot", "regroup", "suppress", "foreignKeyJoin"].includes(operator.op) &&
        follows(operator, program, isUncachedAggregate),
      ({ op, maxBytes }) => op !== "suppress" || maxBytes !== undefined,
    ),
  },
  {
    name: "a suppressed session or sliding window is emitted when it closes",
    reason: "SW7: Java emits it a millisecond earlier, when it still accepts records, and can then emit it again.",
    example: /(?:session|sliding) .* suppressed/,
    erase: eraser(
      (operator, program) =>
        operator.op === "suppress" &&
        operator.waitMs === undefined &&
        follows(operator, program, ({ windows }) => windows?.kind === "session" || windows?.kind === "sliding"),
    ),
  },
  {
    name: "a table-table join emits one result when a record changes both tables",
    reason: "SJ18: Java emits two, with old values that it never emitted, and none if both rows are deleted.",
    example: /^joins: table-table .* itself/,
    erase: eraser(
      ({ op, inputs: [left, right] }, program) =>
        op === "tableJoin" && !upstream([left!], program).isDisjointFrom(upstream([right!], program)),
    ),
  },
];

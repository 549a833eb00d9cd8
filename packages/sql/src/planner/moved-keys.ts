/** Brings the records of each key to one task, whichever partitions their producers have chosen (XP38). */
import type { Catalog } from "../catalog/definitions.ts";
import { usesRegistry } from "../formats/check-format.ts";
import type { PersistentPlan, SourceKeys, Step, StepOf } from "./plan.ts";
import { slotOf } from "./scope.ts";
import { sourcesOf, stepsOf } from "./sources.ts";
import { idsIn, localize, outputOf, project } from "./stage.ts";

const SUFFIX = "-by-key";

export const gathersKeys = (step: Step): boolean =>
  (step.kind === "source" || step.kind === "rekey") && step.gathers === true;

/** Only a stored rebuild of 0.6.0 has it. It keeps the record with the latest timestamp, even within a partition. */
export const gathersByTime = (step: Step): boolean => step.id.endsWith(SUFFIX) && !gathersKeys(step);

/** The source whose partitions the records of a stream are still in; null if a step has placed them. */
function placerOf(step: Step): StepOf<"source"> | null {
  if (step.kind === "source") return step;
  const keepsPlace = step.kind === "filter" || step.kind === "project" || step.kind === "explode";
  return keepsPlace ? placerOf(step.input) : null;
}

function undivided(step: Step): Step {
  if (step.kind === "source") return { ...step, gathers: true };
  return "input" in step && step.kind !== "changes" ? { ...step, input: undivided(step.input) } : step;
}

function repartitioned(input: Step, { id }: Step, partitions: number): Step {
  // An internal topic has no schemas.
  const format = usesRegistry(input.key.format) ? ({ name: "JSON", isWrapped: true } as const) : input.key.format;
  const output = { ...outputOf(input), key: { ...input.key, format } };
  return { id: id + SUFFIX, kind: "rekey", ...output, expressions: null, partitions, gathers: true, input };
}

/** Removes the columns that only a condition needs, so that CREATE OR REPLACE can change it. */
function withNarrowInput(step: StepOf<"aggregate">): StepOf<"aggregate"> {
  const ids = [...idsIn([...step.groupBy, ...step.calls.flatMap(({ args }) => args)])].sort((a, b) => a - b);
  const types = ids.map((index) => step.input.rowTypes[index]!);
  const slots = ids.map((index, at) => slotOf({ index, type: types[at]! }));
  const built = { step: project("aggregate-input", step.input, slots, types), ids };
  const groupBy = step.groupBy.map((expression) => localize(expression, built));
  const calls = step.calls.map((call) => ({ ...call, args: call.args.map((argument) => localize(argument, built)) }));
  return { ...step, groupBy, calls, input: built.step };
}

export function gatheringKeys(root: Step, sources: readonly SourceKeys[]): Step {
  const hasState = stepsOf(root).some(({ kind }) => kind === "join" || kind === "aggregate");
  const keysOf = ({ source }: StepOf<"source">) => sources.find(({ topic }) => topic === source.topic)!;
  const gather = (step: Step): Step => {
    const source = placerOf(step);
    if (source === null || source.gathers) return step;
    const { partitions, isPlaced } = keysOf(source);
    if (partitions === 1 && (hasState || !isPlaced)) return undivided(step);
    return isPlaced ? step : repartitioned(step, source, partitions);
  };
  // A stream is gathered as late as possible, after its filters. A table's filter already needs the key's row.
  const side = (step: Step) => (step.produces === "STREAM" ? gather(visit(step)) : visit(step));
  const visit = (step: Step): Step => {
    if (step.kind === "source") return step.produces === "TABLE" ? gather(step) : step;
    if (step.kind === "changes" || gathersKeys(step)) return step;
    if (step.kind === "join") return { ...step, left: side(step.left), right: side(step.right) };
    if (step.kind === "rekey" && step.produces === "TABLE" && step.partitions !== null && step.input.kind === "source")
      return { ...step, gathers: true };
    if (step.kind !== "aggregate" || !step.isGroupedByKey) return { ...step, input: visit(step.input) };
    const input = side(step.input);
    if (input.kind !== "rekey" || placerOf(step.input) === null) return { ...step, input };
    const narrow = withNarrowInput(step);
    return { ...narrow, input: gather(narrow.input) };
  };
  return visit(root);
}

/** Without `catalog.isPlaced`, the plan stays as release 0.6.0 would have made it. */
export function withGatheredKeys(plan: PersistentPlan, catalog: Pick<Catalog, "isPlaced" | "partitionCount">) {
  const { isPlaced } = catalog;
  if (isPlaced === undefined) return plan;
  const sourceKeys = sourcesOf(plan.root).map(({ topic }) => ({
    topic,
    partitions: catalog.partitionCount(topic),
    isPlaced: isPlaced(topic),
  }));
  const root = gatheringKeys(plan.root, sourceKeys);
  return stepsOf(root).some(gathersKeys) ? { ...plan, version: 5 as const, root, sourceKeys } : plan;
}

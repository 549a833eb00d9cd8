/** Repairs a plan whose source has got more partitions, so that a key's records are in two of them (XB3). */
import { usesRegistry } from "../formats/check-format.ts";
import type { Step, StepOf } from "./plan.ts";
import { sourcesOf, stepsOf } from "./sources.ts";
import { outputOf } from "./stage.ts";

const SUFFIX = "-by-key";

export function gathersKeys({ kind, id }: Step): boolean {
  return kind === "rekey" && id.endsWith(SUFFIX);
}

/** The topics that `gatheringKeys` has repartitioned. Their old records stay where they are, so that is permanent. */
export function gatheredTopics(root: Step): string[] {
  return stepsOf(root).flatMap((step) => (gathersKeys(step) ? sourcesOf(step).map(({ topic }) => topic) : []));
}

/** Repartitions by their own keys the sources that have a count in `partitions`, if the plan relies on those keys. */
export function gatheringKeys(root: Step, partitions: ReadonlyMap<string, number>): Step {
  const gather = (input: StepOf<"source">): Step => {
    const count = partitions.get(input.source.topic);
    if (count === undefined) return input;
    // An internal topic has no schemas.
    const format = usesRegistry(input.key.format) ? ({ name: "JSON", isWrapped: true } as const) : input.key.format;
    const output = { ...outputOf(input), key: { ...input.key, format } };
    return { id: `${input.id}${SUFFIX}`, kind: "rekey", ...output, expressions: null, partitions: count, input };
  };
  const visit = (step: Step, reliesOnKey: boolean): Step => {
    if (step.kind === "source") return reliesOnKey ? gather(step) : step;
    if (step.kind === "changes") return step;
    if (step.kind === "join") return { ...step, left: visit(step.left, true), right: visit(step.right, true) };
    if (step.kind === "aggregate")
      return { ...step, input: visit(step.input, step.isGroupedByKey || step.input.produces === "TABLE") };
    // The usual repartitioning of a table assumes that each key comes from one partition.
    const repartitions = step.kind === "rekey" && step.partitions !== null && step.produces === "STREAM";
    return { ...step, input: visit(step.input, reliesOnKey && !repartitions) };
  };
  return visit(root, root.produces === "TABLE");
}

import type { Bounds } from "./conditions.ts";
import type { Scan, SelectPlan } from "./plan.ts";

/** One line for each scan and step, in the order in which rows pass through them. */
export function explainPull({ from, steps }: SelectPlan): string[] {
  const lines = steps.flatMap((step) => {
    if (step.kind === "join") {
      const time = step.versionTimeSlot === null ? "" : " as of each record's time";
      return [`${step.type} JOIN${time}`, ...indented(explainScan(step.right))];
    }
    if (step.kind === "subquery") return [`${step.form.toUpperCase()} SUBQUERY`, ...indented(explainPull(step.plan))];
    return step.kind === "filter" ? step.clause : step.kind.replace(/[A-Z]/, " $&").toUpperCase();
  });
  return [...(from === null ? [] : explainScan(from)), ...lines];
}

const indented = (lines: readonly string[]) => lines.map((line) => `  ${line}`);

function explainScan(scan: Scan): string[] {
  if (scan.kind === "select") return ["SUBQUERY", ...indented(explainPull(scan.plan))];
  if (scan.kind === "table")
    return [`${scan.isLookup ? "LOOKUP in" : "READ"} this server's copy of ${scan.source.name}`];
  const { partitions, offsets, timesMs } = scan.bounds;
  const times = scan.source.timestamp === null ? range("timestamps", timesMs) : "";
  return [`READ topic ${scan.source.topic}${range("partitions", partitions)}${range("offsets", offsets)}${times}`];
}

function range(noun: string, { low, high }: Bounds): string {
  const text = (low > -Infinity ? ` from ${low}` : "") + (high < Infinity ? ` to ${high}` : "");
  return text && `, ${noun}${text}`;
}

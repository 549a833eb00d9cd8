import {
  type ClusterInfo,
  type ProblemList,
  type ProblemResource,
  problemRows,
  type ProblemSymptom,
} from "@vitrine/api";
import { upperFirst } from "@vitrine/core";
import { plural } from "../../format/numbers.ts";
import type { DataState } from "../../live/data-state.ts";
import type { Tone } from "../../ui/status.tsx";

export type Level = ProblemList["status"];

export const levelRanks: Record<Level, number> = { ok: 0, unknown: 1, warning: 2, critical: 3 };
export const levelTones: Record<Level, Tone> = { ok: "good", unknown: "quiet", warning: "warn", critical: "bad" };

export interface HealthSummary {
  readonly level: Level;
  /** For the top bar. */
  readonly label: string;
  readonly text: string;
}

/**
 * The headline above the problem list. `verdict` covers brokers, replicas and fault rules, reacts at once and is also
 * known for the past. "Healthy" needs both sources to be current and to agree.
 */
export function summarizeHealth(
  verdict: Pick<ClusterInfo["verdict"], "level" | "text">,
  list: ProblemList | null,
  state: DataState,
): HealthSummary {
  if (state === "stale" || state === "connecting")
    return { level: "unknown", label: "Unknown", text: "The health is unknown: no recent updates from the gateway" };
  const current = state === "past" ? null : list;
  const status = current?.status ?? "unknown";
  const level = levelRanks[status] > levelRanks[verdict.level] ? status : verdict.level;
  if (level === "ok") return { level, label: "Healthy", text: verdict.text };
  const count = current === null ? 0 : problemRows(current.problems).length + current.omitted;
  const label = level === "unknown" ? "Unknown" : count > 0 ? plural(count, "problem") : "Degraded";
  const brokers = withoutHealthy(verdict.text);
  if (count === 0 || (count === 1 && verdict.level === level)) return { level, label, text: brokers };
  const lead = level === "unknown" ? `The state of ${plural(count, "component")} is unknown` : label;
  return { level, label, text: `${lead}. ${brokers}` };
}

function withoutHealthy(text: string): string {
  return upperFirst(text.replace(/^Healthy: /, ""));
}

/** The causes and symptoms of each resource of a type, by its name, the most severe first. */
export function problemsByName(
  list: ProblemList | null,
  type: ProblemResource["type"],
): ReadonlyMap<string, readonly ProblemSymptom[]> {
  const found = (list?.problems ?? [])
    .flatMap((problem) => [problem, ...problem.symptoms])
    .filter(({ resource }) => resource.type === type)
    .toSorted((a, b) => levelRanks[b.severity] - levelRanks[a.severity]);
  return Map.groupBy(found, ({ resource }) => resource.name);
}

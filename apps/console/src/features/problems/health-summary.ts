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
  /** A word or two, for the top bar and the title of the headline. */
  readonly label: string;
  /** The sentence that explains the label. */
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
    return { level: "unknown", label: "Unknown", text: "no recent updates from the gateway" };
  const current = state === "past" ? null : list;
  const status = current?.status ?? "unknown";
  const level = levelRanks[status] > levelRanks[verdict.level] ? status : verdict.level;
  const count = current === null ? 0 : problemRows(current.problems).length + current.omitted;
  const brokers = verdict.text.replace(/^Healthy: /, "");
  const text = count > 0 ? withoutDurations(brokers) : brokers;
  if (level === "ok") return { level, label: "Healthy", text };
  if (level !== "unknown") return { level, label: count > 0 ? plural(count, "problem") : "Degraded", text };
  const unknown = count === 0 ? "" : `the state of ${plural(count, "component")} is unknown. `;
  return { level, label: "Unknown", text: unknown + (count === 0 ? text : upperFirst(text)) };
}

/**
 * A node's problem shows how long it has lasted, by the browser's clock. The server's sentence has that duration as of
 * its last update, so the page would say "down for 1 s" above "down for 3 s".
 */
export function withoutDurations(text: string): string {
  return text.replaceAll(/has been (\w+) for \d+ \w+/g, "is $1");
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

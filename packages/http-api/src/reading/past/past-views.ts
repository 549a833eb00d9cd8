/**
 * Live views of a past point in time, built from the metadata of that time. Values that are not in the metadata log are
 * null, never current values.
 */
import { httpProblem, type Row, throwProblem, unknownColumns, viewCols, viewName, type ViewSpec } from "@vitrine/api";
import type { PastCluster, Visibility } from "@vitrine/kafka-client/engine";
import type { LiveSource } from "@vitrine/monitoring/live-state";

/** The console requests several views of the same point in time in succession. */
const CACHED_MAX = 4;

export class PastViews {
  readonly #source: LiveSource;
  readonly #cache: { key: string; visibility: Visibility | undefined; views: LiveSource }[] = [];

  constructor(source: LiveSource) {
    this.#source = source;
  }

  /** The views of that point in time. They are built from its engine, so they show only what its caller may see. */
  at(past: PastCluster): LiveSource {
    const key = `${past.offset}/${past.timestampMs}/${past.hasQuorum}`;
    const { visibility } = past.engine;
    const known = this.#cache.find((cached) => cached.key === key && cached.visibility === visibility);
    if (known !== undefined) return known.views;
    const views = this.#source.past?.(past) ?? throwProblem(noHistory("live views"));
    if (this.#cache.push({ key, visibility, views }) > CACHED_MAX) this.#cache.shift();
    return views;
  }
}

/** Sets the columns that the metadata log does not record to null. Rejects views without history. */
export function pastRows(view: ViewSpec, rows: readonly Row[]): readonly Row[] {
  const unknown = unknownColumns(view) ?? throwProblem(noHistory(`the view ${viewName(view)}`));
  const isUnknown = viewCols(view).map((name) => unknown.has(name));
  return rows.map((row) => row.map((cell, index) => (isUnknown[index] ? null : cell)));
}

function noHistory(what: string) {
  return httpProblem(
    "not-kept",
    `no history is stored for ${what}; history covers brokers, topics, partitions and settings`,
  );
}

/** The phases of a query's rebuild (`../rebuild/SPEC.md`). */
import type { RebuildStep, ResultStart } from "./command.ts";

export type Rebuild = {
  /** The revision at which it began. A later REBUILD of the query has another, so an outdated step is recognized. */
  readonly id: number;
  readonly sinceMs: number;
} & ({ readonly phase: "waiting" } | { readonly phase: "computing" | "deleting"; readonly start: ResultStart });

export type RebuildEvent = RebuildStep | { readonly kind: "started"; readonly start: ResultStart };

/** Null when the rebuild has finished. An event that does not fit the phase changes nothing. */
export function advance(rebuild: Rebuild, event: RebuildEvent): Rebuild | null {
  if (rebuild.phase === "waiting")
    return event.kind === "started" ? { ...rebuild, phase: "computing", start: event.start } : rebuild;
  if (event.kind === "finished") return null;
  return event.kind === "caughtUp" ? { ...rebuild, phase: "deleting" } : rebuild;
}

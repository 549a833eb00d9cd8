/**
 * What the query of a table over change events publishes about its state. Totals only grow, and are committed with the
 * query's offsets, so every server knows them. A value that can fall is therefore the difference of two.
 */
import { LOST_INPUT_TOTAL } from "@vitrine/streams/embedding";
import { type Flaw, FLAWS, type Summary } from "./table-state.ts";

export type Totals = ReadonlyMap<string, number>;

/** Followed by a partition, when its last event without a key was sent. */
export const KEYLESS_TOTAL = "cdc:keyless_ms:";
/** Followed by a partition, when its last event was sent whose key has other fields than the table's. */
export const OTHER_KEY_TOTAL = "cdc:other_key_ms:";
/** The step's revision, once all rows have been written with its columns. */
export const REVISION_TOTAL = "cdc:revision";
export const firstReadTotal = (topicId: string): string => `cdc:first_read_ms:${topicId}`;
export const resetReadTotal = (topicId: string): string => `cdc:reset_read:${topicId}`;

export function totalsOf(summary: Summary): [name: string, total: number][] {
  const { flawed, fills, rowCount, oldestMs, loweredMs, tableCount = 0, overwritten = [0, 0] } = summary;
  return [
    ["cdc:reset_ms", summary.resetMs],
    ["cdc:uncertain_ms", summary.uncertainMs],
    ["cdc:placeholder_ms", summary.placeholderMs],
    ["cdc:split_ms", summary.splitMs],
    ["cdc:tables", tableCount],
    ["cdc:overwritten", overwritten[0]],
    ["cdc:overwritten_ended", overwritten[1]],
    ["cdc:fills", fills],
    ["cdc:fills_ended", rowCount > 0 ? fills - 1 : fills],
    ["cdc:oldest_ms", oldestMs + loweredMs],
    ["cdc:oldest_ms_ended", loweredMs],
    ...FLAWS.flatMap((flaw): [string, number][] => [
      [`cdc:${flaw}`, flawed[flaw]?.[0] ?? 0],
      [`cdc:${flaw}_ended`, flawed[flaw]?.[1] ?? 0],
    ]),
  ];
}

/** `lostEventsAtMs` is a loss from before the query started. */
export function readTotals(totals: Totals, lostEventsAtMs = 0) {
  const total = (name: string) => totals.get(`cdc:${name}`) ?? 0;
  const current = (name: string) => total(name) - total(`${name}_ended`);
  const latest = (prefix: string) =>
    Math.max(0, ...[...totals].flatMap(([name, atMs]) => (name.startsWith(prefix) ? atMs : [])));
  const isSinceReset = (atMs: number) => atMs > total("reset_ms");
  return {
    hasLostEvents: isSinceReset(Math.max(lostEventsAtMs, latest(LOST_INPUT_TOTAL))),
    hasKeylessEvents: isSinceReset(latest(KEYLESS_TOTAL)),
    /** When the last event with another key was sent; null if there is none since the last reset (XD22). */
    otherKeyMs: isSinceReset(latest(OTHER_KEY_TOTAL)) ? latest(OTHER_KEY_TOTAL) : null,
    isUncertain: isSinceReset(total("uncertain_ms")) && total("placeholder_ms") > 0,
    /** A large value may be in another partition than the update that needs it (XD19). */
    dependsOnReadOrder: isSinceReset(total("split_ms")) && isSinceReset(total("placeholder_ms")),
    /** No row was sent before this time. Infinity for an empty table. */
    oldestRowMs: current("fills") > 0 ? current("oldest_ms") : Infinity,
    hasSeveralTables: total("tables") > 1,
    hasOverwrittenRows: current("overwritten") > 0,
    /** Some rows still have the columns of an earlier revision (XD4). */
    isRewriting: (revision = 0) => total("fills") > 0 && total("revision") < revision,
    rowsWith: (flaw: Flaw) => current(flaw),
    hasResetIn: (topicId: string) => totals.has(resetReadTotal(topicId)),
  };
}

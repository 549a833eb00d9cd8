/** Parses a timeline's history file, whose lines are `TIMELINE<tab>LSN<tab>reason`. */
import { lsnNumber } from "./lsn.ts";

/** By each earlier timeline: where the server's log branched off from it. */
export function branchPoints(history: string): Map<number, bigint> {
  const lines = history.matchAll(/^\s*(\d+)\t([\dA-F]+\/[\dA-F]+)/gm);
  return new Map(Array.from(lines, ([, timeline, lsn]) => [Number(timeline), lsnNumber(lsn!)]));
}

import type { GroupFields } from "@vitrine/api";
import type { Level } from "../problems/health-summary.ts";
import { hasHiddenTotals } from "./hidden-totals.ts";

/** The level that the server gave the group, unless it was withheld from this user. */
export function groupLevel(group: GroupFields): Level {
  return hasHiddenTotals(group) ? "unknown" : group.level;
}

/** A group that is idle, finished or behind may be no problem, but a green check would say that it keeps up. */
export function shownLevel({ level, verdict }: GroupFields): Level {
  return level === "ok" && !["caught_up", "draining", "rebalancing"].includes(verdict) ? "unknown" : level;
}

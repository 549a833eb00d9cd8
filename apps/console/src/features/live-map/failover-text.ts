import type { Failover } from "@vitrine/api";
import { formatInteger, plural } from "../../format/numbers.ts";

const STATE_LABELS: Record<Failover["state"], string> = {
  stopping: "began to stop",
  stopped: "stopped",
  down: "went down",
  frozen: "was frozen",
  isolated: "was isolated",
  fenced: "was fenced",
};

/** What happened to the leaders of the user's partitions, or of all partitions. */
export function describeFailover(failover: Failover, scope: "user" | "all"): string {
  const { moved, not_moved: notMoved, took_ms: tookMs } = failover[scope];
  const parts: string[] = [];
  if (moved > 0) parts.push(`${plural(moved, "leader")} moved${tookMs === null ? "" : ` in about ${elapsed(tookMs)}`}`);
  if (notMoved > 0)
    parts.push(`${plural(notMoved, "partition")} ${failover.ended ? "waited for its return" : "without a new leader"}`);
  const ledAny = failover.all.moved + failover.all.not_moved > 0;
  const outcome = parts.join(", ") || `it led ${ledAny ? "only internal" : "no"} partitions`;
  return `Broker ${failover.broker} ${STATE_LABELS[failover.state]}: ${outcome}`;
}

function elapsed(ms: number): string {
  return ms < 1_000 ? `${formatInteger(ms)} ms` : `${(ms / 1_000).toFixed(1)} s`;
}

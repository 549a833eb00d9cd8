import { groupColumns, type GroupStatus } from "@vitrine/api";
import { isHiddenGroup } from "@vitrine/core";
import { Link } from "@tanstack/react-router";
import { useMemo } from "react";
import { formatInteger, plural } from "../../format/numbers.ts";
import { formatLagSeconds } from "../../format/time.ts";
import { useRows } from "../../live/selectors.ts";
import { trafficGroups } from "../../live/demo-traffic.ts";
import { useClusterId } from "../../shell/cluster-id.ts";
import { GroupLink } from "../../shell/links.tsx";
import { toneIcons } from "../../ui/status.tsx";
import { hasHiddenTotals } from "../groups/hidden-totals.ts";
import { severityRank } from "../groups/use-group-order.ts";
import { levelTones } from "../problems/health-summary.ts";

const colours = { ok: "text-ink-2", warning: "text-warn", critical: "text-bad" } as const;

/** These statuses are not a problem by themselves, as for a batch job between its runs. */
const LAGGING: ReadonlySet<GroupStatus> = new Set(["stopped", "rewound", "growing", "behind"]);

/** Worst first, including groups whose lag is not a problem. */
export function useLaggingGroups() {
  const rows = useRows("groups");
  return useMemo(() => {
    const groups = rows.map((row) => groupColumns.fields(row)).filter((group) => !isHiddenGroup(group.id));
    const lagging = groups.filter(
      (group) => (group.level !== "ok" || LAGGING.has(group.verdict)) && !hasHiddenTotals(group),
    );
    return { total: groups.length, lagging: lagging.toSorted((a, b) => severityRank(b) - severityRank(a)) };
  }, [rows]);
}

/** The group with the worst consumer lag. A demo or redrive group never hides another one. */
export function WorstGroup({ total, lagging }: ReturnType<typeof useLaggingGroups>) {
  const id = useClusterId();
  const worst =
    lagging.find((group) => !trafficGroups.includes(group.id) && !group.id.endsWith(".redrive")) ?? lagging[0];
  if (worst === undefined) return null;
  const Icon = toneIcons[worst.level === "ok" ? "note" : levelTones[worst.level]];
  return (
    <div
      data-testid="worst-group"
      data-level={worst.level}
      className="mt-2.5 flex flex-wrap items-start gap-x-2 gap-y-1 border-t border-line pt-2.5 text-sm"
    >
      <div className="flex min-w-0 grow basis-64 gap-2">
        <Icon aria-hidden size={16} strokeWidth={2.25} className={`mt-0.5 shrink-0 ${colours[worst.level]}`} />
        <p className="live-value min-w-0 break-words">
          <GroupLink group={worst.id} className="link font-medium underline" data-testid="worst-group-link" />
          {": "}
          <span data-testid="worst-group-text">{worst.verdict_text}</span>
        </p>
      </div>
      <p className="text-ink-2 num">
        <span data-testid="worst-group-lag">{formatInteger(worst.lag)}</span> {worst.lag === 1 ? "record" : "records"}{" "}
        behind, {formatLagSeconds(worst.lag_s)}
      </p>
      <Link to="/c/$id/groups" params={{ id }} className="link">
        {plural(total, "group")}
        {lagging.length > 1 && `, ${formatInteger(lagging.length)} lagging`}
      </Link>
    </div>
  );
}

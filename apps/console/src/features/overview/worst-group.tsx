import { groupColumns } from "@vitrine/api";
import type { GroupFields } from "@vitrine/api";
import { Link } from "@tanstack/react-router";
import { useMemo } from "react";
import { formatInteger, plural } from "../../format/numbers.ts";
import { formatLagSeconds } from "../../format/time.ts";
import { useRows } from "../../live/selectors.ts";
import { trafficGroups } from "../../live/demo-traffic.ts";
import { useClusterId } from "../../shell/cluster-id.ts";
import { GroupLink } from "../../shell/links.tsx";
import { toneIcons } from "../../ui/status.tsx";
import { levelTones } from "../groups/group-state.tsx";
import { hasHiddenTotals } from "../groups/hidden-totals.ts";
import { severityRank } from "../groups/use-group-order.ts";

const colours = { ok: "text-good", warning: "text-warn", critical: "text-bad" } as const;

/** The least healthy group; null if there are no groups. A demo or redrive group never hides an unhealthy one. */
export function useWorstGroup(): GroupFields | null {
  const rows = useRows("groups");
  return useMemo(() => {
    const groups = rows.map((row) => groupColumns.fields(row)).filter((group) => !hasHiddenTotals(group));
    const real = groups.filter(
      ({ id, level }) => level !== "ok" && !trafficGroups.includes(id) && !id.endsWith(".redrive"),
    );
    return (real.length > 0 ? real : groups).reduce<GroupFields | null>(
      (max, group) => (max === null || severityRank(group) > severityRank(max) ? group : max),
      null,
    );
  }, [rows]);
}

/** The least healthy group's status, with a link to the group. */
export function WorstGroup({ worst }: { worst: GroupFields }) {
  const id = useClusterId();
  const rows = useRows("groups");
  const unhealthy = rows.filter((row) => groupColumns.get(row, "level") !== "ok").length;
  const Icon = toneIcons[levelTones[worst.level]];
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
        {plural(rows.length, "group")}
        {unhealthy > 1 && `, ${formatInteger(unhealthy)} need attention`}
      </Link>
    </div>
  );
}

import { topicColumns } from "@vitrine/api";
import { Link } from "@tanstack/react-router";
import { useMemo } from "react";
import { formatInteger } from "../../format/numbers.ts";
import { useClusterInfo, useRows } from "../../live/selectors.ts";
import { Status } from "../../ui/status.tsx";
import { isHidden } from "../topics/hidden-topics.ts";

const REPLICATION_FIGURES = [
  { field: "offline", label: "offline", tone: "bad", testId: "indicator-offline" },
  { field: "below_min_isr", label: "under min ISR", tone: "bad", testId: "indicator-below-min-isr" },
  { field: "urp", label: "under-replicated", tone: "warn", testId: "indicator-urp" },
] as const;

/** The brokers and the controller, and the replication figures that are not zero. */
export function ClusterFigures() {
  const info = useClusterInfo();
  const rows = useRows("topics");
  const internal = useMemo(() => rows.filter((row) => isHidden(topicColumns.get(row, "name"))), [rows]);
  if (info === null) return null;
  const { counts, quorum, controller } = info;
  const link = "inline-flex min-h-6 items-center hover:underline";
  return (
    <div className="live-value flex flex-wrap items-center gap-x-4 text-xs text-ink-2 max-sm:order-last max-sm:w-full">
      <Link from="/c/$id" to="/c/$id/brokers" className={link} data-testid="indicator-brokers">
        {counts.brokers_online} of {counts.brokers} {counts.brokers === 1 ? "broker" : "brokers"} online
      </Link>
      <Link from="/c/$id" to="/c/$id/quorum" className={link} data-testid="indicator-controller">
        {quorum.has && controller >= 0 ? (
          `Active controller: node ${controller}`
        ) : (
          <Status tone="bad">No active controller</Status>
        )}
      </Link>
      {REPLICATION_FIGURES.map(({ field, label, tone, testId }) => {
        if (counts[field] === 0) return null;
        const hidden = Math.min(
          counts[field],
          internal.reduce((sum, row) => sum + topicColumns.get(row, field), 0),
        );
        const own = counts[field] - hidden;
        const search = { sort: "-isr", ...(own === 0 && { internal: "1" }) };
        return (
          <Link key={field} from="/c/$id" to="/c/$id/topics" search={search} className={link} data-testid={testId}>
            <Status tone={tone}>
              {own > 0 ? `${formatInteger(own)} ${label}` : `${formatInteger(hidden)} internal ${label}`}
            </Status>
          </Link>
        );
      })}
    </div>
  );
}

import type { ServedCluster } from "@vitrine/api";
import { Check } from "lucide-react";
import { CLUSTER_COLOURS } from "@vitrine/core";
import { formatDuration } from "../format/time.ts";
import { useServerSecond } from "../live/selectors.ts";
import { colourShades } from "../prefs/cluster-colours.ts";
import { classNames } from "../ui/class-names.ts";
import { isCurrentCluster, sameSectionUrl } from "./use-clusters.ts";

/** Lists the clusters with their colour and state. Each link reloads the page, so no state carries over. */
export default function ClusterChoice({ clusters }: { clusters: readonly ServedCluster[] }) {
  return (
    <ul className="flex flex-col gap-px" data-testid="cluster-choice">
      {clusters.map((cluster) => (
        <li key={cluster.path}>
          <a
            href={sameSectionUrl(cluster, location.pathname)}
            {...(isCurrentCluster(cluster) ? { "aria-current": "true" } : {})}
            data-testid={`cluster-${cluster.name}`}
            data-state={cluster.state}
            className="flex items-start gap-2.5 rounded-md px-2.5 py-2 hover:bg-hover aria-[current=true]:bg-selected"
          >
            <ColourMark colour={cluster.colour} />
            <span className="min-w-0 flex-1">
              <span className="block truncate text-sm font-semibold text-ink">{cluster.name}</span>
              <span
                className={classNames("block text-xs break-words", cluster.state === "up" ? "text-ink-2" : "text-bad")}
              >
                <State cluster={cluster} />
              </span>
            </span>
            {isCurrentCluster(cluster) && (
              <Check aria-label="current cluster" size={16} className="mt-0.5 shrink-0 text-accent" />
            )}
          </a>
        </li>
      ))}
    </ul>
  );
}

function State({ cluster }: { cluster: ServedCluster }) {
  const nowMs = useServerSecond();
  const { state, brokers, brokers_active, attached, down_since_ms, reason } = cluster;
  if (state === "up")
    return `${attached ? "Apache Kafka" : "Vitrine"}, ${brokers_active} of ${brokers} ${brokers === 1 ? "broker" : "brokers"}`;
  const since = down_since_ms === null ? "" : ` for ${formatDuration(Math.max(0, nowMs - down_since_ms))}`;
  return `Down${since}: ${reason ?? "no broker is available"}`;
}

function ColourMark({ colour }: { colour: string | null }) {
  const known = CLUSTER_COLOURS.find((one) => one === colour) ?? "grey";
  return (
    <span
      aria-hidden
      className="mt-0.5 h-8 w-1.5 shrink-0 rounded-full"
      style={{ background: colourShades[known].token }}
    />
  );
}

import type { HealthCause } from "@vitrine/api";
import { Link } from "@tanstack/react-router";
import type { LinkOptions } from "@tanstack/react-router";
import { ArrowRight } from "lucide-react";
import { useClusterInfo } from "../../live/selectors.ts";
import { useClusterId } from "../../shell/cluster-id.ts";
import { HealthFrame, HealthPending } from "../../ui/health-frame.tsx";
import { useWorstGroup, WorstGroup } from "./worst-group.tsx";

/** The cluster's health status, with links to its causes and to the least healthy group. */
export function HealthPanel() {
  const info = useClusterInfo();
  const id = useClusterId();
  const worst = useWorstGroup();
  if (!info) return <HealthPending>Waiting for the cluster status.</HealthPending>;
  const { level, causes } = info.verdict;
  // Omits the "Healthy:" prefix if a group is unhealthy.
  const areGroupsHealthy = worst === null || worst.level === "ok";
  const text = areGroupsHealthy
    ? info.verdict.text
    : info.verdict.text.replace(/^Healthy: ./, (begin) => begin.slice(-1).toUpperCase());
  return (
    <HealthFrame label="Health" level={level} text={text} testId="verdict">
      {causes.length > 0 && (
        <ul className="mt-1.5 flex flex-wrap gap-x-5 gap-y-1">
          {causes.map((cause) => (
            <li key={`${cause.kind}-${cause.link}-${cause.text}`}>
              <CauseLink cause={cause} id={id} verdict={text} />
            </li>
          ))}
        </ul>
      )}
      {worst !== null && <WorstGroup worst={worst} />}
    </HealthFrame>
  );
}

/** Link labels for causes whose text would repeat the health status. */
const kindLabels: Record<HealthCause["kind"], string> = {
  "no-quorum": "Quorum",
  offline: "Topics with offline partitions",
  "below-min-isr": "Topics under min ISR",
  "under-replicated": "Under-replicated topics",
  node: "Show node",
  "catching-up": "Show broker",
};

/** Converts a cause's path to a route and its parameters. */
function linkOf(path: string, id: string): LinkOptions {
  const [, page, name] = path.split("/");
  if (page === "quorum") return { to: "/c/$id/quorum", params: { id } };
  if (page === "topics" && name) return { to: "/c/$id/topics/$topic", params: { id, topic: decodeURIComponent(name) } };
  if (page === "brokers" && name) return { to: "/c/$id/brokers/$broker", params: { id, broker: name } };
  if (page === "brokers") return { to: "/c/$id/brokers", params: { id } };
  // Unhealthy topics first, including internal ones.
  return { to: "/c/$id/topics", params: { id }, search: { sort: "-isr", internal: "1" } };
}

function CauseLink({ cause, id, verdict }: { cause: HealthCause; id: string; verdict: string }) {
  return (
    <Link
      {...linkOf(cause.link, id)}
      data-testid="verdict-cause"
      data-kind={cause.kind}
      className="link inline-flex min-h-6 items-center gap-1 text-sm"
    >
      {cause.text === verdict ? kindLabels[cause.kind] : cause.text}
      <ArrowRight aria-hidden size={13} className="shrink-0" />
    </Link>
  );
}

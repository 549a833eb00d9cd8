import { Link } from "@tanstack/react-router";
import { type FlowKind, type FlowNode, flowNodeId } from "@vitrine/api";
import { Waypoints } from "lucide-react";
import { memo, useMemo } from "react";
import { formatInteger } from "../../format/numbers.ts";
import { useClusterId } from "../../shell/cluster-id.ts";
import { classNames } from "../../ui/class-names.ts";
import { type Direction, indexFlow, neighbours, reach } from "./flow-index.ts";
import { NodeLink, worstFirst } from "./flow-labels.tsx";
import { useFlow } from "./use-flow.ts";

const LINKS_MAX = 3;

interface FlowLinksProps {
  kind: FlowKind;
  name: string;
  /** Replaces the panel around the links. */
  className?: string;
}

/** Links from a resource's page to its neighbours, and to broken stages further upstream. */
export const FlowLinks = memo(function FlowLinks({ kind, name, className = "panel px-4 py-1.5" }: FlowLinksProps) {
  const id = useClusterId();
  const focus = flowNodeId(kind, name);
  const { last, isStale } = useFlow({ focus });
  const graph = isStale ? undefined : last?.data;
  const flow = useMemo(() => indexFlow(graph ?? { nodes: [], edges: [] }), [graph]);
  const own = flow.nodes.get(graph?.focus ?? "");
  const next = (direction: Direction) =>
    neighbours(flow, own?.id ?? "", direction)
      // Only the first few are named, so those with traffic come before the idle ones.
      .toSorted((a, b) => Number(Boolean(b.edge.rate)) - Number(Boolean(a.edge.rate)))
      .map(({ node }) => node);
  const upstream = next("upstream");
  const causes = [...reach(flow, upstream, "upstream")]
    .slice(upstream.length)
    .filter((node) => node !== own && node.status !== "ok");
  // Most connections do not produce.
  if (kind === "producer" && own === undefined) return null;
  const empty = isStale ? "unavailable" : graph === undefined ? "\u2026" : "none known";
  return (
    <nav aria-label="Upstream and downstream" data-testid="flow-links" className={classNames("@container", className)}>
      <div className="flex flex-col gap-x-6 text-xs @3xl:flex-row">
        {own !== undefined && own.id !== focus && <Links label="Part of" nodes={[own]} testId="flow-owner" />}
        {causes.length > 0 && <Links label="Problems further upstream" nodes={causes} testId="flow-causes" />}
        <Links label="Upstream" nodes={upstream} empty={empty} testId="flow-upstream" />
        <Links label="Downstream" nodes={next("downstream")} empty={empty} testId="flow-downstream" />
        <Link
          to="/c/$id/flow"
          params={{ id }}
          search={{ focus }}
          className="link flex h-6 shrink-0 items-center gap-1 self-start font-medium @3xl:ml-auto"
          data-testid="flow-show"
        >
          <Waypoints aria-hidden size={13} />
          Show data flow
        </Link>
      </div>
    </nav>
  );
});

/** It stays on one line where there is room, so that the page does not shift when the links arrive. */
function Links({
  label,
  nodes,
  empty,
  testId,
}: {
  label: string;
  nodes: readonly FlowNode[];
  empty?: string;
  testId: string;
}) {
  return (
    <div className="flex min-w-0 items-center gap-x-3 leading-6 text-ink-3 @max-md:flex-wrap" data-testid={testId}>
      <span className="shrink-0 font-medium text-ink-2">{label}</span>
      {nodes.length === 0 && <span className="shrink-0">{empty}</span>}
      {nodes
        .toSorted(worstFirst)
        .slice(0, LINKS_MAX)
        .map((node) => (
          <NodeLink key={node.id} node={node} />
        ))}
      {nodes.length > LINKS_MAX && <span className="shrink-0">and {formatInteger(nodes.length - LINKS_MAX)} more</span>}
    </div>
  );
}

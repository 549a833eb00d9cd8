/** How the kinds and states of nodes are named and shown. */
import type { FlowEdge, FlowKind, FlowNode } from "@vitrine/api";
import {
  Boxes,
  Eye,
  Globe,
  ListTodo,
  type LucideIcon,
  Plug,
  Send,
  SquareTerminal,
  UsersRound,
  Workflow,
} from "lucide-react";
import { formatInteger, formatRate } from "../../format/numbers.ts";
import { ResourceLink } from "../../shell/resource-link.tsx";
import { classNames } from "../../ui/class-names.ts";
import { type Tone, toneIcons, toneText } from "../../ui/status.tsx";

export const KINDS: Record<FlowKind, { label: string; icon: LucideIcon; tone: Tone }> = {
  producer: { label: "Producer", icon: Send, tone: "quiet" },
  connector: { label: "Connector", icon: Plug, tone: "note" },
  topic: { label: "Topic", icon: Boxes, tone: "accent" },
  query: { label: "SQL query", icon: SquareTerminal, tone: "note" },
  streams: { label: "Streams application", icon: Workflow, tone: "note" },
  group: { label: "Consumer group", icon: UsersRound, tone: "quiet" },
  queue: { label: "Queue", icon: ListTodo, tone: "quiet" },
  subscribers: { label: "Subscribers", icon: Globe, tone: "quiet" },
  reader: { label: "Reader without a group", icon: Eye, tone: "quiet" },
};

export const STATUSES: Record<FlowNode["status"], { label: string; tone: Tone; severity: number }> = {
  ok: { label: "No problems", tone: "good", severity: 0 },
  unknown: { label: "Unknown", tone: "quiet", severity: 1 },
  warning: { label: "Warning", tone: "warn", severity: 2 },
  critical: { label: "Critical", tone: "bad", severity: 3 },
};

/** A pause is no problem, but it explains why nothing flows, so it is marked like one. */
export function statusOf({ status, paused }: FlowNode): { label: string; tone: Tone } {
  return status === "ok" && paused ? { label: "Paused", tone: "note" } : STATUSES[status];
}

export function worstFirst(a: FlowNode, b: FlowNode): number {
  return STATUSES[b.status].severity - STATUSES[a.status].severity;
}

export function nameOf({ kind, name }: FlowNode): string {
  return kind === "subscribers" ? "WebSocket and SSE" : name;
}

/** A card shows a query by the stream or table that it creates, and has its id in the tooltip. */
export function cardNameOf(node: FlowNode): string {
  return node.kind === "query" ? node.name.replace(/^C[ST]AS_(.+)_\d+$/, "$1") : nameOf(node);
}

export function problemOf({ status, problems }: FlowNode): string | null {
  return problems[0]?.title ?? (status === "ok" ? null : "Its state cannot be read");
}

/** "Group has stopped", for use beside the node's name, which could otherwise take all the room. */
export function briefProblemOf(node: FlowNode): string | undefined {
  const words = problemOf(node)?.split(" ");
  return words?.filter((word, index) => index !== 1 || word !== node.name).join(" ");
}

/** Every reader with a group is measured by its group's commits. */
export function isOffsetRate({ kind, to }: Pick<FlowEdge, "kind" | "to">): boolean {
  return kind === "read" && !/^(queue|subscribers|reader):/.test(to);
}

/** "12.0 records/s, lag 40", without what was not measured. */
export function edgeText({ kind, to, rate, lag }: FlowEdge): string {
  return [
    kind === "dead_letter" && "dead letters",
    rate !== null && `${formatRate(rate)} ${isOffsetRate({ kind, to }) ? "offsets" : "records"}/s`,
    lag !== null && `lag ${formatInteger(lag)}`,
  ]
    .filter(Boolean)
    .join(", ");
}

/** A node's name, between the icons of its kind and of its problem. */
export function NodeName({ node }: { node: FlowNode }) {
  const { icon: Icon, label } = KINDS[node.kind];
  const status = statusOf(node);
  const StatusIcon = toneIcons[status.tone];
  return (
    <span className="flex min-w-0 items-center gap-1" title={problemOf(node) ?? `${label} ${nameOf(node)}`}>
      <Icon role="img" aria-label={label} size={13} className="shrink-0 text-ink-3" />
      <span className="truncate">{cardNameOf(node)}</span>
      {(node.status !== "ok" || node.paused) && (
        <StatusIcon
          role="img"
          aria-label={status.label}
          size={14}
          className={classNames("shrink-0", toneText[status.tone])}
        />
      )}
    </span>
  );
}

export function NodeLink({ node }: { node: FlowNode }) {
  return (
    <ResourceLink
      resource={{ type: node.kind, name: node.name }}
      className="link flex h-6 min-w-6 items-center font-medium"
      data-testid={`flow-link-${node.id}`}
    >
      <NodeName node={node} />
    </ResourceLink>
  );
}

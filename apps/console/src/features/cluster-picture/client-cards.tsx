import { groupColumns, type Row, topicColumns } from "@vitrine/api";
import { Link } from "@tanstack/react-router";
import { useIsRestricted } from "../../access/use-access.ts";
import { useIsAttached } from "../../clusters/use-clusters.ts";
import { useWriteUnit } from "../../clusters/write-unit.tsx";
import { formatCompact, formatInteger, formatRate } from "../../format/numbers.ts";
import { useRow, useRows } from "../../live/selectors.ts";
import { useOfflineNodes } from "../../nodes/offline-nodes.ts";
import { ResourceLink } from "../../shell/resource-link.tsx";
import { classNames } from "../../ui/class-names.ts";
import { ShortName } from "../../ui/short-name.tsx";
import { toneIcons, toneText } from "../../ui/status.tsx";
import { KINDS, cardNameOf, nameOf, problemOf, STATUSES } from "../flow/flow-labels.tsx";
import { useFlow } from "../flow/use-flow.ts";
import { healthLabel } from "../groups/group-state.tsx";
import { isHidden } from "../topics/hidden-topics.ts";
import type { Client, ClientColumn } from "./selection.ts";
import { UNNAMED_PRODUCERS } from "./use-picture.ts";

type Side = "producers" | "consumers";

/** A connector or query that both writes and reads has a port on each side. */
export const clientPort = (side: Side, { node }: Client) => `${side}:${node.id}`;

interface ClientCardsProps {
  side: Side;
  column: ClientColumn | "loading" | "failed";
  /** A column beside the brokers, instead of a row above or below them. */
  isBeside: boolean;
}

export function ClientCards({ side, column, isBeside }: ClientCardsProps) {
  const { clients, omitted } = typeof column === "string" ? { clients: [], omitted: 0 } : column;
  const highestLag = Math.max(...clients.map(({ lag }) => lag ?? 0));
  const none = useNoClientsText(side);
  const title = side === "producers" ? "Producers" : "Consumers";
  return (
    <section aria-label={title} data-port={side} className="flex min-w-0 flex-col gap-1">
      <h3 className={classNames("text-xs font-medium text-ink-3", isBeside ? "pt-3" : "text-center")}>{title}</h3>
      <ul
        className={classNames(
          "flex-1 gap-2",
          isBeside ? "flex flex-col justify-around pt-9" : "flex flex-wrap justify-center *:max-w-52 *:grow *:basis-36",
        )}
      >
        {clients.map((client) => (
          <ClientCard key={client.node.id} side={side} client={client} highestLag={highestLag} />
        ))}
        {omitted > 0 && (
          <li>
            <Link from="/c/$id" to="/c/$id/flow" search={{ problems: "0" }} className="link block py-1 text-xs">
              {formatInteger(omitted)} more in Data flow
            </Link>
          </li>
        )}
        {clients.length + omitted === 0 && (
          <li
            className={classNames(
              "rounded-md px-2 py-3 text-center text-xs text-ink-3",
              column === "loading" ? "bg-hover" : "border border-dashed border-line-strong",
            )}
          >
            {column === "loading" ? "Loading" : column === "failed" ? "Could not be loaded" : none}
          </li>
        )}
      </ul>
    </section>
  );
}

/** An empty column says that there are no clients only if the graph could have shown them all. */
function useNoClientsText(side: Side): string {
  const [isRestricted, isAttached] = [useIsRestricted(), useIsAttached()];
  const missing = useFlow({}).last?.data.missing ?? [];
  // Only its leader knows who uses a partition, and a new one learns that with their next request.
  const hasOfflineNodes = useOfflineNodes().size > 0;
  // The graph is polled and the rates are live, so writes can resume before the graph has their producer.
  const hasWrites = useRows("topics").some(isWritten) && side === "producers";
  if (isRestricted) return `No ${side} that you can access`;
  if (isAttached) return side === "producers" ? "No writes at the moment" : "No consumer groups";
  const mayHaveMore = hasOfflineNodes || hasWrites || missing.some(({ kind }) => kind !== "topic");
  return mayHaveMore ? `No known ${side}` : `No ${side}`;
}

function isWritten(topic: Row): boolean {
  return (topicColumns.get(topic, "in_msgs") ?? 0) > 0 && !isHidden(topicColumns.get(topic, "name"));
}

const EDGES = {
  ok: "border-line",
  unknown: "border-dashed border-line-strong",
  warning: "border-g-orange",
  critical: "border-g-red",
} as const;
const BARS = { ok: "bg-g-sky", unknown: "bg-g-muted", warning: "bg-g-orange", critical: "bg-g-red" } as const;
/** A smaller lag never fills its bar, because the lag between two commits is normal. */
const FULL_BAR_MIN_RECORDS = 1_000;

function ClientCard({ side, client, highestLag }: { side: Side; client: Client; highestLag: number }) {
  const unit = useWriteUnit() === "Offsets" || client.countsOffsets ? "offsets" : "records";
  const { node, rate, lag } = client;
  const { icon: KindIcon, label } = KINDS[node.kind];
  const status = STATUSES[node.status];
  const StatusIcon = toneIcons[status.tone];
  const groupRow = useRow("groups", node.kind === "group" ? node.name : "");
  const group = groupRow === undefined ? null : groupColumns.fields(groupRow);
  const name = (
    <span className="block wrap-anywhere">
      <ShortName name={cardNameOf(node)} among={client.peers} />
    </span>
  );
  return (
    <li
      data-port={clientPort(side, client)}
      data-testid={`picture-${side}-${node.id}`}
      data-status={node.status}
      title={problemOf(node) ?? group?.verdict_text ?? `${label} ${nameOf(node)}`}
      className={classNames(
        "relative min-w-0 rounded-md border bg-surface px-2 py-1 shadow-(--shadow)",
        EDGES[node.status],
      )}
    >
      <div className="flex min-h-6 items-center gap-1.5 text-xs font-medium">
        <KindIcon role="img" aria-label={label} size={13} className="shrink-0 text-ink-3" />
        {node.id === UNNAMED_PRODUCERS ? (
          name
        ) : (
          <ResourceLink
            resource={{ type: node.kind, name: node.name }}
            className="min-w-0 flex-1 py-[3px] hover:underline"
          >
            {name}
          </ResourceLink>
        )}
        {node.status !== "ok" && (
          <StatusIcon
            role="img"
            aria-label={status.label}
            size={14}
            className={`absolute -top-2 -right-1.5 box-content rounded-full bg-surface p-px ${toneText[status.tone]}`}
          />
        )}
      </div>
      <p className="live-value flex flex-wrap justify-between gap-x-2 text-2xs text-ink-3 num">
        {lag === null ? (
          rate !== null && (
            <span>
              {formatRate(rate)} {unit}/s
            </span>
          )
        ) : (
          <span>
            lag{" "}
            <span className="font-semibold text-ink" data-testid="picture-lag">
              {formatCompact(lag)}
            </span>
          </span>
        )}
        {node.kind === "reader" && <span>no group</span>}
        {group !== null ? (
          <span>{healthLabel(group)}</span>
        ) : (
          lag !== null &&
          rate !== null && (
            <span>
              {formatRate(rate)}
              {client.countsOffsets && " offsets"}/s
            </span>
          )
        )}
      </p>
      {lag !== null && (
        <div aria-hidden className="my-1 h-1 overflow-clip rounded-full bg-hover">
          <div
            className={`h-full ${BARS[node.status]}`}
            style={{ width: `${(lag / Math.max(highestLag, FULL_BAR_MIN_RECORDS)) * 100}%` }}
          />
        </div>
      )}
    </li>
  );
}

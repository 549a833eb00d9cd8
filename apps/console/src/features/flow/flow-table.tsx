import type { FlowEdge, FlowNode } from "@vitrine/api";
import { useMemo } from "react";
import { formatInteger, formatRate } from "../../format/numbers.ts";
import { Status, Tag } from "../../ui/status.tsx";
import type { Column } from "../../ui/table/data-table.tsx";
import { MapTable } from "../../ui/table/map-table.tsx";
import { type SortableColumn, useSortedRows } from "../../ui/table/use-sorted-rows.ts";
import type { FlowIndex } from "./flow-index.ts";
import { briefProblemOf, isOffsetRate, nameOf, NodeName, STATUSES, statusOf, worstFirst } from "./flow-labels.tsx";

/** An edge, or a node without edges. */
interface Row {
  readonly from: FlowNode;
  readonly to?: FlowNode;
  readonly edge?: FlowEdge;
  /** The end that the row opens: the one with the worse problem, or else the one that is not a topic. */
  readonly subject: FlowNode;
}

const rateOf = ({ edge, from }: Row) => (edge ? edge.rate : (from.record_rate ?? from.rate ?? null));

const columns: readonly Column<Row>[] = [
  { id: "from", header: "From", min: 90, grow: 1, cell: ({ from }) => <NodeName node={from} /> },
  {
    id: "to",
    header: "To",
    min: 90,
    grow: 1,
    cell: ({ to, edge }) => (
      <span className="flex min-w-0 items-center gap-2">
        {to === undefined ? <span className="text-ink-3">None known</span> : <NodeName node={to} />}
        {edge?.kind === "dead_letter" && <Tag tone="note">Dead letters</Tag>}
      </span>
    ),
  },
  {
    id: "rate",
    header: "Per second",
    min: 112,
    align: "end",
    priority: 2,
    cell(row) {
      const isOffsets = row.edge ? isOffsetRate(row.edge) : row.from.record_rate === undefined;
      return formatRate(rateOf(row)) + (rateOf(row) === null ? "" : isOffsets ? " offsets" : " records");
    },
  },
  { id: "lag", header: "Lag", min: 80, align: "end", priority: 1, cell: ({ edge }) => formatInteger(edge?.lag) },
  {
    id: "problem",
    header: "Problem",
    min: 160,
    grow: 1.5,
    priority: 3,
    cell: ({ subject }) =>
      (subject.status !== "ok" || subject.paused) && (
        <Status tone={statusOf(subject).tone}>{briefProblemOf(subject) ?? statusOf(subject).label}</Status>
      ),
  },
];

const sortable: readonly SortableColumn<Row>[] = [
  { id: "from", value: ({ from }) => nameOf(from), text: true },
  { id: "to", value: ({ to }) => (to === undefined ? "" : nameOf(to)), text: true },
  { id: "rate", value: rateOf },
  { id: "lag", value: ({ edge }) => edge?.lag ?? null },
  { id: "problem", value: ({ subject }) => STATUSES[subject.status].severity },
];

const keyOf = ({ from, to }: Row) => `${from.id}>${to?.id ?? ""}`;

interface FlowTableProps {
  flow: FlowIndex;
  /** Among rows that sort equally, those of these nodes come first. */
  active: ReadonlySet<string>;
  onSelect: (id: string) => void;
}

export function FlowTable({ flow, active, onSelect }: FlowTableProps) {
  const all = useMemo(() => {
    const isActive = ({ from, to = from }: Row) => Number(active.has(from.id) || active.has(to.id));
    return rowsOf(flow).toSorted((a, b) => isActive(b) - isActive(a));
  }, [flow, active]);
  const { keys, sort } = useSortedRows(all, sortable, keyOf, { id: "problem", desc: true });
  const rows = useMemo(() => {
    const byKey = new Map(all.map((row) => [keyOf(row), row]));
    return new Map(keys.map((key) => [key, byKey.get(key)!]));
  }, [all, keys]);
  return (
    <MapTable
      label="Data flow"
      testId="flow-table"
      columns={columns}
      rows={rows}
      sort={sort}
      rowTestId={(key) => `flow-row-${key}`}
      onActivate={(key) => onSelect(rows.get(key)!.subject.id)}
    />
  );
}

function rowsOf({ nodes, edges, upstream, downstream }: FlowIndex): Row[] {
  const unconnected = [...nodes.values()].filter(({ id }) => !upstream.has(id) && !downstream.has(id));
  return [
    ...edges.map((edge) => {
      const [from, to] = [nodes.get(edge.from)!, nodes.get(edge.to)!];
      return { from, to, edge, subject: (from.kind === "topic" ? [to, from] : [from, to]).toSorted(worstFirst)[0]! };
    }),
    ...unconnected.map((node) => ({ from: node, subject: node })),
  ];
}

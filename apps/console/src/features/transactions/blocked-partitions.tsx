import type { HeldPartition, TransactionFields } from "@vitrine/api";
import { useMemo } from "react";
import { formatInteger } from "../../format/numbers.ts";
import { type Column } from "../../ui/table/data-table.tsx";
import { Status } from "../../ui/status.tsx";
import { MapTable } from "../../ui/table/map-table.tsx";
import { useDelayedFlag } from "../../ui/use-delayed-flag.ts";
import { blockersOf } from "./blockers.ts";
import type { Blocker } from "./blockers.ts";

interface BlockedRow extends HeldPartition {
  readonly blockers: readonly Blocker[];
  /** The largest number of blocked records in any partition, which is the full length of the bar. */
  readonly max: number;
}

/** The partitions that open transactions block, with the number of blocked records. */
export function BlockedPartitions({
  held,
  transactions,
  onActivate,
}: {
  held: readonly HeldPartition[];
  transactions: readonly TransactionFields[];
  onActivate: (partition: string) => void;
}) {
  const cells = useMemo(() => {
    const max = held.reduce((longest, { lso, hw }) => Math.max(longest, hw - lso), 1);
    return new Map(
      held.map((at): [string, BlockedRow] => [
        `${at.topic}/${at.p}`,
        { ...at, max, blockers: blockersOf(at, transactions) },
      ]),
    );
  }, [held, transactions]);
  return (
    <MapTable
      label="Blocked partitions"
      testId="held-table"
      columns={columns}
      rows={cells}
      rowTestId={(key) => `held-${key.replace("/", "-")}`}
      onActivate={onActivate}
      height="20rem"
    />
  );
}

/** Longer than two polls of the coordinators. */
const lateMs = 4_000;

const idOf = ({ topic, p }: HeldPartition) => `held-${topic}-${p}`;

/** From the last stable offset to the high watermark; a line where each open transaction began. */
function BlockedBar({ partition: { lso, hw, max, blockers } }: { partition: BlockedRow }) {
  const waiting = hw - lso;
  return (
    <span aria-hidden className="block h-3.5 w-full rounded-sm bg-hover">
      <span
        className="relative block h-full overflow-hidden rounded-sm border border-g-red hatched"
        style={{ width: `${(waiting / max) * 100}%`, minWidth: 6 }}
      >
        {blockers.map(({ id, firstOffset }) => (
          <span
            key={id}
            className="absolute inset-y-0 w-0.5 bg-ink"
            style={{ left: `${(Math.max(0, firstOffset - lso) / waiting) * 100}%` }}
          />
        ))}
      </span>
    </span>
  );
}

/** A transaction can be reported shortly after its records. If it stays unknown, it is hanging. */
function Unknown() {
  return useDelayedFlag(true, lateMs) ? (
    <Status tone="bad">
      <span title="No coordinator knows this transaction, so it never times out. Open the partition to abort it.">
        hanging
      </span>
    </Status>
  ) : (
    <span className="text-ink-3">not known yet</span>
  );
}

function BlockedBy({ partition: { blockers } }: { partition: BlockedRow }) {
  const [first] = blockers;
  if (first === undefined) return <Unknown />;
  return (
    <span title={blockers.map(({ id, firstOffset }) => `${id} from offset ${firstOffset}`).join("\n")}>
      {first.id}
      {blockers.length > 1 && <span className="text-ink-3">{` and ${formatInteger(blockers.length - 1)} more`}</span>}
    </span>
  );
}

const columns: readonly Column<BlockedRow>[] = [
  {
    id: "partition",
    header: "Partition",
    min: 90,
    grow: 0.8,
    cell: ({ topic, p }) => <span className="font-medium" title={`${topic}-${p}`}>{`${topic}-${p}`}</span>,
  },
  {
    id: "waiting",
    header: "Blocked",
    min: 56,
    align: "end",
    hint: "Offsets between the last stable offset and the high watermark",
    cell: (at) => (
      <span className="font-medium" data-testid={`${idOf(at)}-waiting`}>
        {formatInteger(at.hw - at.lso)}
      </span>
    ),
  },
  { id: "bar", header: "", min: 90, grow: 1.6, priority: 2, cell: (at) => <BlockedBar partition={at} /> },
  {
    id: "lso",
    header: "Last stable",
    min: 80,
    align: "end",
    priority: 3,
    hint: "Last stable offset: read_committed consumers can read up to this offset",
    cell: (at) => <span data-testid={`${idOf(at)}-lso`}>{formatInteger(at.lso)}</span>,
  },
  {
    id: "hw",
    header: "High watermark",
    min: 104,
    align: "end",
    priority: 4,
    hint: "End offset of the records that all in-sync replicas have",
    cell: (at) => <span data-testid={`${idOf(at)}-hw`}>{formatInteger(at.hw)}</span>,
  },
  {
    id: "by",
    header: "Blocked by",
    min: 100,
    grow: 1,
    priority: 1,
    hint: "The oldest open transaction; consumers continue when it ends",
    cell: (at) => (
      <span data-testid={`${idOf(at)}-by`}>
        <BlockedBy partition={at} />
      </span>
    ),
  },
];

import { groupPartitionColumns } from "@vitrine/api";
import type { GroupPartitionFields, Row } from "@vitrine/api";
import { MoveRight } from "lucide-react";
import { useMemo } from "react";
import { formatInteger, formatRate, known } from "../../format/numbers.ts";
import { CELL_LENGTH_MAX, shortName } from "../../format/short-name.ts";
import { formatLagSeconds } from "../../format/time.ts";
import { hasKnownLag } from "../../live/known.ts";
import { useGroupInfo, useRow, useRows } from "../../live/selectors.ts";
import { useOfflineNodes } from "../../nodes/offline-nodes.ts";
import { TopicLink } from "../../shell/links.tsx";
import { DataTable, type Column } from "../../ui/table/data-table.tsx";
import { Status } from "../../ui/status.tsx";
import { type SortableColumn, useSortedRows, useStableList } from "../../ui/table/use-sorted-rows.ts";
import { LastWritten } from "../topics/last-written.tsx";
import { healthTones, healthLabels } from "../groups/group-state.tsx";
import { displayedLag, lagShare } from "./lag-share.ts";
import { MemberMark } from "./member-mark.tsx";
import { PartitionMenu } from "./partition-menu.tsx";

/** A partition with the derived values that its cells need. */
interface PartitionCell extends Omit<GroupPartitionFields, "rate"> {
  readonly rate: number | null;
  readonly group: string;
  /** The owner's member number; null if the partition is unassigned. */
  readonly owner: number | null;
  /** The next owner's member number; null if the partition is not moving. */
  readonly next: number | null;
  /** The group's largest partition lag, which is the full length of the bar. */
  readonly maxLag: number;
  /** The names of the group's consumers. */
  readonly consumers: readonly string[];
}

const get = (name: Exclude<keyof GroupPartitionFields, "metadata">) => (row: Row) =>
  groupPartitionColumns.get(row, name);

const nameOf = (row: Row) => `${groupPartitionColumns.get(row, "topic")}/${groupPartitionColumns.get(row, "p")}`;

const sortable: readonly SortableColumn<Row>[] = [
  { id: "topic", value: nameOf, text: true },
  { id: "committed", value: get("committed") },
  { id: "end", value: get("end") },
  { id: "lag", value: get("lag") },
  { id: "lag_s", value: get("behind_s") },
  { id: "rate", value: get("rate") },
  { id: "owner", value: get("client_id"), text: true },
  { id: "commit", value: get("commit_ts") },
];

/** Offsets, lag and consumer of every partition that the group has committed or been assigned. */
export function GroupPartitions({
  group,
  next,
  numbers,
}: {
  group: string;
  /** The next owner of each moving partition. */
  next: ReadonlyMap<string, string>;
  numbers: ReadonlyMap<string, number>;
}) {
  const view = `group:${group}`;
  const rows = useRows(view);
  const { keys, sort } = useSortedRows(rows, sortable, nameOf, { id: "topic", desc: false });
  const partitions = rows.map((row) => groupPartitionColumns.fields(row));
  const maxLag = partitions.reduce((max, partition) => Math.max(max, displayedLag(partition)), 0);
  const consumers = useStableList([...new Set(partitions.map(consumerOf))]);
  const summary = useGroupInfo(group)?.summary;
  const isLagKnown = hasKnownLag(summary);
  const offline = useOfflineNodes();
  const usePartition = useMemo(
    () => rowHook({ group, view, next, numbers, maxLag, consumers, isLagKnown, offline }),
    [group, view, next, numbers, maxLag, consumers, isLagKnown, offline],
  );
  return (
    <DataTable
      label={`Partitions of ${group}`}
      testId="group-partition-table"
      columns={partitions.some(({ metadata }) => metadata !== "") ? columns : columnsWithoutMetadata}
      keys={keys}
      useRow={usePartition}
      rowTestId={(key) => `group-partition-${key.replace("/", "-")}`}
      sort={sort}
      height="32rem"
      empty={
        summary ? "The group has no committed offsets and no assigned partitions." : "The partitions are not known yet."
      }
    />
  );
}

const UNKNOWN_PROGRESS = { lag: null, behind_s: null, rate: null, verdict: "unknown" } as const;

function rowHook({
  view,
  next,
  numbers,
  isLagKnown,
  offline,
  ...shared
}: Pick<PartitionCell, "group" | "maxLag" | "consumers"> & {
  view: string;
  next: ReadonlyMap<string, string>;
  numbers: ReadonlyMap<string, number>;
  isLagKnown: boolean;
  offline: ReadonlySet<number>;
}) {
  const numberOf = (member: string | null) => (member === null ? null : (numbers.get(member) ?? 0));
  return function usePartition(key: string): PartitionCell | undefined {
    const row = useRow(view, key);
    if (row === undefined) return undefined;
    const fields = groupPartitionColumns.fields(row);
    return {
      ...fields,
      ...(!isLagKnown && UNKNOWN_PROGRESS),
      // Without a quorum, the metadata still names a failed broker as the leader.
      leader: offline.has(fields.leader) ? -1 : fields.leader,
      owner: numberOf(fields.member),
      next: numberOf(next.get(key) ?? null),
      ...shared,
    };
  };
}

const consumerOf = ({ client_id: client, member }: Pick<GroupPartitionFields, "client_id" | "member">) =>
  (client === "" ? null : client) ?? member ?? "";

const idOf = ({ topic, p }: PartitionCell) => `group-partition-${topic}-${p}`;

function LagBar({ partition }: { partition: PartitionCell }) {
  return (
    <span aria-hidden className="block h-2.5 w-full overflow-hidden rounded-sm bg-hover">
      <span
        className="animated-bar block h-full origin-left rounded-sm bg-g-purple"
        style={{ transform: `scaleX(${lagShare(partition, partition.maxLag)})` }}
      />
    </span>
  );
}

function Owner({ partition }: { partition: PartitionCell }) {
  const { next } = partition;
  if (next === null) return <PresentOwner partition={partition} />;
  return (
    <span className="inline-flex max-w-full min-w-0 items-center gap-1.5 align-middle">
      <PresentOwner partition={partition} />
      <span className="inline-flex shrink-0 items-center gap-1 text-note" data-testid={`${idOf(partition)}-next`}>
        <MoveRight aria-hidden size={13} />
        <span className="sr-only">moving to member</span>
        <MemberMark number={next} />
      </span>
    </span>
  );
}

function PresentOwner({ partition }: { partition: PartitionCell }) {
  const { owner, member, consumers } = partition;
  const name = consumerOf(partition);
  return owner === null ? (
    <span className="text-ink-3" data-testid={`${idOf(partition)}-owner`}>
      unassigned
    </span>
  ) : (
    <span
      className="inline-flex max-w-full min-w-0 items-center gap-1.5 align-middle"
      title={`${name}\nMember ID: ${member}`}
    >
      <MemberMark number={owner} />
      <span className="truncate" data-testid={`${idOf(partition)}-owner`} data-member-id={member ?? ""}>
        {shortName(name, consumers, CELL_LENGTH_MAX)}
      </span>
    </span>
  );
}

const columns: readonly Column<PartitionCell>[] = [
  {
    id: "topic",
    header: "Topic",
    min: 90,
    grow: 1,
    cell: ({ topic }) => <TopicLink topic={topic} className="link font-medium" title={topic} tabIndex={-1} />,
  },
  { id: "p", header: "#", min: 28, align: "end", cell: ({ p }) => <span className="font-medium">{p}</span> },
  {
    id: "lag_s",
    header: "Time lag",
    min: 76,
    grow: 0.3,
    align: "end",
    priority: 1,
    hint: "How long the oldest uncommitted record has waited",
    cell: (partition) => (
      <span data-testid={`${idOf(partition)}-lag-seconds`} data-seconds={partition.behind_s ?? ""}>
        {formatLagSeconds(partition.behind_s)}
      </span>
    ),
  },
  {
    id: "lag",
    header: "Lag",
    min: 70,
    grow: 0.3,
    align: "end",
    hint: "Uncommitted offsets that are still in the log",
    cell: (partition) => (
      <span className="font-medium" data-testid={`${idOf(partition)}-lag`} data-lag={partition.lag ?? ""}>
        {formatInteger(partition.lag)}
      </span>
    ),
  },
  {
    id: "bar",
    header: "",
    min: 72,
    grow: 1,
    priority: 5,
    cell: (partition) => <LagBar partition={partition} />,
  },
  {
    id: "verdict",
    header: "Health",
    min: 112,
    priority: 2,
    cell: (partition) => (
      <span data-testid={`${idOf(partition)}-verdict`} data-verdict={partition.verdict}>
        {partition.committed >= 0 && partition.committed < partition.log_start ? (
          <span title={`The committed offset is below the log start offset, ${formatInteger(partition.log_start)}`}>
            <Status tone="warn">out of range</Status>
          </span>
        ) : partition.leader < 0 ? (
          <Status tone="bad">no leader</Status>
        ) : partition.verdict === "caught_up" ? (
          // Plain, so that the partitions that do not keep up stand out.
          <span className="text-ink-3">{healthLabels.caught_up}</span>
        ) : (
          <Status tone={healthTones[partition.verdict]}>{healthLabels[partition.verdict]}</Status>
        )}
      </span>
    ),
  },
  {
    id: "owner",
    header: "Consumer",
    wraps: true,
    min: 110,
    grow: 1,
    priority: 2,
    cell: (partition) => <Owner partition={partition} />,
  },
  {
    id: "committed",
    header: "Committed",
    min: 76,
    grow: 0.3,
    align: "end",
    priority: 3,
    hint: "Committed offset: the next offset to consume",
    cell: (partition) => (
      <span data-testid={`${idOf(partition)}-committed`}>{formatInteger(known(partition.committed))}</span>
    ),
  },
  {
    id: "end",
    header: "End offset",
    min: 70,
    grow: 0.3,
    align: "end",
    priority: 3,
    hint: "High watermark: consumers can read up to this offset",
    cell: (partition) => <span data-testid={`${idOf(partition)}-end`}>{formatInteger(known(partition.end))}</span>,
  },
  {
    id: "rate",
    header: "Offsets / s",
    min: 64,
    grow: 0.3,
    align: "end",
    priority: 6,
    hint: "Offsets committed per second over the last minute",
    cell: (partition) => formatRate(partition.rate),
  },
  {
    id: "commit",
    header: "Last commit",
    min: 84,
    grow: 0.3,
    align: "end",
    priority: 4,
    cell: (partition) => (
      <span data-testid={`${idOf(partition)}-commit`}>
        {partition.committed < 0 ? "never" : <LastWritten ms={partition.commit_ts} />}
      </span>
    ),
  },
  {
    id: "leader",
    header: "Leader",
    min: 52,
    align: "end",
    priority: 7,
    hint: "Leader broker of the partition",
    cell: ({ leader }) => (leader < 0 ? "none" : leader),
  },
  {
    id: "metadata",
    header: "Metadata",
    min: 84,
    priority: 8,
    hint: "Metadata committed with the offset",
    cell: ({ metadata }) => <span title={metadata}>{metadata}</span>,
  },
  {
    id: "menu",
    header: "",
    min: 26,
    cell: (partition) => <PartitionMenu group={partition.group} partition={partition} />,
  },
];

/** Most clients commit no metadata. */
const columnsWithoutMetadata = columns.filter(({ id }) => id !== "metadata");

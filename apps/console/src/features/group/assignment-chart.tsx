import { partitionKey } from "@vitrine/core";
import type { GroupMemberInfo, Row } from "@vitrine/api";
import { MoveRight } from "lucide-react";
import { useMemo, useRef } from "react";
import { plural } from "../../format/numbers.ts";
import { useSliding } from "../../ui/use-sliding.ts";
import { memberRowsOf } from "./member-rows.ts";
import type { MemberRow } from "./member-rows.ts";
import { MemberMark } from "./member-mark.tsx";
import { memberColour } from "./member-numbers.ts";
import { ownershipOf } from "./ownership.ts";
import type { OwnedPartition } from "./ownership.ts";

interface Numbers {
  readonly numbers: ReadonlyMap<string, number>;
  /** Partitions that the last rebalance has moved. */
  readonly moved: ReadonlySet<string>;
}

/**
 * One row of partitions per member; a reassigned partition slides to its new owner. It is hidden from screen readers,
 * because the member list and the partition table have the same data.
 */
export function AssignmentChart({
  rows,
  members,
  next,
  ...marks
}: Numbers & { rows: readonly Row[]; members: readonly GroupMemberInfo[]; next: ReadonlyMap<string, string> }) {
  const box = useRef<HTMLDivElement>(null);
  const ownership = useMemo(() => ownershipOf(rows, next), [rows, next]);
  const { memberRows, omitted } = useMemo(() => memberRowsOf(ownership.topics, members), [ownership, members]);
  useSliding(box, memberRows);
  if (memberRows.length === 0) return <p className="text-sm text-ink-3">The group has no partitions yet.</p>;
  const hasSeveral = ownership.topics.length > 1;
  return (
    <>
      <div ref={box} aria-hidden className="relative divide-y divide-line" data-testid="ownership">
        {memberRows.map((memberRow) => (
          <AssignmentRow key={memberRow.member} memberRow={memberRow} hasSeveral={hasSeveral} {...marks} />
        ))}
      </div>
      <p className="mt-2 text-xs text-ink-3">
        {marks.moved.size > 0 && "Highlighted partitions moved in the last rebalance. "}
        {next.size > 0 && "An arrow points to the partition's next owner. "}
        {omitted > 0 && `${plural(omitted, "more member is", "more members are")} listed under Members. `}
        {ownership.omitted > 0 &&
          `${plural(ownership.omitted, "more partition is", "more partitions are")} listed under Partitions.`}
      </p>
    </>
  );
}

function AssignmentRow({
  memberRow,
  hasSeveral,
  numbers,
  moved,
}: Numbers & { memberRow: MemberRow; hasSeveral: boolean }) {
  const { member, clientId, topics } = memberRow;
  const number = member === null ? null : (numbers.get(member) ?? 0);
  return (
    <div className="flex items-start gap-3 py-1.5" data-testid="ownership-lane" data-member={number ?? ""}>
      <span className="flex w-32 shrink-0 items-center gap-2 pt-0.5 text-sm" title={clientId}>
        {number === null ? (
          <span className="text-warn">unassigned</span>
        ) : (
          <>
            <MemberMark number={number} />
            <span className="truncate">{clientId}</span>
          </>
        )}
      </span>
      <span className="flex min-h-6 min-w-0 flex-1 flex-wrap items-center gap-1">
        {topics.length === 0 && <span className="text-sm text-ink-3">no partitions</span>}
        {topics.map(({ topic, partitions }) => (
          <span key={topic} className="contents">
            {hasSeveral && <span className="ml-1 text-xs text-ink-2 first:ml-0">{topic}</span>}
            {partitions.map((partition) => (
              <Chip
                key={partition.p}
                topic={topic}
                partition={partition}
                owner={number}
                next={partition.next === null ? null : (numbers.get(partition.next) ?? 0)}
                isMoved={moved.has(partitionKey(topic, partition.p))}
              />
            ))}
          </span>
        ))}
      </span>
    </div>
  );
}

function Chip({
  topic,
  partition: { p, member },
  owner,
  next,
  isMoved,
}: {
  topic: string;
  partition: OwnedPartition;
  owner: number | null;
  next: number | null;
  isMoved: boolean;
}) {
  return (
    <span
      data-testid={`ownership-${topic}-${p}`}
      data-member={owner ?? ""}
      data-next={next ?? ""}
      data-slides={partitionKey(topic, p)}
      data-lane={member ?? ""}
      title={`${topic}-${p}: ${owner === null ? "unassigned" : `member ${owner}`}${next === null ? "" : `, moving to member ${next}`}`}
      className={`inline-flex h-6 min-w-7 items-center justify-center rounded border px-1.5 text-xs font-medium text-ink num ${owner === null ? "hatched border-dashed border-line-strong" : isMoved ? "bg-selected" : "bg-surface"}`}
      style={owner === null ? undefined : { borderColor: memberColour(Math.max(1, owner)) }}
    >
      {p}
      {next !== null && (
        <>
          <MoveRight size={11} className="mx-0.5 text-note" />
          {next === 0 ? "?" : next}
        </>
      )}
    </span>
  );
}

import type { GroupMemberInfo } from "@vitrine/api";
import { Crown, Pin } from "lucide-react";
import { useMemo, useRef } from "react";
import { plural } from "../../format/numbers.ts";
import { formatDuration } from "../../format/time.ts";
import { sessionTimeoutOf } from "../../live/known.ts";
import { useGroupInfo, useRows } from "../../live/selectors.ts";
import { Tag } from "../../ui/status.tsx";
import { useSliding } from "../../ui/use-sliding.ts";
import { MemberMark } from "./member-mark.tsx";
import { awaitedBy, nextOwners, ownershipOf, partitionsText } from "./ownership.ts";
import { PartitionChips } from "./partition-chips.tsx";
import { usePartitionMoves } from "./use-partition-moves.ts";

const ROW = "grid gap-x-6 gap-y-1 py-1.5 text-sm first:pt-0 last:pb-0 @2xl:grid-cols-2";

/** The members, each with its partitions. A reassigned partition slides to its new owner. */
export function MembersList({ group, numbers }: { group: string; numbers: ReadonlyMap<string, number> }) {
  const info = useGroupInfo(group);
  const { members = [], members_omitted: omittedMembers = 0, summary = null } = info ?? {};
  const rows = useRows(`group:${group}`);
  const { topics, omitted } = useMemo(() => ownershipOf(rows, nextOwners(info?.members ?? [])), [rows, info]);
  const moves = usePartitionMoves(group, summary, rows, numbers);
  const chips = { topics, numbers, movedFrom: new Map(moves.map(({ key, from }) => [key, from])) };
  const box = useRef<HTMLUListElement>(null);
  useSliding(box, topics);
  return (
    <>
      <ul ref={box} aria-label="Members" className="@container relative divide-y divide-line">
        {members.map((member) => (
          <li key={member.member_id} className={ROW} data-testid="group-member" data-member-id={member.member_id}>
            <Member
              member={member}
              number={numbers.get(member.member_id) ?? 0}
              isClassic={summary?.type === "classic"}
            />
            <div className="min-w-0 wrap-anywhere">
              {omitted === 0 && <PartitionChips member={member.member_id} {...chips} />}
              <Assignment member={member} isDrawn={omitted === 0} />
            </div>
          </li>
        ))}
        {topics.some(({ partitions }) => partitions.some(({ member }) => member === null)) && (
          <li className={ROW}>
            <span className="leading-7 text-ink-2">Unassigned</span>
            <div>
              <PartitionChips member={null} {...chips} />
            </div>
          </li>
        )}
      </ul>
      <p className="mt-2 text-xs text-ink-3 empty:hidden">
        {members.length === 0 &&
          "No active members. The committed offsets are retained for offsets.retention.minutes. "}
        {members.length > 0 && moves.length > 0 && "Highlighted partitions moved in the last rebalance. "}
        {omittedMembers > 0 && `${plural(omittedMembers, "more member")} not shown. `}
        {omitted > 0 && "The group has too many partitions to draw; all are listed under Partitions."}
      </p>
    </>
  );
}

/** What the chips do not show. */
function Assignment({ member, isDrawn }: { member: GroupMemberInfo; isDrawn: boolean }) {
  const [assigned, revoking] = [Object.entries(member.assigned), Object.entries(member.revoking)];
  const awaited = awaitedBy(member);
  return (
    <>
      {assigned.every(([, partitions]) => partitions.length === 0) ? (
        <p className="text-ink-3">No partitions</p>
      ) : (
        !isDrawn && <p>{partitionsText(assigned)}</p>
      )}
      <div className="text-xs text-note">
        {revoking.length > 0 && <p data-testid="group-member-revoking">revoking {partitionsText(revoking)}</p>}
        {awaited.length > 0 && <p data-testid="group-member-awaited">waiting for {partitionsText(awaited)}</p>}
      </div>
    </>
  );
}

function Member({ member, number, isClassic }: { member: GroupMemberInfo; number: number; isClassic: boolean }) {
  const timeoutMs = sessionTimeoutOf(member);
  return (
    <div className="flex min-w-0 items-start gap-3 pt-1">
      <MemberMark number={number} />
      <details className="min-w-0 flex-1">
        <summary className="min-h-6 cursor-pointer marker:text-ink-3 *:mr-2">
          <span className="font-medium break-all" data-testid="group-member-client">
            {member.client_id === "" ? "(no client ID)" : member.client_id}
          </span>
          <span className="text-ink-2 num" data-testid="group-member-host">
            {member.host}
          </span>
          {member.leader && (
            <Tag tone="accent">
              <Crown aria-hidden size={11} /> Group leader
            </Tag>
          )}
          {member.instance_id !== null && (
            <Tag>
              <Pin aria-hidden size={11} />
              static, {member.instance_id}
            </Tag>
          )}
          {!isClassic && member.protocols.length > 0 && <Tag>classic protocol</Tag>}
        </summary>
        <p className="mt-0.5 text-xs break-words text-ink-3">
          <span className="mono break-all">{member.member_id}</span>
          {timeoutMs !== null && `, session timeout ${formatDuration(timeoutMs)}`}, subscribed to{" "}
          {member.topics.length === 0 ? "no known topics" : member.topics.join(", ")}
          {isClassic && member.protocols.length > 0 && `, assignors: ${member.protocols.join(", ")}`}
        </p>
      </details>
    </div>
  );
}

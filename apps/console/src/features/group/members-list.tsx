import type { GroupFields, GroupMemberInfo } from "@vitrine/api";
import { ArrowLeftFromLine, ArrowRightToLine, Crown, Pin } from "lucide-react";
import { plural } from "../../format/numbers.ts";
import { formatDuration } from "../../format/time.ts";
import { Tag } from "../../ui/status.tsx";
import { MemberMark } from "./member-mark.tsx";
import { awaitedBy, partitionsText } from "./ownership.ts";

/** The members with their assigned, pending and revoking partitions. */
export function MembersList({
  members,
  omitted,
  numbers,
  type,
}: {
  members: readonly GroupMemberInfo[];
  omitted: number;
  numbers: ReadonlyMap<string, number>;
  /** The group's protocol type. */
  type: GroupFields["type"];
}) {
  if (members.length === 0)
    return (
      <p className="px-4 py-6 text-sm text-ink-3" data-testid="group-no-members">
        No active members. The committed offsets are retained for offsets.retention.minutes.
      </p>
    );
  return (
    <>
      <ul aria-label="Members" className="divide-y divide-line" data-testid="group-member-list">
        {members.map((member) => (
          <li key={member.member_id}>
            <Member member={member} number={numbers.get(member.member_id) ?? 0} isClassic={type === "classic"} />
          </li>
        ))}
      </ul>
      {omitted > 0 && (
        <p className="border-t border-line px-4 py-2 text-xs text-ink-3">{`and ${plural(omitted, "more member")}`}</p>
      )}
    </>
  );
}

function Member({ member, number, isClassic }: { member: GroupMemberInfo; number: number; isClassic: boolean }) {
  const revoking = Object.entries(member.revoking);
  const awaited = awaitedBy(member);
  const count = Object.values(member.assigned).reduce((sum, partitions) => sum + partitions.length, 0);
  return (
    <div className="flex items-start gap-3 px-4 py-2" data-testid="group-member" data-member-id={member.member_id}>
      <MemberMark number={number} />
      <div className="min-w-0 flex-1">
        <p className="flex flex-wrap items-center gap-x-2 gap-y-1 text-sm">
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
        </p>
        <p className="mt-0.5 text-sm break-words" data-testid="group-member-assigned">
          <span className="text-ink-3">{plural(count, "partition")}: </span>
          {partitionsText(Object.entries(member.assigned))}
        </p>
        {revoking.length > 0 && (
          <p className="mt-0.5 text-sm break-words text-note" data-testid="group-member-revoking">
            <ArrowRightToLine aria-hidden size={13} className="mr-1 inline" />
            revoking {partitionsText(revoking)}
          </p>
        )}
        {awaited.length > 0 && (
          <p className="mt-0.5 text-sm break-words text-note" data-testid="group-member-awaited">
            <ArrowLeftFromLine aria-hidden size={13} className="mr-1 inline" />
            waiting for {partitionsText(awaited)}
          </p>
        )}
        <p className="mt-0.5 text-xs break-words text-ink-3">
          <span className="mono break-all">{member.member_id}</span>, session timeout{" "}
          {formatDuration(member.session_timeout_ms)}, subscribed to{" "}
          {member.topics.length === 0 ? "no topics" : member.topics.join(", ")}
          {isClassic && `, assignors: ${member.protocols.length === 0 ? "none" : member.protocols.join(", ")}`}
        </p>
      </div>
    </div>
  );
}

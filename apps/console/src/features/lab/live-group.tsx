import type { GroupMemberInfo } from "@vitrine/api";
import { useGroupInfo, useLiveView } from "../../live/selectors.ts";
import { GroupLink } from "../../shell/links.tsx";
import { MembersList } from "../group/members-list.tsx";
import { useMemberNumbers } from "../group/use-member-numbers.ts";

const noMembers: readonly GroupMemberInfo[] = [];

/** The live partition assignment of a scenario's group. */
export function LiveGroup({ group }: { group: string }) {
  useLiveView(`group:${group}`);
  const members = useGroupInfo(group)?.members ?? noMembers;
  const numbers = useMemberNumbers(group, members);
  return (
    <div className="min-w-0">
      <GroupLink group={group} className="link text-xs font-medium" />
      <MembersList group={group} numbers={numbers} />
    </div>
  );
}

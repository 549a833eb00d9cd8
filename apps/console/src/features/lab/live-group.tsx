import type { GroupMemberInfo } from "@vitrine/api";
import { useMemo } from "react";
import { useGroupInfo, useLiveView, useRows } from "../../live/selectors.ts";
import { GroupLink } from "../../shell/links.tsx";
import { nextOwners } from "../group/ownership.ts";
import { AssignmentChart } from "../group/assignment-chart.tsx";
import { useMemberNumbers } from "../group/use-member-numbers.ts";

const noMembers: readonly GroupMemberInfo[] = [];
const nothingMoved: ReadonlySet<string> = new Set();

/** The live partition assignment of a scenario's group. */
export function LiveGroup({ group }: { group: string }) {
  const view = `group:${group}`;
  useLiveView(view);
  const rows = useRows(view);
  const members = useGroupInfo(group)?.members ?? noMembers;
  const numbers = useMemberNumbers(group, members);
  const next = useMemo(() => nextOwners(members), [members]);
  return (
    <div className="min-w-0">
      <GroupLink group={group} className="link text-xs font-medium" />
      <AssignmentChart rows={rows} members={members} next={next} numbers={numbers} moved={nothingMoved} />
    </div>
  );
}

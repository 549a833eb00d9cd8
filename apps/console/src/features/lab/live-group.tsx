import type { GroupMemberInfo } from "@vitrine/api";
import { Link } from "@tanstack/react-router";
import { useMemo } from "react";
import { useGroupInfo, useLiveView, useRows } from "../../live/selectors.ts";
import { useClusterId } from "../../shell/cluster-id.ts";
import { nextOwners } from "../group/ownership.ts";
import { AssignmentChart } from "../group/assignment-chart.tsx";
import { useMemberNumbers } from "../group/use-member-numbers.ts";

const noMembers: readonly GroupMemberInfo[] = [];
const nothingMoved: ReadonlySet<string> = new Set();

/** The live partition assignment of a scenario's group. */
export function LiveGroup({ group }: { group: string }) {
  const view = `group:${group}`;
  useLiveView(view);
  const id = useClusterId();
  const rows = useRows(view);
  const members = useGroupInfo(group)?.members ?? noMembers;
  const numbers = useMemberNumbers(group, members);
  const next = useMemo(() => nextOwners(members), [members]);
  return (
    <div className="min-w-0">
      <Link to="/c/$id/groups/$group" params={{ id, group }} className="link text-xs font-medium">
        {group}
      </Link>
      <AssignmentChart rows={rows} members={members} next={next} numbers={numbers} moved={nothingMoved} />
    </div>
  );
}

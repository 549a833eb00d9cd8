import type { GroupMemberInfo } from "@vitrine/api";
import { useMemo, useRef } from "react";
import { MemberNumbers } from "./member-numbers.ts";

/** Member numbers that are stable while the component shows this group. */
export function useMemberNumbers(group: string, members: readonly GroupMemberInfo[]): ReadonlyMap<string, number> {
  const held = useRef({ group, numbers: new MemberNumbers() });
  return useMemo(() => {
    if (held.current.group !== group) held.current = { group, numbers: new MemberNumbers() };
    return held.current.numbers.assign(members.map((member) => member.member_id));
  }, [group, members]);
}

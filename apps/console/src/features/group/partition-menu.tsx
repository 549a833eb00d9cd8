import type { GroupPartitionFields } from "@vitrine/api";
import { useNavigate } from "@tanstack/react-router";
import { List, SkipForward } from "lucide-react";
import { useState } from "react";
import { onGroup, onTopic } from "../../access/permission.ts";
import { useGroupInfo } from "../../live/selectors.ts";
import { ActionMenu, MenuItem } from "../../ui/action-menu.tsx";
import { SkipRecordDialog } from "./skip-record.tsx";

/** The actions on one partition of a group. A stalled partition's problem has a Skip button of its own. */
export function PartitionMenu({
  group,
  partition,
}: {
  group: string;
  partition: Pick<GroupPartitionFields, "topic" | "p" | "lag">;
}) {
  const { topic, p, lag } = partition;
  const navigate = useNavigate({ from: "/c/$id" });
  const [isSkipping, setSkipping] = useState(false);
  const isBlocked = Boolean(useGroupInfo(group)?.summary?.blocked_by);
  const search = { tab: "messages", from: `group:${group}`, p: String(p) };
  return (
    <>
      <ActionMenu tone="ghost" label={`Actions for ${topic}-${p}`} testId="partition-menu">
        <MenuItem
          icon={List}
          requires={onTopic("READ", topic)}
          onSelect={() => void navigate({ to: "/c/$id/topics/$topic", params: { topic }, search })}
          testId="show-waiting-records"
        >
          Show waiting records
        </MenuItem>
        <MenuItem
          mutates
          icon={SkipForward}
          requires={[onGroup("READ", group), onTopic("READ", topic)]}
          disabledReason={
            lag === 0
              ? "No record is waiting."
              : isBlocked
                ? "The group waits for the cluster, not for a record."
                : null
          }
          onSelect={() => setSkipping(true)}
          testId="skip-partition-record"
        >
          Skip a record
        </MenuItem>
      </ActionMenu>
      {isSkipping && (
        <SkipRecordDialog group={group} record={{ topic, partition: p }} onClose={() => setSkipping(false)} />
      )}
    </>
  );
}

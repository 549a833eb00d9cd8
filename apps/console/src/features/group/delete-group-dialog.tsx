import type { WouldDeleteGroup } from "@vitrine/api";
import { useNavigate } from "@tanstack/react-router";
import { plural } from "../../format/numbers.ts";
import { useBootstrapServers } from "../../nodes/bootstrap-servers.ts";
import { curl } from "../../rest/curl.ts";
import { http } from "../../rest/http.ts";
import { kafkaDeleteGroup } from "../../rest/kafka-tools.ts";
import { useAction } from "../../rest/use-action.ts";
import { TypedConfirmDialog } from "../../ui/typed-confirm-dialog.tsx";

/** Deletes a group and its committed offsets. Kafka rejects this while the group has members. */
export function DeleteGroupDialog({ group, onClose }: { group: string; onClose: () => void }) {
  const navigate = useNavigate({ from: "/c/$id" });
  const servers = useBootstrapServers();
  const path = `/groups/${encodeURIComponent(group)}`;
  const remove = useAction({
    id: "group.delete",
    preview: {
      key: [group],
      read: (signal) => http.json<WouldDeleteGroup>("DELETE", path, { query: { dry_run: 1 }, signal }),
    },
    request: (http, { etag }) => http.text("DELETE", path, { ifMatch: etag }),
    done: () => `Group ${group} was deleted`,
    onDone: () => void navigate({ to: "/c/$id/groups" }),
  });
  const { members = 0, partitions } = remove.preview ?? {};
  const notEmptyReason =
    members > 0
      ? `${group} has ${plural(members, "member")}. Only an empty group can be deleted; stop its consumers first.`
      : null;
  return (
    <TypedConfirmDialog
      name={group}
      noun="group"
      title={`Delete ${group}`}
      description={
        `Deletes the committed offsets of ${partitions === undefined ? "the group" : plural(partitions, "partition")}. ` +
        "The next consumer in this group starts according to auto.offset.reset."
      }
      confirm="Delete group"
      blocked={notEmptyReason}
      action={remove}
      command={curl({ method: "DELETE", path })}
      kafka={kafkaDeleteGroup(servers, group)}
      testId="delete-group"
      onClose={onClose}
    >
      {notEmptyReason !== null && (
        <p role="alert" className="rounded-md bg-warn-soft px-3 py-2.5 text-sm" data-testid="delete-group-refused">
          {notEmptyReason}
        </p>
      )}
    </TypedConfirmDialog>
  );
}

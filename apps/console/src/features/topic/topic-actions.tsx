import { flowNodeId, type TopicFields } from "@vitrine/api";
import { useNavigate } from "@tanstack/react-router";
import { Eraser, FileUp, Plus, Shuffle, SquareTerminal, Trash2, Waypoints } from "lucide-react";
import { lazy, Suspense, useState } from "react";
import { ADMINISTRATOR, onTopic, onTopicOrCluster } from "../../access/permission.ts";
import { useQuorumReason } from "../../live/outage.ts";
import { usePointInTime } from "../../live/point-in-time.ts";
import { ActionMenu, MenuItem, MenuSeparator } from "../../ui/action-menu.tsx";
import { Button } from "../../ui/button.tsx";
import { useViewState } from "../../url/use-search.ts";
import { topicQuerySearch } from "../sql/topic-query.ts";
import { DeleteTopicDialog } from "./delete-topic-dialog.tsx";
import { DeleteRecordsDialog } from "./messages/delete-records-dialog.tsx";
import { AddPartitionsDialog } from "./partitions/add-partitions-dialog.tsx";

const ImportDialog = lazy(() => import("../import/import-dialog.tsx"));

const COMPACTED = "The topic is compacted: delete a key with a tombstone instead.";

type DialogName = "add-partitions" | "delete-records" | "delete-topic";

interface TopicActionsProps {
  topic: string;
  /** Null while the topic is loading. */
  fields: TopicFields | null;
}

/** The two everyday actions on a topic, and a menu of those that change or delete it. */
export function TopicActions({ topic, fields }: TopicActionsProps) {
  const navigate = useNavigate({ from: "/c/$id" });
  const [dialog, setDialog] = useState<DialogName | null>(null);
  const internal = fields?.internal === true ? "Internal topics are managed by the cluster." : null;
  const metadataLocked = useQuorumReason() ?? internal;
  return (
    <>
      <Button
        size="small"
        tone="ghost"
        icon={<SquareTerminal aria-hidden size={14} />}
        onClick={() => void navigate({ to: "/c/$id/sql", search: topicQuerySearch(topic) })}
        requires={onTopic("READ", topic)}
        data-testid="query-with-sql"
      >
        <span className="max-sm:sr-only">Query with SQL</span>
      </Button>
      <ImportButton topic={topic} disabledReason={internal} />
      <ActionMenu label={`More actions for topic ${topic}`} testId="topic-menu">
        <MenuItem
          icon={Waypoints}
          onSelect={() => void navigate({ to: "/c/$id/flow", search: { focus: flowNodeId("topic", topic) } })}
          testId="menu-flow-show"
        >
          Show data flow
        </MenuItem>
        <MenuItem
          mutates
          icon={Plus}
          onSelect={() => setDialog("add-partitions")}
          disabledReason={metadataLocked}
          requires={onTopic("ALTER", topic)}
          testId="add-partitions"
        >
          Add partitions
        </MenuItem>
        <MenuItem
          icon={Shuffle}
          onSelect={() => void navigate({ to: "/c/$id/reassignments", search: { topic } })}
          requires={ADMINISTRATOR}
          testId="reassign-topic-link"
        >
          Reassign
        </MenuItem>
        <MenuSeparator />
        <MenuItem
          mutates
          isDestructive
          icon={Eraser}
          onSelect={() => setDialog("delete-records")}
          disabledReason={internal ?? (fields?.cleanup === "compact" ? COMPACTED : null)}
          requires={onTopic("DELETE", topic)}
          testId="delete-records"
        >
          Delete records
        </MenuItem>
        <MenuItem
          mutates
          isDestructive
          icon={Trash2}
          onSelect={() => setDialog("delete-topic")}
          disabledReason={metadataLocked}
          requires={onTopicOrCluster("DELETE", topic)}
          testId="delete-topic"
        >
          Delete topic
        </MenuItem>
      </ActionMenu>
      {dialog !== null && <TopicDialog name={dialog} topic={topic} fields={fields} onClose={() => setDialog(null)} />}
    </>
  );
}

function TopicDialog({ name, topic, fields, onClose }: TopicActionsProps & { name: DialogName; onClose: () => void }) {
  if (name === "delete-records") return <DeleteRecordsDialog topic={topic} onClose={onClose} />;
  if (name === "add-partitions")
    return <AddPartitionsDialog topic={topic} present={fields?.partitions ?? 1} onClose={onClose} />;
  return <DeleteTopicDialog topic={topic} onClose={onClose} />;
}

/** The dialog's state is in the URL, so that other pages can link to it. */
function ImportButton({ topic, disabledReason }: { topic: string; disabledReason: string | null }) {
  const [search, change] = useViewState();
  const isLive = usePointInTime() === null;
  return (
    <>
      <Button
        mutates
        size="small"
        tone="ghost"
        icon={<FileUp aria-hidden size={14} />}
        onClick={() => change({ import: "1" })}
        disabledReason={disabledReason}
        requires={onTopic("WRITE", topic)}
        data-testid="import"
      >
        <span className="max-sm:sr-only">Import file</span>
      </Button>
      {search["import"] === "1" && isLive && disabledReason === null && (
        <Suspense>
          <ImportDialog
            key={topic}
            topic={topic}
            onClose={() => change({ import: undefined })}
            onShowRecords={() => change({ import: undefined, tab: "messages" })}
          />
        </Suspense>
      )}
    </>
  );
}

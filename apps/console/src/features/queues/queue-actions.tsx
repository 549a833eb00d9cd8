import type { QueueDetail } from "@vitrine/api";
import { Eraser, Pause, Play, Plus, RotateCcw, Settings2, Trash2 } from "lucide-react";
import { useState } from "react";
import { onTopic } from "../../access/permission.ts";
import { useAction } from "../../rest/use-action.ts";
import { ActionButton } from "../../ui/button.tsx";
import { AddJobDialog } from "./add-job-dialog.tsx";
import { useQueueRequirements } from "./queue-access.ts";
import { queuePath, QUEUES_KEY } from "./queue-http.ts";
import { RedriveDialog } from "./redrive-dialog.tsx";
import { DeleteDialog, PurgeDialog } from "./remove-dialogs.tsx";
import { SettingsDialog } from "./settings-dialogs.tsx";

const DIALOGS = {
  add: AddJobDialog,
  redrive: RedriveDialog,
  settings: SettingsDialog,
  purge: PurgeDialog,
  delete: DeleteDialog,
};

/** The buttons of a queue's page, and their dialogs. */
export function QueueActions({ detail }: { detail: QueueDetail }) {
  const { queue, topics, dead, settings } = detail;
  const [open, setOpen] = useState<keyof typeof DIALOGS | null>(null);
  const requires = useQueueRequirements(detail);
  const togglePause = useAction({
    id: "queue.pause",
    refresh: QUEUES_KEY,
    request: (http) => http.json<QueueDetail>("PATCH", queuePath(queue), { json: { paused: !settings.paused } }),
    done: (changed) => `Queue ${queue} was ${changed.settings.paused ? "paused" : "resumed"}`,
  });
  const OpenDialog = open === null ? null : DIALOGS[open];
  const PauseIcon = settings.paused ? Play : Pause;
  const missing = settings.dead_letter_topic === null ? "dead-letter topic" : dead === 0 ? "dead jobs" : null;
  return (
    <>
      <ActionButton
        icon={<Plus aria-hidden size={13} />}
        requires={topics.length === 1 ? onTopic("WRITE", topics[0]!) : undefined}
        disabledReason={topics.length === 0 ? "The queue has no topic." : null}
        onClick={() => setOpen("add")}
        data-testid="add-job"
      >
        Add job
      </ActionButton>
      <ActionButton
        icon={<RotateCcw aria-hidden size={13} />}
        requires={requires.redrive}
        disabledReason={missing && `The queue has no ${missing}.`}
        onClick={() => setOpen("redrive")}
        data-testid="redrive"
      >
        Redrive
      </ActionButton>
      <ActionButton
        icon={<PauseIcon aria-hidden size={13} />}
        requires={requires.change}
        onClick={() => togglePause.run()}
        needsQuorum
        data-testid="pause-queue"
      >
        {settings.paused ? "Resume delivery" : "Pause delivery"}
      </ActionButton>
      <ActionButton
        icon={<Settings2 aria-hidden size={13} />}
        requires={requires.change}
        onClick={() => setOpen("settings")}
        needsQuorum
        data-testid="queue-settings"
      >
        Settings
      </ActionButton>
      <ActionButton
        icon={<Eraser aria-hidden size={13} />}
        requires={requires.purge}
        onClick={() => setOpen("purge")}
        needsQuorum
        data-testid="purge-queue"
      >
        Purge
      </ActionButton>
      <ActionButton
        icon={<Trash2 aria-hidden size={13} className="text-bad" />}
        requires={requires.delete}
        onClick={() => setOpen("delete")}
        needsQuorum
        data-testid="delete-queue"
      >
        Delete queue
      </ActionButton>
      {OpenDialog && <OpenDialog detail={detail} onClose={() => setOpen(null)} />}
    </>
  );
}

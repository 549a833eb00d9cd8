import { useState } from "react";
import { useAction } from "../../rest/use-action.ts";
import { statusOf } from "../../rest/use-polled.ts";
import { Checkbox } from "../../ui/field.tsx";
import { Notice } from "../../ui/notice.tsx";
import { TypedConfirmDialog } from "../../ui/typed-confirm-dialog.tsx";
import { CONNECT, connectCommand, pathOf, readConnector } from "./connect-http.ts";
import { connectorsKey } from "./use-connectors.ts";

interface DeleteProps {
  name: string;
  onClose: () => void;
  onDone: () => void;
}

/** Deletes a connector with what it created. After a failed cleanup, it offers to skip that. */
export function DeleteConnectorDialog({ name, onClose, onDone }: DeleteProps) {
  const [isForced, setForced] = useState(false);
  const path = `${pathOf(name)}${isForced ? "?force=true" : ""}`;
  const remove = useAction({
    id: "connector.delete",
    preview: { key: [name], read: (signal) => readConnector(name, signal) },
    refresh: connectorsKey,
    request: (http, { unchanged }) => http.text("DELETE", CONNECT + path, unchanged),
    done: () => `Deleted ${name}${isForced ? " without a cleanup" : ""}`,
    onDone,
    showsErrorInline: true,
  });
  const { preview } = remove;
  return (
    <TypedConfirmDialog
      name={name}
      noun="connector"
      title={`Delete ${name}?`}
      description="Stops its tasks. Topics, copied data and its offsets remain: the next connector of this name continues from them."
      confirm="Delete connector"
      action={remove}
      command={connectCommand("DELETE", path)}
      testId="delete-connector"
      onClose={onClose}
    >
      {preview && (
        <Notice tone={isForced ? "warn" : "quiet"} testId="delete-connector-effect">
          This is a {preview.config["connector.class"]?.split(".").at(-1)}. {cleanupText(name, preview.type, isForced)}
        </Notice>
      )}
      {(isForced || statusOf(remove.error) === 409) && (
        <Checkbox
          label="Delete without the cleanup"
          value={isForced}
          onChange={setForced}
          testId="delete-connector-force"
        />
      )}
    </TypedConfirmDialog>
  );
}

function cleanupText(name: string, type: string, isForced: boolean): string {
  if (type === "sink")
    return `Its consumer group connect-${name} ${isForced ? "remains" : "is removed too, once its offsets have been saved"}.`;
  return isForced
    ? "A replication slot of its own remains, and fills the database's disk until you drop it."
    : "What it created to track its position, such as a replication slot with its unread changes, is removed too.";
}

import type { ConfigEntry } from "@vitrine/api";
import { useState } from "react";
import { onTopic } from "../../../access/permission.ts";
import { plural } from "../../../format/numbers.ts";
import { settingError, settingValue, type TopicContext } from "../../../format/setting-labels.ts";
import { useBootstrapServers } from "../../../nodes/bootstrap-servers.ts";
import { curl } from "../../../rest/curl.ts";
import { http } from "../../../rest/http.ts";
import { kafkaConfigs } from "../../../rest/kafka-tools.ts";
import { useDialogMutation } from "../../../rest/use-dialog-mutation.ts";
import { FormDialog } from "../../../ui/dialog.tsx";
import { SettingInput } from "../../../ui/setting-input.tsx";
import { ShellCommands } from "../../../ui/shell-commands.tsx";
import { RetentionReaders } from "../affected-resources.tsx";
import { RetentionLossNote, useRetentionLoss } from "./retention-loss.tsx";

/** Changes or resets one setting, and previews the records that a shorter retention would delete. */
export function EditConfigDialog({
  topic,
  context,
  entry,
  proposed,
  reset,
  onClose,
}: {
  topic: string;
  context: TopicContext;
  entry: ConfigEntry;
  /** The field's initial value, instead of the current one. */
  proposed?: string | undefined;
  reset: boolean;
  onClose: () => void;
}) {
  const { name } = entry;
  const [typed, setTyped] = useState(proposed ?? entry.value ?? "");
  const servers = useBootstrapServers();
  const value = reset ? null : settingValue(name, typed);
  const isSame = reset ? entry.source !== "topic" : value === entry.value;
  const loss = useRetentionLoss(topic, name, isSame || settingError(name, typed) !== null ? "" : value);
  const lost = loss.state === "known" ? loss.loss.records : 0;
  const change = { [name]: value };
  const mutation = useDialogMutation({
    refresh: ["topic", topic],
    request: () => http.setTopicConfig(topic, change),
    done: () => (reset ? `Reset ${name} of ${topic} to its default` : `Set ${name} of ${topic} to ${value}`),
    onDone: onClose,
  });
  const reason = isSame
    ? "No changes to save."
    : !reset && settingError(name, typed) !== null
      ? settingError(name, typed)
      : mutation.isPending
        ? "Saving."
        : loss.state === "loading"
          ? "Still counting the records that this change would delete."
          : null;
  const submitLabel = reset ? "Reset to default" : "Save";
  return (
    <FormDialog
      onClose={onClose}
      title={<span className="mono">{name}</span>}
      description={entry.doc ?? (reset ? "Resets the setting to its default." : `Type: ${entry.type}`)}
      testId="config-dialog"
      submit={{
        children: lost > 0 ? `${submitLabel} and delete up to ${plural(lost, "record")}` : submitLabel,
        requires: onTopic("ALTER_CONFIGS", topic),
        tone: lost > 0 ? "danger" : "primary",
        disabledReason: reason,
        "data-testid": "config-save",
      }}
      onSubmit={() => mutation.mutate()}
    >
      {reset ? (
        <p className="text-sm text-ink-2">
          The topic override <code className="mono text-ink">{entry.value}</code> is removed, and the cluster default
          applies again.
        </p>
      ) : (
        <SettingInput
          name={name}
          type={entry.type}
          value={typed}
          topic={context}
          onChange={setTyped}
          testId="config-value"
        />
      )}
      <RetentionLossNote found={loss} />
      {loss.state === "known" && loss.affected && <RetentionReaders affected={loss.affected} />}
      <ShellCommands
        curl={curl({ method: "PATCH", path: `/topics/${topic}/config`, json: change })}
        kafka={kafkaConfigs(servers, { type: "topics", name: topic }, change)}
      />
    </FormDialog>
  );
}

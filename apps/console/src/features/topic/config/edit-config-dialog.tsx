import type { ConfigEntry, ConfigList } from "@vitrine/api";
import { useQueryClient } from "@tanstack/react-query";
import { useState } from "react";
import { onTopic } from "../../../access/permission.ts";
import { plural } from "../../../format/numbers.ts";
import { settingError, settingValue, type TopicContext } from "../../../format/setting-labels.ts";
import { readableSetting } from "../../../format/settings.ts";
import { useBootstrapServers } from "../../../nodes/bootstrap-servers.ts";
import { curl } from "../../../rest/curl.ts";
import { type ConfigDeletion, noMoreThan, previewConfig, topicPath } from "../../../rest/deletion.ts";
import { kafkaConfigs } from "../../../rest/kafka-tools.ts";
import { explain } from "../../../rest/problem-error.ts";
import { useAction } from "../../../rest/use-action.ts";
import { statusOf } from "../../../rest/use-polled.ts";
import { FormDialog } from "../../../ui/dialog.tsx";
import { Notice } from "../../../ui/notice.tsx";
import { SettingInput } from "../../../ui/setting-input.tsx";
import { ShellCommands } from "../../../ui/shell-commands.tsx";
import { RetentionReaders } from "../affected-resources.tsx";
import { RetentionLossNote } from "./retention-loss.tsx";

/** Changes or resets one setting, and previews the records that retention or compaction would then delete. */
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
  /** From the query of the topic's config, which the dialog keeps current. */
  entry: ConfigEntry;
  /** The field's initial value, instead of the current one. */
  proposed?: string | undefined;
  reset: boolean;
  onClose: () => void;
}) {
  const { name } = entry;
  const queries = useQueryClient();
  const [opened] = useState(entry.value);
  const [edited, setTyped] = useState(proposed);
  const typed = edited ?? entry.value ?? "";
  const servers = useBootstrapServers();
  const value = reset ? null : settingValue(name, typed);
  const isSame = reset ? entry.source !== "topic" : value === entry.value;
  const obstacle = isSame ? "No changes to save." : reset ? null : settingError(name, typed);
  const change = { [name]: value };
  const save = useAction<ConfigList, ConfigDeletion | null>({
    id: "topic.configure",
    preview: {
      key: [topic, change, obstacle],
      read: async (signal, previous) => {
        const found = obstacle === null ? await previewConfig(topic, change, signal, previous ?? undefined) : null;
        // After the dry run, so that its ETag covers no change that the dialog does not show.
        await queries.refetchQueries({ queryKey: ["topic", topic, "config"] }, { throwOnError: true });
        return found;
      },
    },
    request: (http, confirmed) =>
      http.json("PATCH", `${topicPath(topic)}/config`, { json: change, ...noMoreThan(confirmed!) }),
    done: ({ data: [saved] }) =>
      reset ? `Reset ${name} of ${topic} to its default` : `Set ${name} of ${topic} to ${saved?.value ?? value}`,
    onDone: onClose,
    refresh: ["topic", topic],
  });
  const { would_delete: loss = null, affected, limit = 0 } = save.preview ?? {};
  const effect =
    limit === null ? ", which may delete records" : limit > 0 ? ` and delete up to ${plural(limit, "record")}` : "";
  const rejection = !reset && statusOf(save.previewError) === 422 ? explain(save.previewError).text : null;
  const shown = (text: string | null) => (text ? readableSetting(name, text) || text : "none");
  const submitLabel = reset ? "Reset to default" : "Save";
  return (
    <FormDialog
      onClose={onClose}
      title={<span className="mono">{name}</span>}
      description={entry.doc ?? (reset ? "Resets the setting to its default." : `Type: ${entry.type}`)}
      testId="config-dialog"
      submit={{
        children: submitLabel + effect,
        requires: onTopic("ALTER_CONFIGS", topic),
        tone: limit === 0 ? "primary" : "danger",
        disabledReason: obstacle ?? rejection,
        "data-testid": "config-save",
      }}
      action={rejection === null ? save : { ...save, previewError: null }}
      onSubmit={save.run}
    >
      {entry.value !== opened && !save.isPending && (
        <Notice tone="warn" testId="config-changed">
          Another user has changed this setting from {shown(opened)} to {shown(entry.value)}.
        </Notice>
      )}
      {entry.value === opened && save.changeCount > 0 && !save.isPending && (
        <Notice tone="warn" testId="action-replaced">
          The topic was recreated, or another of its settings was changed, after you opened this dialog.
        </Notice>
      )}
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
          rejection={rejection}
          onChange={setTyped}
          testId="config-value"
        />
      )}
      {loss && <RetentionLossNote loss={loss} limit={limit} />}
      {affected && <RetentionReaders affected={affected} />}
      <ShellCommands
        curl={curl({ method: "PATCH", path: `/topics/${topic}/config`, json: change })}
        kafka={kafkaConfigs(servers, { type: "topics", name: topic }, change)}
      />
    </FormDialog>
  );
}

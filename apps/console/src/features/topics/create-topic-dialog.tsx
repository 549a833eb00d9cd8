import type { TopicDetail } from "@vitrine/api";
import { useNavigate } from "@tanstack/react-router";
import { useMemo, useState } from "react";
import { refreshSession } from "../../access/session.ts";
import { useCreateTopicRequirement } from "../../access/use-access.ts";
import { useClusterInfo, useRowKeys } from "../../live/selectors.ts";
import { commonSetting } from "../../format/setting-labels.ts";
import { useBootstrapServers } from "../../nodes/bootstrap-servers.ts";
import { curl } from "../../rest/curl.ts";
import { topicPath } from "../../rest/deletion.ts";
import { kafkaCreateTopic } from "../../rest/kafka-tools.ts";
import { useAction } from "../../rest/use-action.ts";
import { FormDialog } from "../../ui/dialog.tsx";
import { InputField, SelectField } from "../../ui/field.tsx";
import { ShellCommands } from "../../ui/shell-commands.tsx";
import { blankTopic, checkNewTopic, describeNewSetting, newTopicBody } from "./new-topic.ts";
import type { NewTopic } from "./new-topic.ts";
import { useTopicDefaults } from "./topic-defaults.ts";

const FIELD_OF_ERROR: Readonly<Record<string, string>> = {
  TOPIC_ALREADY_EXISTS: "/name",
  INVALID_TOPIC_EXCEPTION: "/name",
  INVALID_PARTITIONS: "/partitions",
  INVALID_REPLICATION_FACTOR: "/replication",
};

/** The form that creates a topic, with the equivalent commands. Empty fields use the cluster defaults. */
export function CreateTopicDialog({ onClose }: { onClose: () => void }) {
  const navigate = useNavigate({ from: "/c/$id" });
  const names = useRowKeys("topics");
  const defaults = useTopicDefaults();
  const info = useClusterInfo();
  const servers = useBootstrapServers();
  const [typed, setTyped] = useState<NewTopic>(blankTopic);
  const form = { ...typed, name: typed.name.trim() };
  const [touched, setTouched] = useState(false);
  const known = useMemo(() => ({ brokers: info?.counts.brokers ?? 0, topics: new Set(names) }), [info, names]);
  const errors = checkNewTopic(form, known);
  const shown = touched ? errors : { ...errors, name: form.name === "" ? undefined : errors.name };
  const requires = useCreateTopicRequirement(form.name || null);
  const body = newTopicBody(form);
  const line = curl({
    method: "PUT",
    path: `/topics/${form.name || "NAME"}`,
    ...(Object.keys(body).length === 0 ? {} : { json: body }),
  });
  const helpText = (name: string, typed: string) => describeNewSetting(name, typed, { defaults, form });
  const create = useAction({
    id: "topic.create",
    request: async (http) => {
      const created = await http.json<TopicDetail>("PUT", topicPath(form.name), { json: body, ifNoneMatch: "*" });
      // An attached cluster reports the user's permissions on a topic only once it exists.
      await refreshSession();
      return created;
    },
    done: ({ name }) => `Topic ${name} was created`,
    onDone: ({ name: topic }) => void navigate({ to: "/c/$id/topics/$topic", params: { topic } }),
    fields: { "/name": form.name, "/partitions": form.partitions, "/replication": form.replication },
    fieldOf: ({ status, kafka_error: error }) => (status === 412 ? "/name" : (FIELD_OF_ERROR[error ?? ""] ?? null)),
  });
  const field = (name: keyof NewTopic) => ({
    value: typed[name],
    // The new topic is in the list before its request has returned.
    error: create.isPending ? null : (shown[name] ?? create.fieldError(`/${name}`)),
    onValue: (value: string) => setTyped({ ...typed, [name]: value }),
  });
  const submit = () => {
    setTouched(true);
    if (Object.keys(errors).length === 0) create.run();
  };
  return (
    <FormDialog
      onClose={onClose}
      title="Create topic"
      description="Empty fields use the cluster defaults."
      testId="create-topic-dialog"
      noValidate
      submit={{
        children: create.isPending ? "Creating" : "Create",
        mutates: true,
        requires,
        "data-testid": "create-topic-submit",
      }}
      action={create}
      onSubmit={submit}
    >
      <InputField label="Name" autoFocus {...field("name")} placeholder="orders" data-testid="create-topic-name" />
      <div className="grid gap-4 sm:grid-cols-2">
        <InputField
          label="Partitions"
          help="Can be increased later, but not reduced."
          inputMode="numeric"
          {...field("partitions")}
          placeholder={defaults.get("partitions") ?? "1"}
          data-testid="create-topic-partitions"
        />
        <InputField
          label="Replication factor"
          help="Copies of each partition, each on a different broker."
          inputMode="numeric"
          {...field("replication")}
          placeholder={defaults.get("replication") ?? String(Math.min(3, Math.max(1, known.brokers)))}
          data-testid="create-topic-replication"
        />
        <InputField
          label="Retention time"
          help={helpText("retention.ms", form.retention)}
          {...field("retention")}
          placeholder="7d, 12 h, forever"
          data-testid="create-topic-retention"
        />
        <SelectField
          label="Cleanup policy"
          help={helpText("cleanup.policy", form.cleanup)}
          {...field("cleanup")}
          data-testid="create-topic-cleanup"
          emptyLabel="Cluster default"
          options={["delete", "compact", "compact,delete"]}
        />
        <InputField
          label="Min in-sync replicas"
          help={helpText("min.insync.replicas", form.minIsr)}
          inputMode="numeric"
          {...field("minIsr")}
          placeholder={defaults.get("min.insync.replicas") ?? "min.insync.replicas"}
          data-testid="create-topic-min-isr"
        />
        <InputField
          label="Max message size"
          help={helpText("max.message.bytes", form.maxMessage)}
          {...field("maxMessage")}
          placeholder="1MB"
          data-testid="create-topic-max-message"
        />
        <SelectField
          label="Compression"
          help={helpText("compression.type", form.compression)}
          {...field("compression")}
          data-testid="create-topic-compression"
          emptyLabel="Cluster default"
          options={commonSetting("compression.type")?.choices ?? []}
        />
      </div>
      <ShellCommands
        curl={line}
        kafka={kafkaCreateTopic(servers, form.name || "NAME", body)}
        testId="create-topic-curl"
      />
    </FormDialog>
  );
}

import { useMutation } from "@tanstack/react-query";
import { useNavigate } from "@tanstack/react-router";
import { useMemo, useState } from "react";
import { toast } from "sonner";
import { refreshSession } from "../../access/session.ts";
import { useCreateTopicRequirement } from "../../access/use-access.ts";
import { useClusterInfo, useRowKeys } from "../../live/selectors.ts";
import { commonSetting } from "../../format/setting-labels.ts";
import { useBootstrapServers } from "../../nodes/bootstrap-servers.ts";
import { curl } from "../../rest/curl.ts";
import { http } from "../../rest/http.ts";
import { kafkaCreateTopic } from "../../rest/kafka-tools.ts";
import { explain } from "../../rest/problem-error.ts";
import { FormDialog } from "../../ui/dialog.tsx";
import { InputField, SelectField } from "../../ui/field.tsx";
import { ShellCommands } from "../../ui/shell-commands.tsx";
import { blankTopic, checkNewTopic, describeNewSetting, newTopicBody } from "./new-topic.ts";
import type { NewTopic } from "./new-topic.ts";
import { useTopicDefaults } from "./topic-defaults.ts";

/** The form that creates a topic, with the equivalent commands. Empty fields use the cluster defaults. */
export function CreateTopicDialog({ onClose }: { onClose: () => void }) {
  const navigate = useNavigate({ from: "/c/$id" });
  const names = useRowKeys("topics");
  const defaults = useTopicDefaults();
  const info = useClusterInfo();
  const servers = useBootstrapServers();
  const [form, setForm] = useState<NewTopic>(blankTopic);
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
  const create = useMutation({
    mutationFn: () => http.createTopic(form.name, body),
    onSuccess: async () => {
      // An attached cluster reports the user's permissions on a topic only once it exists.
      await refreshSession();
      toast.success(`Topic ${form.name} was created`);
      void navigate({ to: "/c/$id/topics/$topic", params: { topic: form.name } });
    },
    onError: (error) => {
      const { title, text } = explain(error);
      toast.error(`Topic ${form.name}: ${title}`, { description: text });
    },
  });
  const field = (name: keyof NewTopic) => ({
    value: form[name],
    error: shown[name],
    onChange: (event: { target: { value: string } }) => setForm({ ...form, [name]: event.target.value }),
  });
  const submit = () => {
    setTouched(true);
    if (Object.keys(errors).length === 0) create.mutate();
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
        disabledReason: create.isPending ? "The topic is being created." : null,
        "data-testid": "create-topic-submit",
      }}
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

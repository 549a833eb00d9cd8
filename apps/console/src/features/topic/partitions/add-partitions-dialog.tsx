import { useState } from "react";
import { plural } from "../../../format/numbers.ts";
import { useBootstrapServers } from "../../../nodes/bootstrap-servers.ts";
import { curl } from "../../../rest/curl.ts";
import { kafkaAddPartitions } from "../../../rest/kafka-tools.ts";
import { FormDialog } from "../../../ui/dialog.tsx";
import { InputField } from "../../../ui/field.tsx";
import { ShellCommands } from "../../../ui/shell-commands.tsx";
import { parseInteger } from "../../../url/search.ts";
import { useAction } from "../../../rest/use-action.ts";

const partitionsMax = 10_000;

/** Increases a topic's partition count, and warns that keys may map to other partitions. */
export function AddPartitionsDialog({
  topic,
  present,
  onClose,
}: {
  topic: string;
  present: number;
  onClose: () => void;
}) {
  const servers = useBootstrapServers();
  const [text, setText] = useState(String(present + 1));
  const count = parseInteger(text.trim(), { min: 1, max: partitionsMax });
  const error =
    count === null
      ? `Enter an integer up to ${partitionsMax.toLocaleString("en-US")}.`
      : count <= present
        ? `Enter more than the current ${present}. The partition count can only increase.`
        : null;
  const add = useAction({
    id: "topic.add-partitions",
    refresh: ["topic", topic],
    request: (http) => http.setPartitions(topic, count ?? present),
    fields: { "/partitions": text },
    fieldOf: (problem) => (problem.kafka_error === "INVALID_PARTITIONS" ? "/partitions" : null),
    done: ({ partitions }) => `Topic ${topic} now has ${plural(partitions.length, "partition")}`,
    onDone: onClose,
  });
  const added = count !== null && count > present ? plural(count - present, "partition") : "";
  return (
    <FormDialog
      onClose={onClose}
      title={`Add partitions to ${topic}`}
      description="New records may go to a different partition than existing records with the same key."
      testId="add-partitions-dialog"
      submit={{ children: `Add ${added}`, disabledReason: error, "data-testid": "add-partitions-submit" }}
      action={add}
      onSubmit={add.run}
    >
      <InputField
        label="New partition count"
        error={error ?? add.fieldError("/partitions")}
        autoFocus
        inputMode="numeric"
        className="field w-32"
        value={text}
        onValue={setText}
        data-testid="add-partitions-count"
      />
      <ShellCommands
        curl={curl({ method: "PATCH", path: `/topics/${topic}`, json: { partitions: count ?? present + 1 } })}
        kafka={kafkaAddPartitions(servers, [topic], count ?? present + 1)}
      />
    </FormDialog>
  );
}

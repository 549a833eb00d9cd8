import type { ProduceReply, QueueDetail } from "@vitrine/api";
import { useState } from "react";
import { onTopic } from "../../access/permission.ts";
import { curl } from "../../rest/curl.ts";
import { useAction } from "../../rest/use-action.ts";
import { CommandLine } from "../../ui/command-line.tsx";
import { FormDialog } from "../../ui/dialog.tsx";
import { InputField, SelectField, TextareaField } from "../../ui/field.tsx";
import { recordLabel } from "./job-record.tsx";
import { QUEUES_KEY } from "./queue-http.ts";

/** Writes one record to the queue's topic. The topic's Produce tab has headers and schemas too. */
export function AddJobDialog({ detail: { queue, topics }, onClose }: { detail: QueueDetail; onClose: () => void }) {
  const [topic, setTopic] = useState(topics.includes(queue) ? queue : (topics[0] ?? ""));
  const [key, setKey] = useState("");
  const [value, setValue] = useState("");
  const path = `/topics/${encodeURIComponent(topic)}/records`;
  const json = [{ ...(key !== "" && { key_text: key }), value_text: value }];
  const add = useAction({
    id: "job.add",
    refresh: QUEUES_KEY,
    request: (http) => http.json<ProduceReply>("POST", path, { json }),
    done: ({ offsets: [range] }) =>
      `Added job ${recordLabel({ topic, partition: range!.partition, offset: range!.first_offset })}`,
    onDone: onClose,
    showsErrorInline: true,
  });
  return (
    <FormDialog
      title={`Add a job to ${queue}`}
      description={`Writes a record to ${topic}. The topic's other queues and consumers receive it too.`}
      testId="add-job-dialog"
      action={add}
      submit={{
        children: "Add job",
        requires: onTopic("WRITE", topic),
        disabledReason: value === "" ? "Enter a value." : null,
        "data-testid": "add-job-confirm",
      }}
      onSubmit={() => add.run()}
      onClose={onClose}
    >
      {topics.length > 1 && <SelectField label="Topic" value={topic} onValue={setTopic} options={topics} />}
      <TextareaField
        autoFocus
        label="Value"
        help="Text or JSON, stored as typed."
        rows={5}
        value={value}
        onValue={setValue}
        data-testid="add-job-value"
      />
      <InputField label="Key (optional)" value={key} onValue={setKey} />
      <CommandLine command={curl({ method: "POST", path, json })} />
    </FormDialog>
  );
}

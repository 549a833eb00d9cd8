import type { DeleteRecordsReply, EmptyTopicReply } from "@vitrine/api";
import { useState } from "react";
import { formatInteger, plural } from "../../../format/numbers.ts";
import { useBootstrapServers } from "../../../nodes/bootstrap-servers.ts";
import { curl } from "../../../rest/curl.ts";
import { noMoreThan, previewDelete, type RecordsDeletion, topicPath } from "../../../rest/deletion.ts";
import { kafkaDeleteRecords } from "../../../rest/kafka-tools.ts";
import { useAction } from "../../../rest/use-action.ts";
import { InputField, SelectField } from "../../../ui/field.tsx";
import { TypedConfirmDialog } from "../../../ui/typed-confirm-dialog.tsx";
import { parseInteger } from "../../../url/search.ts";

const ALL = "all";

function offsetError(before: number | null, { log_start: start, end }: RecordsDeletion["partitions"][number]) {
  if (before === null) return "Enter an integer.";
  if (before <= start) return `The log already starts at offset ${formatInteger(start)}.`;
  return before > end ? `Records beyond the high watermark (${formatInteger(end)}) cannot be deleted.` : null;
}

/** Advances the log start offset of one partition or of all. */
export function DeleteRecordsDialog({ topic, onClose }: { topic: string; onClose: () => void }) {
  const [partition, setPartition] = useState("0");
  const [text, setText] = useState("");
  const servers = useBootstrapServers();
  const isAll = partition === ALL;
  const before = parseInteger(text.trim(), { min: 0, max: Number.MAX_SAFE_INTEGER });
  const allPath = `${topicPath(topic)}/records`;
  const path = isAll ? allPath : `${topicPath(topic)}/partitions/${partition}/records?before=${before ?? "OFFSET"}`;
  const remove = useAction<DeleteRecordsReply | EmptyTopicReply, RecordsDeletion>({
    id: "topic.delete-records",
    preview: { key: [topic], read: (signal, previous) => previewDelete(allPath, signal, previous) },
    request: (http, confirmed) =>
      http.json("DELETE", path, isAll ? noMoreThan(confirmed) : { ifMatch: confirmed.etag }),
    done: (reply) =>
      "partition" in reply
        ? `${topic}-${reply.partition} now starts at ${formatInteger(reply.log_start)}`
        : `Deleted all records of ${topic}`,
    onDone: onClose,
    refresh: ["topic", topic],
  });
  const { partitions: logs = [], unavailable = [], limit = null, records = null } = remove.preview ?? {};
  const partitions = Array.from({ length: Math.max(1, logs.length + unavailable.length) }, (_, at) => String(at));
  const log = logs.find((one) => String(one.partition) === partition);
  const error = text === "" || log === undefined ? null : offsetError(before, log);
  const count = isAll ? limit : log === undefined || before === null || error !== null ? null : before - log.log_start;
  const leaderless = unavailable.find((one) => isAll || String(one) === partition);
  const deletions = isAll
    ? partitions.map((one) => ({ topic, partition: Number(one), before: -1 }))
    : [{ topic, partition: Number(partition), before: before ?? log?.end ?? -1 }];
  return (
    <TypedConfirmDialog
      name={topic}
      noun="topic"
      title={`Delete records from ${topic}`}
      description="Advances the log start offset. Earlier records are permanently deleted from all replicas."
      confirm={count === null || count === 0 ? "Delete records" : `Delete up to ${plural(count, "record")}`}
      blocked={
        leaderless !== undefined
          ? `The leader of partition ${leaderless} is not responding.`
          : (remove.blockedReason ??
            (count === null ? "Enter an offset." : count === 0 ? "The topic is already empty." : null))
      }
      action={remove}
      command={curl({ method: "DELETE", path })}
      kafka={kafkaDeleteRecords(servers, deletions)}
      testId="delete-records"
      autoFocus={false}
      onClose={onClose}
    >
      <div className="grid gap-4 sm:grid-cols-2">
        <SelectField
          label="Partition"
          help={
            isAll
              ? records !== null && unavailable.length === 0 && `${plural(records, "offset")} in total`
              : log && `Start offset ${formatInteger(log.log_start)}, end offset ${formatInteger(log.end)}`
          }
          value={partition}
          onValue={setPartition}
          data-testid="delete-records-partition"
          options={partitions}
        >
          {partitions.length > 1 && <option value={ALL}>All partitions (empty the topic)</option>}
        </SelectField>
        {!isAll && (
          <InputField
            label="Delete records before offset"
            error={error}
            inputMode="numeric"
            value={text}
            onValue={setText}
            placeholder={log && String(log.end)}
            data-testid="delete-records-before"
          />
        )}
      </div>
    </TypedConfirmDialog>
  );
}

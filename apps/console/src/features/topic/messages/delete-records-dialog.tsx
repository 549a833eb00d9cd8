import { partitionColumns } from "@vitrine/api";
import { useState } from "react";
import { formatInteger, plural } from "../../../format/numbers.ts";
import { useLiveView, useRow, useRowKeys, useRows } from "../../../live/selectors.ts";
import { useBootstrapServers } from "../../../nodes/bootstrap-servers.ts";
import { curl } from "../../../rest/curl.ts";
import { http } from "../../../rest/http.ts";
import { kafkaDeleteRecords } from "../../../rest/kafka-tools.ts";
import { useDialogMutation } from "../../../rest/use-dialog-mutation.ts";
import { InputField, SelectField } from "../../../ui/field.tsx";
import { TypedConfirmDialog } from "../../../ui/typed-confirm-dialog.tsx";
import { parseInteger } from "../../../url/search.ts";

const ALL = "all";

/** Advances the log start offset of one partition or of all. */
export function DeleteRecordsDialog({ topic, onClose }: { topic: string; onClose: () => void }) {
  const view = `topic:${topic}`;
  useLiveView(view);
  const partitions = useRowKeys(view).toSorted((a, b) => Number(a) - Number(b));
  const [partition, setPartition] = useState("0");
  const [text, setText] = useState("");
  const isAll = partition === ALL;
  const rows = useRows(view);
  const recordCount = rows.reduce(
    (sum, one) => sum + partitionColumns.get(one, "hw") - partitionColumns.get(one, "log_start"),
    0,
  );
  const row = useRow(view, partition);
  const start = row ? partitionColumns.get(row, "log_start") : 0;
  const end = row ? partitionColumns.get(row, "hw") : Number.MAX_SAFE_INTEGER;
  const before = text === "" ? null : parseInteger(text, { min: 0, max: Number.MAX_SAFE_INTEGER });
  const error =
    text === ""
      ? null
      : before === null
        ? "Enter an integer."
        : before <= start
          ? `The log already starts at offset ${formatInteger(start)}.`
          : before > end
            ? `Records beyond the high watermark (${formatInteger(end)}) cannot be deleted.`
            : null;
  const isReady = isAll || (before !== null && error === null);
  const servers = useBootstrapServers();
  const where = isAll ? "" : `/partitions/${partition}`;
  const path = `/topics/${encodeURIComponent(topic)}${where}/records${isAll ? "" : `?before=${before ?? end}`}`;
  const deletions = isAll
    ? partitions.map((one) => ({ topic, partition: Number(one), before: -1 }))
    : [{ topic, partition: Number(partition), before: before ?? end }];
  const mutation = useDialogMutation({
    refresh: ["topic", topic],
    request: async () => {
      if (!isAll) {
        const { log_start: from } = await http.deleteRecords(topic, Number(partition), before ?? start);
        return `${topic}-${partition} now starts at ${formatInteger(from)}`;
      }
      await http.emptyTopic(topic);
      return `Deleted all records of ${topic}`;
    },
    done: (message) => message,
    onDone: onClose,
  });
  return (
    <TypedConfirmDialog
      name={topic}
      noun="topic"
      title={`Delete records from ${topic}`}
      description="Advances the log start offset. Earlier records are permanently deleted from all replicas."
      confirm={
        isAll || (before !== null && error === null)
          ? `Delete up to ${plural(isAll ? recordCount : before! - start, "record")}`
          : "Delete records"
      }
      blocked={isReady ? null : "Enter an offset."}
      mutation={mutation}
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
              ? `${plural(recordCount, "offset")} in total`
              : row
                ? `Start offset ${formatInteger(start)}, end offset ${formatInteger(end)}`
                : undefined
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
            placeholder={end === Number.MAX_SAFE_INTEGER ? "" : String(end)}
            data-testid="delete-records-before"
          />
        )}
      </div>
    </TypedConfirmDialog>
  );
}

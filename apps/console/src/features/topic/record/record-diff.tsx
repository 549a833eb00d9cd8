import { useQuery } from "@tanstack/react-query";
import { useState } from "react";
import { formatBytes } from "../../../format/numbers.ts";
import { prettyJson } from "../../../format/pretty-json.ts";
import { recordKey, type TailRecord } from "../../../live/tail-record.ts";
import { findRecords, type Search } from "../../../rest/search-records.ts";
import { Select } from "../../../ui/field.tsx";
import { FormError } from "../../../ui/form-error.tsx";
import { SchemaDiff } from "../../schemas/schema-diff.tsx";
import { isDeleted, useLogStarts } from "../use-log-starts.ts";

const PAGE = { order: "newest", limit: 21, previewBytes: 131_072 } as const;

/** Compares a record's headers and decoded value with an earlier record that `search` finds in its partition. */
export default function RecordDiff({ search, record }: { search: Search; record: TailRecord }) {
  const [chosen, setChosen] = useState("");
  const { data, error } = useQuery({
    queryKey: ["key-history", search, recordKey(record), record.timestampMs],
    queryFn: ({ signal }) =>
      findRecords(search, { ...PAGE, cursor: `${record.partition}:${record.offset + 1}` }, signal),
    // The earlier records may be compacted before the dialog is opened again.
    gcTime: 0,
  });
  const logStarts = useLogStarts(search.topic);
  if (data === undefined) return error === null ? "Searching." : <FormError error={error} />;
  const [after, ...earlier] = data.filter((one) => !isDeleted(one, logStarts));
  const before = earlier.find((one) => recordKey(one) === chosen) ?? earlier[0];
  if (after?.offset !== record.offset) return "This record is no longer in the log.";
  if (before === undefined) return "The partition has no earlier record with this key.";
  const isTruncated = before.fullBytes !== null || after.fullBytes !== null;
  return (
    <div className="flex flex-col gap-2">
      <Select aria-label="Earlier record" value={recordKey(before)} onValue={setChosen} data-testid="record-diff-with">
        {earlier.map((one) => (
          <option key={one.offset} value={recordKey(one)}>
            Changes from offset {one.offset} to offset {after.offset}
          </option>
        ))}
      </Select>
      {isTruncated && <p className="text-warn">Only the first {formatBytes(PAGE.previewBytes)} are compared.</p>}
      <SchemaDiff before={textOf(before)} after={textOf(after)} />
    </div>
  );
}

function textOf({ headers, value, encoding }: TailRecord): string {
  const body = value === null ? "(tombstone)" : encoding === "json" ? prettyJson(value) : value;
  return [...headers.map(([name, text]) => `header ${name}: ${JSON.stringify(text)}`), body].join("\n");
}

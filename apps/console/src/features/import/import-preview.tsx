import { memberSlices } from "@vitrine/live-client";
import { unquoted } from "../../format/json-fields.ts";
import { plural } from "../../format/numbers.ts";
import { toRecord } from "./to-record.ts";
import type { ImportForm } from "./use-import-form.ts";

const PREVIEW_RECORDS = 5;
const CELL_CHARACTERS = 300;
const CSV_DOWNLOAD_COLUMNS = "partition,offset,time,key,value,headers";

/** The first records as they will be sent, or why the file cannot be read. */
export function ImportPreview({ form: { sample, options } }: { form: ImportForm }) {
  if (sample === undefined) return <p className="text-sm text-ink-3">Reading the file.</p>;
  if (sample.error !== null)
    return (
      <p role="alert" className="rounded-md bg-bad-soft px-3 py-2 text-sm text-bad" data-testid="import-error">
        {sample.error}
      </p>
    );
  const { format, table } = sample;
  const columns = table?.names ?? [];
  const items = sample.items.slice(0, PREVIEW_RECORDS);
  const records = items.map((item) => toRecord(item, table, { ...options, format }));
  const hasTimestamps =
    options.hasEnvelopes && records.some((one) => "body" in one && timestampOf(one.body) !== undefined);
  const headers = format === "csv" ? columns : ["Key", "Value", ...(hasTimestamps ? ["Timestamp"] : [])];
  const cellsOf = (body: string) => [...keyAndValue(body), ...(hasTimestamps ? [timestampOf(body) ?? "(now)"] : [])];
  return (
    <div className="flex flex-col gap-1">
      <p className="text-xs text-ink-2">
        Preview of the first {plural(items.length, "record")}.
        {format === "csv" && " Each row becomes an object with these fields."}
        {(format === "json" || format === "ndjson") && (
          <strong className="font-medium text-ink" data-testid="import-reading">
            {options.hasEnvelopes
              ? ' Each item is read as a record: only its "value" becomes the value.'
              : " Each item is read as a value, with all its fields."}
          </strong>
        )}
      </p>
      {columns.join() === CSV_DOWNLOAD_COLUMNS && (
        <p className="text-xs font-medium text-warn">
          This looks like a CSV download. To restore the original keys, headers and values, import the NDJSON download.
        </p>
      )}
      <div tabIndex={0} role="region" aria-label="Preview" className="overflow-x-auto rounded-md border border-line">
        <table className="w-full text-left text-sm" data-testid="import-preview">
          <thead className="bg-raised text-xs text-ink-3">
            <tr>
              {["Line", ...headers].map((header, at) => (
                <th key={at} className="px-3 py-1.5 font-medium whitespace-nowrap">
                  {header}
                </th>
              ))}
            </tr>
          </thead>
          <tbody>
            {items.map((item, row) => {
              const record = records[row]!;
              return (
                <tr key={row} className="border-t border-line">
                  <td className="w-0 px-3 py-1 text-ink-3 num">{item.line}</td>
                  {"error" in record ? (
                    <td colSpan={headers.length} className="px-3 py-1 text-bad">
                      {record.error}
                    </td>
                  ) : (
                    ("cells" in item ? item.cells : cellsOf(record.body)).map((cell, at) => (
                      <td key={at} className="mono max-w-md truncate px-3 py-1">
                        {cell.slice(0, CELL_CHARACTERS)}
                      </td>
                    ))
                  )}
                </tr>
              );
            })}
          </tbody>
        </table>
      </div>
    </div>
  );
}

function timestampOf(envelope: string): string | undefined {
  return memberSlices(envelope, 0).get("timestamp");
}

function keyAndValue(envelope: string): string[] {
  const members = memberSlices(envelope, 0);
  const base64 = (name: string) => (members.has(name) ? `(base64) ${unquoted(members.get(name)!)}` : null);
  const key = members.get("key") ?? "null";
  const value =
    members.get("tombstone") === "true" || members.get("value") === "null" ? "(tombstone)" : members.get("value");
  return [
    base64("key_b64") ?? (key === "null" ? "(none)" : unquoted(key)),
    base64("value_b64") ?? value ?? unquoted(members.get("value_text") ?? '""'),
  ];
}

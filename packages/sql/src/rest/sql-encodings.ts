/** The encodings of query results on `POST /sql`. */
import { csvTextCell } from "@vitrine/core";
import { formatType, type SqlType } from "../language/types.ts";
import type { ResultColumn } from "../planner/plan.ts";
import { isLoss, type Notice, type QueryResult, type ResultRow } from "../queries/query-result.ts";
import { jsonWriterFor } from "../values/json-text.ts";
import type { Value } from "../values/value.ts";
import { problemOf } from "./errors.ts";
import type { StreamOptions } from "./response-stream.ts";
import { incompleteMessage, type ResultEncoding, rowWriterFor } from "./result-encoding.ts";

export const SSE_STREAM: StreamOptions = { type: "text/event-stream", heartbeat: ":\n\n" };

/** JSON never contains a line break, so `json` fits on one data line. */
export function sseEvent(name: string, json: string): string {
  return `event: ${name}\ndata: ${json}\n\n`;
}

export function sseEncoding(
  result: Pick<QueryResult, "id" | "kind" | "columns" | "upstream" | "stale">,
): ResultEncoding {
  const { id, kind, columns, upstream, stale } = result;
  const eventsOf = (known?: { readonly notice: Notice }) =>
    known ? [sseEvent("notice", JSON.stringify(known.notice))] : [];
  const pending = eventsOf(upstream);
  const write = rowWriterFor(columns);
  const rowsJson = (rows: readonly ResultRow[]) => {
    const values = rows.map((row) => `[${write(row.values)}]`).join(",");
    const keys = kind === "table" ? `,"keys":${JSON.stringify(rows.map(({ key }) => key))}` : "";
    const deleted = rows.flatMap(({ isDeleted }, index) => (isDeleted ? [index] : []));
    return `{"rows":[${values}]${keys}${deleted.length === 0 ? "" : `,"deleted":[${deleted.join(",")}]`}}`;
  };
  return {
    // A push query of a stale table may never have a row to which the notice could be attached.
    header:
      sseEvent("columns", JSON.stringify({ query_id: id, kind, columns: columns.map(columnInfo) })) +
      eventsOf(stale).join(""),
    rows: (rows) => [sseEvent("rows", rowsJson(rows)), ...pending.splice(0)],
    notice(notice) {
      // The notices of the input's writers follow this one.
      if (notice.reason === "empty_input") pending.length = 0;
      return sseEvent("notice", JSON.stringify(notice));
    },
    end: (rowCount) => pending.join("") + sseEvent("end", `{"rows":${rowCount}}`),
    error: (error) => sseEvent("error", JSON.stringify(problemOf(error))),
  };
}

export function ndjsonEncoding({ kind, columns }: QueryResult): ResultEncoding {
  const reported = new Set<string>();
  const write = rowWriterFor(columns, ({ name }) => `${JSON.stringify(name)}:`);
  return {
    header: "",
    rows: (rows) => rows.map(({ values, isDeleted }) => `{${write(values)}${isDeleted ? ',"@deleted":true' : ""}}\n`),
    notice(notice, rowCount) {
      // Skipped records are never silent, but a push query does not interrupt its rows for each new count.
      if (kind !== "pull" && rowCount > 0 && reported.has(notice.reason)) return "";
      reported.add(notice.reason);
      return `${JSON.stringify({ "@notice": notice })}\n`;
    },
    end: () => "",
    error: (error) => `${JSON.stringify({ "@error": problemOf(error) })}\n`,
  };
}

/** For spreadsheets, like the export of records. The changes of a table have an extra column for tombstones. */
export function csvEncoding({ kind, columns }: QueryResult): ResultEncoding {
  const writers = columns.map(({ type }) => csvWriterFor(type));
  const isTable = kind === "table";
  const names = [...columns.map(({ name }) => csvTextCell(name)), ...(isTable ? ['"@deleted"'] : [])];
  const line = ({ values, isDeleted }: ResultRow) => {
    const cells = writers.map((write, index) => (values[index] === null ? "" : write(values[index]!)));
    return `${cells.join(",")}${isTable ? `,${isDeleted}` : ""}\r\n`;
  };
  const reported = new Set<string>();
  // It has as many cells as a row, so that strict parsers still read the file.
  const notice = (loss: Notice) => {
    if (!isLoss(loss) || (kind !== "pull" && reported.has(loss.reason))) return "";
    reported.add(loss.reason);
    return `${csvTextCell(`# ${incompleteMessage([loss])}`)}${",".repeat(names.length - 1)}\r\n`;
  };
  return { header: `\uFEFF${names.join(",")}\r\n`, rows: (rows) => rows.map(line), notice, end: () => "" };
}

function columnInfo({ name, type, fromKey }: ResultColumn) {
  return { name, type: formatType(type), is_key: fromKey !== null };
}

function csvWriterFor(type: SqlType): (value: Value) => string {
  if (type.kind === "STRING") return (value) => csvTextCell(value as string);
  const write = jsonWriterFor(type);
  if (type.kind === "BYTES") return (value) => `"data:;base64,${write(value).slice(1)}`;
  if (type.kind === "ARRAY" || type.kind === "MAP" || type.kind === "STRUCT")
    return (value) => csvTextCell(write(value));
  return (value) => {
    const json = write(value);
    // Times, and doubles that are not finite.
    return json.startsWith('"') ? csvTextCell(json.slice(1, -1)) : json;
  };
}

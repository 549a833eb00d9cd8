/** The encodings of query results in ksqlDB's API. */
import { formatName } from "../language/names.ts";
import { formatType } from "../language/types.ts";
import type { QueryResult, ResultRow } from "../queries/query-result.ts";
import { fieldInfo } from "./entities.ts";
import { ksqlError } from "./errors.ts";
import { incompleteMessage, type ResultEncoding, rowWriterFor } from "./result-encoding.ts";

export const KSQL_JSON = "application/vnd.ksql.v1+json";
export const DELIMITED = "application/vnd.ksqlapi.delimited.v1";

/** A header object, then an array for each row, each on its own line. */
export function delimitedEncoding(result: QueryResult): ResultEncoding {
  const write = rowWriterFor(result.columns);
  return {
    header: `${columnsHeader(result)}\n`,
    rows: (rows) => rows.map(({ values }) => `[${write(values)}]\n`),
    end: () => "",
    error: (error) => `${JSON.stringify(ksqlError(error))}\n`,
  };
}

/** The same messages as the elements of one array. */
export function arrayEncoding(result: QueryResult): ResultEncoding {
  const write = rowWriterFor(result.columns);
  return {
    header: `[${columnsHeader(result)}`,
    rows: (rows) => rows.map(({ values }) => `,[${write(values)}]`),
    end: () => "]\n",
    error: (error) => `,${JSON.stringify(ksqlError(error))}]\n`,
  };
}

/** The array of `/query`: a header, rows, and for a push query or an incomplete result a final message. */
export function messageEncoding(result: QueryResult, limit: number | null): ResultEncoding {
  const { id, kind, columns } = result;
  const schema = columns.map(({ name, type, fromKey }) => {
    const isKey = kind === "pull" && fromKey !== null;
    return `${formatName(name, true)} ${formatType(type)}${isKey ? " KEY" : ""}`;
  });
  const header = JSON.stringify({ header: { queryId: id, schema: schema.join(", ") } });
  const write = rowMessageWriterFor(result);
  // Clients read a push query line by line, so its lines must be complete before the next row exists.
  const [before, after] = kind === "pull" ? [",\n", ""] : ["", ",\n"];
  const finalMessage = (rowCount: number) => (rowCount === limit ? "Limit Reached" : "Query Completed");
  return {
    header: `[${header}${after}`,
    rows: (rows) => rows.map((row) => before + write(row) + after),
    end(rowCount, losses) {
      if (kind !== "pull") return `{"finalMessage":"${finalMessage(rowCount)}"}]\n`;
      return `${losses.length === 0 ? "" : before + JSON.stringify({ finalMessage: incompleteMessage(losses) })}]\n`;
    },
    error: ({ message }) => `${before}${JSON.stringify({ errorMessage: message })}]\n`,
  };
}

/** The first message lists the columns. */
export function webSocketEncoding(result: QueryResult): ResultEncoding {
  const write = rowMessageWriterFor(result);
  return {
    header: JSON.stringify(result.columns.map(fieldInfo)),
    rows: (rows) => rows.map(write),
    end: () => "",
    error: ({ message }) => JSON.stringify({ error: message }),
  };
}

/** For PRINT, whose result has one column with a line of text. */
export function printEncoding(lineEnd: string): ResultEncoding {
  return {
    header: "",
    rows: (rows) => rows.map(({ values }) => (values[0] as string) + lineEnd),
    end: () => "",
    error: (error) => JSON.stringify(ksqlError(error)) + lineEnd,
  };
}

function columnsHeader({ id, columns }: QueryResult): string {
  const columnTypes = columns.map(({ type }) => formatType(type));
  return JSON.stringify({ queryId: id, columnNames: columns.map(({ name }) => name), columnTypes });
}

function rowMessageWriterFor({ columns }: QueryResult): (row: ResultRow) => string {
  const write = rowWriterFor(columns);
  return ({ values, isDeleted }) => `{"row":{"columns":[${write(values)}]${isDeleted ? ',"tombstone":true' : ""}}}`;
}

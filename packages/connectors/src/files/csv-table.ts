/** Converts CSV rows to objects whose keys are the names in the header row. */
import { type ConnectValue, parseJson } from "@vitrine/connect/plugin";
import { objectOf } from "@vitrine/core";
import { inferredCellJson } from "@vitrine/formats/csv";
import { type CsvDialect, type IsNull, parseRows } from "./csv-dialect.ts";

export type CsvRow = Readonly<Record<string, string | null>>;

/** `header` is the header row, the column names, or null if the columns are numbered. An empty row gives undefined. */
export function readRows(
  rows: readonly string[],
  header: string | readonly string[] | null,
  dialect: CsvDialect,
  isNull?: IsNull,
): (CsvRow | undefined | Error)[] {
  const names = typeof header === "string" ? namesOf(parseRows([header], dialect)?.[0] ?? []) : header;
  if (names instanceof Error) return rows.map(() => names);
  // Creating a parser costs more than parsing a row.
  const all = parseRows(rows, dialect, isNull);
  return rows.map((row, i) => {
    if (row.trim() === "" && !row.includes(dialect.separator)) return undefined;
    const cells = all?.[i] ?? parseRows([row], dialect, isNull)?.[0];
    if (cells === undefined) return new Error("a quote in it is not closed, or text follows a closing quote");
    // Spreadsheets write an empty row as separators only.
    return cells.length > 1 && cells.every(isEmpty) ? undefined : named(cells, names);
  });
}

/** The row passes through JSON text, whose parser retains the digits that a double would round. */
export function withInferredTypes(row: CsvRow): ConnectValue {
  const members = Object.entries(row).map(([name, cell]) => `${JSON.stringify(name)}:${inferredCellJson(cell ?? "")}`);
  return parseJson(`{${members.join(",")}}`);
}

const isEmpty = (cell: string | null) => cell === "" || cell === null;

/** Many programs end each row with a separator, so unnamed columns at the end are dropped. */
function namesOf(header: readonly (string | null)[]): readonly string[] | Error {
  const all = header.map((name) => (name ?? "").trim());
  const names = all.slice(0, Math.max(1, all.findLastIndex((name) => name !== "") + 1));
  const indexes = new Map<string, number>();
  for (const [i, name] of names.entries()) {
    const before = indexes.get(name);
    if (before !== undefined)
      return new Error(
        `columns ${before + 1} and ${i + 1} of the file ${name === "" ? "have no name" : `are both called ${JSON.stringify(name)}`}; give each a unique name in the header row, or read the columns by number with csv.first.row.as.header=false`,
      );
    indexes.set(name, i);
  }
  return names;
}

function named(cells: readonly (string | null)[], names: readonly string[] | null): CsvRow | Error {
  if (names !== null && !cells.slice(names.length).every(isEmpty))
    return new Error(
      `it has ${cells.length} cells, but the header row has ${names.length}; if title rows precede the header row, set csv.skip.lines to their number`,
    );
  return objectOf(
    Array.from({ length: names?.length ?? cells.length }, (_, i): [string, string | null] => [
      names?.[i] ?? `column${String(i + 1).padStart(2, "0")}`,
      i < cells.length ? (cells[i] as string | null) : "",
    ]),
  );
}

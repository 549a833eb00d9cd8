/** The one reader of CSV. The file source uses its parts, because it must know the byte position of each row. */
export { cellsOf, csvLine, type Quoting, rowBreak } from "./cells.ts";
export { type CsvOptions, CsvReader, type CsvRecord, SAMPLE_ROWS_MAX } from "./csv-reader.ts";
export { type CellRow, CsvTable } from "./csv-table.ts";
export { declaredSeparator, isBlankRow, quotingBelow, type SyntaxOptions, type TextRow } from "./header.ts";
export { inferredCellJson } from "./numbers.ts";

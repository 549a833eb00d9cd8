/** The parsers of request bodies, for files that must be read as an upload would be. */
export { CsvBodySplitter, type CsvPiece } from "./csv/csv-body-splitter.ts";
export { JsonSyntaxError, scanValue, skipSpace, type Span, walkArray, walkObject } from "./json-scanner.ts";
export { firstNotUtf8 } from "./not-utf8.ts";
export { toUtf8 } from "./text-encoding.ts";

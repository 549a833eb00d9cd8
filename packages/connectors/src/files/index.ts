/** The file source and sink, for lines, NDJSON and CSV. */
export { fileSink } from "./file-sink.ts";
export { fileSource } from "./file-source.ts";

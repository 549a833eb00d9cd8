/** A record decoded from the log. Its key, value and headers remain bytes. */
export type { RecordHeader, StoredRecord as LogRecord } from "@vitrine/protocol";
